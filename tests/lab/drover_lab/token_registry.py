"""The lab's registry as a private one: behind token authentication, with paged tags and only the releases published so far.

It listens on a host's loopback address, which the Engine treats as an insecure registry.
"""

import base64
import contextlib
import ctypes
import http.client
import json
import secrets
import threading
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from . import network, settings

ADDRESS = "127.0.0.1:5001"
USER, PASSWORD = "owner", "lab-Registry-31c7"
PAGE_SIZE = 2


class _Handler(BaseHTTPRequestHandler):
    server: TokenRegistry
    # The Engine tries TLS first, and falls back only if the refusal has a status line.
    default_request_version = "HTTP/1.0"

    def log_message(self, *_: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # a client that tried TLS has left
            super().handle()

    def _reply(self, status: int, body: object, headers: dict[str, str] | None = None) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        for name, value in ({"Content-Type": "application/json", "Content-Length": str(len(data))} | (headers or {})).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(data)

    def _list_tags(self, path: str, last: str) -> None:
        self.server.pages += 1
        rest = sorted(tag for tag in self.server.tags if tag > last)
        link = {"Link": f'<{path}?n={PAGE_SIZE}&last={rest[PAGE_SIZE - 1]}>; rel="next"'} if len(rest) > PAGE_SIZE else {}
        self._reply(200, {"tags": rest[:PAGE_SIZE]}, link)

    def _forward(self) -> None:
        upstream = http.client.HTTPConnection(settings.BRIDGE_ADDRESS, 5000, timeout=60)
        upstream.request(self.command, self.path, headers={"Accept": ", ".join(self.headers.get_all("Accept", []))})
        answer = upstream.getresponse()
        self.send_response(answer.status)
        for name, value in answer.getheaders():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(answer.read())
        upstream.close()

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        authorization = self.headers.get("Authorization")
        refusal = {"errors": [{"code": "UNAUTHORIZED", "message": "authentication required"}]}
        if url.path == "/token":
            known = authorization == "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
            self._reply(200 if known else 401, {"token": self.server.token} if known else refusal)
        elif authorization != f"Bearer {self.server.token}":
            self._reply(401, refusal, {"WWW-Authenticate": f'Bearer realm="http://{ADDRESS}/token",service="lab"'})
        elif url.path.endswith("/tags/list"):
            self._list_tags(url.path, dict(urllib.parse.parse_qsl(url.query)).get("last", ""))
        elif "/manifests/" in url.path and ":" not in url.path and url.path.rpartition("/")[2] not in self.server.tags:
            self._reply(404, {"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]})
        else:
            self._forward()

    def do_HEAD(self) -> None:
        self.do_GET()

    def do_POST(self) -> None:
        """Clients try OAuth first, and then GET."""
        self._reply(404, {})


class TokenRegistry(ThreadingHTTPServer):
    def __init__(self, host: str, tags: list[str]) -> None:
        self.tags = tags
        self.pages = 0
        self.token = secrets.token_hex()

        def listen() -> None:
            with network.namespace_path(host).open() as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                    raise OSError(ctypes.get_errno(), f"cannot enter the network of {host}")
            ThreadingHTTPServer.__init__(self, ("127.0.0.1", int(ADDRESS.split(":")[1])), _Handler)

        # Only that thread enters the host's network; the others can reach the lab's registry.
        with ThreadPoolExecutor(1) as pool:
            pool.submit(listen).result()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
