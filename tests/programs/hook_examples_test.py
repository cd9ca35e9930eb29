#!/usr/bin/env python3
"""The hooks in deploy/hooks, against real HAProxy and Alertmanager processes on loopback."""

import http.server
import json
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HOOKS = Path(__file__).resolve().parents[2] / "deploy/hooks"
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
VARIABLES = {"PATH": PATH, "DROVER_CLUSTER": "logs", "DROVER_HOST": "h1.example", "DROVER_NODE": "os-1", "DROVER_SERVICE": "os",
             "DROVER_KEY": "r-1"}
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


def hook(*argv, **variables):
    return subprocess.run([HOOKS / argv[0], *map(str, argv[1:])], env=VARIABLES | variables, capture_output=True, text=True, timeout=60)


def get(port, path="/"):
    with DIRECT.open(f"http://127.0.0.1:{port}{path}", timeout=60) as answer:
        return answer.read().decode()


class ExampleCase(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = free_port()

    def start(self, *argv):
        process = self.enterContext(subprocess.Popen(argv, env={"PATH": PATH}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def until(self, condition):
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            try:
                if condition():
                    return
            except OSError:
                pass
            time.sleep(0.02)
        self.fail("the condition did not come true")

    def succeeds(self, done):
        self.assertEqual(done.returncode, 0, done.stderr)


class HaproxyTest(ExampleCase):
    def setUp(self):
        super().setUp()
        self.arrived, self.release = threading.Event(), threading.Event()
        self.addCleanup(self.release.set)
        servers = "".join(f"  server {name} 127.0.0.1:{self.node(name)} check\n" for name in ("os-1", "os-2"))
        (self.directory / "cfg").write_text(
            f"global\n  stats socket {self.directory}/socket level admin\n"
            "defaults\n  mode http\n  timeout connect 5s\n  timeout client 1m\n  timeout server 1m\n"
            f"listen search\n  bind 127.0.0.1:{self.port}\n  balance first\n{servers}")
        self.start("haproxy", "-db", "-f", self.directory / "cfg")
        self.until(lambda: get(self.port) == "os-1")

    def node(self, name):
        test = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.path == "/slow":
                    test.arrived.set()
                    test.release.wait()
                self.send_response(200)
                self.end_headers()
                self.wfile.write(name.encode())

            def log_message(self, *_):
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.shutdown)
        return server.server_port

    def lb(self, command, *more, **variables):
        return hook("haproxy.py", command, "--socket", self.directory / "socket", "--backend", "search",
                    "--state-directory", self.directory / "state", *more, **variables)

    def test_a_drain_waits_for_requests_and_only_a_serving_node_returns(self):
        with ThreadPoolExecutor() as pool:
            slow = pool.submit(get, self.port, "/slow")
            self.assertTrue(self.arrived.wait(60))
            drain = pool.submit(self.lb, "drain")
            try:
                self.until(lambda: get(self.port) == "os-2")
                self.assertRaises(TimeoutError, drain.result, 0.5)
            finally:
                self.release.set()
            self.assertEqual(slow.result(), "os-1")
            self.succeeds(drain.result())
        for serving, node in (("no", "os-2"), ("yes", "os-1"), ("yes", "os-1")):
            self.succeeds(self.lb("enable", DROVER_SERVING=serving))
            self.assertEqual(get(self.port), node)

    def test_a_state_that_the_owner_has_set_returns(self):
        for state, node in (("maint", "os-2"), ("drain", "os-2"), ("ready", "os-1")):
            with socket.socket(socket.AF_UNIX) as admin:
                admin.connect(str(self.directory / "socket"))
                admin.sendall(f"set server search/os-1 state {state}\n".encode())
                admin.recv(100)
            for command in ("drain", "drain", "enable"):
                self.succeeds(self.lb(command))
            self.assertEqual(get(self.port), node, state)

    def test_mistakes_fail_and_change_nothing(self):
        for server, message in (("{host}", "has no server"), ("{nothing}", "DROVER_NOTHING is not set"), ("a b", "not a valid name")):
            done = self.lb("drain", "--server", server)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
        self.assertEqual(get(self.port), "os-1")


class SilenceTest(ExampleCase):
    def am(self, command, *more, **variables):
        self.succeeds(hook("silence.py", command, "--url", f"http://127.0.0.1:{self.port}", *more, **variables))

    def active(self):
        return [one for one in json.loads(get(self.port, "/api/v2/silences")) if one["status"]["state"] == "active"]

    def silenced(self):
        return [alert["labels"]["instance"] for alert in json.loads(get(self.port, "/api/v2/alerts")) if alert["status"]["silencedBy"]]

    def test_the_alerts_of_a_dead_node_return_at_once(self):
        (self.directory / "yml").write_text("route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start("prometheus-alertmanager", f"--config.file={self.directory}/yml", f"--storage.path={self.directory}",
                   f"--web.listen-address=127.0.0.1:{self.port}", "--cluster.listen-address=")
        self.until(lambda: get(self.port, "/-/ready"))
        alerts = [{"labels": {"alertname": "Down", "instance": name}} for name in ("h1.example:9200", "h1-example:9200")]
        DIRECT.open(urllib.request.Request(f"http://127.0.0.1:{self.port}/api/v2/alerts", json.dumps(alerts).encode(),
                                           {"Content-Type": "application/json"})).close()
        self.am("expire", DROVER_SERVING="no")  # the run never happened
        self.am("add", "--match", "instance=~{host}:.*")
        self.assertEqual(self.silenced(), ["h1.example:9200"])
        [before] = self.active()
        self.am("expire", DROVER_SERVING="no", DROVER_KEY="another")
        self.am("expire", DROVER_SERVING="yes")
        [after] = self.active()
        self.assertLess(after["endsAt"], before["endsAt"])
        for _ in range(2):
            self.am("expire", DROVER_SERVING="no")
            self.assertEqual(self.silenced(), [])


if __name__ == "__main__":
    if missing := [name for name in ("haproxy", "prometheus-alertmanager") if not shutil.which(name, path=PATH)]:
        print(f"not installed: {', '.join(missing)}; run scripts/setup lab")
        sys.exit(77)
    unittest.main()
