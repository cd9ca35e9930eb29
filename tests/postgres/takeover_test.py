"""Two real controllers on PostgreSQL with the mock fleet: what a takeover and a hand-over keep. Argument: the programs' directory."""

import asyncio
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

os.environ["DROVER_BIN"] = sys.argv.pop(1)
sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("bench/fleet", "web")]

import played_cluster
from deployment import Receiver
from operate import Stage
from server import Server, program, wait_until
from standbys import BIN, LEADS, FleetWithStandby, free_port

TARGET = "2.19.1"
# No two of these share a host, and none has a fault.
HELD, ROLLING, SOAKING, NEXT_WAVE, DRAINED, LATER = 0, 1, 4, 2, 6, 7
CLUSTERS = 9
DONE = ("ROLLOUT_STATE_FINISHING", "ROLLOUT_STATE_SUCCEEDED")
played_cluster.JOINS = played_cluster.RECOVERS = played_cluster.SNAPSHOT = 0.1


class TakeoverTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = self.enterContext(Server())
        stage = self.stage = Stage(self.home, CLUSTERS, 3 * CLUSTERS)
        self.enterContext(stage.silent)
        stage.fleet = FleetWithStandby(self.home, 3 * CLUSTERS, self.server)
        self.first, self.second = stage.fleet.first, stage.fleet.second
        loop = asyncio.new_event_loop()
        threading.Thread(target=loop.run_forever, daemon=True).start()

        def run(step):
            return asyncio.run_coroutine_threadsafe(step(), loop)

        self.addCleanup(stage.fleet.stop)
        self.addCleanup(lambda: run(stage.end_hosts).result())
        stage.fleet.enrol()
        run(stage.open_clusters).result()
        for number, line in ((HELD, "rules: {pause_after: [start], min_healthy_time: 0s}"),
                             (DRAINED, "hooks: {around: [lb]}"), (LATER, "labels: {is: later}"),
                             (SOAKING, "labels: {is: soaked}"), (NEXT_WAVE, "labels: {is: soaked}")):
            file = self.home / f"clusters/{self.name(number)}.yaml"
            rules = "" if line.startswith("rules:") else "rules: {min_healthy_time: 0s}\n"
            file.write_text(re.sub(r"(?m)^(labels|rules):.*\n", "", file.read_text()) + rules + line + "\n")
        stage.fleet.start()
        run(stage.play_hosts).result()
        self.addCleanup(run(stage.follow).cancel)
        stage.apply()
        wait_until(lambda: all(self.second.address in file.read_text() for file in self.home.glob("hosts.d/*/identity.json")),
                   "the agents learn of the standby")

    def name(self, number):
        return self.stage.planned[number].name

    def host(self, number):
        return f"docker-{self.stage.planned[number].host(0):05}"

    def history(self, number):
        return self.stage.played[self.name(number)].history

    def ok(self, *arguments):
        """Through the second controller, whether it leads or not."""
        result = self.second.cli(*arguments)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def json(self, *arguments):
        return json.loads(self.ok(*arguments, "-o", "json"))

    def rollouts(self, number):
        return self.json("rollout", "ls", "--cluster", self.name(number))["rollouts"]

    def connected(self):
        return sum(host["connected"] for host in self.json("host", "ls")["hosts"])

    def spawn(self, name, program, *arguments):
        with (self.home / f"{name}.log").open("w") as log:
            process = self.enterContext(subprocess.Popen([BIN / program, *arguments], stdout=log, stderr=log, env={}))
        self.addCleanup(process.kill)
        return process

    def operator(self, name):
        self.ok("operator", "create", name, "--role", "operator", "--out", self.home / f"{name}.pem")
        return self.home / f"{name}.pem"

    def start_web(self):
        receiver = self.enterContext(Receiver())
        self.addCleanup(receiver.shutdown)
        address = f"127.0.0.1:{free_port()}"
        (self.home / "web").mkdir()
        (self.home / "web.yaml").touch(0o600)
        (self.home / "web.yaml").write_text(json.dumps({
            "listen": address, "url": f"http://{address}", "data_folder": str(self.home / "web"),
            "controller": {"address": f"{self.first.address},{self.second.address}", "certificate": str(self.operator("web"))},
            "notify": [{"name": "ops", "type": "webhook", "url": receiver.url, "tell": "all"}]}))
        self.spawn("web", "drover-web", "--config", self.home / "web.yaml")
        return receiver, address

    def start_campaign(self, selector, *flags):
        known = {campaign["id"] for campaign in self.json("status")["campaigns"]["campaigns"]}
        self.ok("upgrade", "--selector", selector, "--to", TARGET, "--yes", "--detach", *flags)
        return ({campaign["id"] for campaign in self.json("status")["campaigns"]["campaigns"]} - known).pop()

    def assert_restarted_once(self, number):
        self.assertEqual(sorted(self.history(number)),
                         [(what, f"{self.name(number)}-{node}") for what in ("down", "up") for node in (1, 2, 3)])
        wait_until(lambda: not any(self.stage.played[self.name(number)].settings.values()), "the settings are restored")

    def test_nothing_is_lost_or_bypassed(self):
        receiver, web = self.start_web()
        alice, mallory = self.operator("alice"), self.operator("mallory")
        self.ok("operator", "revoke", "mallory", "--yes")
        token = self.json("token", "create")
        self.ok("token", "revoke", token["id"])
        self.ok("host", "revoke", self.host(8), "--yes")
        hosts = 3 * CLUSTERS - 1
        wait_until(lambda: self.connected() == hosts, "the agents connect")
        self.ok("upgrade", self.name(HELD), "--to", TARGET, "--yes", "--detach")
        soaking = self.start_campaign("is=soaked", "--waves", "1,rest", "--soak", "1h")
        self.ok("host", "drain", self.host(DRAINED), "--yes")
        drained = f"{self.name(DRAINED)}-1"
        self.assertEqual(self.history(DRAINED), [("HOOK_PART_RUN", drained), ("down", drained)])
        wait_until(lambda: self.json("rollout", "show", soaking)["state"] == "CAMPAIGN_STATE_SOAKING", "the soak")
        # A remote client, which has the addresses from its certificate file.
        self.spawn("upgrade", "drover", "--certificate", alice, "upgrade", self.name(ROLLING), "--to", TARGET, "--yes", "-v")
        wait_until(lambda: self.history(ROLLING), "a node stops")

        self.first.lose_machine()
        wait_until(lambda: self.second.said(LEADS), "the takeover")
        self.assertEqual(self.json("rollout", "show", soaking)["waves"][0]["soaked"], "0s")
        wait_until(lambda: self.connected() == hosts, "the agents follow")
        self.assertIn(f"{self.first.address} (", self.ok("status"))
        self.first.start("stands by")
        self.assertEqual(self.history(DRAINED), [("HOOK_PART_RUN", drained), ("down", drained)])
        undrain = self.spawn("undrain", "drover", "--address", f"unix://{self.first.socket}", "host", "undrain", self.host(DRAINED))
        for controller in (self.first, self.second):
            refused = subprocess.run([BIN / "drover", "--certificate", mallory, "--address", controller.address, "host", "ls"],
                                     capture_output=True, text=True, timeout=60, env={}, check=False)
            self.assertIn("revoked", refused.stderr)
        join = subprocess.run([BIN / "drover-agent", "--state-dir", self.home / "late", "join", "--name", "late", "--token-file", "-",
                               token["agent_address"]], input=token["token"], capture_output=True, text=True, timeout=60, check=False)
        self.assertIn("rejected this token", join.stderr)
        self.assertEqual(self.history(HELD), [])
        (held,) = self.rollouts(HELD)
        self.assertEqual(held["state"], "ROLLOUT_STATE_PAUSED")

        # The campaign's rollout is committed, and in this term the campaign cannot record that.
        self.server.sql(f"""
            CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              IF EXISTS (SELECT FROM rollouts WHERE cluster = '{self.name(LATER)}')
                AND (SELECT name FROM leadership) = '{self.second.address}'
                THEN RAISE object_not_in_prerequisite_state; END IF;
              RETURN NEW; END $$;
            CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON campaigns FOR EACH ROW EXECUTE FUNCTION refuse()""", "drover")
        later = self.start_campaign("is=later", "--max-unreachable", "0")
        wait_until(lambda: self.rollouts(LATER), "the campaign starts a rollout")
        self.assertEqual(self.json("rollout", "show", later)["clusters"][0]["standing"], "CLUSTER_STANDING_STARTING")
        self.ok("rollout", "approve", held["id"])
        wait_until(lambda: "cannot write to its database" in self.ok("status"), "status reports the refused commit")
        self.assertIn("refuses changes", self.second.cli("controller", "hand-over").stderr)
        self.assertIn(f"{self.first.address} leads", self.ok("controller", "hand-over", "--force"))

        # After a restart of the controller, a rollout stays in FINISHING until no earlier request can arrive any more.
        for number in (HELD, ROLLING, SOAKING, LATER, DRAINED):
            wait_until(lambda one=number: self.rollouts(one)[0]["state"] in DONE, f"the rollout of {self.name(number)}")
            self.assertEqual(len(self.rollouts(number)), 1)
        wait_until(lambda: "ROLLING → FINISHING" in (self.home / "upgrade.log").read_text(), "the remote client follows")
        self.assertIn(undrain.poll(), (None, 0))
        for number in (HELD, ROLLING, SOAKING, LATER):
            self.assert_restarted_once(number)
        self.assertEqual([what for what, _ in self.history(DRAINED)], ["HOOK_PART_RUN", "down", "up", "HOOK_PART_UNDO"])
        self.assertEqual((self.json("rollout", "show", soaking)["state"], self.history(NEXT_WAVE)), ("CAMPAIGN_STATE_SOAKING", []))
        self.assertEqual(self.connected(), hosts)
        wait_until(lambda: any(held["id"] in json.dumps(notice) and notice["resolved"] for notice in list(receiver.notices)),
                   "drover-web notifies")
        with urllib.request.urlopen(f"http://{web}/healthz", timeout=30) as health:
            self.assertEqual(health.status, 200)


if __name__ == "__main__":
    program("initdb")  # skips the test if there is none
    unittest.main(warnings="ignore")
