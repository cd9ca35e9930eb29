#!/usr/bin/env python3
"""Ten nights of the shipped service, on a node with a small disk. Usage: nights_test.py BIN"""

import base64
import os
import random
import secrets
import shlex
import shutil
import subprocess
import sys
import unittest

from drover_lab import check, faults, hosts, images, registry
from drover_lab.shell import LabError, exclusive, run, wait_until, write_file
from safeguards_test import HOME, PROBLEMS, REFUSED, SafeguardCase, node
from single_host_test import NEW, OLD
from versions_test import NOT_CURRENT, SINGLE, UNIT

PATCH = "2.19.3"
ROLLED_BACK = 6


class LongTest(SafeguardCase):
    def setUp(self):
        super().setUp()
        self.repository = f"nights-{secrets.token_hex(4)}"
        self.disk, self.config = self.directory / "opensearch-data", self.directory / "opensearch.yml"
        self.disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=300m", "data", self.disk])
        self.addCleanup(run, ["umount", "--lazy", self.disk])
        write_file(self.config, "network.host: 0.0.0.0\nbootstrap.system_call_filter: false\n")
        registry.tag(OLD, self.repository, OLD)
        self.start(node("opensearch", images.reference(OLD, self.repository), SINGLE, "cluster.info.update.interval=10s",
                        "cluster.routing.allocation.disk.threshold_enabled=true",
                        "cluster.routing.allocation.disk.watermark.enable_for_single_data_node=true",
                        more=f"      - ./opensearch.yml:{HOME}/config/opensearch.yml\n"))
        self.seed()
        self.write_logs()
        self.git("init")
        self.git("add", "compose.yaml")

    def git(self, *arguments):
        run(["git", "-C", self.directory, *arguments])

    def write_logs(self):
        self.call("DELETE", "/logs?ignore_unavailable=true")
        self.call("PUT", "/logs", {"settings": {"number_of_replicas": 0}, "mappings": {"enabled": False}})
        for number in range(13):
            self.call("PUT", f"/logs/_doc/{number}?refresh", {"blob": base64.b64encode(random.randbytes(3_000_000)).decode()})
        self.call("POST", "/logs/_flush")

    def accepts_writes(self):
        try:
            self.call("PUT", "/logs/_doc/probe", {})
        except LabError:
            return False
        return True

    def service(self, watch):
        [line] = [line for line in UNIT.read_text().splitlines() if line.startswith("ExecStart=")]
        line = line.replace(" --min-release-age 3d", "")  # the lab has just built its images
        return [word.replace("%f", str(self.directory)) for word in shlex.split(line)[1:]] + ["--min-healthy-time", watch]

    def night(self, status, version, *texts):
        done = self.drover(*self.service("2m"))
        print(f"\n--- exit {done.returncode}\n{done.stdout}{done.stderr}", file=sys.stderr)
        output = self.expect(done, status)
        for text in ("failed: " if status else "ok: ", *texts):
            self.assertIn(text, done.stderr.splitlines()[-1])
        self.assert_cluster(version)
        self.assertTrue(status or self.accepts_writes())
        return output

    def unchanged_night(self, *expected):
        before = self.snapshot()
        output = self.night(*expected)
        self.assertEqual(self.snapshot(), before)
        return output

    def pending_edits(self):
        registry.tag(PATCH, self.repository, PATCH)
        self.edit('"discovery.type', '"action.auto_create_index=false", "discovery.type')
        before = self.config.stat()
        self.config.touch()
        self.unchanged_night(REFUSED, OLD, "action.auto_create_index", "opensearch.yml", "--waive U1")
        self.git("checkout", "compose.yaml")
        os.utime(self.config, (before.st_atime, before.st_mtime))

    def reboot_during_the_watch(self):
        with self.start_drover(*self.service("20s"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
            wait_until("the new image", lambda: PATCH in self.file.read_text(), 300)
            wait_until("the watch", lambda: "stay healthy" in str(self.rollout().get("wait")), 300, every=2)
            command.kill()
            self.end_programs()
        self.shell(*self.compose, "restart")
        output = self.night(0, PATCH)
        self.assertIn("attaching", output)
        self.assertIn(f"commit {self.file}", output)

    def git_reset(self):
        self.git("checkout", "compose.yaml")
        text = f"compose.yaml:3 names {OLD}"
        self.unchanged_night(REFUSED, PATCH, text)
        wait_until("the host's next report", lambda: text in self.drover("status", ".").stdout, 90, every=3)
        self.expect(self.drover("repair", ".", "--plan"), 0, text)
        self.edit(OLD, PATCH)

    def full_disk(self):
        self.write_logs()
        # A merge that ended later would free the disk again.
        self.call("POST", "/logs/_forcemerge?max_num_segments=1")
        self.call("POST", "/logs/_refresh")
        usage = shutil.disk_usage(self.disk)
        run(["fallocate", "-l", str(usage.free - usage.total * 3 // 100), self.disk / "other"])
        wait_until("the flood stage", lambda: not self.accepts_writes(), 120, every=1)
        self.assertIn("removed volume backup", self.unchanged_night(PROBLEMS, PATCH, "refuses writes"))
        wait_until("the end of the blocks", lambda: not self.call("GET", "/_cluster/state/blocks")["blocks"], 120, every=1)
        self.unchanged_night(0, PATCH)
        (self.disk / "other").unlink()

    def test_ten_nights(self):
        self.unchanged_night(0, OLD)
        self.pending_edits()
        self.reboot_during_the_watch()
        self.git_reset()
        registry.stop()
        try:
            self.unchanged_night(NOT_CURRENT, PATCH, "--offline")
        finally:
            registry.start()
        self.full_disk()
        registry.tag(NEW, self.repository, NEW, entrypoint=["/bin/false"])
        self.unchanged_night(REFUSED, PATCH, "T1")
        registry.tag(faults.image("crash-in-service", NEW).rpartition(":")[2], self.repository, NEW)
        self.night(ROLLED_BACK, PATCH, faults.CRASH)
        self.unchanged_night(NOT_CURRENT, PATCH, f"{NEW} is held back")

    def test_a_stopped_node_fails_the_unit_and_stays_stopped(self):
        for verb, undo in (("pause", "unpause"), ("stop", "stop"), ("down", "down")):
            self.shell(*self.compose, verb)
            self.expect(self.drover(*self.service("2m")), PROBLEMS, "failed: ")
            self.assertEqual(self.shell(*self.compose, "ps", "-q", "--status", "running"), "")
            self.shell(*self.compose, undo)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, PATCH, NEW])
    unittest.main()
