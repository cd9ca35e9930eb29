"""Email from the real drover-web to a mock relay on loopback. Argument: the directory of the programs."""

import contextlib
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

BIN = Path(sys.argv.pop(1))


class Relay(socketserver.BaseRequestHandler):
    """Offers STARTTLS if the server has a context, and rejects left@example.com."""

    def handle(self):
        with contextlib.suppress(OSError):
            self.request.sendall(b"220 mock\r\n")
            if self.converse(self.request):
                with self.server.tls.wrap_socket(self.request, server_side=True) as secure:
                    self.converse(secure)

    def converse(self, connection):
        """Returns whether the client starts TLS."""
        recipients = []
        with connection.makefile(encoding="ascii") as lines:
            for line in lines:
                reply = "250 ok"
                if line == "STARTTLS\n":
                    connection.sendall(b"220 ready\r\n")
                    return True
                if line.startswith("EHLO") and self.server.tls:
                    reply = "250-mock\r\n250 STARTTLS"
                elif line.startswith("RCPT TO:<left@"):
                    reply = "550-no such user\r\n550 sorry"
                elif line.startswith("RCPT"):
                    recipients.append(line[9:-2])
                elif line == "DATA\n":
                    connection.sendall(b"354 go\r\n")
                    if ".\n" in lines:
                        self.server.delivered.append((recipients, isinstance(connection, ssl.SSLSocket)))
                connection.sendall(f"{reply}\r\n".encode())
        return False


class MailTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.relay = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), Relay))
        self.relay.tls, self.relay.delivered = None, []
        threading.Thread(target=self.relay.serve_forever).start()
        self.addCleanup(self.relay.shutdown)

    def send(self, keys, status, text=""):
        config = self.home / "web.yaml"
        config.write_text(f"controller: {{address: 'unix://{self.home}/none'}}\n"
                          f"notify: [{{name: m, type: email, server: 'smtp://127.0.0.1:{self.relay.server_address[1]}', {keys}}}]")
        result = subprocess.run([BIN / "drover-web", "--config", config, "--test-notify", "m"],
                                capture_output=True, text=True, timeout=60, env={})
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertIn(text, result.stderr)

    def test_a_rejected_recipient_is_named_and_the_others_get_the_mail(self):
        for to in ("ops@example.com, left@example.com", "left@example.com, ops@example.com", "left@example.com"):
            self.send(f"to: [{to}]", 1, "rejected left@example.com (550")
        self.assertEqual(self.relay.delivered, [(["ops@example.com"], False)] * 2)

    def test_a_relay_with_a_self_signed_certificate(self):
        self.send("to: [a@example.com], starttls: required", 1, "STARTTLS")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem", "-out", "relay.pem",
                        "-subj", "/CN=relay", "-addext", "subjectAltName=IP:127.0.0.1"],
                       cwd=self.home, check=True, capture_output=True)
        self.relay.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.relay.tls.load_cert_chain(self.home / "relay.pem", self.home / "key.pem")
        self.send("to: [b@example.com]", 1, "ca_file")
        self.send("to: [c@example.com], ca_file: relay.pem", 0)
        self.send("to: [d@example.com], starttls: off", 0)
        self.assertEqual(self.relay.delivered, [(["c@example.com"], True), (["d@example.com"], False)])


if __name__ == "__main__":
    unittest.main()
