"""Runs clang-tidy for scripts/lint, and reports only findings in the given files. Paths are relative to the source root."""

import json
import os
import re
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FINDING = re.compile(r"^(?=(?:\S.*:\d+:\d+: )?(?:error|warning): )", re.MULTILINE)
LOCATION = re.compile(r"(.+?):(\d+):(\d+): ")
MACRO = re.compile(r"^(.+?):\d+:\d+: note: expanded from macro '(\w+)'", re.MULTILINE)
INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)
FLAG = re.compile(r"(?<= )(?:-[DI]|-std=|-isystem )(?:\\.|\"(?:\\.|[^\"\\])*\"|[^\s\"\\])+")


def prepare(build: Path) -> None:
    """Configures the build directory if necessary, and brings the protobuf headers up to date. Compiles no source."""
    if not (build / "compile_commands.json").exists():
        subprocess.run(["cmake", "--preset=dev", "-B", build], check=True, stdout=subprocess.DEVNULL)
    targets = subprocess.check_output(["ninja", "-C", build, "-t", "targets", "all"], text=True)
    if headers := re.findall(r"^(proto/\S+\.pb\.h):", targets, re.MULTILINE):
        subprocess.run(["flock", build / ".lock", "ninja", "-C", build, *headers], check=True, stdout=subprocess.DEVNULL)


def compiler_flags(build: Path) -> list[str]:
    """The definitions and include paths of all targets: headers, and sources of a unity build, have no entry of their own."""
    entries = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    flags = dict.fromkeys(flag for entry in entries for flag in FLAG.findall(entry["command"]))
    return ["-xc++", "-w", "-fmacro-backtrace-limit=0", *shlex.split(" ".join(flags))]


def counts(finding: str, files: set[Path]) -> bool:
    """False if the finding is in another file, or in the body of another file's macro. Compile errors always count."""
    location = LOCATION.match(finding)
    if not location or "[clang-diagnostic-error]" in finding:
        return True
    path = Path(location[1]).resolve()
    if path not in files:
        return False
    # A finding in a macro's body points at the macro's name; one in an argument points at that argument.
    code = path.read_bytes().split(b"\n")[int(location[2]) - 1][int(location[3]) - 1 :]
    return not any(code.startswith(name.encode()) and Path(origin).resolve() not in files for origin, name in MACRO.findall(finding))


def findings_of(unit: Path, flags: list[str], files: set[Path]) -> list[str]:
    command: list[str | Path] = ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", unit, "--", *flags]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    findings = FINDING.split(done.stdout)[1:]
    if done.returncode != 0 and not (done.returncode == 1 and findings):
        return [f"{unit}: clang-tidy exited with status {done.returncode}\n{done.stderr}"]
    return [finding for finding in findings if counts(finding, files)]


def batches_of(units: list[Path]) -> list[list[Path]]:
    """Files of one directory, which include much the same headers."""
    directories: dict[Path, list[Path]] = {}
    for unit in units:
        directories.setdefault(unit.parent, []).append(unit)
    return sorted(directories.values(), key=len, reverse=True)


def findings_of_batch(batch: list[Path], flags: list[str], files: set[Path]) -> list[str]:
    """Checks the files as one. Only if that finds something, if only a name that two of them define, each half is checked again."""
    if len(batch) == 1:
        return findings_of(batch[0], flags, files)
    # Concatenated, because some checks ignore included files.
    with tempfile.NamedTemporaryFile(prefix="drover-lint-", suffix=".cc") as joined:
        joined.write(b"\n".join(unit.read_bytes() for unit in batch))
        joined.flush()
        if not findings_of(Path(joined.name), flags, files | {Path(joined.name).resolve()}):
            return []
    middle = len(batch) // 2
    return findings_of_batch(batch[:middle], flags, files) + findings_of_batch(batch[middle:], flags, files)


def check(files: list[Path], build: Path) -> bool:
    """Prints the findings; True if there are none."""
    prepare(build)
    flags, resolved = compiler_flags(build), {file.resolve() for file in files}
    # Parsing is the expensive part, so a header is checked with a file that includes it, if there is one.
    included = {Path(name) for file in files for name in INCLUDE.findall(file.read_text(encoding="utf-8"))}
    units = [file for file in files if file not in included]
    with ThreadPoolExecutor(int(os.environ.get("DROVER_BUILD_JOBS", len(os.sched_getaffinity(0))))) as pool:
        results = pool.map(lambda batch: findings_of_batch(batch, flags, resolved), batches_of(units))
        findings = dict.fromkeys(finding for result in results for finding in result)
    print("".join(findings), end="")
    return not findings
