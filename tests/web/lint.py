#!/usr/bin/env python3
"""The form, the mistakes and the types of the page's JavaScript and of these tests. Ends with 77, which is a skip, where
a tool is not installed and the others found nothing."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from protos import Protos

HERE = Path(__file__).resolve().parent
PAGES = HERE.parents[1] / "web/pages"
TOOLS = HERE / "node_modules/.bin"
PYTHON_TOOLS = HERE.parents[1] / "build/tools/bin"


def types_project(folder: str) -> str:
    """The page's sources together with the messages of the control API, of which a typo is an error then."""
    Path(folder, "api.d.ts").write_text(Protos().types())
    project = Path(folder, "tsconfig.json")
    project.write_text(f'{{"extends": "{HERE}/tsconfig.json", "include": ["{PAGES}/*.js", "{folder}/api.d.ts"]}}')
    return str(project)


def main() -> int:
    """The exit code."""
    sources = [str(path) for path in sorted(HERE.glob("*.py"))]
    with tempfile.TemporaryDirectory(prefix="drover-web-") as folder:
        commands = [
            [str(TOOLS / "biome"), "check", "--error-on-warnings", f"--config-path={HERE}", str(PAGES)],
            [str(TOOLS / "tsc"), "--project", types_project(folder)],
            [str(PYTHON_TOOLS / "black"), "--quiet", "--check", "--diff", "--line-length=120", *sources],
            [str(PYTHON_TOOLS / "pyflakes"), *sources],
            [
                str(PYTHON_TOOLS / "mypy"),
                "--no-error-summary",
                f"--cache-dir={folder}",
                "--check-untyped-defs",
                *sources,
            ],
        ]
        absent = [command[0] for command in commands if shutil.which(command[0]) is None]
        if shutil.which("node") is None:  # which runs the first two
            absent += [command[0] for command in commands[:2] if command[0] not in absent]
        failed = [
            Path(command[0]).name
            for command in commands
            if command[0] not in absent
            and subprocess.run(command, cwd=HERE, env=os.environ, check=False).returncode != 0
        ]
    if absent:
        print("not installed:", ", ".join(Path(name).name for name in absent), "(scripts/setup browser)")
    if failed:
        print("found something:", ", ".join(failed))
    return 1 if failed else 77 if absent else 0


if __name__ == "__main__":
    sys.exit(main())
