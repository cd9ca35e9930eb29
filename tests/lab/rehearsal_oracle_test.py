#!/usr/bin/env python3
"""A rehearsal must predict what a client sees after the real upgrade. Usage: rehearsal_oracle_test.py BIN [TEST...]"""

import json
import sys
import unittest

from drover_lab import answers, check, distribution, hosts, images, settings, workload_data, workloads
from drover_lab.rest import Access, Cluster, HttpError
from drover_lab.shell import exclusive, run, wait_until, write_file
from repair_test import SINGLE, RepairCase
from safeguards_test import HOME, PORT, REFUSED, node
from single_host_test import HOST, NEW, OLD

THREE = "3.8.0"
DISTRIBUTION_THREE = "3.5.0"


def method(body):
    return "GET" if body is None else "POST"


def dev_tools(searches):
    """The text of a file, and the searches by the line on which they start."""
    text, by_line = "", {}
    for path, body in searches:
        by_line[text.count("\n") + 1] = (path, body)
        text += f"{method(body)} {path}\n" + ("" if body is None else json.dumps(body, indent=2) + "\n") + "\n"
    return text, by_line


def send(client, path, body):
    try:
        return client.call(method(body), path, body)
    except HttpError as error:
        return {"error": str(error)}


def has_failed(answer):
    return "error" in answer or answer.get("timed_out") or answer.get("_shards", {}).get("failed")


class LongTest(RepairCase):
    def prepare(self, searches):
        self.await_cluster()
        workload_data.load(self.client)
        self.searches_file = hosts.folder(HOST) / "oracle.txt"
        text, self.searches = dev_tools(searches)
        write_file(self.searches_file, text)

    def ask(self):
        # A yellow cluster can still have primaries that are starting.
        health = self.call("GET", "/_cluster/health?wait_for_no_initializing_shards&wait_for_events=languid&timeout=60s")
        self.assertFalse(health["timed_out"], health)
        workload_data.settle(self.client)
        return {line: send(self.client, *search) for line, search in self.searches.items()}

    def upgrade_by_hand(self, old, new):
        self.edit(f":{old}\n", f":{new}\n")
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.assertEqual(self.call("GET", "/")["version"]["number"], new)

    def judge(self, old, new, *options, snapshot=None):
        """Rehearses, upgrades, and holds Drover's result for each search against the client's two answers."""
        before = self.ask()
        self.assertEqual({line: answer for line, answer in before.items() if has_failed(answer)}, {})
        if snapshot:
            taken = self.call("PUT", f"/_snapshot/backup/{snapshot}?wait_for_completion=true", None, 300)
            self.assertEqual(taken["snapshot"]["state"], "SUCCESS")
            options += ("--snapshot", snapshot)
        done = self.drover("rehearse", ".", "--to", new, "--searches", str(self.searches_file), "-o", "json", *options)
        report = json.loads(done.stdout or "{}")
        self.assertIn("comparison", report, done.stdout + done.stderr)
        self.upgrade_by_hand(old, new)
        after = self.ask()
        changes = {line: change for line, (_, body) in self.searches.items()
                   if (change := answers.first_change(body, before[line], after[line]))}

        results = report["comparison"].get("searches", []) + report["comparison"].get("writes", [])
        given = [one for one in results if one["source"].endswith("_GIVEN")]
        mismatches = self.mismatches(given, changes)
        others = [one for one in results if one not in given and one["result"].endswith("_DIFFERENT")]
        print(f"{old} to {new}: {len(changes)} of {len(self.searches)} answers changed; Drover exited with {done.returncode}",
              *(f"{kind}: {text}" for kind, texts in mismatches.items() for text in texts),
              *(f"differs, not from the file: {one.get('index')}, {one['name']}: {one.get('text')}" for one in others),
              sep="\n", file=sys.stderr)

        is_major = old.split(".")[0] != new.split(".")[0]
        # A failure must not keep the next upgrade from being judged.
        with self.subTest(f"{old} to {new}"):
            self.assertEqual({kind: texts for kind, texts in mismatches.items() if texts}, {})
            self.assertEqual(len(given), len(self.searches))
            if is_major:
                self.assertTrue(changes)
            else:
                self.assertEqual((changes, others), ({}, []))
            self.assertEqual(done.returncode, REFUSED if is_major else 0, (done.stderr, report.get("findings")))

    def mismatches(self, given, changes):
        found = {"no single result": [], "not compared": [], "miss": [], "false alarm": []}
        for line, (path, _) in self.searches.items():
            name = f"{self.searches_file.name}:{line}"
            results = [one for one in given if one["name"] == name]
            if len(results) != 1:
                kind = "no single result"
            elif results[0]["result"].endswith("_SAME"):
                kind = "miss" if line in changes else None
            elif results[0]["result"].endswith("_DIFFERENT"):
                kind = None if line in changes else "false alarm"
            else:
                kind = "not compared"
            if kind:
                found[kind].append(f"{name} {path}; the client: {changes.get(line, 'no change')}; "
                                   f"Drover: {[one.get('text') or one['result'] for one in results]}")
        return found

    def test_on_a_copy(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE))
        self.prepare(workloads.SEARCHES)
        self.judge(OLD, NEW)
        self.judge(NEW, THREE)

    def test_on_a_snapshot(self):
        """No option selects indexes: Drover must restore those that the searches name."""
        run(["install", "-d", "-o", "1000", self.directory / "snapshots"])
        self.start(node("opensearch", images.reference(OLD), SINGLE, "path.repo=/snapshots", more="      - ./snapshots:/snapshots\n"))
        self.prepare(workloads.SEARCHES)
        self.call("PUT", "/_snapshot/backup", {"type": "fs", "settings": {"location": "/snapshots"}})
        self.judge(OLD, NEW, snapshot="first")
        self.judge(NEW, THREE, snapshot="second")

    def test_with_painless_and_security(self):
        with exclusive():
            distribution.ensure([OLD, NEW, DISTRIBUTION_THREE])
        self.start(node("opensearch", images.reference(OLD, distribution.REPOSITORY), SINGLE,
                        f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}"))
        ca, password = hosts.folder(HOST) / "demo-ca.pem", hosts.folder(HOST) / "password"
        container = self.containers()["opensearch"]["Id"]
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", container), 600, every=2)
        hosts.docker(HOST, "cp", f"{container}:{HOME}/config/root-ca.pem", str(ca))
        write_file(password, distribution.ADMIN_PASSWORD + "\n")
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"],
                              Access(str(ca), "admin", distribution.ADMIN_PASSWORD, check_hostname=False))
        self.prepare(workloads.SEARCHES + workloads.SCRIPTED)
        self.judge(OLD, NEW, "--password-file", str(password))
        self.judge(NEW, DISTRIBUTION_THREE, "--password-file", str(password))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW, THREE])
    unittest.main()
