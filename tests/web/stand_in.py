#!/usr/bin/env python3
"""Stands in for drover-web: serves web/pages from disk and answers the API from a made-up fleet (world.py).

stand_in.py [PORT] [--empty]     then open the address that it prints
"""

import json
import sys
import threading
import time
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from protos import stamp
from world import PROTOS, Refused, World

PAGES = Path(__file__).resolve().parents[2] / "web/pages"
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
)
PEOPLE = {"alice": "ROLE_OPERATOR", "vera": "ROLE_VIEWER", "ada": "ROLE_ADMIN"}  # their sign-in codes are their names
COOKIE = "__Host-drover"


class Handler(BaseHTTPRequestHandler):
    """One connection; `server.world` has the answers."""

    protocol_version = "HTTP/1.1"
    server: "StandIn"

    def log_message(self, format, *args):
        """Says nothing."""

    def _send(self, status: int, kind: str, body: bytes, more: dict | None = None) -> None:
        self.send_response(status)
        headers = {"Content-Type": kind, "Content-Length": str(len(body)), "Cache-Control": "no-store",
                   "Content-Security-Policy": POLICY, "X-Content-Type-Options": "nosniff"}  # fmt: skip
        for name, value in (headers | (more or {})).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def _json(self, body: dict, status: int = 200, more: dict | None = None) -> None:
        self._send(status, "application/json", json.dumps(body).encode(), more)

    def _person(self) -> str:
        cookies: SimpleCookie = SimpleCookie(self.headers.get("Cookie", ""))
        cookie = cookies.get(COOKIE)
        if cookie is None or cookie.value not in PEOPLE:
            raise Refused(401, "UNAUTHENTICATED", "you are not signed in")
        return cookie.value

    def _answer(self, answer) -> None:
        try:
            if self.server.stopping:
                raise ConnectionResetError
            answer()
        except Refused as refused:
            self._json(refused.body, refused.status)
        except ConnectionError:
            self.close_connection = True

    def do_GET(self):
        """Files, what one is, and calls that read."""
        self._answer(self._get)

    def do_POST(self):
        """Calls, and signing in and out."""
        self._answer(self._post)

    def _get(self) -> None:
        where = urlsplit(self.path)
        if where.path == "/api/v1/me":
            return self._json(self._me())
        if where.path.startswith("/api/v1/"):
            return self._call(where.path.removeprefix("/api/v1/"), dict(parse_qsl(where.query)))
        path = PAGES / (where.path.lstrip("/") or "index.html")
        if path.parent != PAGES or path.suffix not in TYPES or not path.is_file():
            raise Refused(404, "NOT_FOUND", f"there is no {where.path}")
        return self._send(200, TYPES[path.suffix], path.read_bytes())

    def _me(self) -> dict:
        world, name = self.server.world, self._person()
        if world.away:
            raise Refused(503, "UNAVAILABLE", "the controller does not answer")
        return {"name": name, "role": PEOPLE[name], "fleet": "prod", "now": stamp(time.time()), "version": "0.1.0",
                "calls": world.allowed(PEOPLE[name])}  # fmt: skip

    def _post(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("drover-request") != "1" or self.headers.get("Content-Type") != "application/json":
            raise Refused(403, "PERMISSION_DENIED", "the header drover-request is missing")
        request, path = json.loads(body or b"{}"), self.path.removeprefix("/api/v1/")
        if path == "sign-in":
            code = request.get("code")
            if code not in PEOPLE:
                raise Refused(403, "PERMISSION_DENIED", "this link was used, or it is older than five minutes")
            cookie = f"{COOKIE}={code}; Path=/; Secure; HttpOnly; SameSite=Strict"
            return self._json({"name": code, "role": PEOPLE[code]}, more={"Set-Cookie": cookie})
        if path == "sign-out":
            return self._json({}, more={"Set-Cookie": f"{COOKIE}=; Path=/; Secure; Max-Age=0"})
        return self._call(path, request)

    def _call(self, call: str, request: dict) -> None:
        role = PEOPLE[self._person()]
        if call not in PROTOS.calls:
            raise Refused(404, "NOT_FOUND", f"there is no call {call}")
        if call not in self.server.world.allowed(role):
            raise Refused(403, "PERMISSION_DENIED", f"{call} needs the role operator")
        if PROTOS.calls[call][2]:
            return self._stream(call, request)
        return self._json(self.server.world.call(call, request))

    def _stream(self, call: str, request: dict) -> None:
        if "Last-Event-ID" in self.headers:
            request["since_sequence"] = self.headers["Last-Event-ID"]
        if self.server.world.away:
            raise Refused(503, "UNAVAILABLE", "the controller does not answer")
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Connection", "close")
        self.end_headers()
        self.close_connection = True
        self.wfile.write(b"retry: 1000\n\n")
        self.server.streams += 1
        try:
            self._events(call, request)
        finally:
            self.server.streams -= 1

    def _events(self, call: str, request: dict) -> None:
        try:
            for message in self.server.world.watch(call, request):
                if self.server.stopping:
                    return
                if message is None:
                    time.sleep(0.25)
                    self.wfile.write(b":\n\n")
                else:
                    events = message.get("events") or [message.get("event") or {}]
                    self._event(events[-1].get("sequence", ""), "", message)
            self._event("", "end", {})
        except Refused as refused:
            self._event("", "error", refused.body)

    def _event(self, number: str, name: str, message: dict) -> None:
        head = (f"id: {number}\n" if number else "") + (f"event: {name}\n" if name else "")
        self.wfile.write(f"{head}data: {json.dumps(message)}\n\n".encode())


class StandIn(ThreadingHTTPServer):
    """Listens on loopback alone. Port 0: a free one."""

    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, world: World, port: int = 0):
        super().__init__(("127.0.0.1", port), Handler)
        self.world = world
        self.stopping = False
        self.streams = 0
        self.url = f"http://127.0.0.1:{self.server_port}/"

    def handle_error(self, request, client_address) -> None:
        """A browser that closes a connection is no error."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)

    def start(self) -> "StandIn":
        """Serves in a thread of its own."""
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def stop(self) -> None:
        """Ends it, and its streams."""
        self.stopping = True
        self.shutdown()
        self.server_close()


if __name__ == "__main__":
    ports = [int(argument) for argument in sys.argv[1:] if argument.isdigit()]
    stand_in = StandIn(World(empty="--empty" in sys.argv), ports[0] if ports else 0)
    print(f"{stand_in.url}#alice   (or #vera, a viewer)", flush=True)
    stand_in.serve_forever()
