#!/usr/bin/env python3
"""A drained host in the CLI, the web UI, Prometheus and notifications, with the real programs on the mock fleet."""

import os
import re
import shutil
import unittest

from deployment import Deployment
from page_test import main
from webdriver import Browser, missing

CLUSTER, HOST = "logs-eu-west-1", "docker-00000"
TIMEOUT = 120


class DrainTest(unittest.TestCase):
    def setUp(self):
        if absent := missing() or (not shutil.which("prometheus") and "no prometheus: scripts/setup browser"):
            self.skipTest(absent)
        self.site = self.enterContext(Deployment(clusters=2))
        self.site.start_fleet({})
        self.site.start_monitoring("none")
        self.browser = Browser()
        self.addCleanup(self.browser.close)
        self.browser.size(1280, 900)
        self.until("Prometheus", lambda: self.site.query("drover_controller_up == 1"))
        self.browser.open(re.findall(r"http://\S+", self.site.drover("web", "login", "--as", "on-call"))[0])
        self.browser.click("Sign in")
        self.browser.see("live")
        self.browser.complaints()  # the 401 before the sign-in

    def test_a_hold_appears_everywhere_until_it_is_ended_in_the_browser(self):
        mock = self.site.stage.played[CLUSTER]
        self.site.drover("host", "drain", HOST, "--reason", "<b>kernel</b>", "--for", "10s", "--yes")
        self.assertEqual(len(mock.there()), 2)
        self.assertRegex(self.site.drover("status"), f"{HOST}.*drained")
        self.show("hosts", f"affects {CLUSTER}", "drained")
        self.until("the metric", lambda: self.site.query(f'drover_host_drain{{host="{HOST}",state="drained"}}'))
        with self.assertRaisesRegex(AssertionError, f"Host {HOST} is in maintenance"):
            self.site.drover("restart", CLUSTER, "--yes")

        self.until("a notification", self.site.receiver.unresolved)
        self.until("the alert", lambda: self.site.query(f'ALERTS{{alertname="DroverHostHoldOverdue",host="{HOST}"}}'))
        self.until("the settings", lambda: not mock.settings["persistent"])
        self.assertEqual(len(mock.there()), 2)
        self.assertIn(f"the nodes on {HOST} are still held down", self.site.drover("status"))
        notice = next(one for one in self.site.receiver.unresolved() if one["kind"] == "host.hold_overdue")
        self.assertEqual((notice["severity"], notice["clusters"]), ("critical", [CLUSTER]))
        self.show("", "still held down")
        self.show(f"rollout/{self.site.json('rollout', 'show', CLUSTER)['id']}", f"drain of host {HOST}")
        self.browser.see("Starts stopped nodes, then aborts.")

        self.show(f"host/{HOST}", "drain overdue", "<b>kernel</b>")
        self.browser.click("Undrain")
        self.browser.click("Undrain")
        self.until("the rollout", lambda: "SUCCEEDED" in self.site.json("rollout", "show", CLUSTER)["state"])
        self.assertEqual(len(mock.there()), 3)
        self.until("the resolution", lambda: not self.site.receiver.unresolved())
        self.until("the metric to go", lambda: not self.site.query("drover_host_drain"))
        self.assertEqual(self.browser.complaints(), [])

    def until(self, what: str, holds) -> None:
        self.browser.wait(what, holds, TIMEOUT)

    def show(self, screen: str, *texts: str) -> None:
        self.browser.open(f"http://{self.site.web}/#/{screen}")
        for text in texts:
            self.browser.see(text, seconds=TIMEOUT)
        if directory := os.environ.get("DROVER_PICTURES"):
            self.browser.picture(f"{directory}/drain-{screen.split('/')[0]}.png")


if __name__ == "__main__":
    main()
