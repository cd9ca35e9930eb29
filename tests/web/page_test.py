"""What the browser tests share: a browser a suite, a fleet a case."""

import importlib.util
import os
import sys
import unittest

from stand_in import StandIn
from webdriver import Browser, missing
from world import World

SCREENS = {
    "now": "", "hosts": "hosts", "host": "host/h20", "clusters": "clusters", "cluster": "cluster/logs",
    "hostile cluster": "cluster/%3Cimg%20src%3Dx%20onerror%3Dalert(1)%3E", "rollouts": "rollouts",
    "failed member": "rollout/7f3c9a1e", "no return": "rollout/5e11ab90", "refused": "rollout/9d02fe17",
    "running": "rollout/c0ffee42", "large": "rollout/a0b1c2d3", "log": "log/h1/logs/opensearch", "campaign": "campaign/e4c10b77", "plan": "plan/9b21d0c4", "events": "events",
    "leftovers": "leftovers", "failed trial": "rollout/71a1f0c3", "returned": "rollout/4e70b2a9", "problems": "rollout/b83d55e2",
}  # fmt: skip


def serve(world: World, port: int = 0):
    """The made-up fleet behind the stand-in, or behind the drover-web that the environment names."""
    program = os.environ.get("DROVER_WEB")
    if not program:
        return StandIn(world, port).start()
    from served import Served  # needs gRPC

    return Served(program, world, port).start()


class PageTest(unittest.TestCase):
    """`self.browser` is signed in as alice, an operator, and at the first screen."""

    browser: Browser

    @classmethod
    def setUpClass(cls):
        absent = missing()
        if os.environ.get("DROVER_WEB") and not importlib.util.find_spec("grpc"):
            absent = absent or "grpcio is not installed: scripts/setup browser"
        if absent:
            raise unittest.SkipTest(absent)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.fleet(World())

    def fleet(self, world: World, person: str = "alice") -> None:
        """Serves that fleet from now on, and signs in."""
        self.stand_in = serve(world)
        self.world = world
        self.addCleanup(self.stand_in.stop)
        self.browser.size(1280, 800)
        self.browser.open(f"{self.stand_in.url}#{person}")
        self.browser.click("Sign in")
        self.browser.see("live")
        self.browser.complaints()

    def go(self, screen: str) -> None:
        """Opens a screen and waits until it has its data."""
        mark = "window.before = location.hash === arguments[0] ? null : document.querySelector('main')"
        self.browser.run(mark, f"#/{screen}")
        self.browser.open(f"{self.stand_in.url}#/{screen}")
        new = "const now = document.querySelector('main'); return now !== window.before && !!now.querySelector('h1')"
        self.browser.wait("new screen", lambda: self.browser.run(new))

    def made(self, call: str) -> list[dict]:
        """The requests of that call so far."""
        return [request for name, request in self.world.calls if name == call]


def main() -> None:
    """Ends with 77, which ctest shows as a skip, where nothing ran."""
    result = unittest.main(exit=False, verbosity=2).result
    skipped = len(result.skipped) and result.testsRun == len(result.skipped) or not result.testsRun
    sys.exit(0 if result.wasSuccessful() and not skipped else 77 if result.wasSuccessful() else 1)
