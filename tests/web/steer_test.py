#!/usr/bin/env python3
"""What a person does at the page: sign in, plan, start, pause, resume, skip, approve, abort, cordon."""

from moving import Moving
from page_test import PageTest, main
from world import World


class SteerTest(PageTest):
    """Each button asks first, with the controller's sentence."""

    def test_a_link_signs_in_once(self):
        self.browser.open(f"{self.stand_in.url}#used")
        self.browser.click("Sign in")
        self.browser.see("this link was used")
        self.browser.see("drover web login")
        self.browser.open(f"{self.stand_in.url}#ada")
        self.browser.click("Sign in")
        self.browser.see("ada, admin")
        self.assertEqual("#/", self.browser.run("return location.hash"), "the code is gone from the address")

    def test_a_link_leads_to_its_screen(self):
        self.browser.open(f"{self.stand_in.url}#ada/rollout/7f3c9a1e")
        self.browser.click("Sign in")
        self.browser.see("os-2 failed while joining")
        self.assertEqual("#/rollout/7f3c9a1e", self.browser.run("return location.hash"))

    def test_a_failure_leads_with_health_and_gives_its_cause_once(self):
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "7f3c9a1e")
        cluster = next(one for one in self.world.data["clusters"] if one["name"] == rollout["cluster"])
        cluster["verdict"] = {"state": "impaired", "text": "is up on 2 of 3 nodes"}
        cluster["members"][1]["health"] = {"verdict": "failed", "text": "has exited with code 1: Failed to bind"}
        rollout["reason"] = "os-2 has exited with code 1: Failed to bind"
        failure = next(one["failure"] for one in rollout["members"] if "failure" in one)
        failure.update(reason="has exited with code 1", cause="exited", root_cause="Failed to bind")
        for screen in ("rollout/7f3c9a1e", f"cluster/{cluster['name']}"):
            self.go(screen)
            self.browser.see("is up on 2 of 3 nodes")
            text = self.browser.run("return document.body.innerText")
            self.assertEqual(1, text.count("Failed to bind"), text)
            self.assertLess(text.index("is up on"), text.index("Failed to bind"))
            self.assertLess(self.browser.run("return document.querySelector('tbody').getBoundingClientRect().top"), 700)

    def test_signing_out(self):
        self.browser.click("Sign out")
        self.browser.see("You are not signed in")

    def test_pause_and_resume_by_keyboard(self):
        self.world.moving = Moving("c0ffee42", "metrics", self.world.began, already=32, stands=True)
        self.go("rollout/c0ffee42")
        self.browser.tab_to("Pause")
        self.browser.press("Enter")
        self.browser.see("Stops before the next member", "dialog")
        self.assertEqual([], self.made("RolloutService/PauseRollout"), "it only asks")
        self.browser.press("Tab", "Enter")
        self.browser.see("PAUSED", seconds=25)
        self.browser.tab_to("Resume")
        self.browser.press("Enter", "Tab", "Enter")
        self.browser.see("ROLLING")

    def test_escape_changes_nothing(self):
        self.go("rollout/7f3c9a1e")
        self.browser.click("Abort")
        self.browser.press("Escape")
        self.assertFalse(self.browser.run("return document.querySelector('dialog').open"))
        self.assertEqual([], self.made("RolloutService/AbortRollout"))

    def test_one_button_is_primary_and_abort_is_destructive(self):
        self.go("rollout/7f3c9a1e")
        self.assertEqual(["Resume os-2"], self.browser.texts("button.first"))
        self.browser.click("Abort")
        self.assertEqual(["Abort", "Abort"], self.browser.texts("button.danger"), "on the page and in the dialog")

    def test_the_buttons_of_a_paused_rollout_are_its_next_steps(self):
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "7f3c9a1e")
        for action, purpose in zip(
            rollout["actions"], ("RETRY", "SKIP", "ABORT", "ROLL_BACK", "READ_LOG"), strict=True
        ):
            action["purpose"] = f"ACTION_PURPOSE_{purpose}"
        rollout["next_steps"] = [
            dict(rollout["actions"][3], command="drover rollback search-prod"),
            {"purpose": "ACTION_PURPOSE_RETRY", "command": "drover upgrade search-prod --to 2.19.1"},
        ]
        self.go("rollout/7f3c9a1e")
        visible = "return [...document.querySelectorAll('.actions > button')].filter(b => b.checkVisibility())"
        for width in (1280, 390):
            self.browser.size(width, 800)
            self.assertEqual(["Roll back", "Retry"], self.browser.run(f"{visible}.map(b => b.innerText)"))
        self.assertEqual(["Roll back"], self.browser.texts("button.first"))
        # The next redraw folds the log for the narrow screen, which moves the buttons below it.
        self.browser.wait("folded log", lambda: "Show more of the log" not in self.browser.text())
        for label in ("Roll back", "Copy: drover rollback search-prod", "Close", "Other options", "Abort", "Cancel"):
            self.browser.click(label)
        self.browser.click("Retry")
        self.browser.click("Retry")
        made = self.browser.wait("request", lambda: self.made("RolloutService/ResumeRollout"))
        self.assertEqual([{"id": "7f3c9a1e"}], made)

    def test_a_step_without_a_purpose_is_shown_with_its_text(self):
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "7f3c9a1e")
        step = {"text": "If h2 is gone for good.", "command": "drover host revoke h2"}
        rollout["next_steps"] = [dict(step, purpose="ACTION_PURPOSE_UNSPECIFIED")]
        self.browser.size(390, 800)
        self.go("rollout/7f3c9a1e")
        shown = self.browser.run("return document.querySelector('.standing').innerText")
        for text in step.values():
            self.assertIn(text, shown)
        self.assertNotRegex(shown, "Unspecified|Resume")

    def test_a_running_campaign_offers_approve_and_retry(self):
        actions = self.world.campaigns[0]["actions"]
        actions[:0] = [
            dict(actions[0], kind="ACTION_KIND_APPROVE", command="drover rollout approve e4c10b77"),
            dict(actions[0], kind="ACTION_KIND_RESUME", command="drover rollout resume e4c10b77 --retry"),
        ]
        self.go("campaign/e4c10b77")
        self.assertEqual(["Approve"], self.browser.texts("button.first"))
        self.browser.click("Retry")
        self.browser.click("Retry")
        asked = {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_RESUME", "retry": True}
        self.assertEqual([asked], self.browser.wait("request", lambda: self.made("CampaignService/AskCampaign")))

    def test_a_member_is_skipped(self):
        self.go("rollout/7f3c9a1e")
        self.browser.click("Skip os-2")
        self.browser.see("can then only end as FAILED", "dialog")
        self.browser.click("Skip os-2")
        self.browser.see("ROLLING")
        self.assertEqual([{"id": "7f3c9a1e", "skip": "os-2"}], self.made("RolloutService/ResumeRollout"))

    def test_a_pending_undo_is_shown_with_its_output(self):
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "7f3c9a1e")
        rollout["pending_undo"] = [{"text": "the undo of hook lb for os-2 on h2 failed", "output": ["<b>refused</b>"]}]
        self.go("rollout/7f3c9a1e")
        self.browser.see("the undo of hook lb for os-2 on h2 failed")
        self.browser.see("<b>refused</b>")

    def test_an_abort_keeps_its_reason(self):
        self.go("rollout/7f3c9a1e")
        self.browser.click("Abort")
        self.browser.run("document.querySelector('dialog input').focus()")
        self.browser.press("wrong window", "Enter")
        self.browser.see("ABORTED")
        self.assertEqual([{"id": "7f3c9a1e", "reason": "wrong window"}], self.made("RolloutService/AbortRollout"))

    def test_the_point_of_no_return(self):
        self.go("rollout/5e11ab90")
        self.browser.click("Approve")
        self.browser.see("loses what was written since", "dialog")
        self.browser.click("Approve")
        self.browser.see("ROLLING")

    def test_what_is_refused_is_said_in_the_question(self):
        self.go("rollout/7f3c9a1e")
        self.browser.click("Abort")
        vars(self.world)["on_AbortRollout"] = lambda _request: self.world.on_GetRollout({"id": "7f3c0000"})
        self.browser.click("Abort")
        self.browser.see("no rollout is called 7f3c0000", "dialog")

    def test_a_viewer_has_no_buttons(self):
        self.fleet(World(), "vera")
        self.go("rollout/7f3c9a1e")
        self.browser.see("Your role (viewer) is read-only")
        self.assertEqual("", self.browser.text(".actions"))

    def test_from_a_cluster_over_its_plan_to_a_rollout(self):
        self.go("cluster/logs")
        self.browser.run("document.querySelector('main input').focus()")
        self.browser.press("2.19.1", "Enter")
        self.browser.see("can be started")
        self.browser.see("index logs-tmp has no replica")
        self.browser.click("Start the upgrade")
        self.browser.see("one member down at a time", "dialog")
        self.browser.click("Start")
        self.browser.see("about", "main .what")
        self.assertIn("rollout/9b21d0c5", self.browser.run("return location.hash"))

    def test_a_blocked_plan_has_no_start(self):
        self.go("plan/9b21d0c4")
        self.browser.see("blocked by a check")
        self.assertEqual("Check again", self.browser.text(".actions"))

    def test_a_stale_plan_says_what_changed(self):
        self.go("cluster/audit")
        self.browser.click("Plan a restart")
        self.browser.click("Start the restart")
        self.browser.click("Start")
        self.browser.see("h3 is cordoned", "dialog")
        self.browser.click("Close")
        self.browser.see("Changes since the plan was created")
        self.assertEqual("Check again", self.browser.text(".actions"))

    def test_a_plan_follows_the_route(self):
        paused = self.world.data["rollouts"][0]
        self.world.route = {"step": "ROUTE_STEP_PLAN", "rollout": paused}
        self.go("cluster/audit")
        self.browser.click("Plan a restart")
        self.browser.see("Start the restart")
        self.assertEqual(paused["id"], self.made("RolloutService/CreatePlan")[-1]["ends"])
        self.world.route = {
            "step": "ROUTE_STEP_DECISION",
            "text": "Decide.",
            "choices": [{"command": "drover rollback audit"}],
        }
        self.go("cluster/audit")
        self.browser.click("Plan a restart")
        self.browser.see("Decide. Run: drover rollback audit")
        self.world.route = {"step": "ROUTE_STEP_RESUME", "rollout": paused}
        self.browser.click("Plan a restart")
        self.browser.wait(
            "the rollout", lambda: self.browser.run("return location.hash") == f"#/rollout/{paused['id']}"
        )

    def test_cordon(self):
        self.go("host/h2")
        self.browser.click("Cordon")
        self.browser.click("Cordon")
        self.browser.see("cordoned", ".title")
        self.browser.click("Uncordon")
        self.browser.click("Uncordon")
        self.browser.wait("uncordoned host", lambda: "cordoned" not in self.browser.text(".title"))

    def test_a_campaign_pauses(self):
        self.go("campaign/e4c10b77")
        self.browser.see("1 failed (limit 2)")
        self.browser.click("Pause")
        self.browser.click("Pause")
        self.browser.see("PAUSED")
        asked = {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_PAUSE"}
        self.assertEqual([asked], self.made("CampaignService/AskCampaign"))


if __name__ == "__main__":
    main()
