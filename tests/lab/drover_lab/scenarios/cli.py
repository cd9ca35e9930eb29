"""`lab scenario list` and `lab scenario run`."""

import argparse
import os
import re
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .. import check, drover, hosts, settings
from ..shell import LabError, exclusive, say
from . import generator, owner_generator, site
from .generator import Scenario
from .owner_runner import OwnerRunner
from .runner import Runner

# A run of at least SAMPLE scenarios fails if Drover carries out less than this share: refusing everything is no pass.
CARRIED_OUT_SHARE = 0.7
SAMPLE = 100
MODES = (*generator.MODES, "owner", "repair")
NAMED = generator.NAMED | owner_generator.NAMED
CHOICES = f"a seed or FIRST-LAST, optionally after MODE: ({', '.join(MODES)}), or one of {', '.join(NAMED)}"


def add_commands(commands: Any, group: Callable[..., Any], add: Callable[..., argparse.ArgumentParser]) -> None:
    own = group(commands, "scenario", "seeded and named scenarios: list, run")
    listing = add(own, "list", _list, "print scenarios without running them")
    running = add(own, "run", _run, "run scenarios; replaces the lab's controller and agents")
    for command in (listing, running):
        command.add_argument("scenarios", nargs="+", metavar="SCENARIO", help=CHOICES)
    running.add_argument("--bin", type=Path, default=os.environ.get("DROVER_BIN") or drover.DEFAULT_BIN, metavar="DIR",
                         help="directory of Drover's programs (default $DROVER_BIN, or the release build)")
    running.add_argument("--strict", action="store_true", help="also fail on a refusal, and on a difference that Drover named")
    running.add_argument("--keep", action="store_true", help="stop at the first failure and leave its cluster and controller running")


def select(words: list[str]) -> list[Scenario]:
    scenarios = []
    for word in words:
        match = re.fullmatch(rf"(?:({'|'.join(MODES)}):)?(\d+)(?:-(\d+))?", word)
        if word in NAMED:
            scenarios.append(NAMED[word])
        elif match and (seeds := range(int(match[2]), int(match[3] or match[2]) + 1)):
            scenarios += [_generate(match[1], seed) for seed in seeds]
        else:
            raise LabError(f"unknown scenario {word!r}: give {CHOICES}")
    return scenarios


def _generate(mode: str | None, seed: int) -> Scenario:
    if mode == "repair":
        return generator.generate_broken(seed)
    if mode == "owner":
        return owner_generator.generate(seed)
    return generator.generate_in_mode(mode, seed) if mode else generator.generate(seed)


def passed(counts: Counter[str]) -> bool:
    return not counts["failed"] and (counts.total() < SAMPLE or counts["carried out"] >= CARRIED_OUT_SHARE * counts.total())


def _list(arguments: argparse.Namespace) -> None:
    for scenario in select(arguments.scenarios):
        print(scenario.describe())


def _run(arguments: argparse.Namespace) -> int:
    scenarios = select(arguments.scenarios)
    if reason := check.why_not():
        say(f"no Docker Engine can run here: {reason}")
        return 77
    if (settings.LAB / "demo").exists():
        raise LabError("the demo is using the lab: run `scripts/demo down` first")
    with exclusive():
        drover.choose_programs(arguments.bin)
        hosts.bring_up(3, "h2")
    counts: Counter[str] = Counter()
    try:
        for scenario in scenarios:
            counts[_run_one(scenario, arguments.bin, arguments.strict)] += 1
            if arguments.keep and counts["failed"]:
                break
    finally:
        if not (arguments.keep and counts["failed"]):
            _clean_up()
        print(", ".join(f"{counts[result]} {result}" for result in ("carried out", "refused", "failed")))
    return 0 if passed(counts) else 1


def _clean_up() -> None:
    with exclusive():
        drover.down()
        site.remove()


def _run_one(scenario: Scenario, programs: Path, strict: bool) -> str:
    _clean_up()
    began, runner = time.monotonic(), (OwnerRunner if scenario.impatient else Runner)(site.Site(scenario), programs)
    try:
        result = "carried out" if runner.run() else "refused"
        if strict and (result == "refused" or runner.named):
            raise LabError("--strict allows neither a refusal nor a difference")
    except LabError as error:
        result = "failed"
        print(f"{runner.output}\n{scenario.describe()}\nFAILED at {runner.position}: {error}")
        print(f"to repeat: lab scenario run {scenario.name} --bin {programs} --keep{' --strict' if strict else ''}")
    except KeyboardInterrupt:
        print(f"{runner.output}\n{scenario.describe()}\ninterrupted at {runner.position}")
        raise
    finally:
        runner.site.stop_clients()
    details = [f"named by Drover: {difference}" for difference in runner.named]
    if result == "refused":
        blocks = re.findall(r"^ *block +(.*\n.*)", runner.output, re.MULTILINE | re.IGNORECASE) or runner.output.splitlines()[-1:]
        details += [f"{runner.position}: {' '.join(block.split())}" for block in blocks]
    print("\n  ".join([f"scenario {scenario.name}: {result} in {time.monotonic() - began:.0f} s", *details]), flush=True)
    return result
