"""An HTTP proxy behind which are registries that no host can resolve. It connects only to the lab's registry."""

import contextlib
import http.client
import json
import re
import ssl
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from . import settings
from .shell import run

TLS_REGISTRY = "private.lab"
MIRROR = "http://mirror.lab/cache"


class _Handler(BaseHTTPRequestHandler):
    server: RegistryProxy

    def log_message(self, *_: object) -> None:
        pass

    def _reply(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in (headers or {"Content-Type": "application/json", "Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_CONNECT(self) -> None:
        if self.path != f"{TLS_REGISTRY}:443":
            self._reply(403)
            return
        self._reply(200)
        with contextlib.suppress(OSError), self.server.tls.wrap_socket(self.connection, server_side=True) as tunnel:
            _Handler(tunnel, self.client_address, self.server)

    def do_GET(self) -> None:
        path = self.path.removeprefix(MIRROR).partition("?")[0]
        if "/tags/" not in path:  # after a 404, the Engine asks an insecure registry again without TLS
            path = path.removeprefix(f"http://{TLS_REGISTRY}")
        match = re.fullmatch(r"/v2/proxied/([\w-]+)/(\w+)/(.+)", path)
        if not match:
            self._reply(200 if path == "/v2/" else 403)
            return
        repository, kind, name = match.groups()
        tags = self.server.tags[repository]
        if kind == "tags":
            self._reply(200, json.dumps({"tags": list(tags)[:self.server.listed]}).encode())
        elif name in tags or name.startswith("sha256:"):
            with contextlib.closing(http.client.HTTPConnection(settings.BRIDGE_ADDRESS, 5000, timeout=60)) as upstream:
                upstream.request(self.command, f"/v2/{repository}/{kind}/{tags.get(name, name)}",
                                 headers={"Accept": ", ".join(self.headers.get_all("Accept", []))})
                answer = upstream.getresponse()
                self._reply(answer.status, answer.read(), dict(answer.getheaders()))
        else:
            self._reply(404, b'{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}')

    def do_HEAD(self) -> None:
        self.do_GET()


class RegistryProxy(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__((settings.BRIDGE_ADDRESS, 0), _Handler)
        self.address = f"{settings.BRIDGE_ADDRESS}:{self.server_port}"
        # Repository below proxied/ → published tag → the tag in the lab's registry.
        self.tags: dict[str, dict[str, str]] = {}
        self.listed: int | None = None  # a cache lists only the first ones
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.TemporaryDirectory() as directory:
            run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={TLS_REGISTRY}",
                 "-keyout", f"{directory}/key", "-out", f"{directory}/certificate"])
            self.tls.load_cert_chain(f"{directory}/certificate", f"{directory}/key")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
