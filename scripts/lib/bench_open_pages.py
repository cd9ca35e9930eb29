#!/usr/bin/env python3
"""Measures what ten open pages cost the controller and drover-web in a large mock fleet, for scripts/bench."""

import re
import sys
import time

from bench_fleet import ALL, allow_files, cpu
from bench_options import option_parser, positive
from bench_report import Row, report
from bench_roll import ROOT, say

sys.path.insert(0, str(ROOT / "tests/web"))

from deployment import Deployment
from webdriver import Browser

SECONDS, AIM = 80, 10.0
SCREENS = ("", "", "", "hosts", "hosts", "hosts", "clusters", "host/docker-00000", "rollouts", "events")


def percent_of_a_core(pids: list[int]) -> list[float]:
    before = [cpu(pid) for pid in pids]
    time.sleep(SECONDS)
    return [100 * (cpu(pid) - used) / SECONDS for pid, used in zip(pids, before, strict=True)]


def open_page(site: Deployment, screen: str) -> Browser:
    """In a browser of its own, because a hidden tab hardly polls."""
    browser = Browser()
    site.callback(browser.close)
    links = browser.wait("a link", lambda: re.findall(r"http://\S+", site.drover("web", "login", "--as", "on-call", check=False)), 60)
    browser.open(links[0])
    browser.click("Sign in")
    browser.wait("the sign-in", lambda: "Sign out" in browser.text("body"), 60)
    browser.open(f"http://{site.web}/#/{screen}")
    return browser


def main() -> int:
    parser = option_parser("open_pages")
    parser.add_argument("--hosts", type=positive, default=ALL)
    arguments = parser.parse_args()
    allow_files(arguments.hosts)
    with Deployment(0, arguments.hosts) as site:
        fleet = site.stage.fleet
        site.callback(fleet.stop)
        fleet.enrol()
        fleet.start()
        fleet.play()
        say("waiting for the hosts")
        fleet.hear("all")
        site.configure_web({})
        pids = [fleet.controller.pid, site.start_web().pid]
        say("without pages")
        idle = percent_of_a_core(pids)
        browsers = [open_page(site, screen) for screen in SCREENS]
        say("with pages")
        busy = percent_of_a_core(pids)
        live = sum(browser.text(".top .link") == "live" for browser in browsers)
    added = sum(busy) - sum(idle)
    rows: list[Row] = [
        ("controller, % of a core", f"{busy[0]:.1f} (without pages: {idle[0]:.1f})", "", True),
        ("`drover-web`, % of a core", f"{busy[1]:.1f} (without pages: {idle[1]:.1f})", "", True),
        ("added by the pages, % of a core", f"{added:.1f}", f"≤ {AIM:g}", added <= AIM),
        ("pages that are live at the end", str(live), str(len(SCREENS)), live == len(SCREENS)),
    ]
    return report("open_pages", f"{arguments.hosts} hosts, {SECONDS} s", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
