"""The load client over TLS: a node that goes away must not cost the connections to the other nodes."""

import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer

from drover_lab.load_client import Client, Counters, Pool
from drover_lab.rest import Access


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        self.server.client = self.connection
        self.rfile.read(int(self.headers["Content-Length"]))
        time.sleep(0.02)  # the fault shows only when the client has to wait for the answer
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

    def log_message(self, *_):
        pass


class Node(threading.Thread):
    """Serves one connection at a time."""

    def __init__(self, context):
        super().__init__(daemon=True)
        self.server = HTTPServer(("127.0.0.1", 0), Handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.endpoint = f"https://127.0.0.1:{self.server.server_port}"
        self.start()

    def run(self):
        self.server.serve_forever(0.02)

    def stop(self):
        socket.socket.shutdown(self.server.client, socket.SHUT_RD)
        self.server.shutdown()
        self.server.server_close()


class LoadOverTlsTest(unittest.TestCase):
    def test_a_stopped_node_costs_one_retry(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        key, certificate = f"{directory}/key.pem", f"{directory}/certificate.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=node", "-keyout", key,
                        "-out", certificate], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        nodes, counters = [Node(context) for _ in range(3)], Counters()
        with Client(Pool(node.endpoint for node in nodes), counters, Access(certificate, "user", "password", False)) as client:
            for _ in nodes:
                client.call("PUT", "/", {"n": 1})
            nodes[0].stop()
            self.assertEqual(client.call("PUT", "/", {"n": 2}), {})
        self.assertEqual(counters.snapshot()["retried"], 1)


if __name__ == "__main__":
    unittest.main()
