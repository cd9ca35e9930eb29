#!/usr/bin/env python3
"""With the real controller and drover-web: a screen is current or says its age, and an outdated action is refused."""

import re
import signal
import time
import unittest
import urllib.error
import urllib.request

from deployment import Deployment
from page_test import main
from webdriver import Browser, missing

CLUSTER, GATED, TARGET = "logs-eu-west-1", "metrics-eu-west-1", "2.19.4"
TIMEOUT = 120
LIVE = 2 + 0.2  # seconds; a frame is recorded only after it was drawn
# At each change of the page: its time, what it says of its age, and how many steps of nodes it shows as done.
RECORD = """window.frames_ = [];
    window.recorder?.disconnect();
    window.recorder = new MutationObserver(() => frames_.push([Date.now() / 1000,
        document.querySelector('.top .link').textContent, document.querySelectorAll('.members .cell .good').length]));
    recorder.observe(document.body, {subtree: true, childList: true, characterData: true});"""


def steps_done(rollout: dict) -> int:
    """As the page's grid counts them."""
    return sum(cell["state"] == "CELL_STATE_DONE" for node in rollout["members"] for cell in node["cells"])


class CurrentTest(unittest.TestCase):
    """A slow machine makes the page say its age more often, and fails none of these."""

    def setUp(self):
        if absent := missing():
            self.skipTest(absent)
        self.site = self.enterContext(Deployment(clusters=2))
        self.site.start_fleet({GATED: "rules: {pause_after: [start, each], min_healthy_time: 0s}"})
        self.site.configure_web({})
        self.browser = Browser()
        self.addCleanup(self.browser.close)
        self.browser.size(1280, 900)
        self.start_web()
        self.browser.open(self.until("a link", self.link)[0])
        self.browser.click("Sign in")
        self.see("on-call")

    def test_the_page_is_within_two_seconds_of_rollout_show(self):
        deadline = time.monotonic() + 2 * TIMEOUT
        compared = self.watch("upgrade", CLUSTER, "--to", TARGET)
        while compared < 5:
            self.assertLess(time.monotonic(), deadline, "the page is hardly ever live")
            compared += self.watch("restart", CLUSTER)

    def watch(self, *command: str) -> int:
        """Runs a rollout, and returns how many live frames had to show its progress."""
        rollout = self.site.json(*command, "--yes", "--detach")
        self.go(f"rollout/{rollout['id']}", rollout["id"])
        self.browser.run(RECORD)
        shown: list[tuple[float, int]] = []  # the time by which `rollout show` had reported so many steps
        while not shown or not rollout.get("ended_at"):
            rollout = self.site.json("rollout", "show", rollout["id"])
            shown.append((time.time(), steps_done(rollout)))
            time.sleep(0.1)
        self.assertEqual("ROLLOUT_STATE_SUCCEEDED", rollout["state"])
        self.see("SUCCEEDED")
        compared = 0
        for at, age, done in self.browser.run("return frames_"):
            due = max((steps for known_at, steps in shown if known_at <= at - LIVE), default=0)
            if age == "live" and due > 0:
                self.assertGreaterEqual(done, due, f"live, but over two seconds behind at {at}: {shown}")
                compared += 1
        return compared

    def test_an_outdated_abort_changes_nothing(self):
        name = self.site.json("upgrade", GATED, "--to", TARGET, "--yes", "--detach")["id"]
        self.go(f"rollout/{name}", "No node has been stopped yet")
        self.browser.click("Other options")
        self.browser.click("Abort")
        self.assertNotIn("leaves", self.browser.text("dialog"))
        self.block("*/GetRollout")
        self.site.drover("rollout", "approve", name)
        self.until("the first node", lambda: self.show(name)["batch"] > 0)
        before = self.until("the pause", lambda: "PAUSED" in (now := self.show(name))["state"] and now)

        self.browser.click("Abort")
        self.see("the consequences have changed", "dialog")
        self.assertEqual((before["state"], before["holds"]), (self.show(name)["state"], self.show(name)["holds"]))
        self.assertNotIn("abort", self.site.drover("events", "--rollout", name))

        self.block()
        self.see(f"on {TARGET}.", "dialog")
        self.browser.click("Abort")
        self.until("the abort", lambda: self.show(name)["state"] == "ROLLOUT_STATE_ABORTED")

    def test_an_abort_that_named_one_node_does_not_leave_two(self):
        name = self.site.json("upgrade", GATED, "--to", TARGET, "--yes", "--detach")["id"]
        self.go(f"rollout/{name}", "No node has been stopped yet")
        self.site.drover("rollout", "approve", name)
        self.go(f"rollout/{name}", "1 of 3 nodes done")
        self.browser.click("Other options")
        self.browser.click("Abort")
        self.assertNotIn(" and ", self.browser.text("dialog .effect").split("leaves")[1])
        self.block("*/GetRollout")
        self.site.drover("rollout", "approve", name)
        self.until("the second pause", lambda: (now := self.show(name))["batch"] > 1 and "PAUSED" in now["state"])
        self.browser.click("Abort")
        self.see("the consequences have changed", "dialog")
        self.assertNotIn("abort", self.site.drover("events", "--rollout", name))

    def test_a_request_that_was_sent_offers_no_cancel(self):
        plan = self.site.json("plan", CLUSTER, "--to", TARGET)["id"]
        self.go(f"plan/{plan}", "can be started")
        self.browser.click("Start the upgrade")
        self.browser.click("Cancel")
        self.browser.click("Start the upgrade")
        self.assertNotIn(plan, self.site.drover("rollout", "ls"))
        self.web.send_signal(signal.SIGSTOP)
        self.addCleanup(self.web.send_signal, signal.SIGCONT)
        self.browser.click("Start")
        self.see("cannot be canceled", "dialog")
        self.browser.run("document.querySelector('dialog .answers button').click()")
        self.assertTrue(self.browser.run("return document.querySelector('dialog').open"))
        self.web.send_signal(signal.SIGCONT)
        self.see("started by", "main")

    def test_other_screens_follow_the_cli(self):
        self.go(f"cluster/{CLUSTER}", "2.17.1")
        self.site.drover("host", "cordon", "docker-00000")
        self.see("cordoned", "table")
        self.site.drover("host", "uncordon", "docker-00000")
        campaign = self.site.json("upgrade", "--all", "--to", TARGET, "--waves", "rest", "--yes", "--detach")["id"]
        self.see("SUCCEEDED", ".cards")
        self.assertRegex(self.browser.text(".title"), f"Checked .* ago|{TARGET}")
        self.see(TARGET, ".title")
        self.go(f"rollout/{self.show(CLUSTER)['id']}", "started by")
        self.browser.click(campaign)
        self.see(f"campaign {campaign}")
        self.go(f"cluster/{CLUSTER}", TARGET)
        self.browser.click("Events of this cluster")
        self.see(CLUSTER, ".events")
        self.assertNotIn(GATED, self.browser.text(".events"))
        self.go("events?filter=cordoned", "was cordoned")
        self.assertRegex(self.browser.text(".events"), r"was cordoned.* by \w+")

    def test_a_suspended_server_is_not_live(self):
        self.see("live", ".top .link")
        self.web.send_signal(signal.SIGSTOP)
        self.addCleanup(self.web.send_signal, signal.SIGCONT)
        stopped = time.time()
        self.browser.run(RECORD)
        self.see("Showing data from")
        self.assertGreaterEqual(int(re.findall(r"(\d+)\ss ago", self.browser.text(".old"))[0]), 10)
        late = [said for when, said, _ in self.browser.run("return frames_") if when > stopped + LIVE]
        self.assertTrue(late and "live" not in late, late)
        self.web.send_signal(signal.SIGCONT)
        self.see("live", ".top .link")

    def test_a_sign_out_that_fails_says_so(self):
        self.stop_web()
        self.browser.click("Sign out")
        self.see("Signing out has failed: drover-web is unreachable")

    def test_a_sign_out_survives_a_restart(self):
        (cookie,) = self.browser.command("Storage.getCookies")["cookies"]
        copy = {"Cookie": f"{cookie['name']}={cookie['value']}"}
        self.stop_web()
        self.start_web()
        self.assertEqual(200, self.status("api/v1/me", copy))
        self.browser.click("Sign out")
        self.see("You are not signed in")
        self.stop_web()
        self.start_web()
        self.assertEqual(401, self.status("api/v1/me", copy))

    def start_web(self) -> None:
        self.web = self.site.start_web()
        self.until("drover-web", lambda: self.status("healthz", {}) == 200)

    def stop_web(self) -> None:
        self.web.terminate()
        self.web.wait()

    def status(self, path: str, headers: dict[str, str]) -> int:
        """0 if nothing answers."""
        try:
            with urllib.request.urlopen(urllib.request.Request(f"http://{self.site.web}/{path}", None, headers)):
                return 200
        except urllib.error.HTTPError as error:
            return error.code
        except OSError:
            return 0

    def link(self) -> list[str]:
        return re.findall(r"http://\S+", self.site.drover("web", "login", "--as", "on-call", check=False))

    def block(self, *patterns: str) -> None:
        """The browser's requests to these addresses fail."""
        self.browser.command("Network.enable")
        self.browser.command("Network.setBlockedURLs", urls=patterns)

    def show(self, name: str) -> dict:
        return self.site.json("rollout", "show", name)

    def until(self, what: str, holds):
        return self.browser.wait(what, holds, TIMEOUT)

    def see(self, text: str, selector: str = "body") -> None:
        self.browser.see(text, selector, TIMEOUT)

    def go(self, screen: str, text: str) -> None:
        self.browser.open(f"http://{self.site.web}/#/{screen}")
        self.see(text, "main")


if __name__ == "__main__":
    main()
