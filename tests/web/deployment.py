"""The real controller, drover-web and Prometheus on the mock fleet, with a webhook receiver. All use loopback."""

import asyncio
import base64
import contextlib
import json
import secrets
import subprocess
import sys
import tempfile
import threading
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/bench/fleet"), str(ROOT / "scripts/lib")]

from bench_fleet import BIN, free_port  # type: ignore[import]  # noqa: E402
from operate import Stage  # type: ignore[import]  # noqa: E402

CLUSTERS = 9


class Webhook(BaseHTTPRequestHandler):
    """Records notices, and refuses every approval that it is asked for."""

    server: Receiver

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if message["type"] == "drover.notice":
            self.server.notices += message["data"]["notices"]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"answer": "stop", "by": "CHG0043"}')

    def log_message(self, *_):
        """Silent."""


class Receiver(ThreadingHTTPServer):
    """A notification target and an external approver."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Webhook)
        self.notices: list[dict] = []
        self.url = f"http://127.0.0.1:{self.server_port}/"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def unresolved(self) -> list[dict]:
        """The problems that a reader of all notices believes to be open."""
        latest = {notice["subject"]: notice for notice in list(self.notices)}
        return [notice for notice in latest.values() if not notice["resolved"]]


class Deployment(contextlib.ExitStack):
    """`close` stops everything that was started."""

    def __init__(self, clusters: int = CLUSTERS, hosts: int = 0):
        super().__init__()
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="drover-e2e-")))
        # By default no two clusters share a host, so all can roll at once.
        self.stage = Stage(self.directory, clusters, hosts or 3 * clusters)
        self.enter_context(self.stage.silent)
        self.receiver = self.enter_context(Receiver())
        self.callback(self.receiver.shutdown)
        self.web, self.prometheus = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"

    def start_fleet(self, rules: dict[str, str]) -> None:
        """`rules` has the YAML that replaces the `rules` line in some clusters' files."""
        stage, loop = self.stage, asyncio.new_event_loop()
        threading.Thread(target=loop.run_forever, daemon=True).start()

        def run(step):
            return asyncio.run_coroutine_threadsafe(step(), loop)

        self.callback(stage.fleet.stop)
        self.callback(lambda: run(stage.end_hosts).result())
        self._write("controller.yaml", {"health_interval": "2s"})
        stage.fleet.enrol()
        run(stage.open_clusters).result()
        for name, text in rules.items():
            file = self.directory / "clusters" / f"{name}.yaml"
            file.write_text(file.read_text().replace("rules: {join_timeout: 1m, min_healthy_time: 0s}", text))
        stage.fleet.start()
        run(stage.play_hosts).result()
        self.callback(run(stage.follow).cancel)
        stage.apply()

    def configure_web(self, settings: dict) -> None:
        """Writes drover-web's certificate and settings."""
        self.drover("operator", "create", "web", "--role", "operator", "--out", str(self.directory / "web.pem"))
        (self.directory / "web").mkdir()
        basics = {
            "listen": self.web,
            "url": f"http://{self.web}",
            "data_folder": str(self.directory / "web"),
            "controller": {"address": self.stage.fleet.address, "certificate": "web.pem"},
        }
        self._write("web.yaml", basics | settings)

    def start_web(self) -> subprocess.Popen:
        """Does not wait for it."""
        return self._spawn(BIN / "drover-web", "--config", str(self.directory / "web.yaml"))

    def start_monitoring(self, refused: str) -> None:
        """Starts drover-web, which asks the receiver to approve the cluster `refused`, and Prometheus."""
        token = self._write("token", secrets.token_hex(32))
        secret = self._write("secret", "whsec_" + base64.b64encode(secrets.token_bytes(32)).decode())
        web = {
            "tokens": [{"name": "prometheus", "role": "viewer", "file": token, "may": ["metrics"]}],
            "notify": [{"name": "ops", "type": "webhook", "url": self.receiver.url}],
            "ask": [{"clusters": [refused], "url": self.receiver.url, "secret_file": secret}],
        }
        self.configure_web(web)
        self.start_web()
        job: dict = {"job_name": "drover", "authorization": {"credentials_file": token}}
        prometheus = {
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": [str(ROOT / "deploy/prometheus/drover.rules.yml")],
            "scrape_configs": [{**job, "static_configs": [{"targets": [self.web]}]}],
        }
        self._spawn(
            Path("prometheus"),
            f"--config.file={self._write('prometheus.yml', prometheus)}",
            f"--storage.tsdb.path={self.directory}/tsdb",
            f"--web.listen-address={self.prometheus}",
        )

    def _write(self, name: str, content: str | dict) -> str:
        path = self.directory / name
        path.touch(0o600)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return str(path)

    def _spawn(self, program: Path, *arguments: str) -> subprocess.Popen:
        with (self.directory / f"{program.name}.log").open("w") as log:
            process = self.enter_context(subprocess.Popen([program, *arguments], stdout=log, stderr=log))
        self.callback(process.kill)
        return process

    def drover(self, *arguments: str, check: bool = True) -> str:
        """The output of a CLI command."""
        command = [BIN / "drover", "--address", f"unix://{self.stage.fleet.socket}", *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)
        if check and done.returncode != 0:
            raise AssertionError(f"drover {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return done.stdout

    def json(self, *arguments: str) -> dict:
        """The output of a CLI command, parsed."""
        return json.loads(self.drover("-o", "json", *arguments))

    def controller(self, *arguments: str) -> None:
        """Runs `drover-controller backup` or `restore`."""
        places = ("--config", self.directory / "controller.yaml", "--data-folder", self.stage.fleet.data)
        subprocess.run([BIN / "drover-controller", *arguments, *places], check=True)

    def query(self, expression: str) -> list[dict]:
        """The labels of each series that Prometheus returns; none while it starts."""
        url = f"http://{self.prometheus}/api/v1/query?query={urllib.parse.quote(expression)}"
        try:
            with urllib.request.urlopen(url, timeout=10) as response:
                return [series["metric"] for series in json.load(response)["data"]["result"]]
        except OSError:
            return []

    def logs(self) -> str:
        """The end of each program's log."""
        return "\n".join(f"{path.name}:\n{path.read_text()[-1000:]}" for path in sorted(self.directory.glob("*.log")))
