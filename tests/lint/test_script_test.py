""".ci/run and scripts/test with the real ctest and planted tests. Installing, building and the lab are replaced by fakes."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
FAILS_ONCE = "test -e tried || { touch tried; exit 1; }"


def wait_for(file):
    return f"timeout 20 sh -c 'until test -e {file}; do sleep 0.02; done'"


class TestScriptTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drover-test-")))
        for directory in (".ci", "scripts"):
            faked = shutil.ignore_patterns("__pycache__", "setup", "build", "lint")
            shutil.copytree(SOURCE / directory, self.root / directory, ignore=faked)
        for fake in ("scripts/setup", "scripts/build", "scripts/lint", "tests/lab/lab", "bin/git"):
            self.append(fake, f'#!/bin/sh\necho {fake} "$@" >> calls\n').chmod(0o755)
        self.append("scripts/lib/steps.sh", "hold_lab() { echo hold_lab >> calls; }\ndemo_is_up() { false; }\n")
        shutil.copy(SOURCE / "tests/allowed_skips.txt", self.root / "tests")
        self.table = self.append("tests/long_cases.tsv", "case\tcommit\ttime\tseconds\n")
        self.append("CHANGELOG.md", "## 0.3.0 (2003-01-01)\n## 0.2.0 (2002-01-01)\n## 0.1.0 (2001-01-01)\n")
        self.append("bin/git", '[ "$1" != describe ] || echo new\n')
        for label in ("unit", "simulation", "web", "lab", "lab-all"):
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
        self.expect(".ci/run", 0, "4 passed, 0 failed, 0 skipped")
        self.expect("scripts/test --all --record", 0, "5 passed, 0 failed, 0 skipped")
        self.assertIn("| lab-all.Passes | passed |", (self.root / "build/release/report.md").read_text())

    def test_it_counts_the_long_cases_without_a_pass_since_the_last_release(self):
        for name, day in (("Before", "2001-06-01"), ("OnItsDay", "2002-01-01"), ("After", "2002-01-02")):
            self.plant(name, "lab-all", "true")
            self.append(self.table, f"{name}\told\t{day}T12:00:00Z\t1\n")
        advice = "3 of 4 long cases have not passed since 0.2.0; run scripts/test --oldest MINUTES"
        self.assertIn(advice, self.expect(".ci/run", 0, "4 passed, 0 failed, 0 skipped"))
        self.assertIn("\n0 of 4 long cases have not passed since 0.2.0\n", self.expect("scripts/test --all", 0, "0 failed, 0 skipped"))

    def passes(self):
        return dict(line.split("\t")[:2] for line in self.table.read_text().splitlines()[1:])

    def test_oldest_takes_new_cases_first_and_then_the_stalest(self):
        for name, year in (("A", 2002), ("B/a-b (1)", 2001)):
            self.plant(name, "lab-all", "true")
            self.append(self.table, f"{name}\told\t{year}-01-01T00:00:00Z\t1\n")
        self.append(self.table, "Deleted\told\t2000-01-01T00:00:00Z\t1\n")
        expected = {"A": "old", "B/a-b (1)": "old"}
        for name in ("lab-all.Passes", "B/a-b (1)", "A"):
            self.expect("scripts/test --oldest 0", 0, "1 passed, 0 failed, 0 skipped")
            expected[name] = "new"
            self.assertEqual(self.passes(), expected)
        self.expect("scripts/test --oldest soon", 2, "[--record]")

    def test_oldest_continues_after_a_failure_and_records_only_passes(self):
        for name, command in (("Flaky", FAILS_ONCE), ("Skips", "exit 77"), ("Last", "true"), ("down", "true")):
            self.plant(name, "lab-all", command)
        self.append("build/release/CTestTestfile.cmake", "set_tests_properties(down PROPERTIES FIXTURES_CLEANUP lab)\n"
                                                         "set_tests_properties(Last PROPERTIES FIXTURES_REQUIRED lab)\n")
        self.expect("scripts/test --oldest 10", 1, "2 passed, 1 failed, 1 skipped")
        self.expect("scripts/test --again", 0, "retry: Flaky\n2 passed, 0 failed, 1 skipped")
        self.assertEqual(self.passes(), {"Last": "new", "lab-all.Passes": "new"})

    def test_a_long_case_is_recorded_only_for_committed_code(self):
        self.append("bin/git", '[ "$1" != diff ] || test -e committed\n')
        self.expect("scripts/test --cases lab", 0, "2 passed, 0 failed, 0 skipped")
        self.assertEqual(self.passes(), {})
        self.append("committed", "")
        self.expect("scripts/test --cases lab", 0, "2 passed, 0 failed, 0 skipped")
        self.assertEqual(self.passes(), {"lab-all.Passes": "new"})

    def test_an_interrupted_run_does_not_keep_later_passes_from_the_table(self):
        self.append("build/release/junit-serial-part-0.xml", "")
        self.expect("scripts/test --cases lab", 1, "0 passed, 1 failed, 0 skipped")
        self.assertEqual(self.passes(), {"lab-all.Passes": "new"})

    def test_a_planted_skip_fails_only_in_ci(self):
        self.plant("ByOutput", "unit", "echo SKIPPED")
        self.plant("ByStatus", "lab", "exit 77")
        self.plant("web_suite", "web", "seq 2000; echo 'OK (skipped=1)'")
        self.assertIn("ByOutput was skipped", self.expect(".ci/run", 1, "4 passed, 3 failed, 0 skipped"))
        self.expect("scripts/test", 0, "4 passed, 0 failed, 3 skipped")

    def test_a_listed_skip_needs_a_reason(self):
        self.plant("Planted.Skip", "unit", "exit 77")
        self.append("tests/allowed_skips.txt", "Planted.*\n")
        self.expect(".ci/run", 1, "4 passed, 1 failed, 0 skipped")
        self.append("tests/allowed_skips.txt", "Planted.*  needs a tape drive\n")
        self.expect(".ci/run", 0, "4 passed, 0 failed, 1 skipped")

    def test_a_pass_on_retry_is_counted_separately(self):
        self.plant("Flaky/a-b (1)", "lab", FAILS_ONCE)
        self.expect(".ci/run", 0, "1 more passed only on retry: Flaky/a-b (1)\n4 passed, 0 failed, 0 skipped")

    def test_a_lint_failure_fails_ci_without_a_retry(self):
        self.plant("lint_new_files", "lint", FAILS_ONCE)
        self.expect(".ci/run", 1, "4 passed, 1 failed, 0 skipped")

    def test_again_continues_the_report(self):
        self.plant("Broken", "lab", "test -e fixed")
        self.expect("scripts/test", 1, "4 passed, 1 failed, 0 skipped")
        self.expect("scripts/test --cases Typo", 2, "matches 'Typo'")
        self.append("build/release/fixed", "")
        self.expect("scripts/test --again", 0, "retry: Broken\n4 passed, 0 failed, 0 skipped")

    def test_a_run_without_a_report_fails(self):
        self.append("build/release/CTestTestfile.cmake", "message(FATAL_ERROR broken)\n")
        self.expect(".ci/run", 1, "0 passed, 1 failed, 0 skipped")

    def test_quick_does_not_use_the_lab(self):
        self.expect("scripts/test --quick", 0, "3 passed, 0 failed, 0 skipped")
        self.assertNotRegex((self.root / "calls").read_text(), "lab|setup all")

    def test_images_and_linters_run_during_the_builds_and_end_before_their_tests(self):
        # Each waits for the other side, so a sequence would time out.
        self.append("scripts/build", f'[ "$2" != lab_programs ] || {{ {wait_for("imaging")} && touch programs; }}\n')
        self.append("scripts/build", f'[ "$2" != all ] || {{ {wait_for("linting")} && touch built; }}\n')
        self.append("scripts/lint", f"touch linting; {wait_for('built')}; touch linted\n")
        self.append("tests/lab/lab", f'[ "$1" != images ] || {{ touch imaging; {wait_for("programs")}; }}\n')
        self.plant("AfterImages", "lab", "grep -q 'lab down' ../../calls")
        self.plant("AfterLinters", "unit", "test -e ../../linted")
        self.expect(".ci/run", 0, "6 passed, 0 failed, 0 skipped")

    def test_the_test_programs_compile_beside_the_lab(self):
        self.append("scripts/build", f'[ "$2" != all ] || {{ touch building; {wait_for("in-lab")}; }}\n')
        self.plant("Case", "lab", f"{wait_for('../../building')} && touch ../../in-lab")
        self.expect(".ci/run", 0, "5 passed, 0 failed, 0 skipped")

    def test_cases_build_only_the_programs_of_the_lab(self):
        self.expect("scripts/test --cases lab.Passes", 0, "1 passed, 0 failed, 0 skipped")
        self.assertEqual(re.findall("scripts/build.*", (self.root / "calls").read_text()), ["scripts/build release lab_programs"])

    def test_changed_runs_the_modules_with_changes_and_the_commands(self):
        changed = "controller/rollout/gate/a.cc agent/compose/b.h tests/unit/rollout/c.cc README.md"
        self.append("bin/git", f'[ "$1" != diff ] || printf "%s\\n" {changed}\n')
        for module in ("rollout", "agent", "agent/compose", "store"):
            self.append(f"tests/unit/{module}/CMakeLists.txt", "")
            self.plant(module, "unit", "false" if module in ("agent", "store") else "true", f"release/tests/unit/{module}")
        self.plant("Sequences", "commands", "true", "release/tests/commands")
        self.expect("scripts/test --changed", 0, "3 passed, 0 failed, 0 skipped")
        targets = "release drover_commands tests/unit/agent/compose/all tests/unit/rollout/all\n"
        self.assertIn(targets, (self.root / "calls").read_text())

    def test_a_failure_beside_the_build_leaves_the_verdict_to_the_tests(self):
        self.append("scripts/lint", "exit 1\n")
        self.append("tests/lab/lab", '[ "$1" = check ]\n')
        self.expect(".ci/run", 0, "4 passed, 0 failed, 0 skipped")

    def test_simulations_run_beside_the_browser_cases_and_count(self):
        self.plant("Seeds", "simulation", f"touch simulating; {wait_for('in-lab')}; exit 1")
        self.plant("web_case", "web", f"touch in-lab; {wait_for('simulating')}")
        self.assertIn("Seeds failed", self.expect(".ci/run", 1, "5 passed, 1 failed, 0 skipped"))

    def test_simulations_that_begin_beside_the_lab_run_once_and_to_their_end(self):
        self.plant("Seeds", "simulation", f"mkdir simulating && {wait_for('browsing')}")
        self.plant("Case", "lab", wait_for("simulating"))
        self.plant("web_case", "web", "touch browsing")
        self.expect(".ci/run", 0, "7 passed, 0 failed, 0 skipped")

    def test_no_images_are_built_where_no_engine_can_run(self):
        self.append("tests/lab/lab", "exit 77\n")
        self.expect("scripts/test", 0, "4 passed, 0 failed, 0 skipped")
        self.assertNotIn("images", (self.root / "calls").read_text())

    def test_a_failed_build_stops_what_runs_beside_it(self):
        self.append("scripts/lint", "exec flock held sh -c 'touch linting; sleep 60'\n")
        self.append("scripts/build", f'[ "$2" != all ] || {{ {wait_for("linting")}; echo broken; exit 1; }}\n')
        self.expect("scripts/test --quick", 1, "broken")
        subprocess.run(["flock", "--wait", "20", self.root / "held", "true"], check=True)

    def test_the_twenty_slowest_cases_are_listed(self):
        for number in range(25):
            self.plant(f"Fast{number}", "unit", "true")
        self.plant("Slow", "unit", "sleep 1")
        listed = re.findall(r"^ +\d+ s  (.+)$", self.expect(".ci/run", 0, "30 passed, 0 failed, 0 skipped"), re.MULTILINE)
        self.assertEqual(len(listed), 20)
        self.assertIn("Slow", listed)

    def test_a_module_builds_and_runs_only_its_own_tests(self):
        self.append("tests/unit/agent/journal/CMakeLists.txt", "")
        self.plant("Own", "unit", "true", "module/tests/unit/agent/journal")
        self.plant("Other", "unit", "false", "module/tests/unit/store")
        self.expect("scripts/test --module agent/journal", 0, "1 passed, 0 failed, 0 skipped")
        calls = [line for line in (self.root / "calls").read_text().splitlines() if "git" not in line]
        self.assertEqual(calls, ["scripts/setup build", "scripts/build module tests/unit/agent/journal/all"])
        self.plant("Broken", "unit", "false", "module/tests/unit/agent/journal")
        self.expect("scripts/test --module tests/unit/agent/journal/", 1, "1 passed, 1 failed, 0 skipped")
        for wrong in ("", "absent", "../unit/agent/journal"):
            self.expect(f"scripts/test --module {wrong}", 2, "--module needs one of: agent/journal")

    def test_the_sanitizers_take_a_directory_as_a_path_or_a_module(self):
        self.append("tests/unit/agent/journal/CMakeLists.txt", "")
        for preset in ("asan", "tsan"):
            self.plant("Own", "unit", "true", f"{preset}/tests/unit/agent/journal")
        for name in ("agent/journal", "./tests/unit/agent/journal/", f"{self.root}/tests/unit/agent/journal"):
            self.expect(f"scripts/test --sanitize {name} --record", 0, "2 passed, 0 failed, 0 skipped")
        self.expect("scripts/test --sanitize tests/unit/absent", 2, "--sanitize needs one of: agent/journal")

    def test_the_summary_names_what_a_sanitizer_has_found(self):
        self.plant("Race", "unit", "echo SUMMARY: ThreadSanitizer: data race a.cc:1 in Run; false", "tsan")
        self.plant("Sum", "unit", "echo b.cc:2:3: runtime error: signed integer overflow; false", "asan")
        output = self.expect("scripts/test --sanitize", 1, "0 passed, 2 failed, 0 skipped")
        self.assertIn("test: Race failed: ThreadSanitizer: data race a.cc:1 in Run\n", output)
        self.assertIn("test: Sum failed: b.cc:2:3: runtime error: signed integer overflow\n", output)

    def test_one_sanitizer_does_not_hide_the_other(self):
        self.plant("Same", "unit", "false", "asan")
        self.plant("Same", "unit", "true", "tsan")
        self.plant("Lab", "lab", "true", "tsan")
        self.expect("scripts/test --sanitize", 1, "1 passed, 1 failed, 0 skipped")


if __name__ == "__main__":
    unittest.main()
