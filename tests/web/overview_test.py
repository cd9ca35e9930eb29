#!/usr/bin/env python3
"""Views of many clusters: what needs attention, long lists, campaigns, holds and sign-in problems."""

from page_test import PageTest, main
from world import Refused

CAMPAIGN = "campaign/e4c10b77"
CHOOSE = """const select = document.querySelector(`select[aria-label=${arguments[0]}]`);
    select.value = arguments[1]; select.dispatchEvent(new Event('change'))"""


def refuse(status, code, message):
    """A handler for World that fails."""

    def handler(_request):
        raise Refused(status, code, message)

    return handler


class OverviewTest(PageTest):
    """The web UI shows what the controller reports, and says what it leaves out."""

    def rows(self):
        return self.browser.texts("tbody th")

    def test_the_overview_shows_exactly_the_controllers_list(self):
        self.browser.see("4 items need attention")
        self.assertEqual([item["summary"] for item in self.world.data["attention"]], self.browser.texts(".attention b"))
        self.browser.click("Dismiss")
        self.browser.click("Dismiss")
        self.browser.see("3 items need attention")
        self.world.data["attention"].clear()
        self.browser.see("Nothing needs attention")
        self.world.away = True
        self.browser.see("Fleet status unknown")

    def test_one_cause_is_one_item(self):
        paused = self.world.data["attention"][0]
        paused["next_steps"] = [{"purpose": "ACTION_PURPOSE_ROLL_BACK", "command": "drover rollback search-prod"}]
        missing = dict(paused, subject="cluster search-prod", summary="search-prod is missing a node", rollout_id="")
        blocked: dict = dict(missing, subject="blocks", summary="search-prod refuses writes", next_steps=[])
        self.world.data["attention"] = [paused, blocked, missing]
        self.browser.see("2 items need attention")
        first, _ = self.browser.texts(".attention li")
        self.assertIn("is missing a node", first)
        self.assertEqual(1, self.browser.text().count("drover rollback search-prod"))

    def await_approval(self, batch=0):
        """Pauses orders-eu by its cluster file's pause_after, before the first node or after it."""
        rollout = self.world.data["rollouts"][1]
        done = "eu-1 done; check it, then" if batch else "start: nothing has stopped yet; to continue,"
        reason = f"rules.pause_after: {done} run drover rollout approve 5e11ab90"
        rollout.update(batch=batch, reason=reason, holds=[{"cause": "PAUSE_CAUSE_RULE", "reason": reason}])
        rollout["members"][0]["state"] = "MEMBER_STATE_DONE" if batch else "MEMBER_STATE_PENDING"
        rollout["actions"][0]["text"] = "Approves it: the rollout continues, and the approval is recorded."
        item = {"subject": "rollout 5e11ab90", "kind": "ATTENTION_KIND_ROLLOUT_APPROVAL", "reason": reason,
                "severity": "SEVERITY_WARNING", "summary": "orders-eu: upgrade 2.19.1 → 3.1.0 needs approval",
                "clusters": ["orders-eu"], "rollout_id": "5e11ab90", "actions": rollout["actions"],
                "command": "drover rollout show 5e11ab90"}  # fmt: skip
        self.world.data["attention"] = [item]
        return item

    def test_a_rollout_is_approved_from_the_overview(self):
        item = self.await_approval()
        self.world.data["attention"].append(dict(item, subject="undo", kind="ATTENTION_KIND_ROLLOUT_UNDO"))
        self.browser.see("2 items need attention")
        self.assertEqual(["Approve"], self.browser.texts(".attention button"))
        self.browser.click("Approve")
        self.browser.see("Approve: orders-eu", "dialog")
        self.browser.click("Approve")
        made = self.browser.wait("request", lambda: self.made("RolloutService/ApproveRollout"))
        self.assertEqual([{"id": "5e11ab90"}], made)
        self.fleet(self.world, "vera")
        self.browser.see("2 items need attention")
        self.assertEqual([], self.browser.texts(".attention button"))

    def test_an_approval_is_explained_once_and_without_a_command(self):
        for batch, text in ((0, "No node has been stopped yet."), (1, "1 of 2 nodes done.")):
            self.await_approval(batch)
            for screen in ("rollout/5e11ab90", "cluster/orders-eu", ""):
                self.go(screen)
                self.browser.see(text)
                self.assertEqual(1, self.browser.text().count(text), screen)
                self.assertNotRegex(self.browser.text(), "pause_after|drover rollout (approve|show)")
            self.go("rollouts")
            self.browser.see(f"Needs approval. {text}", "table")

    def test_a_campaigns_reason_is_given_once(self):
        self.world.campaigns[0]["reason"] = self.world.data["attention"][1]["reason"] = "3 clusters failed"
        self.go("rollouts")
        self.browser.see("3 clusters failed", ".cards")
        self.go("")
        self.assertEqual(1, self.browser.text().count("3 clusters failed"))

    def test_a_late_wait_is_a_sentence(self):
        self.world.data["attention"][0].update(kind="ATTENTION_KIND_ROLLOUT_LATE", reason="os-1 in the cluster")
        self.browser.see("waiting for os-1 in the cluster", ".attention")
        self.browser.see("drover operator ls", ".attention")

    def test_a_wave_is_approved_from_the_overview(self):
        action = {"kind": "ACTION_KIND_APPROVE", "text": "Starts wave 3.", "call": "CampaignService/AskCampaign",
                  "command": "drover rollout approve e4c10b77 --wave 3"}  # fmt: skip
        self.world.data["attention"][1].update(kind="ATTENTION_KIND_CAMPAIGN_APPROVAL", actions=[action])
        self.browser.click("Approve wave 3")
        self.browser.click("Approve wave 3")
        asked = {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_APPROVE", "wave": 3}
        self.assertEqual([asked], self.browser.wait("request", lambda: self.made("CampaignService/AskCampaign")))

    def test_open_work_comes_before_counts_and_finished_work(self):
        first = self.world.campaigns[0]
        self.world.campaigns.insert(0, dict(first, id="d0", state="CAMPAIGN_STATE_DONE", ended_at=first["started_at"]))
        self.browser.see("Recent campaigns")
        wanted = ["Open campaigns", "Open rollouts", "Clusters by health", "Clusters by version", "Recent campaigns"]
        self.assertEqual(wanted, self.browser.texts("main h2")[:5])

    def test_a_long_attention_list_is_continued(self):
        item = self.world.data["attention"][0]
        self.world.data["attention"] = [dict(item, subject=str(i), summary=f"problem {i}") for i in range(60)]
        self.browser.see("Showing 20 of 60 items")
        self.browser.click("Show more items")
        self.browser.see("problem 59")

    def test_old_rollouts_can_be_found(self):
        rollouts = self.world.data["rollouts"]
        rollouts[:0] = [dict(rollouts[-1], id=f"{i:08x}") for i in range(60)]
        self.go("rollouts")
        self.browser.see("Older finished rollouts are not shown or searched")
        self.assertIn("search-prod", self.rows()[:4])
        self.assertNotIn("audit", self.rows())
        self.browser.click("Load older rollouts")
        self.browser.see("audit", "table")
        self.assertEqual(len(self.world.rollouts()), len(self.rows()))
        self.assertNotIn("not shown", self.browser.text())
        self.browser.run(CHOOSE, "state", "failed")
        self.browser.wait("failed rollouts", lambda: self.rows() == ["audit", "wiki"])

    def test_problem_clusters_come_first_and_counts_select(self):
        self.world.data["clusters"][:0] = [{"name": f"a{i}", "health": "green", "version": "3.1.0"} for i in range(194)]
        self.go("clusters")
        self.browser.wait("problems first", lambda: self.rows()[:3] == ["search-prod", "audit", "orders-eu"])
        self.browser.see("Showing 100 of 200 clusters")
        self.browser.see("194\n3.1.0", ".tiles")
        self.browser.click("1\nunreachable")
        self.browser.wait("one cluster", lambda: self.rows() == ["audit"])
        self.browser.click("audit")
        self.browser.see("sat, sun 22:00–04:00 Europe/Berlin")

    def test_the_newest_patch_is_a_version_none_or_unknown(self):
        known: dict[str, dict[str, str]] = {"a": {"newest_patch": "2.19.6"}, "b": {"newest_patch": ""}, "c": {}}
        self.world.data["clusters"] = [{"name": name, "health": "green"} | patch for name, patch in known.items()]
        self.go("clusters")
        cells = "tbody tr > :nth-child(4)"
        self.browser.wait("the patches", lambda: self.browser.texts(cells) == ["2.19.6", "none", "unknown"])

    def test_versions_behind_the_newest_of_their_major_are_marked(self):
        versions = ("2.9.0", "2.19.4", "3.1.0", "unknown")
        self.world.data["clusters"] = [{"name": one, "health": "green", "version": one} for one in versions]
        self.browser.see("2.9.0\nolder than 2.19.4", ".tiles")
        self.assertEqual(1, len(self.browser.texts(".tiles small")))

    def test_a_host_without_docker_is_a_problem(self):
        for host in self.world.hosts:
            host.update(connected=True, cordoned=False)
        self.go("hosts")
        self.assertEqual("h41", self.rows()[0])
        self.go("")
        self.browser.see("43 of 43 hosts connected, 1 cannot reach Docker", ".what .warn")

    def test_a_campaign_has_a_cell_per_cluster(self):
        self.go(CAMPAIGN)
        self.assertEqual("env=prod: upgrade to 2.19.4", self.browser.text("h1"))
        waves = [self.browser.texts(f".waves li:nth-child({n}) a") for n in (1, 2, 3, 4)]
        self.assertEqual([1, 20, 80, 99], [len(wave) for wave in waves])
        self.assertIn("shop-018: failed", waves[1])
        self.assertIn("shop-069: approval denied", waves[2])
        self.browser.see("First to test the change: shop-001", ".waves li")
        self.browser.see("19 of 20 done\nsoak skipped", ".waves li:nth-child(2)")
        self.browser.see("Denied by CHG0043", "table")
        self.browser.see("Showing 30 of 200 clusters")

    def test_skip_and_approve_name_one_cluster_or_wave(self):
        command = "drover rollout approve e4c10b77 --wave 3"
        self.world.campaigns[0]["actions"][0].update(kind="ACTION_KIND_APPROVE", command=command)
        self.go(CAMPAIGN)
        for label in ("Approve wave 3", "Skip shop-067", "Approve shop-068"):
            self.browser.click(label)
            self.browser.click(label)
            self.browser.wait("closed dialog", lambda: not self.browser.text("dialog[open]"))
        expected = [
            {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_APPROVE", "wave": 3},
            {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_SKIP", "cluster": "shop-067"},
            {"id": "e4c10b77", "request": "CAMPAIGN_REQUEST_APPROVE", "cluster": "shop-068"},
        ]
        self.assertEqual(expected, self.made("CampaignService/AskCampaign"))
        self.fleet(self.world, "vera")
        self.go(CAMPAIGN)
        self.assertEqual([], self.browser.texts("table button"))

    def test_a_campaign_that_left_clusters_behind_is_not_a_success(self):
        campaign = self.world.campaigns[0]
        campaign.update(state="CAMPAIGN_STATE_DONE", counts={"blocked": 1}, cluster="catalog", selector="")
        for screen in ("rollouts", CAMPAIGN, ""):
            self.go(screen)
            for text in ("INCOMPLETE", "catalog", "0 of 1 cluster at 2.19.4"):
                self.browser.see(text)

    def test_every_hold_of_a_rollout_is_shown(self):
        self.world.data["rollouts"][1]["holds"] = [
            {"cause": "PAUSE_CAUSE_NO_RETURN", "denied_by": "CHG0043"},
            {"cause": "PAUSE_CAUSE_CAMPAIGN", "campaign": "e4c10b77"},
            {"cause": "PAUSE_CAUSE_OPERATOR", "by": "alice"},
        ]
        self.go("rollout/5e11ab90")
        for text in ("CHG0043 denied the approval", "Paused by campaign e4c10b77", "Paused by alice"):
            self.browser.see(text, ".holds")

    def test_a_success_with_problems_is_not_clean(self):
        for screen in ("rollouts", "rollout/b83d55e2"):
            self.go(screen)
            self.browser.see("service app on h5 ran before, and has exited with code 4")
            self.assertIn("SUCCEEDED WITH PROBLEMS", self.browser.texts(".sign.warn"))
        self.browser.see("Search was up on 2.19.1 when the rollout finished.")
        self.browser.click("Show its log")
        self.browser.see("of app", ".log")

    def test_a_failed_trial_gives_its_cause_once(self):
        self.go("rollout/71a1f0c3")
        self.browser.see("Search was not interrupted: the trial start of 2.19.1 failed")
        self.assertEqual(1, self.browser.text().count("unknown setting [cluster.nmae]"))
        self.world.data["plans"][0]["id"] = "71a1f0c3"
        self.browser.click("open the plan")
        self.browser.see("Check again", ".actions")

    def test_a_return_to_service_says_whether_search_is_up(self):
        self.go("rollout/4e70b2a9")
        for text in ("Search was up again on 2.17.1", "no write was lost", "drover-4e70b2a9-failed on h5"):
            self.browser.see(text, ".standing")
        self.assertEqual(1, self.browser.text().count("has exited with code 3"))
        self.browser.see("tickets-1 on 2.19.1 failed")
        self.assertNotRegex(self.browser.text(), "rollback now|Show more of the log")
        rollout = next(one for one in self.world.data["rollouts"] if one["id"] == "4e70b2a9")
        for change, text in (
            ({"cluster_health": "red"}, "Some data was unavailable"),
            ({"cluster_health": ""}, "Search may be down"),
            ({"state": "ROLLOUT_STATE_RESTORING"}, "Drover is returning to 2.17.1"),
            ({"state": "ROLLOUT_STATE_PAUSED", "cluster_health": "green", "members": []}, "Search may be down"),
        ):
            rollout.update(change, sequence=rollout["sequence"] + 1)
            self.browser.see(text, ".reason")

    def test_one_unreachable_host_is_not_a_lost_connection(self):
        vars(self.world)["on_GetHost"] = refuse(503, "UNAVAILABLE", "h17 is disconnected")
        self.browser.open(f"{self.stand_in.url}#/host/h17")
        self.browser.see("h17 is disconnected", ".refused")
        self.assertNotIn("no connection", self.browser.text())

    def test_a_rejected_cookie_is_explained(self):
        self.browser.run("const send = fetch; fetch = (url, options) => send(url, {...options, credentials: 'omit'})")
        self.browser.open(f"{self.stand_in.url}#ada")
        self.browser.click("Sign in")
        self.browser.see("your browser did not keep the session cookie")


if __name__ == "__main__":
    main()
