"""Which packages scripts/setup asks for. It runs without root and with fake package tools, so it installs nothing."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "scripts/setup"


class SetupScriptTest(unittest.TestCase):
    def setUp(self):
        self.tools = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drover-setup-")))
        self.tools.chmod(0o755)
        shutil.copyfile(SCRIPT, self.tools / "setup")
        (self.tools / "setup").chmod(0o755)
        for name in ("cat", "comm", "dirname", "grep", "sed", "sort", "tail"):
            (self.tools / name).symlink_to(shutil.which(name, path=os.defpath))

    def distribution(self, offered, installed=""):
        outputs = {"apt-get": [], "apt-cache": offered.split(), "dpkg": ["amd64"],
                   "dpkg-query": [f"installed {name}:amd64" for name in installed.split()]}
        for name, lines in outputs.items():
            (self.tools / name).write_text("#!/bin/sh\n" + "".join(f"echo {line}\n" for line in lines))
            (self.tools / name).chmod(0o755)

    def words(self, *parts):
        done = subprocess.run([self.tools / "setup", *parts], env={"PATH": str(self.tools)}, cwd="/", capture_output=True, text=True,
                              user="nobody" if os.geteuid() == 0 else None, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        return set(done.stderr.replace(",", " ").split())

    def test_takes_the_newest_versions_of_the_distribution(self):
        self.distribution("postgresql-16 postgresql-17-pgvector clang-tidy-9 clang-tidy-18 libclang-rt-18-dev libclang-rt-14-dev")
        self.assertLessEqual({"postgresql-16", "clang-tidy-18", "clang-18", "libclang-rt-18-dev"}, self.words("build", "lint", "fuzz"))

    def test_prefers_the_tested_version_of_clang(self):
        self.distribution("clang-tidy-14 clang-tidy-22 clang-tidy-23 libclang-rt-22-dev libclang-rt-23-dev", installed="clang-tidy-14")
        self.assertLessEqual({"clang-tidy-22", "clang-22"}, self.words("lint", "fuzz"))

    def test_an_installed_postgresql_is_enough(self):
        self.distribution("postgresql-16 postgresql-18", installed="postgresql-16")
        words = self.words("build")
        self.assertIn("libpq-dev", words)
        self.assertEqual([word for word in words if word.startswith("postgresql")], [])

    def test_an_unknown_distribution_gets_a_list(self):
        self.assertLessEqual({"gRPC", "SQLiteCpp", "PostgreSQL", "cmake"}, self.words("build"))


if __name__ == "__main__":
    unittest.main()
