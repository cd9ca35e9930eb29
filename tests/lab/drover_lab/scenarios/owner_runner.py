"""Runs a scenario of the impatient owner. Steps other than these are the actions in owner.py:

upgrade…    starts an upgrade, then waits
wait        until the rollout pauses or ends, or waits for a node that hangs
type-VERB   types the printed command with that verb; if there is none, the one from the manual
finish      repairs the Compose and cluster files, then types printed commands until no rollout is open and all nodes serve on one version
expect-…    old or new: the version of all nodes; aborted: the last rollout; refused: the last command exited with 2
"""

import contextlib
import time
from pathlib import Path
from typing import Any

from .. import specs
from ..shell import LabError, say, wait_until
from . import advice, engine_events
from .advice import Command
from .owner import Owner
from .runner import ABORTED, REFUSED, Runner
from .site import NAME, Site

ROLLED_BACK = 6
ENDED = ("SUCCEEDED", "FAILED", "ABORTED", "ROLLED_BACK")
RULES = "join_timeout: 90s, recover_stall: 1m, stop_timeout: 10s"
PAUSE_AFTER = {"upgrade-until-approval": "start", "upgrade-until-canary": "first"}
# In seconds: for a rollout to pause or end, for `pause` or `abort` to end a wait, and for nodes to serve after a rollout.
# A pause gives a node 30 seconds to reach its next step.
REST_TIMEOUT, INTERRUPT_TIMEOUT, SERVE_TIMEOUT = 420, 40, 60
MAX_COMMANDS = 10


def _is_open(rollout: dict[str, Any]) -> bool:
    return not rollout["state"].endswith(ENDED)


def _rests(rollout: dict[str, Any]) -> bool:
    return rollout["state"].endswith(("PAUSED", *ENDED))


def _waits(rollout: dict[str, Any]) -> tuple[object, ...]:
    return rollout["id"], rollout["state"], [member["state"] for member in rollout["members"]]


class OwnerRunner(Runner):
    def __init__(self, site: Site, programs: Path) -> None:
        super().__init__(site, programs)
        self.owner = Owner(site)
        self._follower = advice.Follower("resume")
        self._listed: list[str] = []  # the hosts in the applied cluster file
        self._upgrade = ""  # the ID of the first rollout
        self._actions = 0
        self._blocked: Command | None = None  # the last typed command, if it exited with 2
        self._ends: dict[str, int] = {}  # rollout ID: the exit code of `rollout watch`

    def run(self) -> bool:
        """False if a check blocked the last command; LabError if the scenario failed."""
        self._new_controller()
        self.site.create()
        self._list_nodes()
        self._check_read_only(self._planning_commands())
        self.owner.write()
        for number, step in enumerate(self.scenario.steps, 1):
            self.position = f"step {number} ({step})"
            say(f"scenario {self.scenario.name}: {self.position}")
            self.output += f"# {self.position}\n"
            self._take(step)
        self.position = "the end"
        if self.owner.write() == 0:
            raise LabError("the cluster accepts no writes")
        self._plan_rollback()
        self._use_as_owner()
        return not self._blocked

    def _plan_rollback(self) -> None:
        """Only while nothing else changes containers."""
        if _rests(self._rollout()) and self.owner.serves():
            self._check_read_only([["rollout", "rollback", self._upgrade, "--plan"]])

    def _take(self, step: str) -> None:
        match step.split("-", 1):
            case ["upgrade", *_]:
                options = ["--strategy", "full" if step == "upgrade-full" else "rolling", *self._past_trial("upgrade")]
                # Only even seeds return to service by themselves. In the other scenarios, the owner finds the node down.
                options += [] if self.scenario.name.endswith(tuple("02468")) else ["--leave-failed"]
                if self._drover("upgrade", *self._target, "--to", self.scenario.versions[1], *options, *_consent("upgrade")):
                    raise LabError("the upgrade did not start")
                self._upgrade = self._wait()["id"]
            case ["wait"]:
                self._wait()
            case ["type", verb]:
                if verb == "rollback":
                    self._plan_rollback()
                self._follower = advice.Follower(verb)
                own = Command(verb, (*(["--local"] if self.scenario.mode == "single-host" else []), "rollout", verb, NAME))
                self._type(next((command for command in self._offered() if command.verb == verb), own))
            case ["finish"]:
                self._finish()
            case ["expect", what]:
                self._expect(what)
            case _:
                self._act(step)

    def _past_trial(self, verb: str) -> list[str]:
        """The owner's faults stand for those that a trial start does not find."""
        return ["--waive", "T1", "--reason", "scenario"] if self.owner.fault and verb in ("upgrade", "rollback") else []

    def _list_nodes(self) -> None:
        specs.save(self.site.spec)
        pauses = [PAUSE_AFTER[step] for step in self.scenario.steps if step in PAUSE_AFTER]
        path = str(self.site.write_cluster_file(f"{RULES}, pause_after: [{', '.join(pauses)}]"))
        if self.scenario.mode == "single-host":
            self._target = [".", "--cluster-file", path]
        elif self._drover("cluster", "apply", path):
            raise LabError("the cluster file was not applied")
        self._listed = self.site.spec.hosts

    def _act(self, action: str) -> None:
        # Without an open rollout, nodes that the owner breaks are not Drover's to repair.
        if action.startswith("start-") and not _is_open(self._rollout()):
            return say("the rollout has ended, so the owner starts nothing")
        if action.startswith(("add-", "remove-")) and self.owner.serves():
            self._wait()
        self.owner.act(action)
        self._actions += 1
        if action in ("add-node", "remove-node"):
            self._list_nodes()

    def _offered(self) -> list[Command]:
        screens = (self._execute(*arguments) for arguments in (["rollout", "show", NAME], ["status"]))
        return advice.commands("\n".join(screen.stdout + screen.stderr for screen in screens))

    def _situation(self, rollout: dict[str, Any]) -> str:
        return repr((rollout["id"], rollout["state"], self.owner.versions(), self._actions))

    def _type(self, command: Command) -> None:
        before = self._rollout()
        situation, quiet = self._situation(before), _rests(before) and self.owner.serves()
        start, began = len(self.output), time.time()
        waiver = [] if "--waive" in command.words else self._past_trial(command.verb)
        code = self._drover(*command.words, *waiver, *_consent(command.verb))
        self._blocked = command if code == REFUSED else None
        output = self.output[start:].partition("\n")[2]
        self._reject_usage_error(code, output)
        refused = code != 0 and command.verb != "watch"
        self._follower.note(situation, command, refused, output)
        if refused:
            if quiet and (changes := engine_events.changes_since(began, self.site.spec.hosts, NAME)):
                raise LabError(f"`{command}` was refused, but changed containers: {', '.join(changes)}")
        elif command.verb in ("pause", "abort") and not _rests(before) and not before["state"].endswith("RESTORING"):
            wait_until(f"`{command}` to end the wait", lambda: _waits(self._rollout()) != _waits(before), INTERRUPT_TIMEOUT, 1)
        elif "--plan" not in command.words:
            self.owner.ledger.confirm(command, began)

    def _wait(self) -> dict[str, Any]:
        rollout: dict[str, Any] = {}

        def rests_or_hangs() -> bool:
            rollout.update(self._rollout())
            joins = any(member["state"].endswith("JOINED") for member in rollout["members"])
            return _rests(rollout) or (joins and self.owner.fault == "hang-node")

        try:
            wait_until("the rollout to pause or end", rests_or_hangs, REST_TIMEOUT, 1)
        finally:
            self._drover("rollout", "show", rollout.get("id", NAME))
        if not _is_open(rollout) and rollout["id"] not in self._ends:
            self._check_outcome(rollout)
        return rollout

    def _check_outcome(self, rollout: dict[str, Any]) -> None:
        code = self._ends[rollout["id"]] = self._execute("rollout", "watch", rollout["id"]).returncode
        if code not in (0, ROLLED_BACK):
            return
        versions = self.owner.versions()
        if not rollout["reverts"] and set(versions.values()) != {rollout["to_version"]}:
            raise LabError(f"rollout {rollout['id']} to {rollout['to_version']} reports success, but the nodes run {versions}")
        if not self.owner.serves():
            raise LabError(f"rollout {rollout['id']} reports success, but the nodes do not form one cluster that serves: {versions}")

    def _finish(self) -> None:
        if self.owner.fault:
            self._act("fix-file")
        if self._listed != self.site.spec.hosts:
            self._list_nodes()
            self._actions += 1
            if self._blocked:
                self._type(self._blocked)
        for _ in range(MAX_COMMANDS):
            rollout = self._wait()
            if not _is_open(rollout):
                with contextlib.suppress(LabError):  # then a printed command has to bring them back
                    wait_until("the nodes", self.owner.serves, SERVE_TIMEOUT, 1)
                if self.owner.serves() and len(set(self.owner.versions().values())) == 1:
                    return self.owner.check_documents()
            self._type(self._follower.choose(self._situation(rollout), self._offered()))
        raise LabError(f"{MAX_COMMANDS} printed commands did not lead to an end")

    def _expect(self, what: str) -> None:
        if what == "refused":
            found, wanted = bool(self._blocked), True
        elif what == "aborted":
            found, wanted = self._ends[self._rollout()["id"]], ABORTED
        else:
            found = self.owner.versions()
            wanted = dict.fromkeys(found, self.scenario.versions[what == "new"])
        if found != wanted:
            raise LabError(f"expected {wanted}, found {found}")


def _consent(verb: str) -> list[str]:
    """The options that stand for the owner's "yes", and keep the command from watching."""
    downtime = ["--accept-downtime"] if verb in ("upgrade", "adopt", "check", "plan") else []
    return [*downtime, *(["--yes", "--detach"] if verb in ("upgrade", "adopt", "apply", "rollback", "revert") else [])]
