#!/usr/bin/env python3
"""Projects whose files git owns, on real Engines and nodes: from_files_test.py BIN_DIRECTORY [unittest arguments]."""

import json
import shutil
import sys
import unittest
import urllib.request

from drover_lab import check, drover, hosts, images, settings
from drover_lab.shell import exclusive, run, wait_until

OLD, NEW = "2.17.1", "2.19.1"
REFUSED, PAUSED = 2, 5
NAME = "gitops"
PORT = 9560
COMPOSE = """services:
  os:
    {source}
    restart: unless-stopped
    environment:
      - cluster.name=gitops
      - node.name=gitops-1
      - discovery.type=single-node
      - OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m
      - REVISION=${{REVISION:-1}}
    ports: ["{address}:{port}:9200"]
    volumes: ["data:/usr/share/opensearch/data"]
volumes:
  data:
"""
BUILD = 'build: {context: ., args: {BASE: "${IMAGE}"}}'


class Project(unittest.TestCase):
    """One node with one document, in a git repository, on a host whose policy allows no edit."""

    def start(self, host, source, external=True):
        self.host = host
        self.directory = hosts.folder(host) / "projects" / NAME
        self.directory.mkdir(parents=True)
        self.addCleanup(self.remove)
        address = settings.host_address(host)
        self.url = f"http://{address}:{PORT}"
        (self.directory / "compose.yaml").write_text(COMPOSE.format(source=source, address=address, port=PORT))
        (self.directory / "Dockerfile").write_text("ARG BASE\nFROM ${BASE}\nLABEL purpose=plugins\n")
        self.git("init", "-q")
        self.commit(images.reference(OLD))
        edits = "" if external else "SetImage, RestoreFile, "
        drover.policy_path(host).write_text(
            f"project_roots: [{self.directory}]\nimages: [{settings.REGISTRY}/opensearch, '{NAME}*']\nmax_stop_time: 5m\n"
            f"verbs: [{edits}PullImage, StopService, UpService, CopyVolume, RestoreVolume, RemoveLeftover]\n"
        )
        hosts.compose(host, NAME, "up", "-d")
        wait_until("the node", self.version, 300, every=1)
        self.request("PUT", "/kept", {"settings": {"number_of_replicas": 0}})
        self.request("PUT", "/kept/_doc/1?refresh=true", {"a": 1})
        found = self.drover("cluster", "discover", NAME).stdout
        cluster_file = settings.LAB / f"{NAME}.yaml"
        cluster_file.write_text(f"{found}labels: {{ring: {NAME}}}\n" + ("files: external\n" if external else ""))
        self.drover("cluster", "apply", cluster_file)

    def remove(self):
        for command in (["rollout", "close", NAME, "--yes"], ["cluster", "remove", NAME, "--yes"]):
            drover.cli(*command, check=False)
        hosts.compose(self.host, NAME, "down", "-v", "-t", "0", check=False)
        for pattern in (f"{NAME}*", "drover-kept"):
            for tag in hosts.docker(self.host, "images", "--format", "{{.Repository}}:{{.Tag}}", pattern).split():
                hosts.docker(self.host, "rmi", tag, check=False)
        shutil.rmtree(self.directory)
        drover.write_policy(self.host)

    def git(self, *arguments):
        return run(["git", "-c", "user.name=lab", "-c", "user.email=lab@example.invalid", *arguments], cwd=self.directory).stdout

    def commit(self, image, more=""):
        (self.directory / ".env").write_text(f"IMAGE={image}\nTAG={image.rpartition(':')[2]}\n{more}")
        self.git("add", ".")
        self.git("commit", "-qm", image)

    def drover(self, *arguments, expect=0):
        done = run([drover.program("drover"), "--address", drover.TARGET, *arguments], check=False, timeout=900)
        self.assertEqual(done.returncode, expect, f"{arguments}\n{done.stdout}{done.stderr}")
        self.assertEqual(self.git("status", "--porcelain"), "", arguments)
        done.text = " ".join((done.stdout + done.stderr).split())
        return done

    def deploy(self, *more, expect=0):
        return self.drover("upgrade", NAME, "--from-files", "--strategy", "full", "--yes", "-o", "json", *more, expect=expect)

    def deploys_once(self, *more):
        self.assertIs(json.loads(self.deploy(*more).stdout)["changed"], True)
        container = self.container("Id")
        self.assertIs(json.loads(self.deploy(*more).stdout)["changed"], False)
        self.assertEqual(self.container("Id"), container)

    def request(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return json.load(response)

    def version(self):
        try:
            return self.request("GET", "/")["version"]["number"]
        except OSError:
            return ""

    def container(self, field):
        found = hosts.docker(self.host, "ps", "-q", "--filter", f"label=com.docker.compose.project={NAME}").strip()
        return hosts.docker(self.host, "inspect", "--format", "{{." + field + "}}", found).strip()

    def expect_node(self, version):
        self.assertEqual(self.version(), version)
        self.assertEqual(self.request("GET", "/kept/_count")["count"], 1)

    def drift(self):
        clusters = json.loads(self.drover("cluster", "ls", "-o", "json").stdout)["clusters"]
        return " ".join(next(one for one in clusters if one["name"] == NAME)["drift"])


class PulledImage(Project):
    def pinned(self, tag):
        hosts.docker(self.host, "pull", "-q", images.reference(tag))
        digest = hosts.docker(self.host, "inspect", "--format", "{{index .RepoDigests 0}}", images.reference(tag))
        hosts.docker(self.host, "rmi", images.reference(tag), check=False)
        return f"{images.reference(OLD)}@{digest.strip().partition('@')[2]}"

    def test_a_digest_only_change_and_a_setting(self):
        self.start("h1", "image: ${IMAGE}", external=False)
        before = self.container("Image")
        rebuilt = self.pinned("rebuilt")
        self.commit(rebuilt)
        self.deploys_once()
        self.assertNotEqual(self.container("Image"), before)
        self.assertIn("kept the version", self.drover("rollout", "rollback", NAME, "--yes", expect=1).text)
        self.commit(rebuilt, "REVISION=2\n")
        self.deploys_once()
        self.assertIn("REVISION=2", self.container("Config.Env"))
        self.expect_node(OLD)

    def test_restart_with_an_image_edits_the_file(self):
        self.start("h2", "image: ${IMAGE}", external=False)
        restart = ["restart", NAME, "--accept-downtime", "--yes", "--image"]
        self.assertIn("a restart stays at", self.drover(*restart, images.reference(NEW), expect=REFUSED).text)
        self.assertIn("does not contain OpenSearch", self.drover(*restart, images.reference("newer"), expect=REFUSED).text)
        self.git("update-index", "--assume-unchanged", ".env")
        self.drover(*restart, images.reference("rebuilt"))
        self.assertIn(images.reference("rebuilt"), (self.directory / ".env").read_text())
        self.assertEqual(self.container("Config.Image"), images.reference("rebuilt"))
        self.expect_node(OLD)

    def test_a_pause_an_abort_a_campaign_and_a_rollback(self):
        self.start("h1", "image: ${IMAGE}")
        self.assertIn("its files name", self.drover("plan", NAME, "--to", NEW, expect=REFUSED).text)
        self.commit(images.reference(NEW))
        wait_until("the drift", self.drift, 120, every=1)
        self.assertIn(f"files name {NEW}, {OLD} runs", self.drover("status").text)

        cluster_file = settings.LAB / f"{NAME}.yaml"
        gated = settings.LAB / f"{NAME}-gated.yaml"
        gated.write_text(cluster_file.read_text().replace("pause_after: []", "pause_after: [start]"))
        self.drover("cluster", "apply", gated)
        self.deploy(expect=PAUSED)
        self.commit(images.reference("rebuilt"))
        paused = self.drover("rollout", "approve", NAME, "--watch", expect=PAUSED)
        self.assertIn(f"now name {images.reference('rebuilt')} instead of {images.reference(NEW)}", paused.text)
        self.commit(images.reference(NEW))
        self.assertIn("still names", self.drover("rollout", "abort", NAME, "--watch", expect=7).text)
        self.expect_node(OLD)

        self.drover("cluster", "apply", cluster_file)
        campaign = ["upgrade", "--selector", f"ring={NAME}", "--from-files", "--strategy", "full", "--accept-downtime", "--yes"]
        self.drover(*campaign)
        container = self.container("Id")
        self.drover(*campaign)
        self.assertEqual(self.container("Id"), container)
        self.expect_node(NEW)

        refused = self.drover("rollout", "rollback", NAME, "--yes", expect=REFUSED).text
        self.assertIn(f"{self.directory}/.env:1", refused)
        self.commit(images.reference(OLD))
        self.assertIn("downgrade", self.deploy(expect=REFUSED).text)
        self.drover("rollout", "rollback", NAME, "--accept-loss", "--yes")
        self.expect_node(OLD)
        self.assertIs(json.loads(self.deploy().stdout)["changed"], False)


class BuiltImage(Project):
    def build(self, version):
        self.commit(images.reference(version))
        hosts.compose(self.host, NAME, "build")

    def rolls_back_after_a_prune(self, before):
        self.expect_node(NEW)
        hosts.docker(self.host, "image", "prune", "-f")
        self.git("revert", "--no-edit", "HEAD")
        self.drover("rollout", "rollback", NAME, "--accept-loss", "--yes")
        self.expect_node(OLD)
        self.assertEqual(self.container("Image"), before)

    def test_without_an_image_name_on_compose_v1(self):
        self.start("h2", BUILD)
        before = self.container("Image")
        self.assertIn("does not contain OpenSearch", self.deploy("--to", NEW, expect=REFUSED).text)
        self.build(NEW)
        self.deploys_once("--to", NEW)
        self.rolls_back_after_a_prune(before)
        self.drover("rollout", "revert", NAME, "--yes")
        self.expect_node(NEW)
        listed = json.loads(self.drover("leftovers", NAME, "-o", "json").stdout)["leftovers"]
        retained = [one for one in listed if one["kind"] == "LEFTOVER_KIND_IMAGE" and not one.get("pulled")]
        self.assertEqual(len(retained), 3)
        self.drover("leftovers", "remove", f"h2/{NAME}/os", retained[0]["name"], "--kind", "image", "--yes")
        self.assertEqual(len(hosts.docker("h2", "images", "--format", "{{.Tag}}", "drover-kept").split()), 2)

    def test_with_a_fixed_name_in_the_containerd_image_store(self):
        self.start("h1", f"{BUILD}\n    image: {NAME}-os:2")
        before = self.container("Image")
        hosts.docker("h1", "tag", f"{NAME}-os:2", f"{NAME}-os:previous")
        self.build(NEW)
        self.deploys_once("--to", NEW)
        hosts.docker("h1", "rmi", f"{NAME}-os:previous")
        self.rolls_back_after_a_prune(before)

    def test_an_image_that_the_build_deleted(self):
        self.start("h1", BUILD)
        before = self.container("Image")
        self.build(NEW)
        if hosts.docker("h1", "image", "inspect", "--format", "{{.Id}}", before, check=False).strip():
            self.skipTest("h1 does not use the containerd image store")
        self.assertIn("deleted the running image", self.deploy("--to", NEW, expect=REFUSED).text)
        self.deploys_once("--to", NEW, "--waive", "P47", "--reason", "the build can be repeated")
        self.assertIn("does not contain OpenSearch", self.drover("rollout", "rollback", NAME, "--yes", expect=REFUSED).text)
        self.build(OLD)
        # That build has deleted the only image that could read the newer data.
        self.assertIn("cannot be read", self.drover("rollout", "rollback", NAME, "--accept-loss", "--yes", expect=10).text)
        self.expect_node(OLD)

    def test_with_a_versioned_name(self):
        self.start("h2", f"{BUILD}\n    image: {NAME}-os:${{TAG}}")
        before = self.container("Image")
        self.commit(images.reference(NEW))
        self.assertIn("has not been built", self.deploy(expect=REFUSED).text)
        hosts.compose("h2", NAME, "build")
        self.deploys_once()
        self.rolls_back_after_a_prune(before)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(max(2, len(hosts.names())), "h2")
        images.ensure([OLD, NEW])
        drover.up(sys.argv.pop(1), [])
    for tag, version in (("rebuilt", OLD), ("newer", NEW)):
        run([settings.SOURCE / "lab", "tag", tag, "--of", version, "--env", f"VARIANT={tag}"])
    unittest.main()
