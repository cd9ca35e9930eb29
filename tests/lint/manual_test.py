"""The manual quotes real messages, and lists the alerts and event kinds that the source defines."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Comments and character literals are matched so that quotes in them do not start a string.
TOKEN = re.compile(r"""//.*|'\\?.'|((?:"(?:[^"\\\n]|\\.)*"\s*)+)""")
NUMBER = re.compile(r"\d+(?:\.\d+)?")
EVENT_KIND = re.compile(r"[a-z_]+\.[a-z_]*")
# The first argument of the functions that record an event, and the first field of a Record.
RECORDED = re.compile(r'(?:\b(?:Say|Record|EventOf)\(|\.kind = |Event\[\] = |\.Add\(\{|\{(?="[^"]*", "", "",))([^,;]*)')
RECOVERY = re.compile(
    r"drover (upgrade|restart|rollback|repair|cluster adopt|rollout ($|pause|resume|approve|abort|close|revert|rollback))")
SPELL_COMMANDS = {
    # The help.
    "controller/cli/examples.cc", "controller/cli/help.cc",
    # A table of templates.
    "controller/rollout/wait.cc",
    # Sentences that name a command without its arguments.
    "agent/compose/move/move_command.cc", "agent/compose/move/move_plan.cc", "agent/compose/move/move_run.cc",
    "controller/rollout/planning/paths.cc", "controller/rollout/rollback/undo_validation.cc", "controller/store/database.h",
}


def read(path: str | Path) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def sources(*directories: str) -> list[str]:
    return [read(path) for name in directories for path in (ROOT / name).rglob("*") if path.suffix in (".cc", ".h")]


def literals(code: str) -> list[str]:
    """The string literals of C++ code, with adjacent ones joined."""
    return [re.sub(r'(?<!\\)"\s*"', "", found.strip()[1:-1]) for found in TOKEN.findall(code) if found]


def quoted(page: str, heading: str) -> list[str]:
    """The code spans in the first column of the tables whose first column has this heading."""
    rows = "".join(re.findall(rf"^\| {heading} \|.*\n((?:\|.*\n)+)", page, re.MULTILINE)).splitlines()
    return [span for row in rows for span in re.findall(r"`([^`]+)`", row.split("|")[1])]


class ManualTest(unittest.TestCase):
    def test_quoted_messages_occur_in_the_source(self) -> None:
        printed = "\n".join(text for code in sources("agent", "common", "controller", "web") for text in literals(code))
        messages = [(page.name, text) for page in (ROOT / "docs").rglob("*.md") for text in quoted(read(page), "Message")]
        self.assertIn("troubleshooting.md", dict(messages))
        stale = [(page, text) for page, text in messages if any(part.strip() not in printed for part in text.split("…"))]
        self.assertEqual(stale, [])

    def test_one_module_builds_the_recovery_commands(self) -> None:
        paths = [path for name in ("agent", "common", "controller", "web") for path in (ROOT / name).rglob("*")]
        spelled = {str(path.relative_to(ROOT)) for path in paths
                   if path.suffix in (".cc", ".h") and any(RECOVERY.search(text) for text in literals(read(path)))}
        self.assertEqual(spelled, SPELL_COMMANDS, "use common/base/printed_commands.h")

    def test_quoted_figures_are_the_recorded_ones(self) -> None:
        recorded = re.findall(r"^\| `([^`]+)` \| (?!sample)[^|]+\|([^|]+)\|", read("docs/internals/benchmarks.md"), re.MULTILINE)
        shown = re.findall(r"\|([^|]+)\| `([^`]+)` \|$", read("docs/reference/benchmarks.md") + read("README.md"), re.MULTILINE)
        self.assertTrue(shown)
        known = {(name, number) for name, result in recorded for number in NUMBER.findall(result)}
        known |= {(name, f"{float(f'{float(number):.2g}'):g}") for name, number in known}  # rounded to two digits
        [unwatched] = re.findall(r"`roll` \| Drover, seconds \| ([\d.]+)", read("docs/internals/benchmarks.md"))
        known.add(("roll", f"{float(unwatched) + 60:.0f}"))  # with the default watch
        self.assertEqual({(name, number) for result, name in shown for number in NUMBER.findall(result)} - known, set())

    def test_each_alert_has_a_runbook(self) -> None:
        alerts = re.findall(r"- alert: (\w+)", read("deploy/prometheus/drover.rules.yml"))
        self.assertCountEqual(alerts, re.findall(r"^## (.*)", read("docs/how-to/alerts.md"), re.MULTILINE))

    def test_each_alert_links_to_its_runbook(self) -> None:
        rules = read("deploy/prometheus/drover.rules.yml")
        alerts = [alert.lower() for alert in re.findall(r"- alert: (\w+)", rules)]
        self.assertEqual(alerts, re.findall(r"runbook_url: \S+/docs/how-to/alerts.md#(\w+)", rules))

    def test_each_attention_kind_has_an_alert_and_is_documented(self) -> None:
        proto = read("proto/drover/control/v1/attention.proto").lower()
        kinds = set(re.findall(r"attention_kind_(\w+) = [1-9]", proto))
        selectors = re.findall(r'kind=~?"([^"]+)"', read("deploy/prometheus/drover.rules.yml"))
        self.assertEqual(kinds, set("|".join(selectors).split("|")))
        self.assertEqual(kinds, set(quoted(read("docs/reference/attention.md"), "Kind")))

    def test_the_event_reference_lists_the_recorded_kinds(self) -> None:
        arguments = [argument for code in sources("controller") for argument in RECORDED.findall(code)]
        kinds = {text for argument in arguments for text in literals(argument) if EVENT_KIND.fullmatch(text)}
        # "operator." + Name(request) is listed as operator.REQUEST.
        listed = {re.sub("[A-Z]+$", "", kind) for kind in quoted(read("docs/reference/events.md"), "Kind")}
        self.assertEqual(kinds, listed)


if __name__ == "__main__":
    unittest.main()
