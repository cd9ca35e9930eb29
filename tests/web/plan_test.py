#!/usr/bin/env python3
"""The plan screen repeats and starts exactly what was requested."""

from page_test import PageTest, main

PLAN = "plan/9b21d0c4"
UPGRADE = {
    "cluster": "logs",
    "kind": "ROLLOUT_KIND_UPGRADE",
    "to_version": "3.1.0",
    "image": "registry/opensearch:{version}-plugins",
    "follow_path": True,
    "via": ["2.19.1"],
    "waive": ["P16"],
}


def fields_set(request):
    return {name: value for name, value in request.items() if value and value != "STRATEGY_UNSPECIFIED"}


class PlanTest(PageTest):
    """The plan is not blocked."""

    def setUp(self):
        super().setUp()
        self.plan = self.world.data["plans"][0]
        self.plan.update(startable=True, checks=[])

    def test_shows_what_the_snapshot_copies(self):
        total = {"total_bytes": "2000000000", "basis": "the reason"}
        for cost, words in (
            (total | {"copy_bytes": "0", "expected": "5s"}, "about 0 B of 2.0 GB, in about 5 s (the reason)"),
            (total, "unknown, up to 2.0 GB (the reason)"),
        ):
            self.plan["snapshot_cost"] = cost
            self.go("clusters")
            self.go(PLAN)
            self.assertIn(words, " ".join(self.browser.run("return document.body.innerText").split()))

    def test_starting_a_rollback_is_destructive(self):
        self.plan.update(kind="ROLLOUT_KIND_ROLLBACK", undoes="7f3c9a1e", tier=2, loss="loses 1 operation")
        self.go(PLAN)
        self.browser.click("Start the rollback")
        self.assertEqual(["Start the rollback", "Start"], self.browser.texts("button.danger"))

    def test_tiers_and_batch_rules_are_described_not_numbered(self):
        self.plan.update(kind="ROLLOUT_KIND_ROLLBACK", undoes="7f3c9a1e", tier=2, loss="loses 1 operation")
        self.plan["members"][1]["kept_out"] = {"rule": "R3", "reason": "cluster managers restart one at a time"}
        self.go(PLAN)
        self.browser.see("Rolls back rollout 7f3c9a1e from the volume backups: loses 1 operation")
        self.assertIn("cluster managers restart one at a time", self.browser.texts(".batches span"))

    def test_check_again_sends_the_same_request(self):
        for field, call, request in (
            ("request", "CreatePlan", UPGRADE),
            ("request", "CreatePlan", {"cluster": "logs", "kind": "ROLLOUT_KIND_RESTART", "members": ["os-2"]}),
            ("rollback", "RollBackRollout", {"id": "7f3c9a1e", "tier": 2}),
        ):
            self.world.plan_details = {field: request}
            self.go(PLAN)
            self.browser.click("Check again")
            self.browser.wait("new plan", lambda: self.browser.run("return location.hash") == "#/plan/9b21d0c5")
            self.assertEqual(request, fields_set(self.made(f"RolloutService/{call}")[-1]))

    def test_a_rollback_can_be_planned_again_without_the_writes(self):
        self.plan.update(kind="ROLLOUT_KIND_ROLLBACK", undoes="7f3c9a1e", tier=2, keeps_writes=True)
        self.world.plan_details = {"rollback": {"id": "7f3c9a1e", "tier": 2}}
        self.go(PLAN)
        self.browser.click("Plan it without the writes")
        self.browser.wait("new plan", lambda: self.browser.run("return location.hash") == "#/plan/9b21d0c5")
        self.assertEqual(
            {"id": "7f3c9a1e", "tier": 2, "discard_writes": True},
            fields_set(self.made("RolloutService/RollBackRollout")[-1]),
        )

    def test_a_request_is_not_guessed_for_a_plan_without_one(self):
        self.world.plan_details = {}
        self.go(PLAN)
        self.assertEqual(["Start the upgrade"], self.browser.texts(".actions button"))

    def test_all_hops_run_or_the_dialog_says_otherwise(self):
        self.world.plan_details = {"request": UPGRADE}
        self.plan.update(final_version="3.1.0", hops=[{"to_version": "2.19.1"}, {"to_version": "3.1.0"}])
        self.go(PLAN)
        self.browser.click("Start hop 1 of 2 only")
        self.browser.see("will run 2.19.1, not 3.1.0", "dialog")
        self.browser.click("Cancel")
        self.browser.click("Start all 2 hops")
        self.browser.click("Start")
        self.browser.see("campaign e4c10b77")
        self.assertEqual([UPGRADE], [fields_set(one["plan"]) for one in self.made("CampaignService/StartCampaign")])

    def test_a_plan_that_would_be_refused_has_no_start_button(self):
        for field, value, text in (
            ("start_refusal", "the next window opens Sat 22:00", "opens Sat 22:00"),
            ("started", True, "already started"),
        ):
            self.world.plan_details = {"request": UPGRADE, field: value}
            self.go("")
            self.go(PLAN)
            self.browser.see(text)
            self.assertNotIn("can be started", self.browser.text())
            self.assertEqual(["Check again"], self.browser.texts(".actions button"))


if __name__ == "__main__":
    main()
