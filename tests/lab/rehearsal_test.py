#!/usr/bin/env python3
"""`drover rehearse` compares searches beside a running node. Usage: rehearsal_test.py BIN [TEST...]

The cases with "Published" in their name read searches from $DROVER_SEARCHES, and exit with 77 without it.
"""

import contextlib
import hashlib
import http.server
import json
import os
import runpy
import signal
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

from drover_lab import check, contents, hosts, images, processes, registry, secured, settings, three_nodes
from drover_lab.rest import Access, Cluster
from drover_lab.shell import LabError, exclusive, run, wait_until, write_file
from owner_changes_test import CERTIFICATES, ENABLED, YEAR, OwnerCase, write_certificates
from repair_test import SINGLE
from safeguards_test import HOME, PORT, REFUSED, node
from single_host_test import BIN, HOST, NEW, OLD

SEARCHES = Path(os.environ.get("DROVER_SEARCHES") or settings.SOURCE.parents[2] / "shared/cases/searches")
THREE = "3.8.0"
# With a byte order mark and CRLF.
SHOP = "\ufeff" + """# the shop's front page
GET /books/_search?size=5
{"query": {"match": {"title": "before"}}}  // stays the same

POST books/_search
{
  "min_score": 0.1,
  "query": {"match": {"title": "before"}}
}
PUT /books/_doc/9
{"title": "is not sent"}
GET /gone/_search
""".replace("\n", "\r\n")


def bulk(client, index, documents):
    lines = (json.dumps(line) for key, document in documents for line in ({"index": {"_id": key}}, document))
    answer = client.call("POST", f"/{index}/_bulk?refresh", ("\n".join(lines) + "\n").encode())
    assert not answer["errors"], answer


def request_text(path, body):
    return f"POST {path}\n{json.dumps(body, indent=2)}\n"


def load_ordinary(client):
    """Returns a file of its searches."""
    ordinary = json.loads((SEARCHES / "ordinary.json").read_text())
    client.call("PUT", "/ordinary", ordinary["index"])
    for batch in runpy.run_path(str(SEARCHES / "documents.py"))["shop"](int(time.time() * 1000)):
        bulk(client, "ordinary", batch)
    return "".join(request_text("/ordinary/_search", body) for body in ordinary["searches"].values())


def results(answer, result):
    return [one for kind in ("searches", "writes") for one in answer.get("comparison", {}).get(kind, []) if one["result"].endswith(result)]


class RehearsalCase(OwnerCase):
    def setUp(self):
        super().setUp()
        self.searches = hosts.folder(HOST) / "shop.txt"
        self.data_directory = self.directory / "opensearch-data"

    def rehearse(self, version, status, *options):
        done = self.drover("rehearse", ".", "--to", version, "-o", "json", *options)
        answer = json.loads(done.stdout or "{}")
        self.assertEqual(done.returncode, status, (done.stderr, answer.get("findings"), results(answer, "DIFFERENT")))
        self.assert_nothing_is_left()
        return answer

    def leftovers(self):
        return (hosts.docker(HOST, "ps", "-aq", "--filter", "label=drover.rehearsal").split()
                + [*self.state.glob("*/rehearsal"), *self.data_directory.glob(".drover-kept/.rehearsal")])

    def assert_nothing_is_left(self):
        self.assertEqual(self.leftovers(), [])

    def linked_files(self):
        """The owner, mode and digest of each file that a copy would link."""
        found = {}
        for path in self.data_directory.glob("nodes/0/indices/*/*/index/_*"):
            with contextlib.suppress(FileNotFoundError):  # merged meanwhile
                found[path] = (path.stat().st_uid, path.stat().st_mode, hashlib.sha256(path.read_bytes()).digest())
        return found


class OneNodeTest(RehearsalCase):
    def test_a_difference_is_found_and_refuses_the_upgrade(self):
        self.start_one(NEW)
        self.write_large_index()
        self.call("PUT", "/parts", {"mappings": {"properties": {"code": {"type": "wildcard"}}}})
        bulk(self.client, "parts", [("1", {"code": "K-1"}), ("2", {"code": "M-2"})])
        write_file(self.searches, SHOP)
        before = self.snapshot()
        self.says(("rehearse", ".", "--to", "3.8", "--searches", str(self.searches)), REFUSED,
                  "shop.txt:5, books 3 hits before, no hits now", "parts, field code, wildcard K* 1 hit before, no hits now",
                  "2 searches from", "shop.txt:12, gone the cluster has no such index", "not a search: line 10")
        self.assert_nothing_is_left()
        self.assertNotIn("min_score", self.drover("--local", "events").stdout + "".join(
            path.read_text() for path in self.state.rglob("*.log")))

        self.call("DELETE", "/parts")
        upgrade = ("upgrade", ".", "--to", THREE, "--yes", "--accept-downtime", "--rehearse", "--searches", str(self.searches))
        self.says(upgrade, REFUSED, "1 of 15 searches differs", "--waive rehearsal")
        self.assertEqual(self.snapshot(), before)
        self.assert_cluster(NEW)


class LongOneNodeTest(RehearsalCase):
    def test_the_upgrade_follows_a_pass_or_a_waiver(self):
        self.start_one(OLD)
        write_file(self.searches, SHOP)
        options = ("--rehearse", "--searches", str(self.searches))
        self.says(("upgrade", ".", "--to", NEW, "--unattended", "--accept-downtime", "--min-healthy-time", "0s", *options), 0, "Compared")
        upgrade = ("upgrade", ".", "--to", THREE, "--accept-downtime", *options)
        output = self.says((*upgrade, "--unattended"), REFUSED)
        self.assertIn("1 of 14 searches differs", output.splitlines()[-1])
        self.says((*upgrade, "--yes", "--waive", "rehearsal", "--reason", "the application is fixed"), 0, "waived")
        self.assert_cluster(THREE)
        self.assertIn("the application is fixed", self.drover("--local", "events").stdout)

    def test_a_red_index_does_not_stall_it(self):
        self.start_one(OLD)
        self.call("PUT", "/red?wait_for_active_shards=0", {"settings": {"routing.allocation.require._name": "nobody"}})
        answer = self.rehearse(NEW, 0)
        self.assertIn("books", {one["index"] for one in results(answer, "SAME")})

    def test_a_write_that_both_versions_reject_and_recorded_searches(self):
        self.start_one(NEW)
        bulk(self.client, "piped", [("1", {"a": 1})])
        self.call("PUT", "/piped/_settings", {"default_pipeline": "missing"})
        # As Query Insights stores them: an object, from 3.5 a string, and one that is cut off.
        self.call("PUT", "/top_queries-2027.01.01-1", {"mappings": {"dynamic": False, "properties": {"timestamp": {"type": "date"}}}})
        sources = ({"query": {"match_all": {}}, "sort": [{"_index": {"order": "asc"}}]}, '{"size":1}', '{"query":{"mat')
        bulk(self.client, "top_queries-2027.01.01-1",
             [(str(i), {"timestamp": i, "indices": ["books"], "source": source}) for i, source in enumerate(sources)])
        answer = self.rehearse(THREE, REFUSED)
        self.assertEqual([one["name"] for one in results(answer, "DIFFERENT")], ["Query Insights 0"])
        self.assertEqual([(one["name"], one["index"]) for one in results(answer, "NOT_COMPARED")],
                         [("Query Insights 2", "books"), ("write", "piped")])

    def test_the_copy_reaches_nothing_and_changes_no_owner(self):
        run(["install", "-d", "-o", "1000", self.directory / "snapshots"])
        self.start(node("opensearch", images.reference(OLD), SINGLE, "path.repo=/snapshots", more="      - ./snapshots:/snapshots\n"))
        self.seed()
        self.write_large_index()
        self.call("PUT", "/_snapshot/backup", {"type": "fs", "settings": {"location": "/snapshots"}})
        self.call("PUT", "/_snapshot/backup/one?wait_for_completion=true")
        registry.tag(NEW, "opensearch", "chmod", entrypoint=["/bin/bash", "-ec", f"chmod -R 777 {HOME}/data; exec {HOME}/entry.sh"])
        before = self.linked_files()
        self.says(("rehearse", ".", "--to", NEW, "--image", images.reference("chmod"), "--keep"), 0, "passed")
        self.assertEqual(self.linked_files(), before)
        self.assertTrue(any(path.stat().st_nlink > 1 for path in before))
        [copy] = hosts.docker(HOST, "ps", "-q", "--filter", "label=drover.rehearsal").split()
        live = self.containers()["opensearch"]
        [address] = [network["IPAddress"] for network in live["NetworkSettings"]["Networks"].values()]
        with http.server.HTTPServer((settings.BRIDGE_ADDRESS, 0), http.server.BaseHTTPRequestHandler) as server:
            for target in (f"{address}/9200", f"{settings.host_address(HOST)}/{PORT}", f"{settings.BRIDGE_ADDRESS}/{server.server_port}"):
                connect = f"timeout 5 bash -c ': <>/dev/tcp/{target}' 2>/dev/null && echo reached || echo not"
                self.assertEqual([hosts.docker(HOST, "exec", one, "bash", "-c", connect).strip() for one in (live["Id"], copy)],
                                 ["reached", "not"], target)
        self.assertNotIn("snap-", hosts.docker(HOST, "exec", copy, "ls", "/snapshots"))
        name = hosts.docker(HOST, "ps", "--filter", f"id={copy}", "--format", "{{.Names}}").strip()
        wait_until("the host's report", lambda: name in self.drover("status", ".").stdout, 30, every=0.5)
        [kept] = json.loads(self.drover("--local", "leftovers", "-o", "json").stdout)["leftovers"]
        self.says(("--local", "leftovers", "remove", "{host}/{project}/{service}".format(**kept), name, "--yes"), 0, "removed")
        self.assert_nothing_is_left()

    def test_nothing_is_left_and_nothing_passes_after_an_interruption(self):
        self.start_one(OLD)
        self.write_large_index()
        before = self.snapshot()

        def kill(name):
            processes.signal_all([int((self.state / f"{name}.pid").read_text())], signal.SIGKILL)

        for interrupt in (lambda: process.send_signal(signal.SIGINT), lambda: process.kill(), lambda: kill("agent"),
                          lambda: kill("controller")):
            with self.start_drover("rehearse", ".", "--to", NEW, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
                wait_until("the copy", lambda: hosts.docker(HOST, "ps", "-q", "--filter", "label=drover.rehearsal"), 120, every=0.2)
                interrupt()
                output = process.communicate(timeout=180)[0]
            print(output, file=sys.stderr)
            self.assertNotEqual(process.returncode, 0, output)
            self.assertNotIn("passed", output)
            wait_until("the removal", lambda: not self.leftovers(), 150, every=0.5)
            self.assertEqual(self.snapshot(), before)

        with self.start_drover("rehearse", ".", "--to", NEW, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            wait_until("the copy", lambda: hosts.docker(HOST, "ps", "-q", "--filter", "label=drover.rehearsal"), 120, every=0.2)
            hosts.reboot(HOST)
        self.assertNotEqual(process.returncode, 0)
        self.assert_cluster(OLD)
        self.expect(self.drover("status", "."), 0)
        wait_until("the removal", lambda: not self.leftovers(), 30, every=0.5)

    def test_a_disk_of_its_own_that_fills_up(self):
        run(["mount", "--mkdir", "-t", "tmpfs", "-o", "size=600m", "data", self.data_directory])
        self.addCleanup(run, ["umount", "--lazy", self.data_directory])
        self.start_one(OLD)
        self.write_large_index()
        self.rehearse(NEW, 0)
        with self.start_drover("rehearse", ".", "--to", NEW, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            wait_until("the copy", lambda: hosts.docker(HOST, "ps", "-q", "--filter", "label=drover.rehearsal"), 120, every=0.2)
            self.assertTrue((self.data_directory / ".drover-kept/.rehearsal").is_dir())
            run(["fallocate", "--length", "522M", self.data_directory / "ballast"])
            output = process.communicate(timeout=120)[0]
        self.assertEqual(process.returncode, REFUSED, output)
        self.assertIn("not rehearsed", output)
        self.assert_nothing_is_left()
        self.says(("rehearse", ".", "--to", NEW), REFUSED, "high disk watermark")
        self.call("PUT", "/later/_doc/1", {})

    def test_twenty_beside_a_client(self):
        self.start_one(OLD)
        self.write_large_index()
        done, failures, written, answers = threading.Event(), [], [], []

        def write():
            while not done.wait(0.02):
                number = len(written)
                # One new index for each rehearsal, however long that takes: a hundred would fill the node's heap.
                index = f"log-{min(number // 150, len(answers))}"
                try:
                    bulk(self.client, index, [(f"{number}-{i}", {"line": f"word{i} text", f"field{number % 150 // 30}": i})
                                              for i in range(10)])
                    written.append(number)
                    if number % 25 == 24:
                        self.call("POST", f"/{index}/_forcemerge?max_num_segments=1")
                    self.call("GET", "/log-*,large/_search?q=word1&_source=false")
                except (LabError, AssertionError) as error:
                    failures.append(error)

        client = threading.Thread(target=write)
        client.start()
        try:
            for _ in range(20):
                before = self.linked_files()
                answer = self.rehearse(NEW, 0)
                print(len(results(answer, "SAME")), "same;", [one["text"] for one in results(answer, "NOT_COMPARED")], file=sys.stderr)
                after = self.linked_files()
                # Only those of the large index are known to be complete.
                self.assertEqual([path for path in before.keys() & after.keys() if before[path][:2] != after[path][:2]
                                  or (before[path] != after[path] and path.stat().st_size > 2_000_000)], [])
                answers.append(answer)
        finally:
            done.set()
            client.join()
        self.assertEqual(failures, [])
        self.assertEqual(self.call("GET", "/log-*/_count")["count"], 10 * len(written))
        # A node verifies every checksum of what it merges.
        self.assertEqual(self.call("POST", "/_forcemerge?max_num_segments=1")["_shards"]["failed"], 0)


class LongPublishedTest(RehearsalCase):
    def assert_no_alarm(self, answer):
        print(len(results(answer, "SAME")), "same;", results(answer, "NOT_COMPARED"), file=sys.stderr)
        self.assertEqual(results(answer, "DIFFERENT"), [])
        given = [one for one in results(answer, "SAME") if one["source"].endswith("GIVEN")]
        self.assertEqual(len(given), 20)

    def by_hand(self):
        self.edit(OLD, NEW)
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()

    def test_every_case_is_found(self):
        self.start_one(OLD)
        cases = [json.loads(path.read_text()) for path in sorted(SEARCHES.glob("*-*.json"))]
        for case in cases:
            self.call("PUT", f"/{case['name']}", {"mappings": case["mapping"]})
            documents = case["documents"].items()
            if rule := case["documents"].get("generate"):
                documents = [(str(i + 1), {name: field["start"] + i * field["step"] for name, field in rule["fields"].items()})
                             for i in range(rule["count"])]
            bulk(self.client, case["name"], documents)
        self.by_hand()
        write_file(self.searches, "".join(request_text(case["request"]["path"], case["request"]["body"]) for case in cases))
        for version in ("3.3.0", THREE):
            with exclusive():
                images.ensure([version])
            found = results(self.rehearse(version, REFUSED, "--searches", str(self.searches)), "DIFFERENT")
            print(*((one["index"], one["name"], one["text"]) for one in found), sep="\n", file=sys.stderr)
            expected = {case["name"] for case in cases if version in case["versions"]["differs"]}
            self.assertEqual({one["index"] for one in found if not one["source"].endswith("MAPPINGS")}, expected)
            without_file = {one["index"] for one in found if not one["source"].endswith("GIVEN")}
            self.assertLessEqual(expected & {"wildcard-field", "timestamp-write"}, without_file)

    def test_no_false_alarm(self):
        run(["install", "-d", "-o", "1000", self.directory / "snap"])
        self.start(node("opensearch", images.reference(OLD), SINGLE, "path.repo=/snap", more="      - ./snap:/snap\n"))
        self.seed()
        contents.fill(self.client)
        write_file(self.searches, load_ordinary(self.client))
        self.assert_no_alarm(self.rehearse(NEW, 0, "--searches", str(self.searches)))
        self.by_hand()
        self.assert_no_alarm(self.rehearse(THREE, 0, "--searches", str(self.searches)))

    def test_no_false_alarm_with_security(self):
        with exclusive():
            secured.ensure([OLD, NEW])
        write_certificates(self.directory / "certs", YEAR)
        access = Access(str(self.directory / "certs/ca.pem"), *secured.ADMINISTRATOR, check_hostname=False)
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"], access)
        self.start(node("opensearch", images.reference(OLD, secured.REPOSITORY), SINGLE, ENABLED, *secured.NODE_SETTINGS,
                        more=CERTIFICATES))
        self.seed()
        write_file(self.searches, load_ordinary(self.client))
        self.assert_no_alarm(self.rehearse(NEW, 0, "--searches", str(self.searches), *self.login))

    def test_no_false_alarm_on_three_hosts(self):
        with exclusive():
            hosts.bring_up(3, "h2")
            secured.ensure([OLD, NEW])
        for repository, version, target in (("opensearch", NEW, THREE), (secured.REPOSITORY, OLD, NEW)):
            with three_nodes.running(BIN, version, repository=repository) as spec:
                contents.fill(spec.client)
                spec.client.call("DELETE", "/_snapshot/backups/nightly-1")
                write_file(self.searches, load_ordinary(spec.client))
                with three_nodes.command("rehearse", spec.name, "--to", target, "--searches", str(self.searches), "-o", "json") as command:
                    status, output = command.end()
                self.assertIn("taking snapshot", output)
                self.assert_no_alarm(json.JSONDecoder().raw_decode(output, output.index("\n{") + 1)[0])
                self.assertEqual(status, 0, output)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    if any("Published" in word for word in sys.argv) and not SEARCHES.is_dir():
        print(f"{SEARCHES} is not there")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW, THREE])
    unittest.main()
