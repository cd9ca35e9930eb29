""".ci/run and scripts/test with the real ctest and planted tests. Installing, building and the lab are replaced by fakes."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
FAILS_ONCE = "test -e tried || { touch tried; exit 1; }"


class TestScriptTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drover-test-")))
        for directory in (".ci", "scripts"):
            shutil.copytree(SOURCE / directory, self.root / directory, ignore=shutil.ignore_patterns("__pycache__", "setup", "build"))
        for fake in ("scripts/setup", "scripts/build", "tests/lab/lab", "bin/git"):
            self.append(fake, f'#!/bin/sh\necho {fake} "$@" >> calls\n').chmod(0o755)
        self.append("scripts/lib/steps.sh", "hold_lab() { echo hold_lab >> calls; }\ndemo_is_up() { false; }\n")
        shutil.copy(SOURCE / "tests/allowed_skips.txt", self.root / "tests")
        for label in ("unit", "web", "lab", "lab-all"):
            self.plant(f"{label}.Passes", label, "true")

    def append(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a") as file:
            file.write(text)
        return path

    def plant(self, name, label, command, preset="release"):
        properties = f"LABELS {label} SKIP_RETURN_CODE 77 SKIP_REGULAR_EXPRESSION SKIPPED"
        text = f'add_test("{name}" sh -c [[{command}]])\nset_tests_properties("{name}" PROPERTIES {properties})\n'
        self.append(f"build/{preset}/CTestTestfile.cmake", text)

    def expect(self, command, status, last_line):
        environment = {"PATH": f"{self.root}/bin:{os.environ['PATH']}"}
        done = subprocess.run(command.split(), cwd=self.root, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertTrue(done.stdout.endswith(last_line + "\n"), done.stdout)
        return done.stdout

    def test_only_all_runs_the_long_cases(self):
        self.expect(".ci/run", 0, "3 passed, 0 failed, 0 skipped")
        self.expect("scripts/test --all --record", 0, "4 passed, 0 failed, 0 skipped")
        self.assertIn("| lab-all.Passes | passed |", (self.root / "build/release/report.md").read_text())

    def test_a_planted_skip_fails_only_in_ci(self):
        self.plant("ByOutput", "unit", "echo SKIPPED")
        self.plant("ByStatus", "lab", "exit 77")
        self.plant("OneOfASuite", "web", "seq 2000; echo 'OK (skipped=1)'")
        self.assertIn("ByOutput was skipped", self.expect(".ci/run", 1, "3 passed, 3 failed, 0 skipped"))
        self.expect("scripts/test", 0, "3 passed, 0 failed, 3 skipped")

    def test_a_listed_skip_needs_a_reason(self):
        self.plant("Planted.Skip", "unit", "exit 77")
        self.append("tests/allowed_skips.txt", "Planted.*\n")
        self.expect(".ci/run", 1, "3 passed, 1 failed, 0 skipped")
        self.append("tests/allowed_skips.txt", "Planted.*  needs a tape drive\n")
        self.expect(".ci/run", 0, "3 passed, 0 failed, 1 skipped")

    def test_a_pass_on_retry_is_counted_separately(self):
        self.plant("Flaky/a-b (1)", "lab", FAILS_ONCE)
        self.expect(".ci/run", 0, "1 more passed only on retry: Flaky/a-b (1)\n3 passed, 0 failed, 0 skipped")

    def test_a_lint_failure_fails_ci_without_a_retry(self):
        self.plant("lint_new_files", "lint", FAILS_ONCE)
        self.expect(".ci/run", 1, "3 passed, 1 failed, 0 skipped")

    def test_again_continues_the_report(self):
        self.plant("Broken", "lab", "test -e fixed")
        self.expect("scripts/test", 1, "3 passed, 1 failed, 0 skipped")
        self.expect("scripts/test --cases Typo", 2, "matches 'Typo'")
        self.append("build/release/fixed", "")
        self.expect("scripts/test --again", 0, "retry: Broken\n3 passed, 0 failed, 0 skipped")

    def test_a_run_without_a_report_fails(self):
        self.append("build/release/CTestTestfile.cmake", "message(FATAL_ERROR broken)\n")
        self.expect(".ci/run", 1, "0 passed, 1 failed, 0 skipped")

    def test_quick_does_not_use_the_lab(self):
        self.expect("scripts/test --quick", 0, "2 passed, 0 failed, 0 skipped")
        self.assertNotRegex((self.root / "calls").read_text(), "lab|setup all")

    def test_one_sanitizer_does_not_hide_the_other(self):
        self.plant("Same", "unit", "false", "asan")
        self.plant("Same", "unit", "true", "tsan")
        self.plant("Lab", "lab", "true", "tsan")
        self.expect("scripts/test --sanitize", 1, "1 passed, 1 failed, 0 skipped")


if __name__ == "__main__":
    unittest.main()
