#!/usr/bin/python3
"""What moves while one looks, and what happens when the controller or the page's server goes away."""

from moving import Moving
from page_test import PageTest, main, serve
from world import World


class LiveTest(PageTest):
    """Nothing here loads the page again."""

    def test_a_rollout_is_followed_to_its_end(self):
        self.world.moving = Moving("c0ffee42", "metrics", self.world.began, already=45, stands=True)
        self.go("rollout/c0ffee42")
        self.browser.see("ROLLING")
        self.world.moving.steer("resume")
        self.browser.see("SUCCEEDED", seconds=20)
        self.browser.see("3 of 3 members run 2.19.1")
        self.assertTrue(self.browser.run("return document.title").startswith("✔ metrics 3/3"))
        self.browser.wait("end of the stream", lambda: self.stand_in.streams == 0)

    def test_focus_and_marked_text_survive(self):
        self.go("rollout/c0ffee42")
        script = """const button = document.querySelector('.actions button'); button.focus(); window.kept = button;
            getSelection().selectAllChildren(document.querySelector('.members tbody th'));"""
        self.browser.run(script)
        before = self.browser.text(".events")
        self.browser.wait("event", lambda: self.browser.text(".events") != before)
        self.assertTrue(self.browser.run("return document.activeElement === window.kept"))
        self.assertIn("m-1", self.browser.run("return String(getSelection())"))

    def test_what_is_new_comes_to_the_first_screen(self):
        self.world.moving = Moving("c0ffee42", "metrics", self.world.began, already=33, stands=True)
        self.browser.see("metrics")
        self.world.call("RolloutService/AbortRollout", {"id": "c0ffee42"})
        self.browser.wait("ABORTED", lambda: "ABORTED" in self.browser.text(), 30)

    def test_one_stream_and_none_while_hidden(self):
        for screen in ("rollout/c0ffee42", "events", "rollout/7f3c9a1e"):
            self.go(screen)
        self.browser.wait("single stream", lambda: self.stand_in.streams == 1)
        hide = """Object.defineProperty(document, 'hidden', {value: arguments[0], configurable: true});
            document.dispatchEvent(new Event('visibilitychange'));"""
        self.browser.run(hide, True)
        self.browser.wait("closed stream", lambda: self.stand_in.streams == 0)
        self.browser.run(hide, False)
        self.browser.wait("stream again", lambda: self.stand_in.streams == 1)

    def test_the_controller_is_away(self):
        self.go("rollout/c0ffee42")
        self.world.away = True
        self.browser.see("The controller does not answer. Showing data from")
        self.browser.see("metrics", "main.dimmed")
        self.world.away = False
        self.browser.wait("connection", lambda: "Showing data from" not in self.browser.text(), 20)

    def test_the_pages_server_is_restarted(self):
        self.go("rollout/c0ffee42")
        port = self.stand_in.server_port
        self.stand_in.stop()
        self.browser.see("no connection")
        again = serve(self.world, port)
        self.addCleanup(again.stop)
        self.browser.wait("connection", lambda: "no connection" not in self.browser.text(), 20)

    def test_an_empty_fleet_says_how_to_begin(self):
        self.fleet(World(empty=True))
        self.browser.see("No hosts are enrolled")
        self.browser.see("drover token create")

    def test_events_are_filtered_and_older_ones_come(self):
        self.go("events")
        self.browser.wait("events", lambda: self.count() > 50)
        before = self.count()
        self.browser.click("Load older events")
        self.browser.wait("older events", lambda: self.count() > before)
        self.browser.run("document.querySelector('.filter').focus()")
        self.browser.press("h30")
        self.browser.wait("filtered events", lambda: self.count() < before)
        self.browser.see("h30 is connected again", ".events")

    def count(self) -> int:
        """Events that are shown."""
        return self.browser.run("return document.querySelectorAll('.events li').length")


if __name__ == "__main__":
    main()
