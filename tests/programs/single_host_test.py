"""The supervisor and the refusals of single-host mode, with the real programs and a mock Engine. Argument: their directory."""

import json
import os
import shutil
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from pathlib import Path

BIN = Path(sys.argv.pop(1)).resolve()
DAEMONS = ("supervisor", "controller", "agent")
UPGRADE = ("upgrade", ".", "--to", "2.19.4", "--yes", "--accept-downtime")


class Engine(BaseHTTPRequestHandler):
    def do_GET(self):
        answers = {"/version": {"Version": "26.1.5", "ApiVersion": "1.45"}, "/info": {"DockerRootDir": self.server.root},
                   "/containers/json": self.server.containers}
        answer = next((value for path, value in answers.items() if self.path.split("?")[0].endswith(path)), None)
        body = json.dumps({"message": "not found"} if answer is None else answer).encode()
        self.send_response(404 if answer is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class SingleHostCase(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.state, self.project = self.home / "state", self.home / "shop"
        self.project.mkdir()
        self.engine = self.enterContext(socketserver.ThreadingUnixStreamServer(str(self.home / "docker.sock"), Engine))
        self.engine.root, self.engine.containers = str(self.home), []
        threading.Thread(target=self.engine.serve_forever, daemon=True).start()
        self.addCleanup(self.engine.shutdown)
        self.variables = {"DROVER_LOCAL_DIR": str(self.state), "DOCKER_HOST": f"unix://{self.home}/docker.sock", "PATH": "/none",
                          "DROVER_AGENT_STATE_DIR": str(self.home / "fleet"), "DROVER_AGENT_POLICY": str(self.home / "agent.yaml")}
        self.addCleanup(self.kill, *DAEMONS)

    def expect(self, arguments, status, text="", program=BIN / "drover", **variables):
        done = subprocess.run([program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                              cwd=self.project, env=self.variables | variables, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(text, done.stdout + done.stderr)
        return done.stdout

    def use_state(self):
        self.state.mkdir()
        (self.state / "clients.lock").touch()

    def host(self, **variables):
        hosts = json.loads(self.expect(["--local", "host", "ls", "-o", "json"], 0, **variables))["hosts"]
        [host] = [host for host in hosts if not host["revoked"]]
        self.assertTrue(host["connected"])
        return host

    def pid(self, name):
        """0 unless the program runs."""
        with suppress(OSError):
            pid = int((self.state / f"{name}.pid").read_text())
            if str(self.state) in Path(f"/proc/{pid}/cmdline").read_text():
                return pid
        return 0

    def wait_for(self, condition):
        limit = time.monotonic() + 60
        while True:
            with suppress(OSError):
                if condition():
                    return
            self.assertLess(time.monotonic(), limit)
            time.sleep(0.05)

    def kill(self, *names):
        for name in names:
            if pid := self.pid(name):
                os.kill(pid, signal.SIGKILL)
                self.wait_for(lambda pid=pid: not any(Path(f"/proc/{pid}/task").glob("*/fd/*")))


class SingleHostTest(SingleHostCase):
    def test_a_refusal_names_its_cause_and_creates_nothing(self):
        self.expect(["--local", "status"], 1, "has not been used on this host")
        self.expect(["restart", "./typo"], 1, "./typo does not exist")
        self.expect(UPGRADE, 1, f"there is no Compose project in {self.project}")
        (self.project / "search.yml").write_text("services: {}\n")
        self.expect(UPGRADE, 1, "up --no-start")
        labels = {"project": "shop", "service": "search", "container-number": "1", "project.working_dir": str(self.project)}
        self.engine.containers = [{"Id": "1", "Names": ["/shop-1"], "Image": "opensearch", "State": "exited",
                                   "Labels": {f"com.docker.compose.{name}": value for name, value in labels.items()}}]
        self.expect(["restart", "."], 1, "search is stopped. To see why, and to start it safely: ")
        self.expect(["restart", "."], 1, "repair .")
        self.expect(UPGRADE, 1, "no Docker Engine answers", DOCKER_HOST=f"unix://{self.home}/none.sock")
        self.expect(UPGRADE, 1, "remote Engines are not supported", DOCKER_HOST="tcp://127.0.0.1:2375")
        self.engine.root = str(self.home / "in-a-virtual-machine")
        self.expect(UPGRADE, 1, "Docker Desktop")
        self.expect(UPGRADE, 1, "needs drover-agent", program=shutil.copy(BIN / "drover", self.home))
        self.assertFalse(self.state.exists())

    def test_a_controller_that_cannot_load_is_run_with_the_libraries_of_the_archive(self):
        self.use_state()
        (self.home / "bin").mkdir()
        program = shutil.copy(BIN / "drover", self.home / "bin")
        (self.home / "bin/drover-agent").symlink_to(BIN / "drover-agent")
        controller = self.home / "bin/drover-controller"
        controller.write_text("#!/bin/sh\necho libcurl.so.4: cannot open shared object file; exit 127\n")
        controller.chmod(0o755)
        self.expect(["--local", "status"], 1, "apt-get install libcurl4", program=program)
        loader = self.home / "lib/drover/runtime/ld.so"
        loader.parent.mkdir(parents=True)
        loader.write_text(f'#!/bin/sh\nshift 3; exec {BIN}/drover-controller "$@"\n')
        loader.chmod(0o755)
        self.kill("supervisor")
        self.expect(["--local", "host", "ls"], 0, "localhost", program=program)

    def test_concurrent_commands_share_one_controller_and_their_hints_can_be_typed(self):
        self.use_state()
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(len(set(pool.map(lambda _: self.host()["id"], range(4)))), 1)
        self.assertEqual(self.state.stat().st_mode & 0o777, 0o700)
        self.assertEqual((self.state / "supervisor.log").read_text().count("started"), 2)
        program = f"sudo DROVER_LOCAL_DIR={self.state} {BIN}/drover"
        self.expect(["--local", "rollout", "ls"], 0, f"{program} --local plan NAME", SUDO_USER="-", DROVER_ADDRESS=f"unix://{self.home}/no")

    @unittest.skipIf(Path("/run/drover").exists(), "the commands would reach this machine's controller")
    def test_the_mode_is_implied_only_where_no_controller_can_be_meant(self):
        self.expect(["host", "ls"], 1, "/run/drover/control.sock")
        self.use_state()
        self.expect(["host", "ls"], 1, "fleet.sock", DROVER_ADDRESS=f"unix://{self.home}/fleet.sock")
        self.expect(["cluster", "ls"], 0, f"start with: DROVER_LOCAL_DIR={self.state} {BIN}/drover status .")
        self.expect(["rollout", "ls"], 0, f"sudo DROVER_LOCAL_DIR={self.state} {BIN}/drover plan NAME", SUDO_USER="-")
        self.expect(["--local", "operator", "ls"], 0, f"with: DROVER_LOCAL_DIR={self.state} {BIN}/drover --local operator create")
        for for_fleet in (["restart", "--all"], ["token", "ls"], ["upgrade", "--all", "--to", "patch", "--dry-run"]):
            self.expect(for_fleet, 1, "/run/drover/control.sock")
        (self.home / "fleet").mkdir()
        (self.home / "fleet/identity.json").write_text("{}")
        self.expect(["host", "ls"], 1, "/run/drover/control.sock")

    def test_killed_programs_come_back_and_a_new_supervisor_adopts_the_running_ones(self):
        self.use_state()
        host = self.host()["id"]
        for name in ("controller", "agent"):
            self.kill(name)
            self.wait_for(lambda name=name: self.pid(name))
        self.host()
        children = self.pid("controller"), self.pid("agent")
        self.kill("supervisor")
        self.host()
        self.assertEqual((self.pid("controller"), self.pid("agent")), children)
        self.kill(*DAEMONS)
        with socket.create_server(("127.0.0.1", int((self.state / "port").read_text()))):
            self.assertEqual(self.host()["id"], host)

    def test_everything_stops_when_idle_and_passwords_are_deleted(self):
        self.use_state()
        (self.state / "passwords").mkdir()
        (self.state / "passwords/shop.password").write_text("secret")
        self.host(DROVER_LOCAL_IDLE="1s")
        self.wait_for(lambda: not any(map(self.pid, DAEMONS)))
        self.assertFalse((self.state / "passwords").exists() or (self.state / "active").exists())
        self.host()

    def test_an_agent_without_a_usable_certificate_is_enrolled_again(self):
        self.use_state()
        first = self.host()["id"]
        self.kill(*DAEMONS)
        (self.state / "agent/identity.json").unlink()
        self.assertNotEqual(self.host()["id"], first)

    def test_a_policy_of_the_owner_applies_at_once(self):
        self.use_state()
        self.assertIn("project roots: none", self.summary())
        (self.home / "agent.yaml").write_text("project_roots: [/srv/mine]\n")
        self.assertIn("project roots: /srv/mine", self.summary())

    def test_the_agent_does_not_keep_the_docker_configuration_of_an_earlier_command(self):
        self.use_state()
        self.host(DOCKER_CONFIG=str(self.home / "alice"))
        self.assertIn("DOCKER_CONFIG", Path(f"/proc/{self.pid('agent')}/environ").read_text())
        self.host()
        self.wait_for(lambda: self.pid("agent"))
        self.assertNotIn("DOCKER_CONFIG", Path(f"/proc/{self.pid('agent')}/environ").read_text())

    def summary(self):
        return self.expect(["--local", "host", "show", "localhost"], 0)

    def test_a_damaged_database_is_reported(self):
        self.use_state()
        (self.state / "controller").mkdir(mode=0o700)
        (self.state / "controller/drover.db").write_text("not a database" * 100)
        self.expect(["--local", "status"], 1, "drover.db")

    def test_join_is_refused_while_a_rollout_may_be_open_and_ends_single_host_mode(self):
        self.use_state()
        # The local controller also serves as the fleet's.
        token = json.loads(self.expect(["--local", "token", "create", "-o", "json"], 0))
        join = ["join", "--name", "h1", token["agent_address"]]
        options = {"program": BIN / "drover-agent", "DROVER_JOIN_TOKEN": token["token"]}
        self.kill("supervisor")
        (self.state / "active").touch()
        self.expect(join, 2, "drover --local status", **options)
        self.host()
        self.expect(join, 0, "can no longer be rolled back", **options)
        self.expect(UPGRADE, 1, f"as h1 of the controller at {token['agent_address']}")
        self.wait_for(lambda: not any(map(self.pid, DAEMONS)))


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("single-host mode needs root")
        sys.exit(77)
    unittest.main()
