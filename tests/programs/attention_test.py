"""Status, metrics and notifications of the real programs, with mocks on loopback. Argument: the directory of the programs."""

import http.client
import http.server
import json
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from contextlib import closing
from pathlib import Path

BIN = Path(sys.argv.pop(1))
SECRET = "0123456789abcdef" * 2


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return f"127.0.0.1:{free.getsockname()[1]}"


class Mock(http.server.BaseHTTPRequestHandler):
    """A cluster of one node, a webhook receiver and PagerDuty."""

    def reply(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        if self.server.health and self.path.startswith("/_nodes"):
            self.reply(200, {"nodes": {"a": {"name": "n1", "version": "2.17.1", "roles": ["data"]}}})
        elif self.server.health and self.path.startswith("/_cluster/health"):
            self.reply(200, {"status": self.server.health, "number_of_nodes": 1})
        else:
            self.reply(503, {})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/hook":
            self.server.notices += body["data"]["notices"]
        elif body["routing_key"] == SECRET and body["event_action"] == "trigger":
            self.server.incidents[body["dedup_key"]] = {key: body["payload"][key] for key in ("summary", "source", "severity")}
        elif body["routing_key"] == SECRET and body["event_action"] == "resolve":
            self.server.incidents.pop(body["dedup_key"], None)
        self.reply(202, {})

    def log_message(self, *_):
        pass


class AttentionTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.mock = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Mock))
        self.mock.health, self.mock.notices, self.mock.incidents = "green", [], {}
        threading.Thread(target=self.mock.serve_forever).start()
        self.addCleanup(self.mock.shutdown)
        url = f"http://127.0.0.1:{self.mock.server_port}"
        self.address, self.web_address = free_address(), free_address()
        self.write("controller.yaml", {"fleet": "test", "health_interval": "1s", "control_socket": f"{self.home}/sock",
                                       "agent_listen": self.address, "agent_address": self.address})
        self.start_controller()
        token = json.loads(self.cli("token", "create", "-o", "json"))["token"]
        self.call("drover-agent", "--state-dir", self.home / "h1", "join", "--token-file", "-", "--name", "h1", self.address,
                  stdin=token)
        self.cli("host", "cordon", "h1")
        for name in ("logs", "search"):
            self.cli("cluster", "apply", self.write("cluster.yaml", {
                "name": name, "endpoints": [url], "snapshot": {"repository": "backups"},
                "members": [{"host": "h1", "project": name, "service": "os"}]}))
        self.cli("operator", "create", "web", "--role", "operator", "--out", self.home / "web.pem")
        (self.home / "web").mkdir()
        (self.home / "secret").touch(0o600)
        (self.home / "secret").write_text(SECRET)
        self.write("web.yaml", {
            "listen": self.web_address, "data_folder": "web", "controller": {"address": self.address, "certificate": "web.pem"},
            "tokens": [{"name": "script", "role": "viewer", "file": "secret"}],
            "notify": [{"name": "hook", "type": "webhook", "url": f"{url}/hook", "tell": "all"},
                       {"name": "pager", "type": "pagerduty", "url": f"{url}/v2/enqueue", "routing_key_file": "secret"}]})
        self.start_web()
        self.until(lambda: "ReportNotifier" in self.cli("metrics") and self.get("/healthz")[0] == http.HTTPStatus.OK)

    def write(self, name, settings):
        (self.home / name).write_text(json.dumps(settings))
        return self.home / name

    def call(self, program, *arguments, stdin="", status=0):
        result = subprocess.run([BIN / program, *arguments], input=stdin, capture_output=True, text=True, timeout=60, env={})
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stderr if status else result.stdout

    def cli(self, *arguments, status=0):
        return self.call("drover", "--address", f"unix://{self.home}/sock", *arguments, status=status)

    def spawn(self, ready, program, *arguments):
        process = self.enterContext(subprocess.Popen([BIN / program, *arguments], stderr=subprocess.PIPE, text=True, env={}))
        self.addCleanup(process.kill)
        log = ""
        while ready not in log and (line := process.stderr.readline()):
            log += line
        self.assertIn(ready, log)
        return process

    def controller_command(self, data):
        return ["drover-controller", "--config", self.home / "controller.yaml", "--data-folder", self.home / data]

    def start_controller(self, data="data"):
        self.controller = self.spawn(f"{self.home}/sock", *self.controller_command(data))

    def start_web(self):
        self.web = self.spawn("listens on", "drover-web", "--config", self.home / "web.yaml")

    def stop(self, process):
        process.terminate()
        self.assertEqual(process.wait(30), 0)

    def get(self, path):
        with closing(http.client.HTTPConnection(self.web_address, timeout=30)) as connection:
            connection.request("GET", path, headers={"Authorization": f"Bearer {SECRET}"})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline, (self.mock.incidents, self.mock.notices))
            time.sleep(0.2)

    def await_incidents(self, *subjects):
        self.until(lambda: set(self.mock.incidents) == {f"drover/test/{subject}" for subject in subjects})

    def subjects(self):
        return [item["subject"] for item in json.loads(self.cli("status", "-o", "json"))["attention"]["items"]]

    def stop_a_campaign(self):
        self.cli("restart", "--all", "--yes", status=5)
        [subject] = self.subjects()
        self.await_incidents(subject)
        return subject.split()[1]

    def test_a_red_cluster_is_reported_unprompted_and_a_restart_does_not_resolve_it(self):
        self.assertIn("nothing needs attention", self.cli("status"))
        self.mock.health = "red"
        self.await_incidents("cluster logs", "cluster search")
        self.assertIn("logs is red", self.cli("status"))
        self.assertIn("ATTENTION_KIND_CLUSTER_RED", self.cli("cluster", "ls", "-o", "json"))
        self.assertIn("cannot be dismissed", self.cli("dismiss", "cluster", "logs", status=1))
        call = "/api/v1/AttentionService/GetAttention?page_size=1"
        first = json.loads(self.get(call)[1])
        second = json.loads(self.get(f"{call}&page_token={first['next_page_token'].replace(' ', '%20')}")[1])
        self.assertEqual([item["subject"] for item in first["items"] + second["items"]], ["cluster logs", "cluster search"])
        self.stop(self.controller)
        self.start_controller()
        self.until(lambda: 'drover_attention_items{severity="critical"} 2' in self.get("/metrics")[1])
        self.cli("cluster", "remove", "search", "--yes")
        self.await_incidents("cluster logs")
        self.assertEqual([n["kind"] for n in self.mock.notices if n["cluster"] == "logs"], ["cluster.red"])
        self.mock.health = "green"
        self.await_incidents()

    def test_notifications_continue_after_a_restore(self):
        self.call(*self.controller_command("data"), "backup", self.home / "backup")
        for _ in range(2):
            self.cli("rollout", "abort", self.stop_a_campaign(), "--yes")
        self.stop_a_campaign()
        self.stop(self.controller)
        self.call(*self.controller_command("restored"), "restore", self.home / "backup")
        self.start_controller("restored")
        self.await_incidents()
        campaign = self.stop_a_campaign()
        self.cli("rollout", "abort", campaign, "--yes")
        self.until(lambda: any(campaign in n["subject"] and n["kind"] == "campaign.ended" for n in self.mock.notices))

    def test_an_incomplete_campaign_and_its_dismissal_survive_restarts(self):
        self.cli("upgrade", "--all", "--to", "2.19.5", "--yes", "--detach", "--waves", "rest", "--max-unreachable", "2")
        self.until(lambda: "0 of 2 clusters at the target" in str(self.mock.incidents))
        [subject] = self.subjects()
        self.stop(self.controller)
        self.start_controller()
        self.cli("dismiss", subject)
        self.await_incidents()
        self.stop(self.controller)
        self.start_controller()
        self.assertNotIn(subject, self.subjects())

    def test_of_simultaneous_equal_campaigns_only_one_starts(self):
        command = [BIN / "drover", "--address", f"unix://{self.home}/sock", "upgrade", "--all", "--to", "2.19.5", "--yes", "--detach"]
        starts = [subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, env={}) for _ in range(6)]
        errors = [start.communicate(timeout=60)[1] for start in starts]
        self.assertEqual([start.returncode for start in starts].count(0), 1, errors)
        self.assertEqual(sum("makes the same change" in error for error in errors), len(starts) - 1)

    def test_a_hanging_health_check_does_not_delay_a_shutdown(self):
        self.until(lambda: 'drover_clusters{health="green"} 2' in self.cli("metrics"))
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60)
        settings = json.loads((self.home / "cluster.yaml").read_text())
        settings["endpoints"] = [f"http://127.0.0.1:{silent.getsockname()[1]}"]
        self.cli("cluster", "apply", self.write("cluster.yaml", settings))
        self.enterContext(silent.accept()[0])
        self.assertIn('drover_clusters{health="unknown"} 1', self.cli("metrics"))
        self.controller.terminate()
        self.assertEqual(self.controller.wait(12), 0)

    def test_a_revoked_certificate_is_reported_everywhere(self):
        self.cli("operator", "revoke", "web", "--yes")
        self.await_incidents("controller")
        self.assertIn("drover_controller_up 0", self.get("/metrics")[1])
        self.until(lambda: self.get("/healthz")[0] == http.HTTPStatus.SERVICE_UNAVAILABLE)
        self.stop(self.web)
        self.stop(self.controller)
        self.start_controller()
        self.assertEqual(self.subjects(), ["notifier web"])
        (self.home / "web.pem").unlink()
        self.cli("operator", "create", "web", "--role", "operator", "--out", self.home / "web.pem")
        self.start_web()
        self.await_incidents()
        self.assertEqual(self.subjects(), [])


if __name__ == "__main__":
    unittest.main()
