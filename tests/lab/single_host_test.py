#!/usr/bin/env python3
"""`drover upgrade .` on a host that has only Docker. Usage: single_host_test.py BIN [TEST...]

LongOfficialSampleTest reads a public Compose project from $DROVER_CASES, and exits with 77 without it.
"""

import json
import os
import pty
import re
import shlex
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from drover_lab import check, clusters, companion, distribution, drover, foreign, hosts, images, local, network, processes, registry
from drover_lab import settings, specs, terminal
from drover_lab.access_client import AccessClient
from drover_lab.engine import entered
from drover_lab.rest import Access, Cluster
from drover_lab.shell import LabError, exclusive, run, wait_until, write_file

BIN = Path(sys.argv.pop(1)).resolve()
CASES = Path(os.environ.get("DROVER_CASES") or settings.SOURCE.parents[2] / "shared/cases/compose")
HOST = "h1"
OLD, NEW = "2.19.1", "2.19.4"
OFFICIAL = "opensearchproject/opensearch"
UPGRADE = ("upgrade", ".", "--to", NEW, "--yes", "--accept-downtime")
DOCUMENTS = 3
PAUSED = 5
FLEET_SOCKET = Path("/run/drover/control.sock")
PROJECT = f"""services:
  opensearch:
    image: {images.reference("${VERSION}")}
    environment: [discovery.type=single-node, "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m"]
    volumes: ["data:/usr/share/opensearch/data"]
  dashboards:
    image: {images.reference("${VERSION}", companion.REPOSITORY)}
volumes:
  data:
"""
# Runs in the host's network namespace, because the node publishes no port.
REQUEST = """import json, sys
sys.path.insert(0, sys.argv[1])
from drover_lab.rest import Cluster
print(json.dumps(Cluster([sys.argv[2]]).call(*json.loads(sys.argv[3]))))"""


class SingleHostCase(unittest.TestCase):
    maxDiff = None
    client = None

    def setUp(self):
        self.directory = hosts.folder(HOST) / "projects" / "single-host"
        self.state = local.directory(HOST)
        self.variables = local.variables(HOST) | {"DROVER_AGENT_STATE_DIR": str(drover.state_folder(HOST))}
        self.compose = ["docker", "compose", "-p", "single-host"]
        self.clean()
        self.addCleanup(self.clean)

    def clean(self):
        drover.down()
        local.remove(HOST)
        terminal.execute(HOST, ["docker", "compose", "-p", "single-host", "down", "--volumes", "--timeout", "0"], Path("/"))
        shutil.rmtree(self.directory, ignore_errors=True)

    def copy_case(self, name):
        shutil.copytree(CASES / name, self.directory)

    def expect(self, done, status, *texts):
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, output)
        for text in texts:
            self.assertIn(text, output)
        return output

    def shell(self, *argv, **variables):
        return self.expect(terminal.execute(HOST, argv, self.directory, variables), 0)

    def drover(self, *arguments, directory=None):
        done = terminal.execute(HOST, [str(BIN / "drover"), *arguments], directory or self.directory, self.variables)
        if "-o" not in arguments:
            self.assert_commands_parse(done.stdout + done.stderr, expected=done.returncode == PAUSED)
        return done

    def assert_commands_parse(self, output, expected=False):
        """Those that end a line must parse, and select single-host mode. An unknown context stops a command after its parsing."""
        prefix = rf"DROVER_LOCAL_DIR=\S+ {BIN}/drover "
        if expected:
            self.assertRegex(output, prefix)
        self.assertNotRegex(output, r"(?m)^  To [a-z ]+: +(sudo )?\S*drover ", "a next step lacks the state directory")
        for words in re.findall(rf"{prefix}((?:(?! [#(]|[;,)]|\. ).)*)(?:   #.*)?$", output, re.MULTILINE):
            parsed = run([BIN / "drover", "--context=unknown", *shlex.split(words)], check=False)
            if "selects single-host mode" in parsed.stderr:
                continue
            # Without a path or --local, the mode is implied only if there is no controller, and never for a fleet's commands.
            self.assertIn("no context `unknown`", parsed.stderr, words)
            self.assertFalse(FLEET_SOCKET.exists(), words)
            self.assertNotRegex(words, r"^(token|operator|web|controller)\b|^(upgrade|restart) .*--(all|selector)\b")

    def start_drover(self, *arguments, **streams):
        command = entered(network.namespace_path(HOST), [BIN / "drover", *arguments])
        return subprocess.Popen(command, env=hosts.environment(HOST) | self.variables, cwd=self.directory, text=True, **streams)

    def type_hint(self, output, pattern, *more):
        """Types a printed command in a shell without the test's variables; without a path, in another directory."""
        hint = re.search(rf"DROVER_LOCAL_DIR=\S+ \S+ (--local )?{pattern}", output)
        self.assertTrue(hint, output)
        return terminal.paste(HOST, " ".join([hint[0], *more]), self.directory if "." in hint[0].split() else Path("/"))

    def containers(self):
        ids = hosts.docker(HOST, "ps", "-aq", "--filter", "label=com.docker.compose.project=single-host").split()
        return {c["Config"]["Labels"]["com.docker.compose.service"]: c for c in json.loads(hosts.docker(HOST, "inspect", *ids))}

    def snapshot(self):
        files = {path: path.read_bytes() for path in self.directory.rglob("*")
                 if path.is_file() and not any(part.endswith("data") for part in path.parts)}
        return files, {name: (c["Id"], c["State"]["StartedAt"]) for name, c in self.containers().items()}

    def call(self, *request):
        if self.client:
            return self.client.call(*request)
        [address] = [n["IPAddress"] for n in self.containers()["opensearch"]["NetworkSettings"]["Networks"].values()]
        argv = [sys.executable, "-B", "-c", REQUEST, settings.SOURCE, f"http://{address}:9200", json.dumps(request)]
        return json.loads(run(entered(network.namespace_path(HOST), argv)).stdout)

    def await_cluster(self, nodes=1):
        def is_up():
            try:
                return not self.call("GET", f"/_cluster/health?wait_for_nodes={nodes}&wait_for_status=yellow")["timed_out"]
            except LabError:
                self.assertNotIn("exited", [c["State"]["Status"] for c in self.containers().values()])
                return False
        wait_until("the cluster", is_up, 900, every=2)

    def seed(self, nodes=1):
        self.await_cluster(nodes)
        self.call("PUT", "/books", {"settings": {"number_of_replicas": nodes - 1}})
        for number in range(DOCUMENTS):
            self.call("PUT", f"/books/_doc/{number}?refresh", {"title": "before"})
        self.call("GET", "/_cluster/health?wait_for_no_initializing_shards&wait_for_events=languid")

    def assert_cluster(self, version, nodes=1, documents=DOCUMENTS):
        self.await_cluster(nodes)
        self.assertEqual([node["version"] for node in self.call("GET", "/_cat/nodes?format=json&h=version")], [version] * nodes)
        self.assertEqual(self.call("GET", "/books/_count")["count"], documents)
        self.assertNotIn("allocation", json.dumps(self.call("GET", "/_cluster/settings")))

    def join(self):
        drover.choose_programs(BIN)
        drover.start_controller()
        token = json.loads(drover.cli("token", "create", "-o", "json").stdout)
        argv = [str(BIN / "drover-agent"), "join", "--name", HOST, token["agent_address"]]
        return terminal.execute(HOST, argv, Path("/"), self.variables | {"DROVER_JOIN_TOKEN": token["token"]})

    def assert_joins_fleet(self):
        """Does what `join` prints, and finds the volume backup under the fleet's controller."""
        output = self.expect(self.join(), 0, "can no longer be rolled back")
        policy, cluster = re.findall(r":\n\n(.*?)\n\n", output, re.DOTALL)
        write_file(drover.policy_path(HOST), policy)
        write_file(drover.HOME / "joined.yaml", cluster)
        drover.start_agent(HOST)
        drover.await_connected([HOST])
        name = json.loads(drover.cli("cluster", "apply", str(drover.HOME / "joined.yaml"), "-o", "json").stdout)["cluster"]["name"]
        self.assertEqual(json.loads(drover.cli("cluster", "show", name, "-o", "json").stdout)["problem"], "")
        copies = [one for one in json.loads(drover.cli("leftovers", "-o", "json").stdout)["leftovers"] if "COPY" in one["kind"]]
        self.assertTrue(copies and all(Path(one["path"]).is_relative_to(drover.state_folder(HOST)) for one in copies), copies)
        self.expect(self.drover(*UPGRADE), 1, "belongs to a fleet", f"drover upgrade CLUSTER --to {NEW}")


class OwnProjectTest(SingleHostCase):
    def test_one_command_upgrades_a_project_without_a_published_port(self):
        write_file(self.directory / "docker/search.yml", PROJECT)
        write_file(self.directory / "settings/versions", f"VERSION={OLD}\n")
        (self.directory / "docker/.env").symlink_to("../settings/versions")
        self.expect(self.drover("upgrade", "./docker", "--to", NEW), 1, "up --no-start")
        self.assertFalse(self.state.exists())
        self.shell(*self.compose, "-f", "docker/search.yml", "up", "-d")
        self.seed()
        before = self.snapshot()
        self.expect(self.drover(*UPGRADE, directory=self.directory.parent.parent / "bin"), 1, f"the project in {self.directory}/docker")
        self.expect(self.drover(*UPGRADE[:-1]), 2, "downtime", "Dashboards is unavailable", "--accept-downtime")
        self.assertEqual(self.snapshot(), before)

        master, slave = pty.openpty()
        with self.start_drover(*UPGRADE[:4], stdin=slave, stderr=slave, stdout=subprocess.PIPE) as command:
            os.write(master, b"y\n")
            self.assertTrue(any("Pulled" in line for line in command.stdout))
            command.send_signal(signal.SIGHUP)
        self.assertEqual(os.read(master, 65536).count(b"[y/N]"), 1)
        self.expect(self.drover("upgrade", ".", "--to", "2.19.5"), 2, f"to {NEW} is running")
        output = self.expect(self.drover(*UPGRADE), 0, "Attaching")
        self.assert_cluster(NEW)
        self.assertEqual((self.directory / "settings/versions").read_text(), f"VERSION={NEW}\n")
        self.assertEqual(self.containers()["dashboards"]["Config"]["Image"], images.reference(NEW, companion.REPOSITORY))
        output = self.expect(self.drover(*UPGRADE), 0, f"already runs {NEW}")
        self.expect(self.type_hint(output, r"rollout show \S+"), 0, "SUCCEEDED")
        self.expect(self.drover("rollout", "show", "."), 0, "SUCCEEDED")
        self.expect(self.drover("leftovers", "."), 0, "opensearch")
        self.expect(self.drover("rollback", ".", "--dry-run", "--yes"), 0, "the volume backup")
        self.assert_joins_fleet()


class ScreensTest(SingleHostCase):
    def converse(self, *arguments):
        status, screen = terminal.converse(HOST, [str(BIN / "drover"), *arguments], self.directory, self.variables)
        print(screen, file=sys.stderr)
        self.assertEqual(status, 0)
        screen = re.sub(r"^    .* waits for .*\n(    .*\n)*", "", screen, flags=re.MULTILINE)  # on a slow machine
        self.assertLessEqual(len(screen.splitlines()), 30 if "open to clients" in screen else 25)
        self.assert_commands_parse(screen, expected=True)
        screen = screen.replace(f"DROVER_LOCAL_DIR={self.state} {BIN}/drover", "sudo drover")
        return f"$ sudo drover {' '.join(arguments)}\n" + screen.replace(images.reference(""), f"{OFFICIAL}:")

    def assert_in_manual(self, screen, page):
        def words(text):
            varies = r"(\d+ min )?\d+ s\b|\d+ passed|\d{4}-\S+Z|(\d{4}-\S+\s)?[\d:]{8}Z|\b[0-9a-f]{8}\b"
            return " ".join(re.sub(varies, "VARIES", text).split())
        self.assertIn(words(screen), words((settings.SOURCE.parents[1] / page).read_text()), f"update {page}")

    def test_an_upgrade_and_a_rollback_print_what_the_manual_shows(self):
        project = PROJECT.replace("environment: [", "restart: always\n    environment: [cluster.name=search, ")
        write_file(self.directory / "compose.yaml", project)
        write_file(self.directory / ".env", f"VERSION={OLD}\n")
        self.shell(*self.compose, "up", "-d")
        self.seed()
        self.call("PUT", "/books/_settings", {"number_of_replicas": 1})
        self.expect(self.drover("rollback", ".", "--yes"), 1, "nothing to roll back")
        hosts.docker(HOST, "pull", images.reference(NEW))  # or the plan would depend on the earlier cases
        upgrade = self.converse("upgrade", ".", "--to", NEW)
        self.call("PUT", "/books/_doc/later?refresh", {})
        self.expect(self.drover("status", "."), 0, "nothing needs attention", NEW)
        rollback = self.converse("rollback", ".")
        self.assert_cluster(OLD, documents=DOCUMENTS + 1)
        self.expect(self.drover("rollback", ".", "--yes"), 1, "already rolled back")
        self.assert_in_manual(upgrade, "docs/getting-started/single-host.md")
        self.assert_in_manual(rollback, "docs/getting-started/single-host.md")
        leftovers = self.expect(self.drover("leftovers", "."), 0)
        self.assertRegex(leftovers, "(?s)retained data.*volume backup|volume backup.*retained data")
        self.assertNotRegex(upgrade + rollback + leftovers, r"(?i)\b(controller|agent|tier|rollout|cluster file)s?\b")


class LongOfficialSampleTest(SingleHostCase):
    def test_one_command_upgrades_it_and_one_rolls_it_back(self):
        distribution.ensure([OLD, NEW])
        # The machine may not allow locked memory, and the stand-in for Dashboards has no TLS.
        node = ["/usr/bin/env", "-u", "bootstrap.memory_lock", "./opensearch-docker-entrypoint.sh"]
        dashboards = ["/usr/bin/env", "-u", "OPENSEARCH_HOSTS", "/usr/bin/perl", "/srv/companion.pl", "serve"]
        for version, tag in ((OLD, "latest"), (OLD, OLD), (NEW, NEW)):
            registry.tag(version, OFFICIAL, tag, entrypoint=node, source=distribution.REPOSITORY)
            registry.tag(version, f"{OFFICIAL}-dashboards", tag, entrypoint=dashboards, source=companion.REPOSITORY)
        self.copy_case("001-official-sample")
        self.shell(*self.compose, "up", "-d", "--pull", "always", OPENSEARCH_INITIAL_ADMIN_PASSWORD=distribution.ADMIN_PASSWORD)
        ca = hosts.folder(HOST) / "demo-ca.pem"
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", "opensearch-node1"), 600, every=2)
        hosts.docker(HOST, "cp", "opensearch-node1:/usr/share/opensearch/config/root-ca.pem", str(ca))
        access = Access(str(ca), "admin", distribution.ADMIN_PASSWORD, check_hostname=False)
        self.client = Cluster([f"https://{settings.host_address(HOST)}:9200"], access)
        self.seed(nodes=2)
        self.client.call("PUT", "/_plugins/_security/api/internalusers/reader", {"password": "lab-Other-7c1f90!"})
        before, password = self.snapshot(), hosts.folder(HOST) / "password"
        self.expect(self.drover(*UPGRADE), 1, "requires a user and password", "--password-file")
        write_file(password, "lab-Other-7c1f90!\n")
        self.expect(self.drover(*UPGRADE, "--password-file", str(password)), 1, "refused user admin")
        self.expect(self.drover(*UPGRADE, "--user", "reader", "--password-file", str(password)), 1, "lacks a permission", "(403)")
        self.assertEqual(self.snapshot(), before)

        write_file(password, distribution.ADMIN_PASSWORD + "\n")
        output = self.expect(self.drover(*UPGRADE, "--password-file", str(password)), 0)
        self.assert_cluster(NEW, nodes=2)
        file = self.directory / "docker-compose.yml"
        self.assertEqual(file.read_bytes(), before[0][file].replace(b":latest", f":{NEW}".encode()))
        wait_until("the password to be deleted", lambda: not (self.state / "passwords").exists(), 30)
        for path in self.state.rglob("*"):
            if path.is_file() and "copies" not in path.parts:
                self.assertNotIn(distribution.ADMIN_PASSWORD.encode(), path.read_bytes(), path)

        client = AccessClient(self.client, access)
        with client.running():
            ending = self.expect(self.type_hint(output, r"rollback \.", "--yes"), 0, f"Rolled back to {OLD}")
        self.assertEqual(client.verdict(), [])
        self.assertRegex(" ".join(ending.split()), r"Kept the changes to \d+ users")
        self.assert_cluster(OLD, nodes=2)
        self.assertEqual({c["State"]["Status"] for c in self.containers().values()}, {"running"})


class LongFaultTest(SingleHostCase):
    def prepare(self, file, tag, data):
        """A project with a restart policy, a health check and an application that is not started."""
        for version in (OLD, NEW):
            registry.tag(version, "unsecured/opensearch", version, entrypoint=foreign.OFFICIAL_START)
        write_file(self.directory / ".env", f"VERSION={OLD}\nHEAP=256m\nDATA=./data/opensearch\n")
        write_file(self.directory / file, f"""services:
  opensearch:
    image: unsecured/opensearch:{tag}
    restart: always
    environment: [discovery.type=single-node, "OPENSEARCH_JAVA_OPTS=-Xms${{HEAP}} -Xmx${{HEAP}}"]
    volumes: ["{data}:/usr/share/opensearch/data"]
    healthcheck:
      test: [CMD, bash, -c, ": < /dev/tcp/127.0.0.1/9200"]
      interval: 10s
      retries: 50
  application:
    image: {images.reference("unused", "application")}
    depends_on:
      opensearch: {{condition: service_healthy}}
volumes:
  data:
""")
        self.compose += ["-f", file]

    def upgrade_with(self, fault):
        """Causes the fault at each step that the rollout reports, and then types the same command again."""
        self.shell(*self.compose, "up", "-d", "--pull", "always", "opensearch")
        self.seed()
        seen = {"SUCCEEDED", "RESTORING", "FAILED", "PAUSED"}
        for _ in range(40):
            with self.start_drover(*UPGRADE, "-o", "ndjson", stdout=subprocess.PIPE) as command:
                events = (json.loads(line) for line in command.stdout)
                steps = (event["fields"]["to"] for event in events if event["kind"] in ("rollout.state", "member.step"))
                step = next((step for step in steps if step not in seen), None)
                if step is not None:
                    print(f"fault at {step}", file=sys.stderr)
                    seen.add(step)
                    command.kill()
                    fault()
            if command.returncode == PAUSED:
                # After a reboot, restart: always starts a node whose volume is being backed up.
                output = self.expect(self.drover(*UPGRADE), PAUSED, "only while it is stopped")
                self.expect(self.type_hint(output, r"upgrade \S+ --to .* --continue --yes"), 0)
            elif step is None:
                break
        self.assertEqual(command.returncode, 0, self.drover("--local", "events").stdout)
        self.assertLessEqual({"CHECKING", "STOP", "COPY", "SET_IMAGE", "UP", "FINISHING"}, seen)
        self.assert_cluster(NEW)
        [rollout] = json.loads(self.drover("--local", "rollout", "ls", "-o", "json").stdout)["rollouts"]
        self.assertEqual(rollout["state"], "ROLLOUT_STATE_SUCCEEDED")
        self.assert_joins_fleet()

    def test_a_named_volume_with_all_programs_killed_at_each_step(self):
        def kill():
            pids = [int((self.state / f"{name}.pid").read_text()) for name in ("supervisor", "controller", "agent")]
            processes.end(pids, patience=0)
        self.prepare("compose.search.yml", OLD, "data")
        self.upgrade_with(kill)

    def test_a_bind_mount_with_a_reboot_at_each_step(self):
        self.prepare("docker-compose.yml", "${VERSION}", "${DATA}")
        run(["install", "-d", "-o", "1000", self.directory / "data/opensearch"])
        self.upgrade_with(lambda: hosts.reboot(HOST))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    if any(word.startswith("LongOfficial") for word in sys.argv) and not CASES.is_dir():
        print(f"{CASES} is not there")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        if any(word.startswith("LongOfficial") for word in sys.argv):
            for other in specs.all_specs():  # the public project publishes port 9200
                clusters.remove(other.name)
        images.ensure([OLD, NEW])
        companion.ensure([OLD, NEW])
    unittest.main()
