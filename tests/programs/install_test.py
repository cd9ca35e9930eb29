"""`cmake --install` into a prefix. Usage: install_test.py CMAKE BUILD"""

import gzip
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CMAKE, BUILD = sys.argv.pop(1), sys.argv.pop(1)
PREFIX = "/opt/search-tools"


class InstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="drover-install-")))
        cls.prefix = Path(f"{cls.root}{PREFIX}")
        # The script of `cmake --install` itself would overwrite the manifest of a real installation.
        subprocess.run([CMAKE, f"-DCMAKE_INSTALL_PREFIX={PREFIX}", "-P", f"{BUILD}/deploy/cmake_install.cmake"],
                       env=os.environ | {"DESTDIR": str(cls.root)}, stdout=subprocess.DEVNULL, check=True)

    def test_nothing_is_written_outside_the_prefix(self):
        self.assertEqual([path for path in self.root.rglob("*") if not path.is_relative_to(self.prefix)], [self.prefix.parent])

    def test_the_programs_find_their_libraries(self):
        for name in ("drover", "drover-agent", "drover-controller", "drover-web"):
            self.assertIn(name, subprocess.check_output([self.prefix / "bin" / name, "--version"], env={}, text=True))

    def test_every_unit_is_installed_and_services_name_installed_files(self):
        units = self.prefix / "lib/systemd/system"
        for source in (Path(__file__).resolve().parents[2] / "deploy/systemd").iterdir():
            text = (units / source.name).read_text()
            if source.suffix == ".service":
                self.assertIn(f"\nExecStart={PREFIX}/bin/", text)
                for path in re.findall(rf"{PREFIX}/(\S+)", text):
                    self.assertTrue((self.prefix / path).is_file(), path)

    def test_the_manual_has_its_pictures_and_no_dead_link(self):
        links = [(page, target) for page in (self.prefix / "share/doc/drover").rglob("*.md")
                 for target in re.findall(r"\]\(([^):#]+)[)#]", page.read_text(encoding="utf-8"))]
        self.assertIn(".png", {Path(target).suffix for _, target in links})
        self.assertEqual([f"{page.name}: {target}" for page, target in links if not (page.parent / target).exists()], [])

    def test_the_man_page_describes_subcommands(self):
        self.assertIn(b".SS drover rollout abort", gzip.decompress((self.prefix / "share/man/man1/drover.1.gz").read_bytes()))


if __name__ == "__main__":
    unittest.main()
