"""The controller opens databases of the releases 8d5fa22 (data/schema3) and 1ddda91. Argument: the directory of the programs."""

import json
import re
import shutil
import socket
import sqlite3
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any

BIN = Path(sys.argv.pop(1))
DATA = Path(__file__).parent / "data/schema3"
# Sentences that are composed on each request, and the number of the newest event.
DERIVED = r"sequence|rollback|backup|(outcome|next_commands)\..*|wait\.(reason|ends_when)|actions\.\d+\.text"


def released(name: str) -> dict[str, Any]:
    return json.loads((DATA / f"{name}.json").read_text(encoding="utf-8"))


def flatten(value: object, path: str = "") -> dict[str, object]:
    """Maps paths such as members.0.state to values, and the path of a list to its length."""
    if isinstance(value, list):
        return {f"{path}length": len(value)} | flatten(dict(enumerate(value)), path)
    if isinstance(value, dict):
        return {key: leaf for name, child in value.items() for key, leaf in flatten(child, f"{path}{name}.").items()}
    return {path.removesuffix("."): value}


class DatabaseCase(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # keep_plans has its default: the migration must keep old plans from expiring at once.
        (self.home / "config").write_text("keep_events: 876000h")

    def query(self, sql: str, *values: object) -> list[Any]:
        with closing(sqlite3.connect(self.home / "drover.db", isolation_level=None)) as database:
            return database.execute(sql, values).fetchall()

    def start(self, *flags: str) -> None:
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = address = f"127.0.0.1:{free.getsockname()[1]}"
        argv = [f"{BIN}/drover-controller", "--config", f"{self.home}/config", "--data-folder", str(self.home),
                "--socket", f"{self.home}/sock", "--listen", address, "--advertise", address, *flags]
        self.controller = self.enterContext(subprocess.Popen(argv, stderr=subprocess.PIPE, text=True, env={}))
        self.addCleanup(self.controller.kill)
        assert self.controller.stderr is not None
        log = ""
        while "serves agents" not in log and (line := self.controller.stderr.readline()):
            log += line
        self.assertIn("serves agents", log)

    def run_cli(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        argv = [f"{BIN}/drover", "--address", f"unix://{self.home}/sock", *arguments, "-o", "json"]
        return subprocess.run(argv, capture_output=True, text=True, timeout=60, env={}, check=False)

    def cli(self, *arguments: str) -> dict[str, Any]:
        result = self.run_cli(*arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return json.loads(result.stdout)


class SingleHostDatabaseTest(DatabaseCase):
    """Its cluster is reached through the agent, and none runs. The lab carries the commands out."""

    def load(self, name: str) -> dict[str, Any]:
        with tarfile.open(DATA.parent / f"1ddda91/{name}.tar.xz") as archive:
            for member in archive:
                if "/drover.db" in member.name and (content := archive.extractfile(member)):
                    file = self.home / Path(member.name).name
                    file.write_bytes(content.read())
                    file.chmod(0o600)
        self.start("--replace-lost-ca")
        return self.cli("rollout", "show", self.cli("rollout", "ls")["rollouts"][0]["id"])

    def assert_resumes(self, rollout: dict[str, Any]) -> None:
        self.assertEqual(rollout["pause_cause"], "PAUSE_CAUSE_FAILURE")
        self.assertEqual(self.cli(*rollout["actions"][0]["command"].split()[1:])["state"], "ROLLOUT_STATE_ROLLING")

    def test_an_upgrade_offers_its_volume_backup(self) -> None:
        self.assertIn("restores the volume backups", self.load("upgraded")["actions"][-1]["cost"])

    def test_a_returned_upgrade_resumes(self) -> None:
        rollout = self.load("returned")
        self.assertTrue(rollout["returned_to_service"])
        self.assert_resumes(rollout)

    def test_a_rolling_upgrade_with_a_failed_node_resumes(self) -> None:
        rollout = self.load("rolling")
        self.assertIn("tier 1", rollout["rollback"])
        self.assert_resumes(rollout)


class ClusterFileTest(DatabaseCase):
    """Its endpoints are the agents, and none runs."""

    def test_the_file_that_host_add_of_ccb27b7_wrote_is_applied(self) -> None:
        self.start()
        for host in "abc":
            argv = [BIN / "drover-agent", "--state-dir", self.home / host, "join", "--token-file", "-", "--name", host, self.address]
            subprocess.run(argv, input=self.cli("token", "create")["token"], text=True, capture_output=True, timeout=60, env={}, check=True)
        self.cli("cluster", "apply", str(DATA.parent / "ccb27b7/search.yaml"))
        cluster = self.cli("cluster", "show", "search")
        self.assertEqual([node["member"]["host"] for node in cluster["members"]], ["a", "b", "c"])


class ReleasedDatabaseTest(DatabaseCase):
    def setUp(self) -> None:
        super().setUp()
        shutil.copyfile(DATA / "drover.db", self.home / "drover.db")
        (self.home / "drover.db").chmod(0o600)
        self.assertEqual(self.query("SELECT max(version) FROM schema_steps"), [(3,)])
        self.redirect_endpoints()
        self.started_at = int(time.time())
        # The test data has no keys.
        self.start("--replace-lost-ca")

    def redirect_endpoints(self) -> None:
        """Another process may have the recorded ports. Uses a reserved one that refuses connections."""
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        # The length of a string in a serialized record must not change.
        address = b"127.0.0.1:%05d" % reserved.getsockname()[1]
        for table, column, kind in (("clusters", "file", "TEXT"), ("plans", "data", "BLOB")):
            for row, data in self.query(f"SELECT rowid, CAST({column} AS BLOB) FROM {table}"):
                changed = re.sub(rb"127\.0\.0\.1:\d{5}", address, data)
                self.query(f"UPDATE {table} SET {column} = CAST(? AS {kind}) WHERE rowid = ?", changed, row)

    def show(self, name: str) -> dict[str, Any]:
        return self.cli("rollout", "show", released(name)["id"])

    def holds(self, name: str) -> list[str]:
        return [hold["cause"] for hold in self.show(name)["holds"]]

    def assert_preserved(self, old: object, new: object, ignored: str = "") -> None:
        """New fields are allowed."""
        now = flatten(new)
        changes = [f"{path}: {value!r} became {now.get(path)!r}" for path, value in flatten(old).items()
                   if now.get(path) != value and not re.fullmatch(ignored, path)]
        self.assertFalse(changes)

    def assert_records(self) -> None:
        for name, holds in (("succeeded", []), ("approval", ["PAUSE_CAUSE_RULE"]), ("paused", ["PAUSE_CAUSE_OPERATOR"]),
                            # The release stored a campaign's pause as an operator's.
                            ("campaign_rollout", ["PAUSE_CAUSE_OPERATOR"])):
            with self.subTest(name):
                self.assert_preserved(released(name), self.show(name), DERIVED)
                self.assertEqual(self.holds(name), holds)
        # A campaign refreshes the status of a running cluster from its rollout.
        self.assert_preserved(released("campaign"), self.show("campaign"), DERIVED + r"|clusters\.0\.(reason|now|since)")
        events = released("events")["events"]
        self.assert_preserved(events, self.cli("events")["events"][: len(events)])

    def test_records_and_holds_survive_the_migration_and_a_restart(self) -> None:
        self.assert_records()
        self.controller.terminate()
        self.assertEqual(self.controller.wait(30), 0)
        self.start()
        self.assert_records()

    def test_resuming_the_campaign_releases_only_its_own_rollout(self) -> None:
        self.cli("rollout", "resume", released("campaign")["id"])
        deadline = time.monotonic() + 30
        while "PAUSE_CAUSE_OPERATOR" in self.holds("campaign_rollout"):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.1)
        self.assertEqual(self.holds("paused"), ["PAUSE_CAUSE_OPERATOR"])
        self.assertEqual(self.holds("approval"), ["PAUSE_CAUSE_RULE"])

    def test_the_age_of_unstarted_plans_counts_from_the_migration(self) -> None:
        plans = self.query("SELECT created_at_ms FROM plans WHERE id NOT IN (SELECT plan FROM rollouts)")
        self.assertEqual(len(plans), 5)
        for (created_at_ms,) in plans:
            self.assertGreaterEqual(created_at_ms / 1000, self.started_at)
            self.assertLessEqual(created_at_ms / 1000, time.time())

    def test_an_unstarted_plan_becomes_the_planned_rollout(self) -> None:
        plan = released("plan")
        # No agent runs, so the rollout fails its checks.
        self.assertIn("not connected", self.run_cli("apply", plan["id"], "--yes", "--detach").stderr)
        expected = {key: plan[key] for key in ("cluster", "kind", "strategy", "from_version", "to_version")}
        expected["members"] = [{key: member[key] for key in ("member", "roles", "from_image", "to_image", "batch")}
                               for member in plan["members"]]
        self.assert_preserved(expected, self.show("plan"))


if __name__ == "__main__":
    unittest.main()
