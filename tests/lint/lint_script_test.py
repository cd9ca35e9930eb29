"""scripts/lint with the real linters, in a small repository that has no history."""

import json
import os
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
COPIED = ["scripts/lint", "scripts/lib/clang_tidy.py", "scripts/lib/mypy.ini", ".clang-tidy", "ruff.toml", "tests/web/biome.json",
          "tests/web/tsconfig.json"]
WRAPPER = ".git/bin/" + runpy.run_path(SOURCE / "scripts/lib/clang_tidy.py")["PROGRAM"]
LINKED = ["build/tools", "tests/web/node_modules", "tests/web/protos.py"]
OLD_HEADER = "inline int* Old() { return 0; }\n#define HALF(x) (1.0 * ((x) / 2))\n#define SAME(x) (x)\n"
UNTYPED_PYTHON = "def same(x):\n    return x\n"
UNTYPED_JS = "export const same = (x) => x;\n"


class LintScriptTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drover-lint-")))
        self.environment = os.environ | {"XDG_CACHE_HOME": self.enterContext(tempfile.TemporaryDirectory(prefix="drover-cache-"))}
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        unity = {"file": "unity_0_cxx.cxx", "command": f'c++ -DNAME=\\"x\\" -I{self.root} -std=c++23 -c unity_0_cxx.cxx'}
        self.write({name: (SOURCE / name).read_text() for name in COPIED})
        self.write({"build/other/compile_commands.json": json.dumps([unity]), "build/other/build.ninja": ""})
        self.write({"common/old.h": OLD_HEADER, "common/old.py": "import os\n"})
        self.write({"tests/lint/exempt_files.txt": "\n".join([*COPIED, *LINKED, "common/old.h", "common/old.py"])})
        for name in LINKED:
            (self.root / name).symlink_to(SOURCE / name)

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def lint(self, status, *arguments):
        command = [sys.executable, "scripts/lint", *arguments]
        done = subprocess.run(command, cwd=self.root, env=self.environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_each_linter_fails_on_a_planted_error(self):
        for name, text, finding in [
            ("tests/new.cc", "int* p = 0;\n", "modernize-use-nullptr"),
            ("common/new.h", "inline int* p = 0;\n", "modernize-use-nullptr"),
            ("common/broken.cc", '#include "absent.h"\n', "file not found"),
            ("tests/new.py", "import os\n", "F401"),
            ("scripts/new", "#!/bin/bash\nls $1\n", "SC2086"),
            ("tests/new.js", "debugger;\n", "noDebugger"),
            ("scripts/untyped", "#!/usr/bin/env python3\n" + UNTYPED_PYTHON, "no-untyped-def"),
            ("web/new.js", UNTYPED_JS, "TS7006"),
        ]:
            with self.subTest(name):
                self.write({name: text})
                self.assertIn(finding, self.lint(1, name))

    def test_tests_need_no_types(self):
        self.write({"tests/new.py": UNTYPED_PYTHON, "tests/new.js": UNTYPED_JS})
        self.assertRegex(self.lint(0), "(?s)ruff ok.*biome ok")

    def test_a_copy_of_an_old_file_is_new_but_a_moved_file_is_not(self):
        shutil.copy(self.root / "common/old.py", self.root / "tests")
        self.assertIn("tests/old.py:1", self.lint(1))
        (self.root / "common/old.py").unlink()
        self.lint(0)

    def test_findings_in_old_headers_and_macros_do_not_count(self):
        self.write({"common/new.cc": '#include "common/old.h"\ndouble F(int i) { return HALF(i); }\nconst char* name = NAME;\n'})
        self.assertIn("clang-tidy ok", self.lint(0))
        self.write({"tests/lint/exempt_files.txt": ""})
        self.assertRegex(self.lint(1, "common/new.cc", "common/old.h"), r"new.cc:2:.*bugprone-integer-division")

    def test_a_finding_in_the_argument_of_an_old_macro_counts(self):
        self.write({"common/new.cc": '#include "common/old.h"\ndouble F(int i) { return SAME(1.0 * (i / 2)); }\n'})
        self.assertIn("bugprone-integer-division", self.lint(1))

    def test_a_new_header_is_checked_through_the_file_that_includes_it(self):
        self.write({"tests/new.h": "inline int* p = 0;\n", "tests/new.cc": '#include "tests/new.h"\n'})
        self.assertIn("tests/new.h:1", self.lint(1))

    def test_files_that_are_checked_together_keep_their_own_names_and_lines(self):
        self.write({f"tests/{name}.cc": "namespace {\nint Same() { return 1; }\n}\n" for name in "abc"})
        self.assertIn("clang-tidy ok", self.lint(0))
        self.write({"common/a.cc": "int a;\n", "common/b.cc": "namespace n { int b; }\nusing n::b;\n"})
        self.assertRegex(self.lint(1, "common"), r"common/b.cc:2:.*misc-unused-using-decls")

    def count_clang_tidy(self):
        """Puts a wrapper in front of clang-tidy, and returns a function that gives the number of checks since its last call."""
        wrapper = self.root / WRAPPER
        calls = wrapper.with_name("calls")
        self.write({wrapper: f'#!/bin/sh\n[ "$1" = --version ] || echo >> {calls}\nexec {shutil.which(wrapper.name)} "$@"\n', calls: ""})
        wrapper.chmod(0o755)
        self.environment["PATH"] = f"{wrapper.parent}:{os.environ['PATH']}"

        def count():
            lines = calls.read_text().count("\n")
            calls.write_text("")
            return lines

        return count

    def test_clang_tidy_runs_again_only_if_one_of_its_inputs_changes(self):
        checks = self.count_clang_tidy()
        self.write({"common/new.cc": '#include "common/old.h"\nPointer p = 0;\n', "common/old.h": '#include "common/deep.inc"\n'})
        self.assertIn("file not found", self.lint(1))
        self.write({"common/deep.inc": "using Pointer = long;\n"})
        self.lint(0)
        self.assertEqual(checks(), 2)
        self.lint(0)
        self.assertEqual(checks(), 0)
        self.write({"common/deep.inc": "using Pointer = int*;\n"})
        self.assertEqual(self.lint(1), self.lint(1))
        self.assertEqual(checks(), 1)
        for name, old, new in [
            ("common/new.cc", "p = 0", "q = 0"),
            (".clang-tidy", "misc-unused-*,", ""),
            ("build/other/compile_commands.json", "-std=c++23", "-std=c++17"),
            (WRAPPER, "exec ", "exec  "),
        ]:
            with self.subTest(name):
                self.write({name: (self.root / name).read_text().replace(old, new)})
                self.assertIn("modernize-use-nullptr", self.lint(1))
                self.assertEqual(checks(), 1)

    def test_another_clone_uses_the_cache_and_reports_its_own_paths(self):
        self.write({"common/a.cc": '#include "common/old.h"\n', "common/b.cc": "int* p = 0;\n"})
        checks = self.count_clang_tidy()
        self.lint(1)
        self.assertEqual(checks(), 3)
        first, self.root = self.root, Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drover-lint-")), "clone")
        shutil.copytree(first, self.root, symlinks=True)
        database = "build/other/compile_commands.json"
        self.write({database: (first / database).read_text().replace(str(first), str(self.root))})
        self.assertIn(f"{self.root}/common/b.cc:1:", self.lint(1))
        self.assertEqual(checks(), 0)

    def test_a_missing_tool_or_file_is_an_error(self):
        self.write({"tests/new.py": ""})
        (self.root / "build/tools").unlink()
        self.assertIn("scripts/setup", self.lint(2))
        self.assertIn("absent.cc", self.lint(2, "absent.cc"))


if __name__ == "__main__":
    unittest.main()
