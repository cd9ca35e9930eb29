#!/usr/bin/env python3
"""`drover backup` on h1 and `drover restore` on h3, over SFTP to h2. Usage: restic_test.py BIN [TEST...]"""

import base64
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from drover_lab import check, distribution, hosts, images, network, processes, registry, settings, sftp, terminal
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, run, wait_until, write_file
from single_host_test import DOCUMENTS, NEW, OLD, UPGRADE, SingleHostCase

OLD_HOST, STORAGE, NEW_HOST = "h1", "h2", "h3"
PORT = 9291
BACKUP = ("backup", ".", "--yes", "--accept-downtime")
RESTORE = ("restore", ".", "--yes")
PROBLEMS = 10
HOME = "/usr/share/opensearch"
OWN_SETTING = {"cluster.routing.allocation.node_concurrent_recoveries": "3"}
USER = ("reader", "lab-Other-7c1f90!")


def node(name, image, environment, volumes, more=""):
    ports = f'    ports: ["{PORT}:9200"]\n' if name == "opensearch" else ""
    environment = json.dumps([*environment, "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m"])
    return f"  {name}:\n    image: {image}\n{ports}    environment: {environment}\n    volumes: {json.dumps(volumes)}\n{more}"


class ResticCase(SingleHostCase):
    def setUp(self):
        self.tools = self.enterContext(sftp.server(STORAGE))
        self.disk, self.key = self.tools.parent / "disk", self.tools.parent / "password"
        self.disk.mkdir()
        run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", self.disk])
        self.addCleanup(run, ["umount", "--lazy", self.disk])
        write_file(self.key, "a secret\n")
        self.options = ["--restic-repository", f"sftp:storage:{self.disk}/repository", "--restic-password-file", str(self.key)]
        self.enter(OLD_HOST, "single-host")

    def enter(self, host, name):
        self.enterContext(mock.patch("single_host_test.HOST", host))
        super().setUp()
        self.host, self.directory, self.compose = host, self.directory.with_name(name), ["docker", "compose"]
        self.addCleanup(terminal.execute, host, [*self.compose, "-p", name, "down", "--volumes", "--timeout", "0"], self.disk.parent)
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)
        self.variables |= {"PATH": f"{self.tools}:{hosts.environment(host)['PATH']}", "RESTIC_CACHE_DIR": str(self.tools.with_name(host))}
        self.client = Cluster([f"http://{settings.host_address(host)}:{PORT}"])

    def lose_host(self, name="single-host"):
        self.clean()
        self.enter(NEW_HOST, name)

    def containers(self):
        found = json.loads(hosts.docker(self.host, "inspect", *self.shell(*self.compose, "ps", "-aq").split()))
        return {one["Config"]["Labels"]["com.docker.compose.service"]: one for one in found}

    def ends(self, status, arguments, *texts):
        done = self.drover(*arguments)
        print("$ drover", *arguments, f"\n{done.stdout}{done.stderr}", file=sys.stderr)
        return self.expect(done, status, *texts)

    def restic(self, *arguments):
        return run(["restic", "--no-cache", "--no-lock", "-r", self.disk / "repository", "-p", self.key, *arguments]).stdout

    def start_one_node(self):
        service = node("opensearch", images.reference("${VERSION}"), ["discovery.type=single-node"], [f"data:{HOME}/data"])
        write_file(self.directory / "compose.yaml", f"services:\n{service}volumes:\n  data:\n")
        write_file(self.directory / ".env", f"VERSION={OLD}\n")
        self.shell(*self.compose, "up", "-d")
        self.seed()

    def add_megabytes(self, index):
        self.call("PUT", f"/{index}", {"settings": {"number_of_replicas": 0}, "mappings": {"enabled": False}})
        for _ in range(4):
            self.call("POST", f"/{index}/_doc", {"blob": base64.b64encode(os.urandom(2_000_000)).decode()})

    def leftovers(self, kind):
        return [one for one in json.loads(self.drover("--local", "leftovers", "-o", "json").stdout)["leftovers"] if kind in one["kind"]]


class LongLostHostTest(ResticCase):
    def login(self, user="admin", password=distribution.ADMIN_PASSWORD):
        access = Access(str(self.tools.parent / "ca.pem"), user, password, check_hostname=False)
        return Cluster([f"https://{settings.host_address(self.host)}:{PORT}"], access)

    def survive(self, project, nodes, new_name, *planned):
        write_file(self.directory / "compose.yaml", project)
        write_file(self.directory / ".env", f"OPENSEARCH_INITIAL_ADMIN_PASSWORD='{distribution.ADMIN_PASSWORD}'\n", mode=0o600)
        write_file(self.directory / "analysis/synonyms.txt", "book, volume\n")
        files = {name: (self.directory / name).read_bytes() for name in ("compose.yaml", ".env", "analysis/synonyms.txt")}
        shutil.copy(self.key, self.directory / "analysis/key")
        admin = self.tools.parent / "admin"
        write_file(admin, distribution.ADMIN_PASSWORD)
        self.shell(*self.compose, "up", "-d")
        wait_until("the demo installer", lambda: "### Success" in self.shell(*self.compose, "logs", "opensearch"), 600, every=2)
        self.shell(*self.compose, "cp", f"opensearch:{HOME}/config/root-ca.pem", str(self.tools.parent / "ca.pem"))
        self.client = self.login()
        self.seed(nodes)
        self.call("PUT", "/_cluster/settings", {"persistent": OWN_SETTING, "transient": {"search.max_buckets": 999}})
        self.call("PUT", f"/_plugins/_security/api/internalusers/{USER[0]}", {"password": USER[1], "backend_roles": ["readall"]})
        self.call("PUT", "/_ingest/pipeline/stamp", {"processors": [{"set": {"field": "stamped", "value": True}}]})
        self.call("PUT", "/_index_template/logs",
                  {"index_patterns": ["logs-*"], "data_stream": {}, "template": {"settings": {"default_pipeline": "stamp"}}})
        self.call("POST", "/logs-app/_doc?refresh", {"@timestamp": 1})
        self.call("GET", "/_cluster/health?wait_for_no_initializing_shards&wait_for_events=languid")
        self.ends(0, [*BACKUP, *self.options[:-1], "analysis/key", "--password-file", str(admin)], "Uploaded", "keep a copy elsewhere")

        self.lose_host(new_name)
        self.ends(0, ["restore", ".", "--plan", *self.options], *planned)
        self.assertEqual(list(self.directory.iterdir()), [])
        self.ends(0, [*RESTORE, *self.options, "--password-file", str(admin)], "as in the backup: indexes, metadata",
                  "not restored: transient cluster settings")
        self.assertEqual({name: (self.directory / name).read_bytes() for name in files}, files)
        self.assertEqual((self.directory / ".env").stat().st_mode & 0o777, 0o600)
        self.assertFalse((self.directory / "analysis/key").exists())
        self.shell(*self.compose, "up", "-d")
        self.client = self.login()
        self.await_cluster(nodes)
        self.assertEqual(self.call("GET", "/_cluster/settings?flat_settings")["persistent"], OWN_SETTING)
        self.call("PUT", "/_cluster/settings", {"persistent": dict.fromkeys(OWN_SETTING)})
        self.assert_cluster(OLD, nodes)
        self.call("POST", "/logs-app/_doc?refresh", {"@timestamp": 2})
        self.assertEqual(self.login(*USER).call("GET", "/logs-app/_count?q=stamped:true")["count"], 2)

    def secured(self, name, environment, data):
        return node(name, images.reference(OLD, distribution.REPOSITORY), environment,
                    [f"{data}:{HOME}/data", f"./analysis:{HOME}/config/analysis:ro"], "    env_file: .env\n")

    def test_one_node(self):
        service = self.secured("opensearch", ["discovery.type=single-node"], "data")
        self.survive(f"services:\n{service}volumes:\n  data:\n", 1, "renamed", "volume renamed_data")

    def test_two_nodes_on_a_bind_mount_and_an_external_volume(self):
        for host in (OLD_HOST, NEW_HOST):
            hosts.docker(host, "volume", "rm", "-f", "restic-external")
        hosts.docker(OLD_HOST, "volume", "create", "restic-external")
        run(["install", "-d", "-o", "1000", self.directory / "data"])
        cluster = ["discovery.seed_hosts=opensearch,second", "cluster.initial_cluster_manager_nodes=opensearch,second"]
        services = "".join(self.secured(name, [f"node.name={name}", *cluster], data)
                           for name, data in (("opensearch", "./data"), ("second", "restic-external")))
        self.survive(f"services:\n{services}volumes:\n  restic-external: {{external: true}}\n", 2, "single-host",
                     "directory data", "external volume restic-external")

    def test_a_new_host_with_docker_compose_1(self):
        self.start_one_node()
        self.ends(0, [*BACKUP, *self.options])
        self.clean()
        self.enter(STORAGE, "single-host")
        self.compose = ["docker-compose"]
        self.addCleanup(self.shell, *self.compose, "down", "--volumes", "--timeout", "0")
        self.ends(0, [*RESTORE, *self.options], "as in the backup")
        self.shell(*self.compose, "up", "-d")
        self.assert_cluster(OLD)

    def test_a_build_context_is_named_and_a_mounted_settings_file_is_closed(self):
        write_file(self.directory / "opensearch.yml", "network.host: 0.0.0.0\ndiscovery.type: single-node\n")
        write_file(self.directory / "app/Dockerfile", f"FROM {images.reference(OLD)}\n")
        volumes = [f"data:{HOME}/data", f"./opensearch.yml:{HOME}/config/opensearch.yml"]
        service = node("opensearch", images.reference(OLD), [], volumes)
        write_file(self.directory / "compose.yaml", f"services:\n{service}  app:\n    build: ./app\nvolumes:\n  data:\n")
        self.shell(*self.compose, "up", "-d", "opensearch")
        self.seed()
        self.ends(0, [*BACKUP, *self.options])
        self.lose_host()
        self.ends(0, [*RESTORE, *self.options], "the build context of app")
        self.assert_cluster(OLD)

    def test_a_moved_tag_an_anonymous_volume_and_files_outside_the_project(self):
        registry.tag(OLD, "moving/opensearch", "2")
        image, shared = images.reference("2", "moving/opensearch"), self.tools.parent / "shared.env"
        write_file(shared, "SHARED=1\n")
        volumes = [f"{HOME}/data", f"words:{HOME}/config/words", "./logs:/logs"]
        service = node("opensearch", image, ["discovery.type=single-node"], volumes, f"    env_file: {shared}\n")
        write_file(self.directory / "compose.yaml", f"services:\n{service}volumes:\n  words:\n")
        self.shell(*self.compose, "up", "-d", "--pull", "always")
        self.shell(*self.compose, "cp", str(shared), f"opensearch:{HOME}/config/words/list")
        self.seed()
        self.ends(0, [*BACKUP, *self.options], "Not in the backup: the files in /logs")
        self.lose_host()
        shared.unlink()
        registry.tag(NEW, "moving/opensearch", "2")
        hosts.docker(NEW_HOST, "pull", image)
        newer = hosts.docker(NEW_HOST, "inspect", "-f", "{{.Id}}", image)
        self.ends(0, [*RESTORE, *self.options], f"{shared} (outside the project)", "an anonymous volume")
        self.shell(*self.compose, "up", "-d")
        self.assert_cluster(OLD)
        self.assertEqual(hosts.docker(NEW_HOST, "inspect", "-f", "{{.Id}}", image), newer)
        self.assertEqual(self.shell(*self.compose, "exec", "-T", "opensearch", "cat", f"{HOME}/config/words/list"), "SHARED=1\n")


class LongSameHostTest(ResticCase):
    def test_nightly_backups_between_an_upgrade_and_its_rollback(self):
        self.start_one_node()
        self.ends(0, [*UPGRADE, *self.options], "Uploaded")
        self.ends(0, [*UPGRADE, *self.options, "--unattended"], "is already in restic snapshot")
        self.restic("restore", "latest", "--target", self.disk / "plain")
        self.assertEqual((self.disk / f"plain/files{self.directory}/.env").read_text(), f"VERSION={OLD}\n")
        self.assertTrue((self.disk / "plain/nodes/opensearch/data/nodes/0/_state").is_dir())

        [of_upgrade], container = self.leftovers("COPY"), self.containers()["opensearch"]["Id"]
        file = self.directory / "compose.yaml"
        original = file.read_text()
        file.write_text(original.replace("256m", "300m").replace("${VERSION}", "3.8.0"))
        self.ends(2, BACKUP[:-1], "Downtime", "snapshots", "--accept-downtime")
        self.ends(0, BACKUP, "stays on this host")
        self.ends(0, BACKUP, "removed volume backup")
        self.assertEqual(self.containers()["opensearch"]["Id"], container)
        self.assertEqual(sorted(one["name"] == of_upgrade["name"] for one in self.leftovers("COPY")), [False, True])
        file.write_text(original)
        self.ends(0, ["rollback", ".", "--yes"])
        self.assert_cluster(OLD)

    def test_a_restore_is_undone_as_the_manual_says(self):
        self.start_one_node()
        self.ends(0, [*BACKUP, *self.options])
        self.call("PUT", "/books/_doc/later?refresh", {})
        copy = self.tools.parent / "copy"
        copy.mkdir()
        self.expect(self.drover("restore", ".", "--plan", *self.options, directory=copy), 1, "already has the backup's cluster")
        self.ends(0, [*RESTORE, *self.options], "rollback does not undo a restore")
        self.assert_cluster(OLD)
        self.ends(0, ["restore", ".", "--plan", *self.options], "already restored here")

        self.shell(*self.compose, "stop")
        data = Path(self.containers()["opensearch"]["Mounts"][0]["Source"])
        [kept] = data.glob(".drover-kept/before-restore-*")
        (data / "nodes").rename(kept / "restored")
        (kept / "nodes").rename(data / "nodes")
        (kept / "restored").rename(kept / "nodes")
        self.ends(0, ["repair", ".", "--yes"])
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.assertEqual(self.call("GET", "/books/_count")["count"], DOCUMENTS + 1)
        self.assertEqual(self.call("GET", "/_cluster/settings")["persistent"], {})

    def kill_in_transfer(self, receiver, arguments, has_begun, number=signal.SIGKILL):
        """Returns what the command wrote to stderr."""
        network.set_speed(receiver, "4mbit")
        self.addCleanup(network.set_speed, receiver, "full")
        with self.start_drover(*arguments, *self.options, stderr=subprocess.PIPE) as command:
            wait_until("the transfer", lambda: command.poll() is not None or has_begun(), 600, every=0.1)
            if arguments == RESTORE:
                self.ends(1, UPGRADE, "another command is restoring")
            self.assertIsNone(command.poll())
            command.send_signal(number)
            network.set_speed(receiver, "full")
            said = command.communicate(timeout=60)[1]
        wait_until("restic to end", lambda: not processes.find(lambda argv: argv[0] == str(self.tools / "restic")), 60)
        return said

    def kill_upload(self, number):
        used = shutil.disk_usage(self.disk).used
        arguments = ["backup", ".", "--upload-only"]
        return self.kill_in_transfer(STORAGE, arguments, lambda: shutil.disk_usage(self.disk).used > used + 500_000, number)

    def refuse_before_the_stop(self):
        before = self.snapshot()
        wrong = [*self.options[:-1], "compose.yaml"]
        for command in (BACKUP, UPGRADE, RESTORE):
            self.ends(1, [*command, *wrong], "wrong password")
        with mock.patch.dict(self.variables, PATH=hosts.environment(self.host)["PATH"]):
            self.ends(1, [*BACKUP, *self.options], "restic is not installed")
        for typo in ("backup@nas/search", "~/repository"):
            self.ends(1, [*BACKUP, f"--restic-repository={typo}", *self.options[2:]], "use an absolute path")
        network.set_link(STORAGE, "down")
        self.addCleanup(network.set_link, STORAGE, "up")
        self.ends(1, [*BACKUP, *self.options], "unable to start the sftp session", "No node was stopped")
        network.set_link(STORAGE, "up")
        url = f"rest:http://ann:hunter2@{settings.host_address(STORAGE)}:8000/"
        self.assertNotIn("hunter2", self.ends(1, [*BACKUP, "--restic-repository", url, *self.options[2:]], "connection refused"))
        self.assertEqual(self.snapshot(), before)

    def fail_uploads(self):
        self.add_megabytes("large")
        run(["mount", "-o", "remount,size=2m", self.disk])
        output = self.ends(PROBLEMS, [*BACKUP, *self.options], "only on this host", "may be full")
        self.ends(0, ["status", "."], "backup to restic has failed", "only on this host")
        run(["mount", "-o", "remount,size=200m", self.disk])
        before = self.snapshot()
        self.kill_upload(signal.SIGKILL)
        self.assertRegex(self.kill_upload(signal.SIGINT), r"(?s)only on this host.*interrupted.*without another stop")
        [backup] = self.leftovers("COPY")
        linked = next(path for path in Path(backup["path"]).glob("**/index/_*") if path.stat().st_nlink > 1)
        times = (linked.stat().st_atime_ns, linked.stat().st_mtime_ns)
        linked.touch()
        self.ends(PROBLEMS, ["backup", ".", "--upload-only", *self.options], "has changed since the backup")
        os.utime(linked, ns=times)
        self.assertEqual(len(json.loads(self.restic("snapshots", "--json"))), 1)
        self.expect(terminal.paste(self.host, re.search("without another stop: (.*)", output)[1], self.disk, self.variables), 0, "Uploaded")
        self.assertNotIn("backup to restic has failed", self.ends(0, ["status", "."]))
        self.assertEqual(self.snapshot(), before)

    def fail_restores(self):
        before = self.snapshot()
        pack = max((self.disk / "repository/data").glob("*/" + "?" * 64), key=lambda path: path.stat().st_size)
        intact = pack.read_bytes()
        pack.write_bytes(intact[:1_000_000] + bytes(100) + intact[1_000_100:])
        self.ends(1, [*RESTORE, *self.options], "No data was replaced", "--snapshot ID")
        pack.write_bytes(intact)
        download = self.containers()["opensearch"]["Mounts"][0]["Source"] + "/.drover-kept/.download"
        self.assertFalse(os.path.exists(download))
        self.kill_in_transfer(self.host, RESTORE, lambda: os.path.exists(download + "/nodes"))
        self.assertEqual(self.snapshot(), before)
        self.assertEqual(self.call("GET", "/books/_count")["count"], DOCUMENTS + 1)

    def test_failures_lose_nothing(self):
        self.start_one_node()
        self.ends(0, [*BACKUP, *self.options], "Created the restic repository")
        self.refuse_before_the_stop()
        self.fail_uploads()
        self.call("PUT", "/books/_doc/later?refresh", {})
        write_file(self.directory / ".env", f"VERSION={NEW}\n")
        self.fail_restores()
        twin = self.tools.parent / "single-host"
        twin.mkdir()
        self.expect(self.drover(*RESTORE, *self.options, directory=twin), 1, "already has a project single-host")
        for line in ("Trying whether", "Waiting for OpenSearch"):
            with self.start_drover(*RESTORE, *self.options, stderr=subprocess.PIPE) as command:
                self.assertTrue(any(line in said for said in command.stderr))
                command.kill()
        self.ends(0, [*RESTORE, *self.options], "as in the backup")
        self.assert_cluster(OLD)
        self.assertEqual(self.call("GET", "/large/_count")["count"], 4)
        self.assertEqual([path.read_text() for path in self.directory.glob(".env.before-restore-*")], [f"VERSION={NEW}\n"])
        self.assertEqual(len(self.leftovers("KEPT")), 1)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD, NEW])
        distribution.ensure([OLD])
    unittest.main()
