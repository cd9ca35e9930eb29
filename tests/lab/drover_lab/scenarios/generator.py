"""Turns a seed into a scenario. Changing a table or a weight changes what every seed means."""

import random
from dataclasses import dataclass, replace

from .. import contents
from .drift import DRIFT
from .layouts import OPTIONS, STORAGE

VARIATIONS = STORAGE | OPTIONS | DRIFT
HAZARDS = [name for name, variation in VARIATIONS.items() if variation.hazard]
HAZARD_SHARE = 0.25
# State: the steps that are possible in it, each with the next state and a weight.
TRANSITIONS = {
    "old": {
        "upgrade": ("new", 4),
        "upgrade-full": ("copied", 2),
        "upgrade-until-approval": ("unapproved", 2),
        "upgrade-and-pause": ("paused", 12),
        "restart": ("old", 1),
    },
    "unapproved": {"resume": ("new", 1), "abort": ("old", 1), "rollback-0": ("old", 1)},
    "paused": {"resume": ("new", 1), "abort": ("mixed", 2), "rollback-1": ("old", 2), "rollback-3": ("old", 1)},
    "mixed": {"adopt": ("adopted", 1), "lose-controller-and-adopt": ("adopted", 1), "rollback-3": ("old", 1)},
    "new": {"rollback-3": ("old", 4), "adopt": ("adopted", 1), "lose-controller-and-adopt": ("adopted", 1), "restart": ("done", 1)},
    "copied": {"rollback-2": ("old", 3), "rollback-3": ("old", 1)},
    "adopted": {"rollback-3": ("old", 1)},
}
UNFINISHED = ("unapproved", "paused", "mixed")
# Other ways to use Drover. In the last three the owner changes the files, and Drover must not.
MODES = ("agents", "single-host", "same-version", "from-files", "external", "build")
BREAKAGES = ("stopped", "removed", "tag-edited", "tag-set-back")


@dataclass(frozen=True)
class Scenario:
    """A cluster with one node on each host, and what is done to it. Drift applies to the first host."""

    name: str
    steps: tuple[str, ...]
    hosts: tuple[str, ...] = ("h1", "h2", "h3")
    secured: bool = True
    versions: tuple[str, str] = ("2.19.1", "2.19.4")
    style: str = "mixed"
    layout: tuple[str, ...] = ("named-volume",)
    drift: tuple[str, ...] = ()
    contents: tuple[str, ...] = contents.KINDS
    upgrade_folder: str = "own"
    load: bool = False
    mode: str = ""
    impatient: bool = False  # the steps are those of owner_runner.py
    spare_host: str = ""  # for a node that the owner adds
    broken: str = ""  # one of BREAKAGES; `drover repair` comes before the steps

    @property
    def owner_edits(self) -> bool:
        return self.mode in MODES[-3:]

    @property
    def traits(self) -> set[str]:
        """What a variation can depend on."""
        return {"", self.style, *self.layout, "one-node" if len(self.hosts) == 1 else "", "secured" if self.secured else ""}

    def describe(self) -> str:
        cluster = [*self.hosts, " to ".join(self.versions), "secured" if self.secured else "no security"]
        rows = {
            "cluster": [*cluster, f"{self.upgrade_folder} repository", "under load" if self.load else "idle"],
            "mode": [self.mode or "direct endpoints"],
            "layout": [f"{self.style} image line", *self.layout],
            "drift": self.drift,
            "contents": self.contents,
            "steps": (f"repair ({self.broken})", *self.steps) if self.broken else self.steps,
        }
        return "\n".join([f"scenario {self.name}", *(f"  {key:9}{', '.join(row) or 'none'}" for key, row in rows.items())])


NAMED = {
    scenario.name: scenario
    for scenario in (
        Scenario("secured-tier-1", ("upgrade-and-pause", "rollback-1", "upgrade"), load=True),
        Scenario("secured-tier-2", ("upgrade-full", "rollback-2", "upgrade"), load=True),
        Scenario("secured-tier-3", ("upgrade", "rollback-3", "upgrade"), load=True),
        Scenario("major-tier-3", ("upgrade", "rollback-3", "upgrade"), secured=False, versions=("2.19.1", "3.8.0"), load=True),
    )
}


def generate(seed: int) -> Scenario:
    """The scenario of a seed. It has at most one hazard, because a refusal of one would hide the other."""
    rng = random.Random(seed)
    if rng.random() >= HAZARD_SHARE:
        return _harmless(str(seed), rng)
    hazard = rng.choice(HAZARDS)
    scenario = _harmless(str(seed), rng)
    while VARIATIONS[hazard].needs not in scenario.traits:
        scenario = _harmless(str(seed), rng)
    if hazard in DRIFT:
        return replace(scenario, drift=(*scenario.drift, hazard))
    return replace(scenario, layout=(hazard, *scenario.layout[1:]) if hazard in STORAGE else (*scenario.layout, hazard))


def generate_in_mode(mode: str, seed: int) -> Scenario:
    """The scenario of a seed, with the changes that the mode needs."""
    scenario = replace(generate(seed), name=f"{mode}:{seed}", mode=mode)
    rng = random.Random(scenario.name)
    if mode == "single-host":
        steps = tuple(step.removeprefix("lose-controller-and-") for step in _steps(rng, 1))
        return replace(scenario, hosts=scenario.hosts[:1], steps=steps)
    if mode == "same-version":
        steps = rng.choice([("new-image",), ("restart", "new-image"), ("new-image", "restart"), ("new-image-from-files",)])
        return replace(scenario, steps=steps, versions=(scenario.versions[0],) * 2)
    if mode == "build":
        layout = tuple("named-volume" if name == "versioned-volume" else name for name in scenario.layout if name != "shared-variable")
        return replace(scenario, style="plain", layout=layout)
    return scenario


def generate_broken(seed: int) -> Scenario:
    """A scenario whose nodes are down when Drover first sees them. It has no drift: the owner's own commands would discard that."""
    name = f"repair:{seed}"
    rng = random.Random(name)
    scenario = _harmless(name, rng)
    mode = rng.choice(["", "single-host"]) if len(scenario.hosts) == 1 else ""
    steps = tuple(step.removeprefix("lose-controller-and-") for step in scenario.steps)
    # The lab has no older secured image.
    return replace(scenario, mode=mode, steps=steps, drift=(), broken=rng.choice(BREAKAGES[:-1] if scenario.secured else BREAKAGES))


def next_state(state: str, step: str) -> str:
    if step.startswith("new-image"):
        return "new"
    return TRANSITIONS[state][step][0]


def _harmless(name: str, rng: random.Random) -> Scenario:
    # Boots dominate the cost, and a secured one costs several plain ones.
    nodes, secured = rng.choices([(1, False), (1, True), (2, False), (3, False)], [65, 10, 20, 5])[0]
    scenario = Scenario(
        name,
        _steps(rng, nodes),
        hosts=tuple(rng.sample(["h1", "h2", "h3"], nodes)),
        secured=secured,
        versions=("2.19.1", "2.19.4") if secured else ("2.17.1", "2.19.1"),
        style=rng.choice(["plain", "quoted", "env", "anchor", "override"]),
        contents=tuple(kind for kind in contents.KINDS if rng.random() < 0.6),
        upgrade_folder=rng.choice(["own", "shared"]),
    )
    storage, options, drift = (
        [key for key, variation in table.items() if not variation.hazard and variation.needs in scenario.traits]
        for table in (STORAGE, OPTIONS, DRIFT)
    )
    return replace(
        scenario,
        layout=(rng.choice(storage), *(key for key in options if rng.random() < 0.3)),
        drift=tuple(key for key in drift if rng.random() < 0.2),
    )


def _steps(rng: random.Random, nodes: int) -> tuple[str, ...]:
    steps: list[str] = []
    state, length = "old", rng.choice([2, 2, 3, 3, 4])
    while state in UNFINISHED or (len(steps) < length and state != "done"):
        choices = {step: weight for step, (to, weight) in TRANSITIONS[state].items() if nodes > 1 or to != "paused"}
        steps += rng.choices(list(choices), list(choices.values()))
        state = TRANSITIONS[state][steps[-1]][0]
    return tuple(steps)
