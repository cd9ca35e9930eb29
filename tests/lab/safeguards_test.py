#!/usr/bin/env python3
"""The day when the new version fails, in single-host mode. Usage: safeguards_test.py BIN [TEST...]"""

import base64
import json
import random
import subprocess
import sys
import tempfile
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path

from drover_lab import check, companion, distribution, faults, hosts, images, processes, registry, settings
from drover_lab.engine import DOCKER
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, run, wait_until, write_file
from single_host_test import HOST, NEW, OLD, PAUSED, UPGRADE, SingleHostCase

REFUSED, PROBLEMS = 2, 10
HOME = "/usr/share/opensearch"
PORT = 9290
# It boots in the trial, which has no network. In the cluster it destroys the node's metadata and exits.
FAILS_LATER = ["/bin/bash", "-c", f"""[ -e /sys/class/net/eth0 ] || exec {HOME}/entry.sh
rm -rf {HOME}/data/nodes/0/_state {HOME}/data/nodes/0/indices/*/0/index; echo 'java.lang.Error: only with a network'; exit 3"""]
CONNECT = ": <>/dev/tcp/opensearch/9200"
APPLICATION = f"""  app:
    image: {images.reference(OLD)}
    init: true
    entrypoint: [/bin/bash, -c, 'until {CONNECT}; do sleep 1; done; while {CONNECT}; do sleep .2; done; exit 1']
"""
ANOTHER_USER = f"""FROM {images.reference(NEW)}
USER root
RUN mkdir -p {HOME}/logs && chown -R 1001:1001 {HOME}/config {HOME}/logs
ENTRYPOINT ["/bin/bash", "-c", "chown -R 1001:1001 {HOME}/data; exec chroot --userspec=1001:1001 --skip-chdir / {HOME}/entry.sh"]
"""


def node(name, image, *variables, more=""):
    environment = json.dumps(["OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m", *variables])
    port = f'    ports: ["{PORT}:9200"]\n' if name == "opensearch" else ""
    return f"""  {name}:
    image: {image}
    restart: unless-stopped
    environment: {environment}
    volumes:
      - ./{name}-data:{HOME}/data
{more}{port}"""


class SafeguardCase(SingleHostCase):
    def start(self, services, names=("opensearch",)):
        self.file = self.directory / "compose.yaml"
        write_file(self.file, "services:\n" + services)
        for name in names:
            run(["install", "-d", "-o", "1000", "-g", "1000", "-m", "750", self.directory / f"{name}-data"])
        self.shell(*self.compose, "up", "-d")
        self.client = self.client or Cluster([f"http://{settings.host_address(HOST)}:{PORT}"])

    def edit(self, old, new):
        self.assertIn(old, self.file.read_text())
        self.file.write_text(self.file.read_text().replace(old, new))

    def write_large_index(self):
        """Large enough for hard links."""
        self.call("PUT", "/large", {"settings": {"number_of_replicas": 0}, "mappings": {"enabled": False}})
        for number in range(3):
            self.call("PUT", f"/large/_doc/{number}?refresh", {"blob": base64.b64encode(random.randbytes(3_000_000)).decode()})

    def rollout(self):
        return json.loads(self.drover("--local", "rollout", "ls", "-o", "json").stdout)["rollouts"][0]

    def end_programs(self):
        processes.end([int((self.state / f"{name}.pid").read_text()) for name in ("supervisor", "controller", "agent")], patience=0)

    def trials(self):
        return hosts.docker(HOST, "ps", "-aq", "--filter", "label=drover.trial").split()

    def expect_refusal(self, cause, *command):
        before = self.snapshot()
        output = self.expect(self.drover(*(command or UPGRADE)), REFUSED, "trial start failed", cause)
        self.assertEqual(self.snapshot(), before)
        self.assertEqual(self.trials(), [])
        print(self.rollout()["reason"], file=sys.stderr)
        return output

    def fail_and_return(self, nodes):
        registry.tag(NEW, "opensearch", "late", entrypoint=FAILS_LATER)
        text = self.file.read_text()
        output = self.expect(self.drover(*UPGRADE, "--image", images.reference("late")), PAUSED,
                             f"runs {OLD} with all its data", "only with a network")
        self.assert_cluster(OLD, nodes)
        self.assertEqual(self.call("GET", "/large/_count")["count"], 3)
        self.assertEqual(self.file.read_text(), text)
        return output

    def resume(self):
        return self.drover("--local", "rollout", "resume", self.rollout()["id"], "--watch")

    def fix_and_resume(self, output, nodes):
        registry.tag(NEW, "opensearch", "late")
        self.expect(self.type_hint(output, r"upgrade \S+ --to .*", "--continue", "--yes"), 0)
        replayed = self.expect(self.drover("--local", "rollout", "watch", self.rollout()["id"]), 0, "Upgraded to")
        self.assertRegex(replayed, r"was down for \d+ s, from")
        self.assert_cluster(NEW, nodes)


class OneNodeTest(SafeguardCase):
    def test_a_bad_setting_stops_nothing_and_a_late_failure_returns_to_service(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node") + APPLICATION)
        self.seed()
        self.write_large_index()
        self.edit('"discovery.type', '"cluster.nmae=x", "discovery.type')
        self.expect_refusal("unknown setting [cluster.nmae]")

        self.edit("cluster.nmae", "node.attr.added")
        output = self.fail_and_return(1)
        self.assertIn(f"Search is up, on {OLD}", output)
        self.assertIn("linked", self.drover("--local", "events").stdout)
        self.assertNotIn(self.rollout()["members"][0]["member"]["name"], self.drover("status", ".").stdout)
        self.assertNotIn("node.attr.added=x", self.containers()["opensearch"]["Config"]["Env"])
        self.assertEqual(self.containers()["app"]["State"]["Status"], "running")

        again = self.expect(self.drover(*UPGRADE), PAUSED, "neither resumes it", "only with a network")
        self.assertNotIn("Trial start", again)
        self.assertIn('"member.trial"', self.drover(*UPGRADE, "-o", "ndjson").stdout)

        self.call("PUT", "/returned/_doc/1?refresh", {})
        self.fix_and_resume(output, 1)
        self.assertEqual(self.containers()["app"]["State"]["Status"], "running")
        self.call("DELETE", "/large")
        self.assertNotIn("index returned", self.expect(self.drover("rollback", ".", "--discard-writes", "--yes"), 0, "loses 1 operation"))
        self.assert_cluster(OLD)
        self.assertEqual([self.call("GET", f"/{index}/_count")["count"] for index in ("large", "returned")], [3, 1])


class LongReturnTest(SafeguardCase):
    def test_three_nodes(self):
        names = ("opensearch", "two", "three")
        cluster = ["node.store.allow_mmap=false",
                   f"discovery.seed_hosts={','.join(names)}", f"cluster.initial_cluster_manager_nodes={','.join(names)}"]
        self.start("".join(node(name, images.reference(OLD), f"node.name={name}", *cluster) for name in names), names)
        self.seed(3)
        self.write_large_index()
        self.fix_and_resume(self.fail_and_return(3), 3)

    def test_the_owner_starts_another_image_during_the_pause(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        self.write_large_index()
        self.fail_and_return(1)
        self.call("PUT", "/returned/_doc/1?refresh", {})
        self.edit(OLD, NEW)
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.call("PUT", "/later/_doc/1?refresh", {})
        before = self.snapshot()
        self.expect(self.drover("rollback", ".", "--discard-writes", "--plan"), 0, "loses 2 operations")
        self.expect(self.resume(), PAUSED, "which is not in the plan", "To go back")
        self.assertEqual(self.snapshot(), before)
        self.assert_cluster(NEW)
        self.assertEqual(self.call("GET", "/later/_count")["count"], 1)
        self.expect(self.drover("rollback", ".", "--yes"), 0, "Kept every write")
        self.assert_cluster(OLD)
        self.assertEqual([self.call("GET", f"/{index}/_count")["count"] for index in ("large", "returned", "later")], [3, 1, 1])

    def test_a_removed_container_is_not_created_again_without_its_data(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        self.write_large_index()
        output = self.fail_and_return(1)
        self.shell(*self.compose, "down")
        self.edit("./opensearch-data:", "empty:")
        self.edit("services:", "volumes: {empty: {}}\nservices:")
        print(self.expect(self.resume(), PAUSED, "without its data"), file=sys.stderr)
        self.assertEqual(self.shell(*self.compose, "ps", "-aq"), "")
        self.shell(*self.compose, "create")  # as an agent leaves it that dies after the refusal
        print(self.expect(self.resume(), PAUSED, "without its data"), file=sys.stderr)
        self.assertEqual(self.shell(*self.compose, "ps", "-aq"), "")
        self.edit("- empty:", "- ./opensearch-data:")
        self.expect(self.resume(), PAUSED, f"was started again and runs {OLD}")
        self.assert_cluster(OLD)
        self.fix_and_resume(output, 1)

    def test_one_node_with_a_repository_rolls_back_from_its_volume_backup(self):
        images.ensure(["3.8.0"])
        run(["install", "-d", "-o", "1000", self.directory / "snapshot-data"])
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node", "path.repo=/snap",
                        more="      - ./snapshot-data:/snap\n"))
        self.seed()
        self.call("PUT", "/_snapshot/own", {"type": "fs", "settings": {"location": "/snap/own"}})
        self.expect(self.drover("plan", ".", "--to", NEW), 0, "a snapshot in repository own, and the data volume")
        self.expect(self.drover("upgrade", ".", "--to", "3.8.0", "--strategy", "rolling", "--accept-no-return", *UPGRADE[4:]), 0)
        self.expect(self.drover("rollback", ".", "--discard-writes", "--yes"), 0, "the volume backup", "loses every write since")
        self.assert_cluster(OLD)

    def test_a_failed_revert_can_be_rolled_back(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node", "node.name=one",
                        more="      - ./faults:/snap\n"))
        self.seed()
        self.expect(self.drover(*UPGRADE, "--image", faults.image("per-node", NEW)), 0)
        rolled_back = self.expect(self.drover("rollback", ".", "--yes"), 0)
        write_file(self.directory / "faults/fault-one", "jvm-option")
        failed = self.expect(self.type_hint(rolled_back, r"rollback \S+ --revert", "--yes"), PAUSED)
        self.expect(self.type_hint(failed, r"(rollout )?rollback \S+", "--yes"), 0)
        self.assert_cluster(OLD)

    def test_an_image_with_another_data_path_stops_nothing(self):
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        registry.tag(NEW, "opensearch", "elsewhere", entrypoint=["/usr/bin/env", "path.data=/tmp/data", f"{HOME}/entry.sh"])
        self.expect_refusal("without opening the node's data directory", *UPGRADE, "--image", images.reference("elsewhere"))

    def test_another_user_and_a_state_directory_on_another_file_system(self):
        image = images.reference("another-user")
        with exclusive(), images.builder() as environment, tempfile.TemporaryDirectory() as work:
            write_file(Path(work) / "Dockerfile", ANOTHER_USER)
            run([DOCKER, "build", "--network", "none", "-t", image, work], env=environment)
            run([DOCKER, "push", "-q", image], env=environment)
        self.state.mkdir()
        mount = ["mount", "-t", "tmpfs", "state", self.state]
        run(mount)
        self.addCleanup(lambda: (self.end_programs(), run(["umount", "--lazy", self.state])))
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node"))
        self.seed()
        self.write_large_index()
        output = self.expect(self.drover(*UPGRADE, "--image", image, "-v"), 0, "linked")
        data = self.directory / "opensearch-data"
        self.assertTrue(list(data.glob(".drover-kept/.backup-*")))
        self.assertEqual((data / "nodes").stat().st_uid, 1001)
        self.call("PUT", "/large/_doc/later?refresh", {})
        self.call("POST", "/large/_forcemerge?max_num_segments=1")
        self.shell(*self.compose, "stop")
        self.expect(self.type_hint(output, r"(rollout )?rollback \S+", "--yes"), 0, "Rolled back")
        self.assert_cluster(OLD)
        self.assertEqual(self.call("GET", "/large/_count")["count"], 4)

    def test_a_killed_agent_leaves_no_trial_and_a_broken_stack_is_no_clean_success(self):
        once = APPLICATION.replace("until :", "mkdir /tmp/ran || exit 4; until :")
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node") + once)
        self.seed()
        with self.start_drover(*UPGRADE, stdout=subprocess.DEVNULL) as command:
            wait_until("the trial", self.trials, 120, every=0.1)
            processes.end([int((self.state / "agent.pid").read_text())], patience=0)
        self.assertEqual(command.returncode, PROBLEMS)
        self.assertEqual((self.trials(), list(self.state.glob("agent/files/trial"))), ([], []))
        self.assert_cluster(NEW)
        self.assertIn("the service app", self.drover("--local", "status").stdout)

    def test_dashboards_that_only_sleeps_does_not_pass(self):
        companion.ensure([OLD, NEW])
        registry.tag(OLD, "sleeping-dashboards", OLD, source=companion.REPOSITORY)
        registry.tag(NEW, "sleeping-dashboards", NEW, entrypoint=["/bin/sleep", "600"], source=companion.REPOSITORY)
        dashboards = f"  dashboards:\n    image: {images.reference(OLD, 'sleeping-dashboards')}\n"
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node") + dashboards)
        self.seed()
        cluster, template = hosts.folder(HOST) / "cluster.yaml", images.reference("{version}", "sleeping-dashboards")
        write_file(cluster, f"""name: single-host
endpoints: {{via: agents, scheme: http}}
members: [{{host: localhost, project: single-host, service: opensearch}}]
companions: [{{host: localhost, project: single-host, service: dashboards, image: "{template}"}}]
rules: {{join_timeout: 40s}}
""")
        self.expect(self.drover(*UPGRADE, "--cluster-file", str(cluster)), PAUSED, "GET /api/status: no answer")

    def test_a_container_that_is_started_again_runs_its_post_start_hook(self):
        hook = f"    post_start: [{{command: [/bin/sh, -c, 'echo started >> {HOME}/data/starts']}}]\n"
        self.start(node("opensearch", images.reference(OLD), "discovery.type=single-node", more=hook))
        self.seed()
        self.write_large_index()
        self.fail_and_return(1)
        self.assertEqual((self.directory / "opensearch-data/starts").read_text().split(), ["started"] * 2)


class LongTrialTest(SafeguardCase):
    """On the near-official images, with the Security plugin."""

    def start_secured(self):
        distribution.ensure([NEW, "3.5.0"])
        self.image = images.reference(NEW, distribution.REPOSITORY)
        self.stock = hosts.docker(HOST, "run", "--rm", self.image, "cat", "jvm.options.stock")
        write_file(self.directory / "jvm.options", self.stock)
        self.start(node("opensearch", self.image, "discovery.type=single-node",
                        f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}",
                        more=f"      - ./jvm.options:{HOME}/config/jvm.options\n"))
        ca, password = hosts.folder(HOST) / "demo-ca.pem", hosts.folder(HOST) / "password"
        container = self.containers()["opensearch"]["Id"]
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", container), 600, every=2)
        hosts.docker(HOST, "cp", f"{container}:{HOME}/config/root-ca.pem", str(ca))
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"],
                              Access(str(ca), "admin", distribution.ADMIN_PASSWORD, check_hostname=False))
        self.seed()
        write_file(password, distribution.ADMIN_PASSWORD + "\n")
        self.options = ("--yes", "--accept-downtime", "--password-file", str(password))

    def test_each_fault_is_refused_with_its_cause(self):
        self.start_secured()
        upgrade, restart = ("upgrade", ".", "--to", "3.5.0", *self.options), ("restart", ".", *self.options)
        self.assertIn("jvm.options.d", self.expect_refusal("javaagent", *upgrade))
        write_file(self.directory / "plugin/plugin-descriptor.properties",
                   "description=x\nversion=1\nname=old\nclassname=x.X\njava.version=11\nopensearch.version=2.17.1\n")
        variable, mount = '"discovery.type', "    ports:"
        faults = [
            ("unknown setting [cluster.nmae]", variable, f'"cluster.nmae=x", {variable}'),
            ("Unrecognized VM option", "-Xmx256m", "-Xmx256m -XX:UseNoSuchThing=0"),
            ("failed validation", distribution.ADMIN_PASSWORD, "weakweak"),
            ("update the internal users file", mount, f'    user: "1001"\n{mount}'),
            ("memory limit is 120 MiB", mount, f"    mem_limit: 120m\n{mount}"),
            ("was built for OpenSearch version 2.17.1", mount, f"      - ./plugin:{HOME}/plugins/old:ro\n{mount}"),
            ("Initial heap size", "-Xms256m", "-Xms512m"),
            ("http.max_content_length", variable, f'"http.max_content_length=much", {variable}'),
            ("does not have the data role", variable, f'"node.roles=cluster_manager", {variable}'),
            ("no-such-program", mount, f"    entrypoint: [/no-such-program]\n{mount}"),
            ("bootstrap checks failed", "discovery.type=single-node", "node.attr.a=b"),
            ("missing.pem", variable, f'"plugins.security.ssl.http.pemcert_filepath=missing.pem", {variable}'),
        ]
        good = self.file.read_text()
        for cause, old, new in faults:
            with self.subTest(cause):
                self.file.write_text(good.replace(old, new))
                self.assertNotIn("weakweak", self.expect_refusal(cause, *restart))

        self.file.write_text(good.replace(f"      - ./jvm.options:{HOME}/config/jvm.options\n", ""))
        upgrade += ("--waive", "P31", "--reason", "the image's own jvm.options")
        self.edit(variable, f'"plugins.security.ssl.http.enable_openssl_if_available=false", {variable}')
        self.expect_refusal("enable_openssl_if_available", *upgrade, "--waive", "P10")  # which knows this one
        self.edit('"plugins.security.ssl.http.enable_openssl_if_available=false", ', "")
        self.expect(self.drover(*upgrade), 0, "✔ Trial start")
        self.assert_cluster("3.5.0")

        running = self.containers()["opensearch"]["Id"]
        write_file(self.directory / "jvm.options", hosts.docker(HOST, "exec", running, "cat", "config/jvm.options"))
        self.edit(mount, f"      - ./jvm.options:{HOME}/config/jvm.options\n{mount}")
        before = self.snapshot()
        self.expect(self.drover("rollback", ".", "--yes"), PAUSED, "opensearch-agent.jar", "jvm.options.d")
        self.assertEqual(self.snapshot(), before)

    def test_an_expired_ca_stops_nothing(self):
        distribution.ensure([OLD, NEW])
        certificates, expires = self.directory / "certs", time.time() + 90
        make_certificates(certificates, expires)
        files = {"pemcert": "node.pem", "pemkey": "node-key.pem", "pemtrustedcas": "ca.pem"}
        tls = [f"plugins.security.ssl.transport.{kind}_filepath=certs/{name}" for kind, name in files.items()]
        self.start(node("opensearch", images.reference(OLD, distribution.REPOSITORY), "discovery.type=single-node", *tls,
                        "DISABLE_INSTALL_DEMO_CONFIG=true", "plugins.security.allow_default_init_securityindex=true",
                        more=f"      - ./certs:{HOME}/config/certs:ro\n"))
        self.client = Cluster([f"http://{settings.host_address(HOST)}:{PORT}"], Access("", "admin", "admin"))
        self.await_cluster()
        wait_until("the CA to expire", lambda: time.time() > expires, 120, every=1)
        write_file(hosts.folder(HOST) / "password", "admin\n")
        self.expect_refusal("CertificateExpiredException", *UPGRADE, "--password-file", str(hosts.folder(HOST) / "password"))


def make_certificates(directory: Path, ca_expires: float):
    """A node's certificate that outlives its CA."""
    write_file(directory / "index", "")
    write_file(directory / "serial", "01\n")
    write_file(directory / "ca.cnf", "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\n"
                                     "policy=any\n[any]\ncommonName=supplied\n[authority]\nbasicConstraints=CA:true\n")
    end = datetime.fromtimestamp(ca_expires, UTC).strftime("%Y%m%d%H%M%SZ")
    for command in ("req -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca-key.pem -out ca.csr",
                    "ca -batch -notext -config ca.cnf -selfsign -keyfile ca-key.pem -in ca.csr "
                    f"-extensions authority -enddate {end} -out ca.pem",
                    "req -newkey rsa:2048 -nodes -subj /CN=node -keyout node-key.pem -out node.csr",
                    "x509 -req -in node.csr -CA ca.pem -CAkey ca-key.pem -days 365 -out node.pem"):
        run(["openssl", *command.split()], cwd=directory)
    run(["chown", "-R", "1000:1000", directory])


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
