"""The real programs on PostgreSQL. Argument: the directory of the programs."""

import hashlib
import json
import shutil
import socket
import sqlite3
import subprocess
import sys
import tempfile
import unittest
from contextlib import closing
from pathlib import Path

from server import PASSWORD, Server, program, wait_until

BIN = Path(sys.argv.pop(1)).resolve()
RELEASED = Path(__file__).parent.parent / "programs/data"


def run(program, *arguments, stdin=""):
    return subprocess.run([BIN / program, *arguments], input=stdin, capture_output=True, text=True, timeout=60, env={}, check=False)


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return f"127.0.0.1:{free.getsockname()[1]}"


def rows_of(path):
    with closing(sqlite3.connect(path)) as database:
        tables = [name for (name,) in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'")]
        rows = {table: set(database.execute(f"SELECT * FROM {table}")) for table in tables}
    # A restore lets join tokens expire.
    return rows | {"tokens": {row[:2] + row[3:] for row in rows["tokens"]}}


class Controller:
    def __init__(self, test, name, address=None, **database):
        self.test, self.home, self.process, self.address = test, test.home / name, None, address or test.address
        self.home.mkdir()
        self.data, self.log = self.home / "data", self.home / "log"
        self.configure(**database)

    def configure(self, **database):
        settings = {"data_folder": str(self.data), "control_socket": str(self.home / "sock"), "keep_events": "876000h",
                    "agent_listen": self.address, "agent_address": self.address}
        (self.home / "config").write_text(json.dumps(settings | ({"database": database} if database else {})))

    def run(self, *arguments):
        return run("drover-controller", "--config", self.home / "config", *arguments)

    def start(self, *flags, until="serves agents"):
        with self.log.open("w") as log:
            argv = [BIN / "drover-controller", "--config", self.home / "config", *flags]
            self.process = self.test.enterContext(subprocess.Popen(argv, stderr=log, env={}, cwd=self.home))
        self.test.addCleanup(self.process.kill)
        self.await_log(until)
        return self

    def await_log(self, text, times=1):
        wait_until(lambda: self.log.read_text().count(text) >= times or self.process.poll() is not None, text)
        self.test.assertGreaterEqual(self.log.read_text().count(text), times, self.log.read_text())

    def stop(self):
        self.process.terminate()
        self.test.assertEqual(self.process.wait(30), 0)

    def cli(self, *arguments):
        return run("drover", "--address", f"unix://{self.home}/sock", *arguments)

    def json(self, *arguments):
        return json.loads(self.test.expect(self.cli(*arguments, "-o", "json"), 0))

    def states(self):
        return [one["state"].removeprefix("CONTROLLER_STATE_") for one in self.json("status")["controller"]["controllers"]]

    def await_agent(self):
        wait_until(lambda: [host["connected"] for host in self.json("host", "ls")["hosts"]] == [True], "the agent connects")


class PostgresTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server())

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.address = free_address()
        self.key = self.home / "fleet.key"
        self.database = {"url": f"postgresql://secured@/postgres?host={self.server.directory}",
                         "password_file": self.secret("password", PASSWORD), "fleet_key_file": str(self.key)}
        self.empty_database()

    def empty_database(self):
        self.server.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public AUTHORIZATION secured")

    def secret(self, name, text, mode=0o600):
        (self.home / name).write_text(text + "\n")
        (self.home / name).chmod(mode)
        return str(self.home / name)

    def expect(self, result, status, text=""):
        output = " ".join((result.stdout + result.stderr).split())
        self.assertEqual(result.returncode, status, output)
        self.assertIn(text, output)
        self.assertNotIn("secret", output.replace('"secret', ""))
        return result.stdout

    def new_fleet(self):
        controller = Controller(self, "first", **self.database)
        self.expect(controller.run("init"), 0, "created an empty fleet")
        return controller

    def start_agent(self, controller, address=None):
        state = ["--state-dir", self.home / "agent"]
        token = controller.json("token", "create")["token"]
        self.expect(run("drover-agent", *state, "join", "--token-file", "-", "--name", "h1", address or self.address, stdin=token), 0)
        (self.home / "policy").write_text("{}")
        agent = self.enterContext(subprocess.Popen([BIN / "drover-agent", *state, "--policy", self.home / "policy", "run"],
                                                   stderr=subprocess.DEVNULL, env={"DOCKER_HOST": f"unix://{self.home}/no-engine"}))
        self.addCleanup(agent.kill)
        controller.await_agent()

    def dump(self):
        lines = self.server.run("pg_dump", "-h", self.server.directory, "-U", "postgres").stdout.splitlines()
        return [line for line in lines if "restrict " not in line]

    def test_wrong_settings_are_explained_and_change_nothing(self):
        controller = Controller(self, "other", **self.database)
        self.expect(controller.run(), 1, "holds no Drover fleet")
        self.assertEqual(self.server.sql("SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"), "0")
        self.new_fleet()
        before = self.dump()
        self.assertNotIn(b"PRIVATE KEY".hex(), "".join(before))
        digest = hashlib.sha256(self.key.read_bytes()).hexdigest()
        url = self.database["url"]
        # Should a check fail to refuse a URL, it leads to this port, where nothing listens.
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        for change, message in (
                ({"url": f"mysql://u:secret@127.0.0.1:{port}/db"}, "is malformed"),
                ({"url": f"postgresql://u:secret@[127.0.0.1:{port}/db"}, "is malformed"),
                ({"url": f"postgresql://u:secret@127.0.0.1:{port}/db"}, "contains a password"),
                ({"url": f"postgresql://127.0.0.1:{port}/secret@host/db"}, "contains a password"),
                ({"url": url + "&password=secret"}, "contains a password"),
                ({"url": f"postgresql:///postgres?port={port}"}, "must name a host"),
                ({"url": f"postgresql://u@db.invalid:{port}/db?sslmode=require&hostaddr=127.0.0.1"}, "sslmode=verify-full"),
                ({"url": f"postgresql:///postgres?host={self.home}"}, "cannot connect to the database"),
                ({"url": url.replace("/postgres?", "/other?")}, 'database "other" does not exist'),
                ({"url": url + "&options=-csynchronous_commit%3Doff"}, "synchronous_commit = off"),
                ({"password_file": self.secret("wrong", "wrong secret")}, "password authentication failed"),
                ({"password_file": self.secret("open", PASSWORD, 0o644)}, "open to all users"),
                ({"password_file": str(self.home / "missing")}, "database.password_file"),
                ({"fleet_key_file": self.secret("other.key", "0" * 64)}, digest),
                ({"fleet_key_file": str(self.home / "missing")}, digest)):
            with self.subTest(change):
                controller.configure(**self.database | change)
                self.expect(controller.run(), 1, message)
        controller.configure(**self.database, password="secret")
        self.expect(controller.run(), 2, "takes the keys")
        controller.configure(**self.database)
        self.expect(controller.run("init"), 1, "is not empty")
        self.server.sql("INSERT INTO schema_steps VALUES (1000, 0)")
        self.expect(controller.run(), 1, "has schema 1000")
        self.server.sql("DELETE FROM schema_steps WHERE version = 1000")
        self.assertEqual(self.dump(), before)
        self.assertEqual([path.name for path in controller.data.iterdir()], ["lock"])
        self.assertFalse((self.home / "missing").exists())

    def test_a_server_on_tcp_is_verified(self):
        port = free_address().split(":")[1]
        server = self.enterContext(Server())
        for name in ("server", "other"):
            subprocess.run([*server.prefix, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=db.invalid", "-keyout", f"{name}.key", "-out", f"{name}.crt"],
                           cwd=server.data, capture_output=True, check=True)
        server.sql("CREATE DATABASE drover OWNER secured")
        server.crash()
        with (server.data / "postgresql.conf").open("a") as settings, (server.data / "pg_hba.conf").open("a") as access:
            settings.write("listen_addresses = '127.0.0.1'\nssl = on\n")
            access.write("hostssl all secured 127.0.0.1/32 scram-sha-256\n")
        server.start(port)
        controller = Controller(self, "first")
        for host, ca, status, text in (("db.invalid", "other", 1, "certificate verify failed"),
                                       ("other.invalid", "server", 1, "does not match"),
                                       ("db.invalid", "server", 0, "created an empty fleet")):
            url = f"postgresql://secured@{host}:{port}/drover?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert={server.data}/{ca}.crt"
            controller.configure(**self.database | {"url": url})
            self.expect(controller.run("init"), status, text)
        self.start_agent(controller.start())

    def test_libpq_is_loaded_only_for_postgresql(self):
        controller = Controller(self, "sqlite").start()
        self.assertNotIn("libpq", Path(f"/proc/{controller.process.pid}/maps").read_text())
        self.expect(controller.cli("controller", "hand-over"), 1, "runs on SQLite")
        controller.stop()
        version = [BIN / "drover-controller", "--version"]
        search = subprocess.run(version, env={"LD_DEBUG": "libs"}, capture_output=True, text=True, check=True)
        if f"(RPATH from file {BIN}" in search.stderr:
            self.skipTest("the program's RPATH comes before LD_LIBRARY_PATH, so libpq cannot be hidden")
        # The loader finds this file first, and cannot use it.
        (self.home / "libpq.so.5").write_text("")
        argv = [BIN / "drover-controller", "--config", Controller(self, "other", **self.database).home / "config"]
        result = subprocess.run(argv, env={"LD_LIBRARY_PATH": str(self.home)}, capture_output=True, text=True, timeout=60, check=False)
        self.expect(result, 1, "install the package libpq5")

    def test_status_answers_while_the_database_is_down(self):
        controller = self.new_fleet().start()
        self.start_agent(controller)
        epoch = controller.json("status")["controller"]["epoch"]
        self.server.crash()
        try:
            self.assertRegex(self.expect(controller.cli("status"), 1, "unavailable since"), r"h1 .*connected")
            self.expect(controller.cli("host", "cordon", "h1"), 1, "unavailable since")
            self.assertEqual(set(json.loads(controller.cli("status", "-o", "json").stdout)), {"controller", "hosts"})
        finally:
            self.server.start()
        controller.await_log("is available again")
        status = controller.json("status")
        self.assertEqual((status["controller"]["epoch"], status["hosts"]["hosts"][0]["cordoned"]), (epoch, False))
        self.server.crash()
        try:
            controller.stop()
            controller.start(until="waits for its database")
            self.expect(controller.cli("status"), 1, "waits for its database")
        finally:
            self.server.start()
        controller.await_log("serves agents")
        controller.await_agent()
        self.assertFalse((controller.data / "ca.key").exists())

    def standby(self):
        return Controller(self, "second", free_address(), **self.database).start(until="stands by")

    def test_a_standby_relays_and_takes_over_when_the_leader_stops(self):
        first = self.new_fleet().start()
        self.expect(first.cli("status"), 0, "no standby is ready")
        self.expect(first.cli("controller", "hand-over"), 1, "there is no standby")
        # The first address refuses connections.
        self.start_agent(first, f"{free_address()},{self.address}")
        second = self.standby()
        self.expect(second.cli("host", "cordon", "h1"), 0)
        self.expect(second.cli("host", "cordon", "h2"), 1, "h1")
        wait_until(lambda: second.states() == ["LEADS", "STANDS_BY"], "the leader sees the standby")
        status = self.expect(second.cli("status"), 0, "does not replicate synchronously")
        self.assertRegex(status, rf"{first.address} .* leads\n +{second.address} .* stands by\n")
        self.assertNotIn("no standby", status)
        self.expect(first.cli("metrics"), 0, "drover_controller_standbys 1")
        wait_until(lambda: second.address in (self.home / "agent/identity.json").read_text(), "the agent learns of the standby")
        first.stop()
        second.await_log("serves agents")
        second.await_agent()
        self.assertTrue(second.json("host", "ls")["hosts"][0]["cordoned"])
        self.expect(second.cli("controller", "hand-over"), 1, "does not answer")
        self.server.sql(f"UPDATE controllers SET seen_at = now() - interval '1 hour' WHERE address = '{first.address}'")
        wait_until(lambda: second.states() == ["LEADS", "ABSENT"], "the leader misses the standby")
        self.expect(second.cli("controller", "hand-over", "--force"), 1, "is absent")
        self.expect(second.cli("dismiss", "controller", first.address), 0, "is absent")

    def test_only_the_leader_admits_callers(self):
        first, second = self.new_fleet().start(), self.standby()
        remote = {}
        for role in ("viewer", "admin"):
            self.assertEqual(first.cli("operator", "create", role, "--role", role, "--out", self.home / role).returncode, 0)
            remote[role] = ["--address", second.address, "--certificate", self.home / role]
        self.expect(run("drover", *remote["viewer"], "controller", "hand-over"), 1, "needs the role admin")
        for controller in (first, second):
            for certificate, refusal in ((["--cert", self.home / "viewer"], "needs the role admin"), ([], "no client certificate")):
                # An empty request with the metadata by which a standby says that its caller came over the Unix socket.
                argv = ["curl", "-sik", "--http2", *certificate, "-H", "content-type: application/grpc", "-H", "te: trailers",
                        "-H", "drover-origin-bin: bG9jYWw", "--data-binary", "@-",
                        f"https://{controller.address}/drover.control.v1.FleetService/CreateJoinToken"]
                answer = subprocess.run(argv, input=bytes(5), capture_output=True, timeout=60, env={}, check=True)
                self.assertIn(refusal.encode(), answer.stdout)
        self.expect(run("drover", *remote["admin"], "token", "create"), 0)
        self.assertEqual(first.json("events")["events"][-1]["fields"]["by"], "admin")
        watch = self.enterContext(subprocess.Popen([BIN / "drover", *remote["admin"], "events", "--follow"], env={}, text=True,
                                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(watch.kill)
        self.assertTrue(watch.stdout.readline())
        self.expect(first.cli("operator", "revoke", "admin", "--yes"), 0)
        self.assertIn("revoked", watch.communicate(timeout=30)[1])
        self.expect(run("drover", *remote["admin"], "host", "ls"), 1, "revoked")

    def test_a_hand_over_needs_a_standby_that_has_the_files(self):
        first = self.new_fleet().start()
        self.start_agent(first)
        self.expect(first.cli("controller", "hand-over", "other"), 1, "no controller is named other")
        self.expect(first.cli("controller", "hand-over", first.address), 1, "leads already")
        # Each process finds another file there, as each machine would.
        (first.home / "password").write_text("x")
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        (self.home / "logs.yaml").write_text(json.dumps({
            "name": "logs", "endpoints": [f"http://127.0.0.1:{silent.getsockname()[1]}"],
            "auth": {"username": "u", "password_file": "/proc/self/cwd/password"}, "snapshot": {"repository": "backups"},
            "members": [{"host": "h1", "project": "p", "service": "s"}]}))
        self.expect(first.cli("cluster", "apply", self.home / "logs.yaml"), 0)
        second = self.standby()
        item = f'kind="controller_standby",severity="warning",cluster="",name="{second.address}"'
        wait_until(lambda: item in first.cli("metrics").stdout, "the leader sees the standby")
        self.expect(first.cli("controller", "hand-over"), 1, "cannot lead: cluster logs")
        job = self.enterContext(subprocess.Popen([BIN / "drover", "--address", f"unix://{second.home}/sock", "snapshot", "prove",
                                                  "logs", "nightly"], env={}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(job.kill)
        wait_until(lambda: "would end a test restore of cluster logs" in first.cli("controller", "hand-over").stderr, "the job starts")
        self.expect(first.cli("controller", "hand-over", "--force"), 0, f"{second.address} leads")
        self.assertEqual(job.wait(30), 1)
        wait_until(lambda: item in second.cli("metrics").stdout, "the problem stays listed")
        self.expect(first.cli("controller", "hand-over", first.address), 0, f"{first.address} leads")
        self.expect(second.cli("events"), 0, f"{first.address} hands over to {second.address}")

    def test_the_self_check_finds_an_old_password_and_a_shared_address(self):
        first = self.new_fleet().start()
        second = self.standby()
        third = Controller(self, "third", free_address(), **self.database)
        settings = json.loads((third.home / "config").read_text())
        (third.home / "config").write_text(json.dumps(settings | {"agent_address": second.address}))
        third.start(until="stands by")
        wait_until(lambda: first.states() == ["LEADS", "CANNOT_LEAD"], "the shared address is noticed")
        self.expect(first.cli("controller", "hand-over"), 1, "several controllers have the agent_address")
        third.stop()
        self.secret("password", "outdated")
        for one in (first, second):
            wait_until(lambda one=one: f"refuses new connections of {one.address}" in first.cli("status", "-o", "json").stdout, "the check")
        self.expect(first.cli("status"), 0, "failed its self-check")

    def test_lost_commits_restart_the_controller_in_place(self):
        controller = self.new_fleet().start("--take-over")
        self.start_agent(controller)
        self.server.sql("UPDATE leadership SET turn = 1, commits = commits - 1")
        controller.await_log("serves agents", times=2)
        controller.await_agent()
        self.expect(controller.cli("events", "-o", "json"), 0, "database.lost")
        self.assertNotIn("--take-over", Path(f"/proc/{controller.process.pid}/cmdline").read_text())

    def test_a_fleet_moves_to_postgresql_and_back_with_its_agent(self):
        old = Controller(self, "old").start()
        self.start_agent(old)
        there, back = self.home / "there", self.home / "back"
        self.expect(old.run("backup", "--move", there), 1, "in use")
        old.stop()
        self.expect(old.run("backup", "--move", there), 0)
        self.expect(old.run(), 3, "was moved")
        self.expect(old.run("backup", self.home / "stale"), 1, "was moved")
        old.configure(**self.database)
        self.expect(old.run(), 1, "holds a SQLite one")
        self.expect(old.run("init"), 1, "holds a fleet")

        new = Controller(self, "new", **self.database)
        self.expect(new.run("restore", there), 0, "fleet.key")
        self.expect(new.run("restore", there), 1, "is not empty")
        new.start().await_agent()
        self.expect(new.cli("host", "cordon", "h1"), 0)
        new.stop()
        self.expect(new.run("backup", "--move", back), 0)
        self.expect(new.run(), 3, "was moved")
        self.expect(new.run("backup", self.home / "stale"), 1, "was moved")
        self.expect(new.run("backup", "--move", self.home / "again"), 0)
        new.configure()
        self.expect(new.run(), 1, "belongs to a controller on PostgreSQL")

        last = Controller(self, "last")
        self.expect(last.run("restore", back), 0)
        last.start().await_agent()
        self.assertTrue(last.json("host", "ls")["hosts"][0]["cordoned"])

    def test_released_databases_move_there_and_back_whole(self):
        keys = Controller(self, "keys").start()
        keys.stop()
        for schema in (3, 1):
            with self.subTest(schema=schema):
                self.empty_database()
                old, back = Controller(self, f"old{schema}"), Controller(self, f"back{schema}")
                shutil.copytree(keys.data, old.data)
                shutil.copyfile(RELEASED / f"schema{schema}/drover.db", old.data / "drover.db")
                original = rows_of(old.data / "drover.db")
                self.assertTrue(original["rollouts"] and original["records"] and original["hosts"])
                new = Controller(self, f"new{schema}", **self.database)
                for controller, command, file in ((old, "backup", "there"), (new, "restore", "there"),
                                                  (new, "backup", "back"), (back, "restore", "back")):
                    self.expect(controller.run(command, old.home / file), 0)
                original["counters"].add(("restored", 1))
                self.assertEqual(rows_of(back.data / "drover.db"), original)
                self.assertEqual((back.data / "ca.key").read_text(), (old.data / "ca.key").read_text())

                # `--move` brings the schema up to date without running a rollout. Both databases must agree on the result.
                migrated = []
                for controller in (old, new):
                    self.expect(controller.run("backup", "--move", controller.home / "migrated"), 0)
                    rows = rows_of(controller.home / "migrated")
                    rows["plans"] = {(name, data, created > 0) for name, data, created in rows["plans"]}
                    rows["schema_steps"] = {version for version, _ in rows["schema_steps"]}
                    migrated.append({table: content for table, content in rows.items() if table not in ("counters", "side_files")})
                self.assertEqual(migrated[0], migrated[1])
                self.assertGreater(max(migrated[1]["schema_steps"]), 3)


if __name__ == "__main__":
    program("initdb")  # skips the test if there is none
    unittest.main()
