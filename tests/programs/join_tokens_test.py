"""Join tokens and repeated joins, with the real programs on loopback. Argument: the directory of the programs."""

import json
import socket
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

BIN = Path(sys.argv.pop(1))


def run(program, *arguments, stdin=""):
    return subprocess.run([BIN / program, *arguments], input=stdin, capture_output=True, text=True, timeout=60, env={})


class JoinTokensTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "config").write_text("{}")
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = f"127.0.0.1:{free.getsockname()[1]}"
        self.start()

    def settings(self, data):
        return ["--config", self.home / "config", "--data-folder", self.home / data]

    def start(self, data="data"):
        argv = [BIN / "drover-controller", *self.settings(data), "--socket", self.home / "sock",
                "--listen", self.address, "--advertise", self.address]
        self.controller = self.enterContext(subprocess.Popen(argv, stderr=subprocess.PIPE, text=True))
        self.addCleanup(self.controller.kill)
        self.assertTrue(any("serves agents" in line for line in self.controller.stderr))

    def crash(self):
        self.controller.kill()
        self.controller.wait()

    def cli(self, *arguments):
        return run("drover", "--address", f"unix://{self.home}/sock", *arguments)

    def expect(self, result, status, text=""):
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertIn(text, " ".join((result.stdout + result.stderr).split()))
        return result.stdout

    def token(self, *arguments):
        return json.loads(self.expect(self.cli("token", *arguments, "-o", "json"), 0))

    def join(self, token, name, *more, state=None):
        return run("drover-agent", "--state-dir", self.home / (state or name), "join", "--token-file", "-", "--name", name,
                   *more, self.address, stdin=token["token"])

    def test_the_limit_holds_for_concurrent_joins_and_across_a_crash(self):
        token = self.token("create", "--uses", "6")
        self.expect(self.join(token, "first"), 0)
        self.crash()
        self.start()
        with ThreadPoolExecutor(12) as pool:
            statuses = sorted(pool.map(lambda i: self.join(token, f"h{i}").returncode, range(12)))
        self.assertEqual(statuses, [0] * 5 + [2] * 7)
        self.assertEqual(self.token("ls")["tokens"], [])
        [listed] = self.token("ls", "--all")["tokens"]
        self.assertEqual((listed["state"], listed["used"], len(listed["hosts"])), ("JOIN_TOKEN_STATE_USED", 6, 6))

    def test_a_revoked_token_admits_nobody_and_its_hosts_stay(self):
        token, other = self.token("create", "--uses", "3"), self.token("create")
        self.expect(self.join(token, "h1"), 0)
        self.expect(self.cli("token", "ls"), 0, f"{token['id']} active 1/3")
        for _ in range(2):
            self.expect(self.cli("token", "revoke", token["id"]), 0, "stay enrolled: h1")
        self.crash()
        self.start()
        self.expect(self.join(token, "h2"), 2, "revoked")
        self.assertEqual(list((self.home / "h2").iterdir()), [])
        self.expect(self.join(token, "h1"), 0, "already enrolled")
        self.expect(self.join(other, "h2"), 0)
        self.expect(self.cli("events", "-o", "json"), 0, "token.revoked")

    def test_bad_input_changes_nothing_and_no_secret_is_shown(self):
        token = self.token("create")
        before = self.token("ls", "--all")
        for uses in ("0", "-1", "10001", "many", "4294967297"):
            self.expect(self.cli("token", "create", "--uses", uses), 1, "--uses")
        pasted = self.cli("token", "revoke", token["token"])
        self.expect(pasted, 1, "token ls")
        self.assertEqual(self.token("ls", "--all"), before)
        self.assertNotIn(token["token"][-32:], pasted.stderr + str(before) + self.cli("events", "-o", "json").stdout)

    def test_only_admins_manage_tokens(self):
        token = self.token("create")
        for role, status, text in (("viewer", 1, "admin"), ("operator", 1, "admin"), ("admin", 0, "")):
            self.expect(self.cli("operator", "create", role, "--role", role, "--out", self.home / role), 0)
            for command in (["create"], ["ls"], ["revoke", token["id"]]):
                self.expect(run("drover", "--certificate", self.home / role, "token", *command), status, text)

    def test_a_repeated_join_changes_nothing(self):
        token = self.token("create", "--uses", "2")
        self.expect(self.join(token, "h1"), 0)
        identity = (self.home / "h1/identity.json").read_bytes()
        again = self.join(token, "h1")
        self.expect(again, 0, "already enrolled")
        self.assertEqual(again.stderr, "")
        self.expect(self.join(token, "h2", state="h1"), 2, "not as h2")
        self.assertEqual(self.token("ls")["tokens"][0]["used"], 1)
        self.crash()
        self.expect(self.join(token, "h1"), 0, "warning")
        self.assertEqual((self.home / "h1/identity.json").read_bytes(), identity)

    def test_a_token_in_the_wrong_place_is_not_printed(self):
        token = self.token("create")["token"]
        for arguments in ([token, "localhost:1"], ["--token-file", token, "localhost:1"]):
            result = run("drover-agent", "--state-dir", self.home / "h1", "join", *arguments)
            self.expect(result, 2, "pass it with --token")
            self.assertNotIn(token, result.stdout + result.stderr)

    def test_a_policy_can_be_checked_before_it_is_installed(self):
        policy = self.home / "new.yaml"
        for text, status, printed in (
            ("project_roots: [/srv]", 0, "/srv"),
            ("project_root: [/srv]", 2, "unknown key"),
            ("project_roots: [/srv]\n#" + "x" * 256 * 1024, 2, "longer than"),
        ):
            policy.write_text(text)
            self.expect(run("drover-agent", "--policy", policy, "check-policy"), status, printed)

    def test_a_join_that_could_not_save_its_identity_can_be_repeated(self):
        token = self.token("create")
        obstacle = self.home / "h1/identity.json"
        obstacle.mkdir(parents=True)
        self.expect(self.join(token, "h1", "--force"), 1, "cannot be saved")
        obstacle.rmdir()
        self.expect(self.join(token, "h1"), 0, "enrolled as h1")
        self.assertEqual(self.join(token, "h1").stderr, "", "the controller accepts the key and certificate")

    def test_a_rebuilt_host_gets_its_name_only_after_a_revocation(self):
        token = self.token("create", "--uses", "5")
        self.expect(self.join(token, "h1"), 0)
        self.expect(self.join(token, "h1", "--force", state="rebuilt"), 2, "drover host revoke h1")
        self.expect(self.cli("host", "revoke", "h1", "--yes"), 0)
        self.expect(self.join(token, "h1"), 2, "revoked")
        self.expect(self.join(token, "h1", state="rebuilt"), 0)

    def test_a_restore_does_not_bring_back_a_revoked_token(self):
        token = self.token("create", "--uses", "5")
        self.expect(self.join(token, "h1"), 0)
        self.expect(run("drover-controller", *self.settings("data"), "backup", self.home / "backup"), 0)
        self.token("revoke", token["id"])
        self.crash()
        self.expect(run("drover-controller", *self.settings("restored"), "restore", self.home / "backup"), 0)
        self.start("restored")
        self.expect(self.join(token, "h2"), 2, "expired")
        self.expect(self.join(token, "h1"), 0, "already enrolled")


if __name__ == "__main__":
    unittest.main()
