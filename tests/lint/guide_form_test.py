"""The form and length of the manual's guides, and the tests behind its table of what a rollback keeps."""

import ast
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
SHAPE = ["What you get", "What you do not get", "What to type", "If something goes wrong"]
FLEET_WORDS = re.compile(r"(?i)(?<![\w/-])(controller|agent|tier|rollout|cluster file)s?\b")
# By the beginning of its row: the file and the name of the test that shows it.
KEPT = {
    "Documents": ("lab/closed_rollback_test.py", "test_from_the_volume_backup"),
    "Indexes": ("lab/closed_rollback_test.py", "test_all_is_as_in_the_newer_cluster_and_a_revert_asks"),
    "Users": ("lab/kept_objects_test.py", "test_from_3_with_only_the_role_of_the_manual"),
    "ISM policies": ("lab/real_plugins_test.py", "test_policies_from_the_volume_backup"),
    "Cluster settings": ("unit/api/kept_objects_test.cc", "KeepsAndCountsThem"),
    "Dashboards' saved objects": ("lab/kept_objects_test.py", "test_what_the_older_version_cannot_have_is_a_loss"),
    "A rollup's target index": ("unit/api/kept_objects_test.cc", "ARollupsTargetStaysAsInTheBackup"),
    "Monitors": ("unit/rollout/rollback/changed_objects_test.cc", "WhatIsNotCopiedIsALossButHousekeepingIsNone"),
    "Alerts": ("unit/api/kept_objects_test.cc", "WhatPluginsWriteStaysAsInTheBackup"),
}
SCREENS = ("lab/single_host_test.py", "test_an_upgrade_and_a_rollback_print_what_the_manual_shows")
README = ("packages/host_add_test.py", "test_the_readmes_commands_upgrade_a_cluster_under_load")
TYPED_ELSEWHERE = {
    "sudo drover upgrade . --to 2.19.4": SCREENS,
    "sudo drover rollback .": SCREENS,
    "sudo drover upgrade search --to 2.19 --dry-run": README,
    "sudo drover upgrade search --to 2.19": README,
    "drover upgrade search --from-files --to 2.19.4": ("lab/serving_test.py", "test_built_image_with_a_plugin"),
}


def read(path):
    return path.read_text(encoding="utf-8")


def unmarked_commands(page):
    """A comment before a block names the test that runs it."""
    blocks = re.findall(r"(?ms)^(<!--[^\n]*\n)?```(\w*)\n(.*?)^```", read(page))
    text = "".join(block for marker, language, block in blocks if not marker and not language).replace("\\\n", "")
    return [" ".join(line.split()) for line in re.findall(r"(?m)^(?:\$ )?((?:sudo )?(?:drover|systemctl) [^#\n]*)", text)]


def guides():
    start_and_use = read(DOCS / "README.md").partition("## Larger fleets")[0]
    return [DOCS / name for name in re.findall(r"\]\((.*?\.md)\)", start_and_use)]


def words(pages):
    return sum(len(read(page).split()) for page in pages)


class GuideFormTest(unittest.TestCase):
    def test_each_guide_has_the_same_parts(self):
        self.assertGreater(len(guides()), 10)
        for page in guides():
            self.assertEqual(re.findall(r"(?m)^## (.*)", read(page)), SHAPE, page.name)

    def test_the_words_of_a_fleet_occur_only_under_a_heading_about_several_hosts(self):
        for page in guides():
            sections = re.split(r"(?m)^(?=#+ [A-Z0-9])", read(page))[1:]
            if "several hosts" in sections[0].splitlines()[0]:
                continue
            text = "".join(one for one in sections if "several hosts" not in one.splitlines()[0])
            self.assertEqual(FLEET_WORDS.findall(text), [], page.name)

    def test_a_test_types_each_command(self):
        source = ast.parse(read(ROOT / "tests/lab/guide_commands_test.py"))
        typed = {node.value for node in ast.walk(source) if isinstance(node, ast.Constant)}
        self.assertEqual({command for page in guides() for command in unmarked_commands(page)} - typed, set(TYPED_ELSEWHERE))
        for file, name in TYPED_ELSEWHERE.values():
            self.assertIn(f"def {name}(", read(ROOT / "tests" / file))

    def test_the_manual_stays_short(self):
        pages = [page for page in DOCS.rglob("*.md") if page.parent.name not in ("internals", "adr")]
        self.assertLessEqual(words([ROOT / "README.md"]), 1000)
        self.assertLessEqual(words(guides()), 10_000)
        self.assertLessEqual(words([ROOT / "README.md", ROOT / "CHANGELOG.md", *pages]), 45_000)

    def test_each_row_of_what_a_rollback_keeps_has_a_test(self):
        table = re.search(r"### What a rollback keeps\n\n.*\n.*\n((?:\|.*\n)+)", read(DOCS / "how-to/rollback.md"))[1]
        self.assertEqual(re.findall(r"(?m)^\| (.*?)(?:,| \|)", table), list(KEPT))
        for file, name in KEPT.values():
            self.assertRegex(read(ROOT / "tests" / file), rf"(def |TEST(_F)?\(\w+, ){name}\b", f"{file} lacks {name}")

    def test_each_release_has_a_date_and_the_same_parts(self):
        for release in read(ROOT / "CHANGELOG.md").split("\n## ")[1:]:
            self.assertRegex(release, r"^[\d.]+ \(\d{4}-\d\d-\d\d\)\n")
            self.assertEqual(re.findall(r"(?m)^### (.*)", release), ["What breaks", "Fixes of data loss", "Features", "The rest"])


if __name__ == "__main__":
    unittest.main()
