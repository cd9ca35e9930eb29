#!/usr/bin/env python3
"""The CLI, the web UI, Prometheus and notifications name the same clusters as the state of the mock fleet does."""

import json
import os
import re
import shutil
import time
import unittest
from collections import Counter

from deployment import Deployment
from page_test import main
from webdriver import Browser, missing

TARGET = "2.19.4"
TIMEOUT = 120
# The mock fleet has these faults built in.
UNREACHABLE, FAILING, BLOCKED = "orders-eu-west-1", "recommendations-eu-west-1", "mail-eu-west-1"
# The test sets these up.
ASKING, REFUSED, DELAYED = "metrics-eu-west-1", "traces-eu-west-1", "catalog-eu-west-1"
CANARY, HEALTHY = "audit-eu-west-1", "logs-eu-west-1"


class EndToEndTest(unittest.TestCase):
    """One scenario; each step builds on the previous one."""

    maxDiff = None

    def setUp(self):
        if absent := missing() or (not shutil.which("prometheus") and "no prometheus: scripts/setup browser"):
            self.skipTest(absent)
        self.site = self.enterContext(Deployment())
        day = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")[(time.gmtime().tm_wday + 3) % 7]
        gate = "rules: {pause_after: [start], min_healthy_time: 0s}"
        window = f'windows: [{{days: [{day}], from: "02:00", to: "06:00", zone: UTC}}]\nrules: {{min_healthy_time: 0s}}'
        self.site.start_fleet({ASKING: gate, REFUSED: gate, DELAYED: window})
        self.site.start_monitoring(REFUSED)
        self.mocks, self.controller = self.site.stage.played, self.site.stage.fleet
        self.campaign = ""
        self.browser = Browser()
        self.addCleanup(self.browser.close)
        self.browser.size(1280, 900)
        self.expect(True, lambda: bool(self.site.query("drover_controller_up == 1")))
        self.browser.open(re.findall(r"http://\S+", self.site.drover("web", "login", "--as", "on-call"))[0])
        self.browser.click("Sign in")
        self.browser.see("live")

    def test_all_views_agree_with_the_fleet(self):
        for step in (self.review_plans, self.start_campaign, self.finish_campaign, self.crash, self.restore):
            print(time.strftime("%X"), step.__name__, flush=True)
            step()

    def review_plans(self):
        self.expect_views({UNREACHABLE})
        image = "opensearchproject/opensearch:{version}-plugins"
        self.site.drover(
            "plan", HEALTHY, "--to", "3.1.0", "--image", image, "-o", str(self.site.directory / "plan"), check=False
        )
        plan = json.loads((self.site.directory / "plan").read_text())["id"]
        self.go(f"plan/{plan}")
        self.browser.click("Check again")
        self.expect(False, lambda: plan in self.browser.run("return location.hash"))
        for text in ("blocked by a check", "-plugins", "hop 1 of 2 only"):
            self.browser.see(text)
        self.go(f"cluster/{DELAYED}")
        self.browser.click("Plan a restart")
        self.browser.see("cannot start now", ".title", TIMEOUT)
        self.browser.see("02:00", ".reason")

    def start_campaign(self):
        options = ["--waves", "1,rest", "--soak", "3s", "--at-once", "9", "--max-failed", "3", "--max-unreachable", "3"]
        self.campaign = self.site.json("upgrade", "--all", "--to", TARGET, "--yes", "--detach", *options)["id"]
        rows = dict.fromkeys(self.mocks, "done") | {UNREACHABLE: "unreachable", FAILING: "failed", BLOCKED: "blocked"}
        rows |= {ASKING: "awaiting approval", REFUSED: "approval denied", DELAYED: "delayed"}
        self.go(f"campaign/{self.campaign}")
        self.expect(rows, self.grid)
        self.browser.see(f"First to test the change: {CANARY}")
        self.browser.see("CHG0043", "table")
        self.picture("campaign")
        with self.assertRaisesRegex(AssertionError, f"campaign {self.campaign} has not finished"):
            self.site.drover("upgrade", "--all", "--to", TARGET, "--yes", "--detach", *options)
        # Neither approval may pass.
        self.confirm("Pause")
        self.confirm("Resume")
        self.expect(rows, self.grid)
        self.expect_views(self.behind())
        self.assertEqual({name for name, state in rows.items() if state != "done"}, self.behind())
        self.assertEqual({FAILING}, self.degraded())
        self.expect(1, lambda: self.browser.text(".attention").count(f"drover rollback {FAILING}"))
        self.assertNotIn("drover rollout resume", self.browser.text(".attention"))
        self.browser.see("3 more failed, blocked or unreachable", ".attention")
        self.picture("overview")

    def finish_campaign(self):
        self.go(f"campaign/{self.campaign}")
        for label in (f"Approve {ASKING}", f"Skip {REFUSED}", f"Skip {DELAYED}"):
            self.confirm(label)
        self.browser.see("INCOMPLETE", seconds=TIMEOUT)
        self.assertEqual({UNREACHABLE, FAILING, BLOCKED, REFUSED, DELAYED}, self.behind())
        self.browser.see(f"4 of 9 clusters at {TARGET}")
        self.assertEqual(self.behind(), {name for name, state in self.grid().items() if state != "done"})
        self.expect_views(self.behind())

    def crash(self):
        """A node fails while the controller is down."""
        self.controller.stop()
        self.browser.see("The controller is unreachable", seconds=TIMEOUT)
        self.expect(True, lambda: bool(self.site.query("drover_controller_up == 0")))
        self.mocks[HEALTHY].follow(["down", HEALTHY, f"{HEALTHY}-2"])
        self.controller.start()
        self.expect_views(self.behind() | self.degraded())

    def restore(self):
        """The restored database has fewer events than drover-web has seen. Problems start and end after it."""
        backup = str(self.site.directory / "backup")
        self.site.controller("backup", backup)
        self.site.drover("restart", CANARY, "--members", f"{CANARY}-2", "--yes")
        self.controller.stop()
        shutil.rmtree(self.controller.data)
        self.site.controller("restore", backup)
        self.mocks[HEALTHY].follow(["up", HEALTHY, f"{HEALTHY}-2", TARGET])
        self.mocks[CANARY].follow(["down", CANARY, f"{CANARY}-3"])
        self.controller.start()
        self.expect({FAILING, CANARY}, self.degraded)
        self.expect_views(self.behind() | self.degraded())
        self.go(f"rollout/{self.site.json('rollout', 'show', FAILING)['id']}")
        self.browser.see("failed to obtain node locks")
        self.picture("rollout")
        self.assertEqual(["Roll back"], self.browser.texts("main button.first"))
        self.confirm("Retry")
        self.browser.see("SUCCEEDED", seconds=TIMEOUT)
        self.assertEqual({UNREACHABLE, BLOCKED, REFUSED, DELAYED}, self.behind())
        self.expect_views(self.behind() | self.degraded())

    def behind(self) -> set[str]:
        """From the mocks: clusters with a node that does not run the target version."""
        return {name for name, mock in self.mocks.items() if any(n.version != TARGET for n in mock.nodes.values())}

    def degraded(self) -> set[str]:
        """From the mocks: clusters with a node down."""
        return {name for name, mock in self.mocks.items() if len(mock.there()) < len(mock.nodes)}

    def views(self) -> dict[str, list[str]]:
        """The clusters that each view names as needing attention."""
        items = self.site.json("status")["attention"]["items"]
        shown = " ".join(self.browser.texts(".attention li"))
        views = {
            "status": [name for item in items for name in item["clusters"]],
            "cluster ls": [one["name"] for one in self.site.json("cluster", "ls")["clusters"] if one["attention"]],
            "web UI": [name for name in self.mocks if name in shown and not self.browser.text(".old")],
            "metrics": [one["cluster"] for one in self.site.query('drover_attention{cluster!=""}')],
            "alerts": [one["cluster"] for one in self.site.query('ALERTS{cluster!=""}')],
            "notifications": [name for notice in self.site.receiver.unresolved() for name in notice["clusters"]],
        }
        return {view: sorted(set(names)) for view, names in views.items()}

    def expect_views(self, clusters: set[str]) -> None:
        self.go("")
        self.expect(dict.fromkeys(self.views(), sorted(clusters)), self.views)
        series = 'drover_attention{kind="cluster_node_missing"}'
        self.expect(self.degraded(), lambda: {one["cluster"] for one in self.site.query(series)})
        health = Counter(
            "unreachable" if name == UNREACHABLE else mock.health()["status"] for name, mock in self.mocks.items()
        )
        self.expect(
            {f"{n}{name}" for name, n in health.items()}, lambda: set(self.browser.texts(".tiles a:has(.sign)"))
        )
        self.browser.see("27 of 27 hosts connected", seconds=TIMEOUT)

    def expect(self, wanted, observe) -> None:
        """Waits until `observe` returns `wanted`."""
        deadline = time.monotonic() + TIMEOUT
        while (seen := observe()) != wanted:
            if time.monotonic() > deadline:
                self.assertEqual(wanted, seen, f"\n{self.browser.text()}\n{self.site.logs()}")
            time.sleep(1)

    def grid(self) -> dict[str, str]:
        return dict(label.split(": ") for label in self.browser.texts(".cells a"))

    def go(self, screen: str) -> None:
        self.browser.open(f"http://{self.site.web}/#/{screen}")

    def confirm(self, label: str) -> None:
        self.browser.click(label)
        self.browser.click(label)
        self.expect("", lambda: self.browser.text("dialog[open]"))

    def picture(self, name: str) -> None:
        if directory := os.environ.get("DROVER_PICTURES"):
            for width, scheme in ((390, "dark"), (1280, "light")):
                self.browser.size(width, 900)
                self.browser.media(prefers_color_scheme=scheme)
                self.browser.picture(f"{directory}/{name}-{width}.png")


if __name__ == "__main__":
    main()
