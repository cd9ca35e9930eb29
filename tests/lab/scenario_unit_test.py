#!/usr/bin/env python3
"""The scenario generator and its oracle, without an Engine."""

import copy
import re
import tempfile
import types
import unittest
from collections import Counter
from pathlib import Path
from unittest import mock

from drover_lab import contents, projects, specs
from drover_lab.scenarios import advice, cli, dump, engine_events, generator, layouts, oracle, owner, owner_runner, runner
from drover_lab.scenarios.dump import Key
from drover_lab.scenarios.ledger import Ledger
from drover_lab.shell import LabError, write_file

VERSIONS = ("2.17.1", "2.19.1")
SAMPLE = [generator.generate(seed) for seed in range(1000)]
METADATA = {
    "cluster_uuid": "one",
    "cluster_coordination": {"voting_config_exclusions": []},
    "indices": {
        "orders": {"state": "open", "settings": {"index": {"uuid": "u", "hidden": "true"}}, "mappings": {"n": "long"}},
        "closed": {"state": "close", "settings": {"index": {}}, "mappings": {}},
    },
    "templates": {"legacy": {"order": 0}},
    "index_template": {"index_template": {"composed": {}}},
    "component_template": {"component_template": {"part": {}}},
    "data_stream": {"data_stream": {"logs": {"generation": 2}}},
    "ingest": {"pipeline": [{"id": "mark"}]},
    "stored_scripts": {"double": {"source": "2"}},
    "repositories": {"backups": {"settings": {"location": "/snap"}, "generation": 1}},
    "future_kind": {"thing": {}},
}
# Answers by the API's name in the path, and the output of `docker inspect`.
WORLD = {
    "state": {"metadata": METADATA},
    "health": {"status": "green"},
    "settings": {"persistent": {"a.b": "1"}, "transient": {}},
    "_alias": {"orders": {"aliases": {"current": {}}}},
    "_refresh": {},
    "_search": {"hits": {"total": {"relation": "eq"}, "hits": [{"_id": "1", "_source": {"n": 1}}]}},
    "_snapshot": {"snapshots": [{"snapshot": "nightly-1", "state": "SUCCESS"}]},
    "_nodes": {"nodes": {"id": {"name": "os-1", "version": "2.17.1", "plugins": [{"name": "icu"}]}}},
    "inspect": {
        "Id": "abc",
        "State": {"Status": "running", "StartedAt": "then"},
        "Config": {"Labels": {"com.docker.compose.service": "opensearch", "team": "a"}, "Env": ["A=1"]},
        "HostConfig": {"PidsLimit": 5, "RestartPolicy": {"Name": "always"}},
        "NetworkSettings": {"Networks": {"shop": {"Aliases": None}}},
        "Mounts": [{"Destination": "/data", "Source": "/one", "RW": True}],
    },
}


def dumped(path="", value=None):
    """The dump of WORLD with the value at the path replaced, or removed."""
    world = copy.deepcopy(WORLD)
    if path:
        *parents, last = path.split("/")
        place = world
        for name in parents:
            place = place[int(name) if name.isdigit() else name]
        place[last] = value
        if value is None:
            del place[last]
    client = mock.Mock(call=lambda _, url: next(world[word] for word in re.split("[/?]", url) if word in world))
    image = {Key("image", "opensearch", "", "h1"): "opensearch:2.17.1"}
    return dict(dump.cluster(client)) | dict(dump.container("h1", world["inspect"])) | image


def kinds(before, after):
    return {difference.key.kind for difference in oracle.unexplained(before, after, VERSIONS)}


class GeneratorTest(unittest.TestCase):
    def test_a_seed_always_gives_the_same_scenario(self):
        self.assertEqual(cli.select(["0-98", "99"]), SAMPLE[:100])

    def test_every_variation_content_and_step_occurs(self):
        self.assertEqual({name for s in SAMPLE for name in s.layout + s.drift}, set(generator.VARIATIONS))
        self.assertEqual({kind for s in SAMPLE for kind in s.contents}, set(contents.KINDS))
        self.assertEqual({step for s in SAMPLE for step in s.steps}, set().union(*generator.TRANSITIONS.values()))

    def test_most_scenarios_have_no_hazard_and_none_has_two(self):
        hazards = Counter(len(set(s.layout + s.drift) & set(generator.HAZARDS)) for s in SAMPLE)
        self.assertEqual(set(hazards), {0, 1})
        self.assertGreater(hazards[0], 700)

    def test_no_scenario_ends_in_the_middle_of_an_upgrade(self):
        for scenario in (*SAMPLE, *generator.NAMED.values(), *cli.select([f"{mode}:0-99" for mode in generator.MODES])):
            state = "old"
            for step in scenario.steps:
                state = generator.next_state(state, step)
            self.assertNotIn(state, generator.UNFINISHED)

    def test_layouts_combine_and_each_changes_the_project(self):
        for scenario in SAMPLE[:200]:
            with tempfile.TemporaryDirectory() as work, mock.patch.object(specs, "HOSTS", Path(work)), mock.patch("os.chown"):
                project = layouts.Project(specs.plan("one", "2.17.1", ["h1"], 1, "1g", scenario.style, 0), "h1")
                for name, text in projects.files(project.spec, "h1").items():
                    write_file(project.directory / name, text)
                for name in scenario.layout:
                    before = dict(dump.files(project))
                    generator.VARIATIONS[name].apply(project)
                    self.assertEqual(kinds(before, dict(dump.files(project))), set() if name == "named-volume" else {"file"})

    def test_the_seeds_in_ctest_cover_the_known_rollback_faults(self):
        seeds = re.search(r"set\(quick_scenarios (.*)\)", Path(__file__).with_name("CMakeLists.txt").read_text())[1]
        quick = [s for s in cli.select(seeds.split()) if "rollback-3" in s.steps]
        would_fail_strict = {*generator.HAZARDS, "unapplied-variable", "transient-setting"}
        self.assertFalse(would_fail_strict & {name for s in quick for name in s.layout + s.drift})
        self.assertTrue(any({"data-stream", "dot-index"} <= set(s.contents) for s in quick))
        self.assertTrue(any(s.steps == ("upgrade", "adopt", "rollback-3") for s in quick))
        self.assertEqual({s.upgrade_folder for s in quick if "repositories" in s.contents}, {"own", "shared"})

    def test_unknown_scenarios_are_refused(self):
        for word in ("tier-9", "5-1", "", "remote:1"):
            self.assertRaisesRegex(LabError, "unknown scenario", cli.select, [word])

    def test_a_long_run_fails_if_too_much_is_refused(self):
        self.assertTrue(cli.passed(Counter({"carried out": 70, "refused": 30})))
        self.assertFalse(cli.passed(Counter({"carried out": 69, "refused": 31})))
        self.assertFalse(cli.passed(Counter({"carried out": 99, "failed": 1})))


class OracleTest(unittest.TestCase):
    def test_notices_each_kind_of_metadata_that_is_lost(self):
        for kind in set(METADATA) - {"cluster_uuid", "cluster_coordination", "indices"}:
            self.assertIn(kind, kinds(dumped(), dumped(f"state/metadata/{kind}")))

    def test_notices_each_change_to_cluster_and_container(self):
        for kind, *change in (
            ("index", "state/metadata/indices/closed"),
            ("index", "state/metadata/indices/closed/state", "open"),
            ("index", "state/metadata/indices/orders/mappings/n"),
            ("index", "state/metadata/indices/orders/settings/index/hidden"),
            ("repositories", "state/metadata/repositories/backups/settings/readonly", "true"),
            ("cluster", "state/metadata/cluster_coordination/voting_config_exclusions", ["os-1"]),
            ("cluster", "health/status", "red"),
            ("setting", "settings/persistent/a.b"),
            ("setting", "settings/transient/allocation.enable", "primaries"),
            ("alias", "_alias/orders/aliases/current"),
            ("document", "_search/hits/hits", []),
            ("document", "_search/hits/hits/0/_source/n", 2),
            ("snapshot", "_snapshot/snapshots", []),
            ("plugin", "_nodes/nodes/id/plugins", []),
            ("service", "inspect/State/Status", "exited"),
            ("variable", "inspect/Config/Env", []),
            ("option", "inspect/Config/Labels/team"),
            ("option", "inspect/HostConfig/PidsLimit", 0),
            ("option", "inspect/HostConfig/RestartPolicy/Name", "no"),
            ("network", "inspect/NetworkSettings/Networks/shop"),
            ("mount", "inspect/Mounts/0/Source", "/two"),
        ):
            self.assertIn(kind, kinds(dumped(), dumped(*change)), change)

    def test_notices_changes_on_the_host(self):
        for key in (Key("layer", "/stop.txt"), Key("volume", "data"), Key("image", "billing"), Key("started", "application")):
            self.assertEqual(kinds({key: VERSIONS[0]}, {key: VERSIONS[1]}), {key.kind})

    def test_a_removed_container_is_one_difference(self):
        self.assertEqual(kinds(dict(dump.container("h1", WORLD["inspect"])), {}), {"service"})

    def test_only_the_version_may_change_in_a_compose_file(self):
        key = Key("file", "docker-compose.yml", "line 1")
        self.assertFalse(kinds({key: "image: a:2.17.1 # pin"}, {key: "image: a:2.19.1 # pin"}))
        self.assertTrue(kinds({key: "image: a:2.17.1 # pin"}, {key: "image: a:2.19.1"}))
        self.assertTrue(kinds({key: "# 2.17.1"}, {key: "# 2.19.1"}))

    def test_no_step_may_lose_a_document(self):
        self.assertTrue(kinds(dumped() | {Key("document", "orders", "late"): {}}, dumped()))

    def test_the_load_client_may_add_documents_but_not_lose_them(self):
        written = {Key("document", oracle.LOAD_INDEX, "1"): {}}
        self.assertFalse(kinds({}, written))
        self.assertTrue(kinds(written, {}))

    def test_a_loss_is_named_only_by_a_notice_about_it(self):
        lost = oracle.Difference(Key("repositories", "backups"), "present", None)
        for line, named in (("missing: repository backups", True), ("snapshot in backups", False), ("backups-2 is gone", False)):
            self.assertEqual(oracle.is_named(lost, oracle.notices({"checks": [], "outcome": [line]})), named)
            for verdict in ("VERDICT_WARN", "VERDICT_PASS"):
                said = oracle.notices({"checks": [{"verdict": verdict, "evidence": line, "remedy": ""}], "outcome": []})
                self.assertEqual(oracle.is_named(lost, said), named and verdict == "VERDICT_WARN")


class VerdictTest(unittest.TestCase):
    def carried_out(self, step, exit_code, after, before=None, mode="", versions=VERSIONS):
        scenario = generator.Scenario("test", (step,), hosts=("h1",), versions=versions, mode=mode)
        site = mock.Mock(scenario=scenario, delivered=versions[1])
        site.spec = specs.plan("one", "2.17.1", ["h1"], 1, "1g", "plain", 0)
        site.take_dump.side_effect = [before or dumped(), after]
        one = runner.Runner(site, Path())
        one._register = lambda _: None
        one._perform = lambda _: exit_code
        one._rollout = lambda: {"checks": [], "outcome": []}
        return one._step(step, generator.next_state("old", step))

    def test_a_refusal_must_change_nothing(self):
        self.assertFalse(self.carried_out("restart", 2, dumped()))
        self.assertRaisesRegex(LabError, "refused, but", self.carried_out, "restart", 2, dumped("inspect/State/StartedAt", "now"))

    def test_a_success_must_have_done_the_work(self):
        self.assertTrue(self.carried_out("restart", 0, dumped("inspect/State/StartedAt", "now")))
        self.assertRaisesRegex(LabError, "did not restart", self.carried_out, "restart", 0, dumped())
        self.assertRaisesRegex(LabError, "the nodes run", self.carried_out, "upgrade", 0, dumped())
        self.assertRaisesRegex(LabError, "Compose file", self.carried_out, "upgrade", 0, dumped("_nodes/nodes/id/version", "2.19.1"))

    def test_drover_may_not_edit_files_that_the_owner_delivers(self):
        line, image = Key("file", ".env", "line 1", "h1"), Key("image", "opensearch", "", "h1")
        before = dumped() | {line: "OTHER=2.17.1"}
        after = dumped("_nodes/nodes/id/version", "2.19.1") | {line: "OTHER=2.19.1", image: "opensearch:2.19.1"}
        self.assertTrue(self.carried_out("upgrade", 0, after, before))
        self.assertRaisesRegex(LabError, "file .env", self.carried_out, "upgrade", 0, after, before, "external")

    def test_a_new_image_of_the_same_version_must_run(self):
        after = dumped() | {Key("image", "opensearch", "", "h1"): "opensearch:rebuilt"}
        same = {"mode": "same-version", "versions": VERSIONS[:1] * 2}
        self.assertRaisesRegex(LabError, "does not run the new image", self.carried_out, "new-image", 0, after, **same)
        after[Key("variable", oracle.REBUILT_VARIABLE, "opensearch", "h1")] = "1"
        self.assertTrue(self.carried_out("new-image", 0, after, **same))

    def test_an_unrequested_pause_fails(self):
        self.assertRaisesRegex(LabError, "exited with 5", self.carried_out, "upgrade", 5, dumped())


class EngineEventsTest(unittest.TestCase):
    PROJECT = {"com.docker.compose.project": "scenario"}

    def changes(self, action, labels):
        return engine_events.changes([{"Action": action, "Actor": {"Attributes": {"name": "one", **labels}}}], "scenario")

    def test_notices_changes_to_the_project_only(self):
        for action in ("create", "start", "kill", "stop", "rename", "destroy"):
            self.assertEqual(self.changes(action, self.PROJECT), [f"{action} one"])
            self.assertFalse(self.changes(action, {"com.docker.compose.project": "other"}))
        self.assertFalse(self.changes("exec_start: true", self.PROJECT))

    def test_a_stand_in_may_be_created_and_removed_but_not_started(self):
        for labels in ({engine_events.STAND_IN: "unstarted"}, {engine_events.STAND_IN: "unstarted", **self.PROJECT}):
            self.assertEqual([action for action in ("create", "start", "destroy") if self.changes(action, labels)], ["start"])

    def test_a_read_only_command_fails_the_scenario_if_it_changes_a_container_or_does_not_run(self):
        one = runner.Runner(mock.Mock(), Path())
        for code, error, changes, message in ((0, "", ["h1: stop one"], "h1: stop one"), (1, "see: drover --help", [], "understand")):
            one._execute = mock.Mock(return_value=mock.Mock(returncode=code, stdout="", stderr=error))
            with mock.patch.object(engine_events, "changes_since", return_value=changes):
                self.assertRaisesRegex(LabError, message, one._check_read_only, [["status"]])


class LedgerTest(unittest.TestCase):
    def ledger(self, *reverts):
        """Document a is acknowledged before a rollback, and b after it."""
        ledger = Ledger()
        ledger.acknowledge("a", 10)
        ledger.confirm(*advice.commands("drover rollback scenario"), 20)
        ledger.acknowledge("b", 30)
        for revert in reverts:
            ledger.confirm(*advice.commands(revert), 40)
        return ledger

    def test_a_rollback_and_a_plain_revert_lose_nothing(self):
        for ledger in (self.ledger(), self.ledger("drover rollout revert scenario")):
            ledger.settle({"a", "b"})
            self.assertRaisesRegex(LabError, "missing: a, b$", ledger.settle, set())

    def test_a_revert_discards_only_the_writes_since_the_rollback(self):
        ledger = self.ledger("drover rollout revert scenario --discard-writes")
        ledger.settle({"a"})
        ledger.acknowledge("c", 50)
        self.assertRaisesRegex(LabError, "missing: a, c$", ledger.settle, set())


class AdviceTest(unittest.TestCase):
    RESUME, ABORT, ROLLBACK, WATCH = (f"drover rollout {verb} 79cdd571" for verb in ("resume", "abort", "rollback", "watch"))

    def follow(self, goal, offered, replies):
        """The verbs typed until a command is not among the replies, which are refusals."""
        follower, typed = advice.Follower(goal), []
        while True:
            command = follower.choose("paused", advice.commands(offered))
            typed.append(command.verb)
            if str(command) not in replies:
                return typed
            follower.note("paused", command, True, replies[str(command)])

    def test_finds_commands_in_sentences(self):
        text = """continue: DROVER_LOCAL_DIR=/x /bin/drover --local rollout resume 79cdd571; or drover rollout rollback
                    79cdd571 --tier 2, or 3. drover cluster adopt scenario finishes it, as does drover upgrade scenario --to 2.19.1.
                  drover rollout resume 79cdd571 --skip os-1   # continues without os-1
                  drover upgrade scenario --to VERSION, and drover rollout revert brings the data back"""
        self.assertEqual([" ".join(command.words) for command in advice.commands(text)], [
            "--local rollout resume 79cdd571", "rollout rollback 79cdd571 --tier 2", "cluster adopt scenario",
            "upgrade scenario --to 2.19.1"])

    def test_follows_a_refusal_towards_the_goal(self):
        self.assertEqual(self.follow("abort", self.ABORT, {self.ABORT: f"{self.RESUME}; or {self.ROLLBACK}"}), ["abort", "rollback"])
        self.assertEqual(self.follow("resume", f"{self.ABORT} {self.RESUME}", {self.RESUME: "no"}), ["resume", "abort"])

    def test_notices_a_circle_even_if_another_command_would_work(self):
        replies = {self.ABORT: f"{self.RESUME}; or {self.ROLLBACK}", self.ROLLBACK: self.ABORT}
        self.assertRaisesRegex(LabError, "circle: .*abort.*rollback.*abort", self.follow, "abort", self.ABORT, replies)

    def test_notices_a_dead_end(self):
        self.assertRaisesRegex(LabError, "no printed command", self.follow, "abort", self.ABORT, {self.ABORT: f"later, {self.ABORT}"})


class OwnerTest(unittest.TestCase):
    SAMPLE = cli.select(["owner:0-299"])

    def test_every_action_and_command_occurs_and_every_scenario_is_checked_at_its_end(self):
        self.assertEqual(cli.select(["owner:7"]), self.SAMPLE[7:8])
        steps = {step for scenario in self.SAMPLE for step in scenario.steps}
        self.assertLessEqual({"start-old", "start-new", "write", "edit-file", "restore-file", "add-node", "remove-node"}, steps)
        self.assertLessEqual({f"type-{verb}" for verb in ("resume", "pause", "abort", "rollback", "revert")}, steps)
        for scenario in (*self.SAMPLE, *(named for named in cli.NAMED.values() if named.impatient)):
            self.assertEqual([step for step in scenario.steps if not step.startswith("expect-")][-1], "finish")
        self.assertGreater(sum(len(scenario.hosts) == 1 for scenario in self.SAMPLE), 200)

    def test_restoring_the_files_reverses_every_edit(self):
        for style in specs.STYLES:
            with tempfile.TemporaryDirectory() as work, mock.patch.object(specs, "HOSTS", Path(work)):
                project = layouts.Project(specs.plan("one", "2.17.1", ["h1"], 1, "256m", style, 0), "h1")
                for name, text in projects.files(project.spec, "h1").items():
                    write_file(project.directory / name, text)
                one = owner.Owner(types.SimpleNamespace(scenario=self.SAMPLE[0], spec=project.spec, projects=[project]))
                one._start = lambda: None
                original = dict(dump.files(project))
                for action in ("break-node", "hang-node", "edit-file", "start-new"):
                    one.act(action)
                    self.assertNotEqual(dict(dump.files(project)), original)
                    one.act("restore-file")
                    self.assertEqual(dict(dump.files(project)), original)

    def test_a_success_needs_every_node_on_the_target_in_one_cluster(self):
        def check(code, second, serves):
            one = owner_runner.OwnerRunner(mock.Mock(), Path())
            one._execute = lambda *_: mock.Mock(returncode=code)
            one.owner = mock.Mock(versions=lambda: {"os-1": "2.19.1", "os-2": second}, serves=lambda: serves)
            one._check_outcome({"id": "79cdd571", "reverts": "", "to_version": "2.19.1"})

        check(0, "2.19.1", True)
        check(4, "2.17.1", True)
        for code in (0, 6):
            self.assertRaisesRegex(LabError, "but the nodes run", check, code, "2.17.1", True)
            self.assertRaisesRegex(LabError, "do not form one cluster", check, code, "2.19.1", False)


if __name__ == "__main__":
    unittest.main()
