#!/usr/bin/env python3
"""Screens do not contradict themselves, and lead to where something can be done."""

from page_test import PageTest, main


class WordingTest(PageTest):
    """Each case changes the mock fleet, and opens one screen."""

    def rollout(self, name: str) -> dict:
        return next(one for one in self.world.data["rollouts"] if one["id"] == name)

    def address(self) -> str:
        return self.browser.run("return location.hash")

    def test_an_upgrade_leads_to_its_paused_rollback(self):
        self.rollout("9d02fe17").update(undone_by="7f3c9a1e", rollback="its rollback 7f3c9a1e is paused")
        self.go("rollout/9d02fe17")
        self.browser.click("Its rollback 7f3c9a1e is paused")
        self.browser.see("os-2 failed while joining")

    def test_an_ended_rollout_omits_its_former_rollback(self):
        self.rollout("b83d55e2").update(rollback="rollback, as of its end: tier 3", started_by="olga by local")
        self.go("rollout/b83d55e2")
        self.browser.see("started by olga via local")
        self.assertNotIn("as of its end", self.browser.text())

    def test_a_rollout_that_its_campaign_has_paused_leads_there(self):
        step = {"purpose": "ACTION_PURPOSE_CONTINUE", "command": "drover rollout resume e4c10b77"}
        hold = {"cause": "PAUSE_CAUSE_CAMPAIGN", "campaign": "e4c10b77"}
        self.rollout("5e11ab90").update(holds=[hold], actions=[step], next_steps=[step])
        self.go("rollout/5e11ab90")
        self.browser.click("Open the campaign")
        self.browser.see("env=prod", "h1")

    def test_only_a_waiver_that_would_help_is_advised(self):
        blocking = next(one for one in self.world.data["plans"][0]["checks"] if one["verdict"] == "VERDICT_BLOCK")
        blocking["id"] = "P12"
        self.go("plan/9b21d0c4")
        self.browser.see("--waive P12")
        blocking["id"] = "P8"
        self.browser.wait("plan without a waiver", lambda: "--waive P" not in self.browser.text())

    def test_checks_that_could_not_run_are_folded(self):
        skipped = [{"id": f"P{number}", "verdict": "VERDICT_BLOCK", "not_checked": True} for number in range(2, 52)]
        self.world.data["plans"][0]["checks"] = [{"id": "P1", "verdict": "VERDICT_BLOCK"}, *skipped]
        self.go("plan/9b21d0c4")
        self.browser.see("47 more checks could not run")
        self.assertEqual(["P1", "P2", "P3", "P4"], self.browser.texts("section > .checks b"))

    def test_a_filter_is_in_the_address_and_matches_the_start_of_words(self):
        lost = sorted(host["name"] for host in self.world.hosts if not host.get("connected"))
        self.go("hosts")
        self.browser.run("document.querySelector('.filter').focus()")
        self.browser.press("connected")
        self.browser.wait("connected hosts", lambda: not set(lost) & set(self.browser.texts("tbody th")))
        self.assertEqual("#/hosts?filter=connected", self.address())
        self.go("clusters")
        self.browser.run("history.back()")
        self.browser.see("Hosts", "h1")
        self.browser.wait("filter", lambda: self.browser.run("return document.querySelector('.filter')?.value"))
        self.go("hosts?filter=lost")
        self.assertTrue(lost)
        self.assertEqual(lost, sorted(self.browser.texts("tbody th")))
        self.go("hosts?filter=(%5B*")
        self.browser.see("No matching hosts")

    def test_a_cluster_has_one_word_for_its_health(self):
        self.world.data["clusters"] = [
            {"name": "a", "health": "yellow", "verdict": {"state": "impaired"}},
            {"name": "b", "problem": "refused", "verdict": {"state": "unknown"}},
        ]
        self.go("clusters")
        self.browser.wait("rows", lambda: self.browser.texts("tbody td:nth-child(2)") == ["unreachable", "yellow"])
        self.go("clusters?filter=yellow")
        self.browser.wait("one row", lambda: self.browser.texts("tbody th") == ["a"])

    def test_a_host_has_the_overviews_advice(self):
        self.world.data["attention"][0].update(host="h17", summary="h17 is disconnected", command="systemctl status")
        self.go("host/h17")
        self.browser.see("systemctl status", ".attention")

    def test_a_cluster_leads_to_its_events(self):
        self.go("cluster/logs")
        self.browser.click("Events of this cluster")
        self.browser.see("Events", "h1")
        self.assertEqual("#/events//logs", self.address())

    def test_a_campaign_shows_the_hop(self):
        for cluster in self.world.campaigns[0]["clusters"]:
            cluster.update(hops=1, hop_version="3.1.0")
        self.go("campaign/e4c10b77")
        self.browser.see("hop 2, to 3.1.0", "table")

    def test_the_reason_of_a_stopped_campaign_is_not_a_present_count(self):
        self.world.campaigns[0].update(state="CAMPAIGN_STATE_STOPPED", reason="1 failed")
        for screen in ("campaign/e4c10b77", "rollouts"):
            self.go(screen)
            self.browser.see("When it stopped: 1 failed")

    def test_a_used_link_lets_a_signed_in_user_continue(self):
        self.browser.open(f"{self.stand_in.url}#used/rollout/7f3c9a1e")
        self.browser.click("Sign in")
        self.browser.see("this link was used")
        self.browser.click("Continue as alice")
        self.browser.see("os-2 failed while joining")

    def test_a_link_can_be_tried_again_after_an_outage(self):
        self.browser.open(f"{self.stand_in.url}#ada")
        self.browser.run("window.send = fetch; fetch = () => Promise.reject(new TypeError())")
        self.browser.click("Sign in")
        self.browser.see("drover-web is unreachable")
        self.browser.run("fetch = send")
        self.browser.click("Sign in")
        self.browser.see("ada, admin")

    def test_an_unknown_screen_is_the_overview(self):
        self.go("constructor")
        self.browser.see("need attention", "h1")


if __name__ == "__main__":
    main()
