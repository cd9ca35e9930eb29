#!/usr/bin/env python3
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

    def test_a_hidden_tab_rests_and_catches_up(self):
        self.go("rollout/7f3c9a1e")
        hide = """Object.defineProperty(document, 'hidden', {value: arguments[0], configurable: true});
            document.dispatchEvent(new Event('visibilitychange'));"""
        self.browser.run(hide, True)
        self.browser.see("s old", ".top .link")
        self.world.call("RolloutService/AbortRollout", {"id": "7f3c9a1e"})
        self.browser.run(hide, False)
        self.browser.see("ABORTED")

    def test_a_screen_that_cannot_be_loaded_keeps_its_data_and_says_their_age(self):
        self.go("rollout/7f3c9a1e")
        self.world.data["rollouts"].clear()
        self.browser.see("no rollout is called 7f3c9a1e", "main")
        self.browser.see("s old", ".top .link")
        self.browser.see("search-prod", "h1")

    def test_a_cluster_is_asked_again_when_its_rollout_moves_and_otherwise_dated(self):
        self.go("cluster/search-prod")
        self.browser.see("Checked", ".title")
        self.assertLess(len(self.made("ClusterService/GetCluster")), len(self.made("RolloutService/ListRollouts")))
        next(one for one in self.world.data["clusters"] if one["name"] == "search-prod")["version"] = "2.19.9"
        self.world.call("RolloutService/AbortRollout", {"id": "7f3c9a1e"})
        self.browser.see("2.19.9", ".title")

    def test_a_dialog_follows_its_action(self):
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "7f3c9a1e")
        abort = next(one for one in rollout["actions"] if one["kind"] == "ACTION_KIND_ABORT")
        abort["confirmation"] = "before"
        self.go("rollout/7f3c9a1e")
        self.browser.click("Abort")
        self.browser.run("document.querySelector('dialog input').focus()")
        self.browser.press("late")
        abort.update(text="It leaves os-1 on 2.19.1.", confirmation="after")
        self.browser.see("The consequences have changed", "dialog")
        self.browser.see("It leaves os-1 on 2.19.1.", "dialog")
        self.browser.click("Abort")
        made = self.browser.wait("request", lambda: self.made("RolloutService/AbortRollout"))
        self.assertEqual([{"id": "7f3c9a1e", "reason": "late", "confirmation": "after"}], made)

    def test_a_dialog_ends_with_its_action_and_with_its_screen(self):
        self.go("host/h2")
        self.browser.click("Cordon")
        self.world.call("FleetService/CordonHost", {"host": "h2"})
        self.browser.see("no longer available", "dialog")
        self.assertEqual(["Close"], self.browser.texts("dialog button"))
        self.browser.run("history.back()")
        self.browser.wait("closed dialog", lambda: not self.browser.text("dialog[open]"))

    def test_a_sign_out_in_another_tab_ends_this_one(self):
        self.go("events")
        self.browser.command("Network.clearBrowserCookies")
        self.browser.see("You are not signed in")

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
