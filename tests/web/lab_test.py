#!/usr/bin/env python3
"""The page before the lab's real fleet: an upgrade from its plan to its end, while controller and page are restarted."""

import json
import os
import subprocess
import unittest
from pathlib import Path

from page_test import main
from webdriver import Browser, missing

ROOT = Path(__file__).resolve().parent.parent.parent
LAB = ROOT / "tests/lab/lab"
BIN = Path(os.environ.get("DROVER_BIN") or ROOT / "build/release/bin")
NAME, FROM, TO, HOSTS = "page", "2.19.1", "2.19.4", "h1,h2,h3"
NO_ENGINE = 77


def lab(*arguments: str) -> str:
    """Runs `lab`; what it prints."""
    return subprocess.run([LAB, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def drover(*arguments: str) -> str:
    """Runs `drover` with the lab's controller; what it prints."""
    address = lab("drover", "env").strip().partition("=")[2]
    command = [str(BIN / "drover"), "--address", address, *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class LabPageTest(unittest.TestCase):
    """One cluster of three nodes under load, and one browser."""

    browser: Browser

    @classmethod
    def setUpClass(cls):
        if absent := missing():
            raise unittest.SkipTest(absent)
        if subprocess.run([LAB, "check"], check=False).returncode == NO_ENGINE:
            raise unittest.SkipTest("no Docker Engine can run here")
        lab("up", "--hosts", "3")
        lab("drover", "down")  # with rollouts of a run that was ended
        lab("drover", "up", "--bin", str(BIN), "--hosts", HOSTS)
        lab("images", FROM, TO)
        subprocess.run([LAB, "down", "--cluster", NAME], check=False)
        lab("cluster", "up", NAME, "--version", FROM, "--hosts", HOSTS)
        cls.addClassCleanup(lab, "down", "--cluster", NAME)
        lab("cluster", "seed", NAME, "--docs", "4000")
        home = os.environ.get("LAB") or "/var/lib/drover-lab"
        drover("cluster", "apply", f"{home}/clusters/{NAME}.yaml")
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)
        cls.addClassCleanup(lab, "drover", "page", "stop")

    def test_an_upgrade_from_its_plan_to_its_end(self):
        self.sign_in()
        lab("load", "start", NAME)
        lab("evidence", "save", NAME)
        self.start_upgrade()
        self.browser.see("ROLLING", seconds=60)
        self.by_keyboard("Pause")
        self.browser.see("PAUSED", seconds=120)
        self.picture("paused", 1280)
        self.restart_both()
        self.by_keyboard("Resume")
        self.browser.see("ROLLING")
        self.picture("rolling", 390)
        self.browser.see("SUCCEEDED", seconds=300)
        self.browser.see(f"all 3 nodes at {TO}")
        self.picture("succeeded", 1280)
        refused = [line for line in self.browser.complaints() if "Security Policy" in line]
        self.assertEqual([], refused)
        self.expect_kept()

    def sign_in(self) -> None:
        """By the link that `drover web login` prints."""
        self.browser.size(1280, 800)
        self.browser.open(lab("drover", "page", "start").strip() + f"/cluster/{NAME}")
        self.browser.click("Sign in")
        self.browser.see("live")
        self.browser.see(NAME, "main h1")

    def start_upgrade(self) -> None:
        """Plans, reads the plan and starts it."""
        self.browser.run("document.querySelector('main input').focus()")
        self.browser.press(TO, "Enter")
        self.browser.see("can be started", seconds=60)
        self.browser.click("Start the upgrade")
        self.browser.click("Start")

    def by_keyboard(self, label: str) -> None:
        """Presses that button, and says yes to its question."""
        self.browser.tab_to(label)
        self.browser.press("Enter", "Tab", "Enter")

    def restart_both(self) -> None:
        """The controller is killed, then the page's server; who is signed in stays it."""
        lab("drover", "controller", "kill")
        self.browser.see("Showing data from", seconds=30)
        lab("drover", "controller", "start")
        self.browser.wait("connection", lambda: "Showing data from" not in self.browser.text(), 30)
        lab("drover", "page", "kill")
        self.browser.see("no connection", seconds=30)
        lab("drover", "page", "start")
        self.browser.wait("connection", lambda: "no connection" not in self.browser.text(), 30)
        self.browser.see("PAUSED")

    def picture(self, name: str, width: int) -> None:
        """For whoever looks, where DROVER_PICTURES names a folder; nothing is wider than the page."""
        self.browser.size(width, 800)
        wide = self.browser.run("return document.documentElement.scrollWidth")
        self.assertLessEqual(wide, width, "it scrolls sideways")
        if folder := os.environ.get("DROVER_PICTURES"):
            self.browser.picture(f"{folder}/lab-{name}-{width}.png", whole=True)

    def expect_kept(self) -> None:
        """What the cluster, its Engines and its clients say."""
        load = json.loads(lab("load", "stop", NAME))
        self.assertGreater(load["acknowledged"], 0)
        self.assertEqual((0, 0), (load["lost"], load["failed_after_retries"]), load)
        found = json.loads(lab("evidence", "compare", NAME))
        self.assertEqual({TO}, set(found["versions"]["after"].values()))
        self.assertTrue(found["settings"]["equal"] and found["documents"]["equal"], found)


if __name__ == "__main__":
    main()
