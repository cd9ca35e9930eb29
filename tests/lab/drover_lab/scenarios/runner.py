"""Runs the steps of a scenario through the `drover` command, and asks the oracle after each."""

import json
import subprocess
import time
from pathlib import Path
from typing import Any

from .. import clusters, contents, drover, images, load, local, secured, terminal
from ..load_client import INDEX as LOAD_INDEX
from ..rest import Cluster
from ..shell import LabError, exclusive, run, say, wait_until
from . import engine_events, oracle
from .dump import Dump, Key
from .generator import next_state
from .site import NAME, Site

REFUSED, PAUSED, ABORTED = 2, 5, 7
EXIT_CODES = {"upgrade-until-approval": PAUSED, "upgrade-and-pause": PAUSED, "abort": ABORTED, "rollback-0": ABORTED}
FROM_BACKUP = ("rollback-2", "rollback-3")
LOAD_RATE = 5
STEP_TIMEOUT = 900


class Runner:
    def __init__(self, site: Site, programs: Path) -> None:
        self.site = site
        self.scenario = site.scenario
        self.programs = programs
        self.position = "setup"
        self.output = ""  # of the current step
        self.named: list[str] = []  # differences that Drover announced
        self._target = [NAME]  # how commands that plan name the cluster

    def run(self) -> bool:
        """True if every step was carried out, False if Drover refused one and changed nothing; LabError otherwise."""
        self._new_controller()
        self.site.create()
        if self.scenario.load:
            for request in contents.index(LOAD_INDEX, 1):
                self.site.client.call(*request)
        state, carried_out = "old", True
        rollback_plans = [["rollout", "rollback", NAME, "--plan"]]  # once, as soon as there is something to roll back
        for number, step in enumerate(self.scenario.steps, 1):
            self.position, self.output = f"step {number} ({step})", ""
            say(f"scenario {self.scenario.name}: {self.position}")
            state = next_state(state, step)
            self.site.client.call("PUT", f"/{contents.INDEX}/_doc/before-step-{number}", {"n": number})
            if number == 1:
                self._register(step)
                if self.scenario.broken:
                    self._break_and_repair()
                self._check_read_only(self._planning_commands())
            if not (carried_out := self._step(step, state)):
                break
            if state not in ("old", "unapproved"):
                self._check_read_only(rollback_plans)
                rollback_plans = []
        self._check_read_only(rollback_plans)
        self._use_as_owner()
        return carried_out

    def _new_controller(self) -> None:
        with exclusive():
            drover.down()
            if self.scenario.mode == "single-host":
                drover.choose_programs(self.programs)
                return
            drover.up(self.programs, [*self.scenario.hosts, *filter(None, [self.scenario.spare_host])])
        self.site.write_policies()

    def _register(self, step: str) -> None:
        rules = f"join_timeout: 5m, recover_stall: 1m{', pause_after: [start]' if step == 'upgrade-until-approval' else ''}"
        if self.scenario.mode != "single-host":
            drover.cli("cluster", "apply", str(self.site.write_cluster_file(rules)))
        elif {"upgrade-until-approval", "rollback-3"} & set(self.scenario.steps):
            self._target = [".", "--cluster-file", str(self.site.write_cluster_file(rules))]
        else:  # Drover discovers the cluster
            login = ["--user", secured.USER, "--password-file", str(secured.folder(NAME) / "password")]
            self._target = [".", *(login if self.scenario.secured else [])]

    def _break_and_repair(self) -> None:
        before = self.site.take_dump()
        self.site.break_nodes()
        if self.scenario.broken != "tag-set-back":  # Docker restarts that container meanwhile
            self._check_read_only([["repair", *self._target, "--plan"]])
        code = self._drover("repair", *self._target, "--yes")
        if code == PAUSED and "upgrade-until-approval" in self.scenario.steps:  # the cluster file's rule holds for a repair too
            code = self._drover("rollout", "approve", NAME, "--watch")
        if code:
            raise LabError(f"drover repair exited with {code}")
        if problems := self._compare("restart", "old", before, self.site.take_dump()):
            raise LabError("\n  ".join(["the repair left differences:", *problems[:40]]))

    def _planning_commands(self) -> list[list[str]]:
        target = [*self._target, "--to", self.scenario.versions[1]]
        if self.scenario.mode == "same-version":
            target += ["--image", images.reference(oracle.REBUILT, self.site.spec.repository)]
        files = ["--from-files"] if self.scenario.owner_edits else []
        return [["cluster", "check", *target], ["plan", *target, *files], ["cluster", "discover"], ["status"]]

    def _check_read_only(self, commands: list[list[str]]) -> None:
        """The commands may refuse, but may not change a container."""
        for arguments in commands:
            began = time.time()
            done = self._execute(*arguments)
            self._reject_usage_error(done.returncode, done.stderr)
            if changes := engine_events.changes_since(began, self.site.spec.hosts, NAME):
                raise LabError(f"`drover {' '.join(arguments)}` changed containers: {', '.join(changes)}\n{done.stdout}{done.stderr}")

    @staticmethod
    def _reject_usage_error(code: int, output: str) -> None:
        if code < 0 or (code == 1 and "--help" in output):
            raise LabError(f"drover crashed or did not understand the command (exit code {code}): {output}")

    def _deliver(self, step: str, state: str) -> None:
        old, new = self.scenario.versions
        if step == "new-image-from-files":
            self.site.deliver(oracle.REBUILT)
        elif self.scenario.owner_edits and step not in ("abort", "rollback-0"):
            self.site.deliver(old if state == "old" else new, build=not step.startswith("rollback"))

    def _step(self, step: str, state: str) -> bool:
        if step == "lose-controller-and-adopt":
            self._new_controller()
        self._register(step)
        self._deliver(step, state)
        before = self.site.take_dump()
        if self.scenario.load:
            load.start(NAME, LOAD_RATE, None)
        code, expected = self._perform(step), EXIT_CODES.get(step, 0)
        if code not in (expected, REFUSED):
            raise LabError(f"drover exited with {code}; expected {expected}, or {REFUSED} for a refusal")
        if self.scenario.secured and step in FROM_BACKUP and code != REFUSED:
            self._log_in_everywhere()
        if self.scenario.load:
            counts = load.stop(NAME)
            say(f"load client: {counts['acknowledged']} writes, {counts['lost']} lost, {counts['failed_after_retries']} requests failed")
            if counts["lost"] or counts["outdated"] or (counts["failed_after_retries"] and step not in ("upgrade-full", *FROM_BACKUP)):
                raise LabError(f"the load client lost writes or was not served: {counts}")
        after = self.site.take_dump()
        if code == REFUSED:
            problems = [f"refused, but {difference}" for difference in oracle.differences(before, after)]
        else:
            problems = self._compare(step, state, before, after)
        if problems:
            raise LabError("\n  ".join([f"the oracle found {len(problems)} differences:", *problems[:40]]))
        return code != REFUSED

    def _log_in_everywhere(self) -> None:
        """With a password, at once and without a retry: the admin certificate also works while the Security plugin is down."""
        for endpoint in self.site.spec.endpoints:
            Cluster([endpoint], self.site.spec.access).call("GET", "/_plugins/_security/authinfo")

    def _compare(self, step: str, state: str, before: Dump, after: Dump) -> list[str]:
        old, new = self.scenario.versions
        expected = {"old": {old}, "unapproved": {old}, "paused": {old, new}, "mixed": {old, new}}.get(state, {new})
        tag, edit = None, (old, new)
        if self.scenario.mode == "same-version" and state != "old":
            tag, edit = oracle.REBUILT, (old, oracle.REBUILT)
        if self.scenario.owner_edits or step == "new-image-from-files":
            tag, edit = "" if self.scenario.mode == "build" else self.site.delivered, (old, old)
        problems = oracle.wrong_versions(after, {member.name: member.host for member in self.site.spec.members}, expected, tag)
        if tag == oracle.REBUILT:
            behind = [host for host in self.scenario.hosts if Key("variable", oracle.REBUILT_VARIABLE, "opensearch", host) not in after]
            problems += [f"the node on {host} does not run the new image" for host in behind]
        if step == "restart":
            starts = [key for key in after if key[:2] == ("started", "opensearch")]
            problems += [f"the node on {key.host} did not restart" for key in starts if after[key] == before[key]]
        said = oracle.notices(self._rollout())
        for difference in oracle.unexplained(before, after, edit):
            (self.named if oracle.is_named(difference, said) else problems).append(str(difference))
        return problems

    def _perform(self, step: str) -> int:
        consent = ["--yes", "--accept-downtime"] if len(self.scenario.hosts) == 1 else ["--yes"]
        to = ["--to", self.scenario.versions[1]]
        target = {"from-files": ["--from-files"], "external": ["--from-files"], "build": ["--from-files", *to]}.get(self.scenario.mode, to)
        upgrade = ["upgrade", *self._target, *target, "--accept-no-return", *consent]
        match step.split("-"):
            case ["upgrade", "and", "pause"]:
                return self._drover(*upgrade, "--strategy", "rolling", "--detach") or self._pause_after_first_node()
            case ["upgrade", "full"]:
                return self._drover(*upgrade, "--strategy", "full")
            case ["upgrade", *_]:
                return self._drover(*upgrade, "--strategy", "rolling")
            case ["restart"]:
                return self._drover("restart", *self._target, *consent)
            case ["new", "image"]:
                return self._drover("restart", NAME, "--image", images.reference(oracle.REBUILT, self.site.spec.repository), *consent)
            case ["new", "image", *_]:
                return self._drover("upgrade", NAME, "--from-files", *to, *consent)
            case [*_, "adopt"]:
                return self._drover("cluster", "adopt", NAME, *consent)
            case ["rollback", tier]:
                loss = ["--accept-loss"] if self.scenario.owner_edits else []
                return self._drover("rollout", "rollback", NAME, "--yes", *loss, *(["--tier", tier] if tier != "0" else []))
            case _:
                return self._drover("rollout", step, NAME, "-w")

    def _pause_after_first_node(self) -> int:
        def stopped_a_node_or_halted() -> bool:
            rollout = self._rollout()
            stopped = any(not member["state"].endswith(("PENDING", "FREEZE", "FLUSH", "STOP")) for member in rollout["members"])
            return bool(stopped or rollout["state"].endswith(("PAUSED", "FAILED")))

        wait_until("the first node to stop", stopped_a_node_or_halted, STEP_TIMEOUT, every=0.5)
        self._drover("rollout", "pause", NAME)
        code = self._drover("rollout", "watch", NAME)
        # A pause waits only 30 seconds for a node to boot. A slower one has to join without further help.
        clusters.wait_complete(self.site.spec, STEP_TIMEOUT, wanted="yellow")
        return code

    def _execute(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        argv = [str(drover.program("drover")), "--timeout", f"{STEP_TIMEOUT}s"]
        if self.scenario.mode != "single-host":
            return run([*argv, "--address", drover.TARGET, *arguments], check=False, timeout=2 * STEP_TIMEOUT)
        project = self.site.projects[0]
        argv += ["-v", *([] if {".", "--local"} & set(arguments) else ["--local"]), *arguments]
        return terminal.execute(project.host, argv, project.directory, local.variables(project.host))

    def _drover(self, *arguments: str) -> int:
        done = self._execute(*arguments)
        self.output += f"$ drover {' '.join(arguments)}\n{done.stdout}{done.stderr}"
        return int(done.returncode)

    def _rollout(self) -> dict[str, Any]:
        done = self._execute("rollout", "show", NAME, "-o", "json")
        if done.returncode:
            raise LabError(f"drover rollout show: {done.stderr}")
        return dict(json.loads(done.stdout))

    def _use_as_owner(self) -> None:
        """What no dump shows: snapshots succeed, the data stream takes writes, the closed index has its documents."""
        client, kinds = self.site.client, self.scenario.contents
        for repository in ("backups", "archive") if "repositories" in kinds else ("backups",):
            contents.snapshot(client, repository, "nightly-2")
        if "data-stream" in kinds:
            client.call("POST", "/weblogs/_doc", {"@timestamp": "2026-01-02T00:00:00Z"})
        for kind, index in (("data-stream", "weblogs"), ("closed-index", "closed-one"), ("unrefreshed-index", "unrefreshed-one")):
            if kind not in kinds:
                continue
            if kind == "closed-index":
                client.call("POST", f"/{index}/_open?wait_for_active_shards=all")
            client.call("POST", f"/{index}/_refresh")
            if (count := client.call("GET", f"/{index}/_count")["count"]) != 3:
                raise LabError(f"{index} has {count} documents; expected 3")
