"""The scenarios of the impatient owner. owner_runner.py says what each step means."""

import random

from .generator import Scenario

DURING_A_PAUSE = {"start-old": 5, "start-new": 2, "restore-file": 2, "fix-file": 1, "edit-file": 1, "": 1}
VERBS = {"resume": 5, "abort": 2, "rollback": 2, "pause": 1}


def _scenario(name: str, steps: str, nodes: int = 1, mode: str = "", rng: random.Random | None = None) -> Scenario:
    hosts = rng.sample(["h1", "h2", "h3"], 3) if rng else ["h1", "h3", "h2"]
    return Scenario(
        name,
        tuple(steps.split()),
        hosts=tuple(hosts[:nodes]),
        secured=False,
        versions=("2.17.1", "2.19.1"),
        style=rng.choice(["plain", "quoted", "env", "anchor", "override"]) if rng else "plain",
        contents=(),
        upgrade_folder=rng.choice(["own", "shared"]) if rng else "own",
        mode=mode,
        impatient=True,
        spare_host=hosts[nodes] if "add-" in steps else "",
    )


_OLD_VERSION_SERVES = "break-node upgrade-full start-old write"
_ROLL_BACK = "type-rollback finish expect-old"
NAMED = {
    scenario.name: scenario
    for scenario in (
        _scenario("old-version-resume", f"{_OLD_VERSION_SERVES} type-resume finish expect-new {_ROLL_BACK}", mode="single-host"),
        _scenario("old-version-abort", f"{_OLD_VERSION_SERVES} type-abort finish expect-aborted expect-old", mode="single-host"),
        _scenario("added-node-upgrade", "upgrade-until-canary add-node type-approve finish expect-new", nodes=2),
        _scenario("added-node-canary-rollback", f"upgrade-until-canary add-node type-approve wait write {_ROLL_BACK}", nodes=2),
        _scenario("added-node-rollback", f"upgrade add-node write {_ROLL_BACK}"),
        _scenario("unlisted-node-rollback", "upgrade add-unlisted-node type-rollback expect-refused finish expect-old"),
        _scenario("removed-node-rollback", f"upgrade remove-node write {_ROLL_BACK}", nodes=2),
        _scenario("waiting-rollback", "upgrade write hang-node type-rollback wait type-pause fix-file type-revert finish expect-new"),
    )
}


def generate(seed: int) -> Scenario:
    """An upgrade that pauses or waits, one or two interventions, and usually a rollback."""
    rng = random.Random(f"owner:{seed}")

    def pick(weights: dict[str, int]) -> str:
        return rng.choices(list(weights), list(weights.values()))[0]

    change = pick({"": 12, "add-node": 4, "add-unlisted-node": 2, "remove-node": 2})
    upgrade = rng.choice(["upgrade-full", "upgrade-full", "upgrade"])
    start = pick({f"break-node {upgrade}": 8, f"hang-node {upgrade}": 4, "upgrade-until-approval": 2, "upgrade-until-canary": 2})
    nodes = 2 if change == "remove-node" or start == "upgrade-until-canary" else 1
    early, late = (change, "") if rng.random() < 0.5 else ("", change)
    steps = [start, pick(DURING_A_PAUSE), early, "write", f"type-{pick(VERBS)}"]
    if rng.random() < 0.3:
        steps += ["wait", pick(DURING_A_PAUSE), "write", f"type-{pick(VERBS)}"]
    steps += ["finish"]
    if change or rng.random() < 0.7:
        steps += [late, rng.choice(["write", ""])]
        if rng.random() < 0.25:
            steps += ["hang-node type-rollback wait", pick(DURING_A_PAUSE), "write", f"type-{rng.choice(['pause', 'abort', 'revert'])}"]
        else:
            steps += ["type-rollback"]
        steps += ["finish"]
    mode = "single-host" if nodes == 1 and not change and rng.random() < 0.5 else ""
    return _scenario(f"owner:{seed}", " ".join(steps), nodes, mode, rng)
