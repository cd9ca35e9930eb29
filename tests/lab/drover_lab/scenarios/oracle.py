"""Compares two dumps. Every difference counts unless EXCEPTIONS lists it or the step explains it."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ..load_client import INDEX as LOAD_INDEX
from .dump import Dump, Key

# The tag of another image of the same version, and the variable by which it differs.
REBUILT, REBUILT_VARIABLE = "rebuilt", "LAB_REBUILT"
# Patterns for "KIND NAME FIELD", and why these facts may differ after a step that was carried out.
EXCEPTIONS = {
    r"version .*|image opensearch |option Image opensearch": "checked by wrong_versions",
    rf"variable {REBUILT_VARIABLE} opensearch": "checked by the runner",
    r"started opensearch |option Hostname opensearch": "the container is recreated",
    r"option Labels opensearch\.(com\.docker\.compose\..*|drover\.recipe)": "Compose and the image set them",
    r"variable affinity:container opensearch": "Compose 1 adds it to a recreated container",
    r"option (Binds|Mounts|Volumes) opensearch.*": "order and form vary; the mount facts hold the result",
    r"index \S+ settings\.index\.(uuid|history\.uuid|version\.upgraded)": "a restore or an upgrade sets them",
    r"data_stream \S+ indices": "holds UUIDs; the index facts and the generation cover the backing indexes",
    r"repositories \S+ (pending_)?generation": "every snapshot raises them",
    r"repositories backups-drover-.*": "the repository of an upgrade's snapshot",
}
# How people and Compose spell fields of `docker inspect`, if not by splitting the name into words.
SPELLINGS = {"MemorySwap": "memory", "RestartPolicy": "restart:"}
LOSS = re.compile(r"\b(missing|lost|gone|no longer|not restored|could not|differs?|changed)\b")


@dataclass(frozen=True)
class Difference:
    key: Key
    before: Any
    after: Any

    def __str__(self) -> str:
        before, after = ("absent" if value is None else repr(value)[:200] for value in (self.before, self.after))
        return f"{' '.join(part for part in self.key if part)}: was {before}, is {after}"


def differences(before: Dump, after: Dump) -> list[Difference]:
    """All differences except what the load client added. After a refusal there must be none."""
    keys = [*before, *(key for key in after if key not in before and key.name != LOAD_INDEX)]
    return [Difference(key, before.get(key), after.get(key)) for key in keys if before.get(key) != after.get(key)]


def unexplained(before: Dump, after: Dump, versions: tuple[str, str]) -> list[Difference]:
    """Differences that a successful step does not explain."""
    found = [
        difference
        for difference in differences(before, after)
        if not any(re.fullmatch(pattern, " ".join(difference.key[:3])) for pattern in EXCEPTIONS)
        and not _is_version_edit(difference, versions)
    ]
    whole = {d.key for d in found if None in (d.before, d.after) or d.key.kind == "service"}
    return [d for d in found if whole.isdisjoint(_owners(d.key))]


def _owners(key: Key) -> set[Key]:
    """The objects that a fact is part of. A lost object is reported once, without its parts."""
    service = key.name if key.kind == "started" else key.field.partition(".")[0]
    return {key._replace(field=""), Key("service", service, "", key.host)} - {key}


def _is_version_edit(difference: Difference, versions: tuple[str, str]) -> bool:
    name, before, after = difference.key.name, difference.before, difference.after
    if difference.key.kind != "file" or not name.endswith((".yml", ".env")) or None in (before, after) or before.startswith("#"):
        return False
    return bool(before.replace(*versions) == after.replace(*versions))


def wrong_versions(dump: Dump, nodes: dict[str, str], expected: set[str], tag: str | None = None) -> list[str]:
    """Checks that the nodes (name: host) run exactly the expected versions, and that their Compose files name `tag`.

    By default that is the version of the node. An empty one is not checked.
    """
    running = {node: dump.get(Key("version", node)) for node in nodes}
    problems = [] if set(running.values()) == expected else [f"the nodes run {running}; expected {sorted(expected)}"]
    for node, host in nodes.items():
        image = dump[Key("image", "opensearch", "", host)]
        if tag != "" and not image.endswith(f":{tag or running[node]}"):
            problems.append(f"{node} runs {running[node]}, but its Compose file names {image}")
    return problems


def notices(rollout: dict[str, Any]) -> list[str]:
    """What Drover said would change or is lost: warnings, and outcome lines that report a loss."""
    warnings = [f"{c['evidence']} {c['remedy']}" for c in rollout["checks"] if c["verdict"] == "VERDICT_WARN"]
    return warnings + [line for line in rollout["outcome"] if LOSS.search(line)]


def is_named(difference: Difference, said: Iterable[str]) -> bool:
    """Whether a notice names the object. A warning that merely mentions an index does not excuse a change to it."""
    kind, name = difference.key[:2]
    spellings = [re.escape(name.rsplit("/", 1)[-1] if kind == "layer" else name)]
    if kind == "option":
        spellings += [re.sub("(?<=[a-z])(?=[A-Z])", "[ _]", name), SPELLINGS.get(name, name)]
    pattern = re.compile(rf"(?<![\w-])({'|'.join(spellings)})(?![\w-])", re.IGNORECASE)
    any_mention = kind in ("option", "variable", "network", "layer", "image", "setting")
    return any(pattern.search(text) and (any_mention or LOSS.search(text)) for text in said)
