#!/usr/bin/env python3
"""Upgrades that copy only what changed, and their rollbacks. Usage: shared_repository_test.py BIN_DIRECTORY [TEST...]"""

import json
import sys
import time
import unittest

from drover_lab import baseline, check, clusters, drover, hosts, images, settings, specs
from drover_lab.shell import exclusive, run, wait_until, write_file

NAME, HOST = "incremental", "h1"
SEEDED, LATER = 4000, 10


def cli(*arguments, code=0):
    done = run([drover.program("drover"), "--address", drover.TARGET, *arguments], check=False, timeout=900)
    print(f"$ drover {' '.join(arguments)}\n{'' if 'json' in arguments else done.stdout}{done.stderr}", flush=True)
    assert done.returncode == code, f"exit code {done.returncode}, expected {code}"
    return json.loads(done.stdout) if "json" in arguments else done.stdout + done.stderr


class RepositoryCase(unittest.TestCase):
    def start(self, old, new, key="", more=""):
        with exclusive():
            images.ensure([old, new])
        self.addCleanup(clusters.remove, NAME)
        self.addCleanup(drover.cli, "cluster", "remove", NAME, "--yes", check=False)
        clusters.bring_up(NAME, old, [HOST], 1, "256m", "plain", None)
        self.old, self.target = old, [NAME, "--to", new, "--strategy", "rolling", "--accept-downtime", "--accept-no-return"]
        self.call = specs.load(NAME).client.call
        # Sizes are cached for ten seconds by default.
        self.call("PUT", "/_template/sizes", {"index_patterns": ["*"], "settings": {"store.stats_refresh_interval": "0s"}})
        clusters.seed(NAME, 2, 1, 0, SEEDED)
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap"}})
        self.snapshot("nightly-1")
        self.write()
        file = settings.CLUSTERS / f"{NAME}.yaml"
        write_file(file, file.read_text(encoding="utf-8").replace("type: fs", f"{key}type: fs") + more)
        cli("cluster", "apply", str(file))

    def write(self):
        self.call("POST", "/seed-01/_bulk?refresh=true", b'{"index": {}}\n{"n": 1}\n' * LATER)

    def snapshot(self, name):
        taken = self.call("PUT", f"/_snapshot/backups/{name}?wait_for_completion=true")["snapshot"]
        self.assertEqual(taken["state"], "SUCCESS")

    def newest(self):
        return cli("rollout", "ls", "--output", "json")["rollouts"][0]

    def expect_incremental(self, snapshot):
        stats = self.call("GET", f"/_snapshot/{snapshot['repository']}/{snapshot['name']}/_status")["snapshots"][0]["stats"]
        self.assertLess(stats["incremental"]["size_in_bytes"], stats["total"]["size_in_bytes"] / 5)

    def roll_back(self, rollout, documents):
        cli("rollout", "rollback", rollout["id"], "--tier", "3", "--discard-writes", "--yes")
        self.assertEqual(baseline.versions(specs.load(NAME)), {"os-1": self.old})
        self.assertEqual(self.call("GET", "/seed-*/_count")["count"], documents)


class LongAutoTest(RepositoryCase):
    def upgrade_and_roll_back(self, old, new):
        self.start(old, new, "upgrade_folder: auto, ")
        cost = cli("plan", *self.target, "--output", "json")["snapshot_cost"]
        self.assertTrue(0 < int(cost["copy_bytes"]) < int(cost["total_bytes"]) / 5, cost)
        self.assertIn("since snapshot nightly-1", " ".join(cli("upgrade", *self.target, "--yes").split()))
        upgrade = self.newest()
        self.assertEqual(list(self.call("GET", "/_snapshot")), ["backups"])
        self.expect_incremental(upgrade["snapshot"])

        # The new version adds snapshots and deletes the one that the upgrade's was built on.
        self.write()
        self.call("PUT", "/newer", {"settings": {"number_of_replicas": 0}})
        self.snapshot("nightly-2")
        self.call("DELETE", "/_snapshot/backups/nightly-1")
        for name in ("drover-expired", "drover-newest"):
            cli("snapshot", "create", NAME, "--name", name)
        cli("snapshot", "prune", NAME, "--keep", "1", "--yes")
        listed = {one["snapshot"] for one in self.call("GET", "/_snapshot/backups/_all")["snapshots"]}
        self.assertEqual(listed, {upgrade["snapshot"]["name"], "nightly-2", "drover-newest"})

        self.roll_back(upgrade, SEEDED + LATER)
        self.assertIn(upgrade["snapshot"]["name"], cli("leftovers", NAME))
        cli("plan", *self.target)
        self.write()
        self.snapshot("nightly-3")
        self.call("DELETE", "/_snapshot/backups/nightly-2")
        cli("snapshot", "prove", NAME, "nightly-3")

    def test_patch(self):
        self.upgrade_and_roll_back("2.19.1", "2.19.4")

    def test_minor(self):
        self.upgrade_and_roll_back("2.17.1", "2.19.4")

    def test_major_1_to_2(self):
        self.upgrade_and_roll_back("1.3.20", "2.19.4")

    def test_major_2_to_3(self):
        self.upgrade_and_roll_back("2.19.4", "3.8.0")


class LongWindowTest(RepositoryCase):
    def wait_for_window(self):
        cli("upgrade", *self.target, "--wait-for-window", "--yes", "--detach")
        wait_until("the wait for the window", lambda: "maintenance window at" in self.newest().get("wait", {}).get("reason", ""), 300, 1)
        return self.newest()

    def restart_controller(self, shift):
        drover.end_controller(30)
        drover.start_controller(shift)

    def test_a_retry_and_the_last_snapshot_build_on_the_first(self):
        opens, closes = (time.strftime("%H:%M", time.gmtime(time.time() + seconds)) for seconds in (1800, 7200))
        self.start("2.19.1", "2.19.4", more=f'windows: [{{from: "{opens}", to: "{closes}", zone: UTC}}]\n')
        refusal = " ".join(cli("upgrade", *self.target, "--yes", code=2).split())
        self.assertIn("a full copy into a new repository", refusal)
        first = self.wait_for_window()
        cli("rollout", "abort", first["id"], "--yes")
        wait_until("the abort", lambda: "ended_at" in self.newest(), 120, 1)

        retry = self.wait_for_window()
        self.assertEqual(retry["snapshot"]["repository"], f"backups-drover-{first['id']}")
        self.expect_incremental(retry["snapshot"])
        self.write()
        self.addCleanup(self.restart_controller, 0)
        self.restart_controller(1900)
        self.assertNotIn("not compared", cli("rollout", "watch", retry["id"], "-v"))
        last = self.newest()["snapshot"]
        self.assertNotEqual(last["name"], retry["snapshot"]["name"])
        self.expect_incremental(last)
        self.roll_back(retry, SEEDED + 2 * LATER)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        if HOST not in hosts.names():
            hosts.bring_up(1, "none")
        drover.up(sys.argv[1], [HOST])
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
