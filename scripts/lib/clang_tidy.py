"""Runs clang-tidy for scripts/lint, and reports only findings in the given files. Paths are relative to the source root."""

import contextlib
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

# As in scripts/setup: the tested version, or else the newest.
NAMES = ["clang-tidy-22", *sorted((path.name for path in Path("/usr/bin").glob("clang-tidy-[0-9][0-9]")), reverse=True)]
PROGRAM = next(filter(shutil.which, NAMES), "clang-tidy")
SETTINGS = Path(".clang-tidy")
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "drover/clang-tidy")
KEEP_SECONDS = 30 * 24 * 3600
# What the compiler's -H prints for each header.
HEADER = re.compile(r"^\.+ (.+)\n", re.MULTILINE)
STARTED = time.time()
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
    # By itself, clang would take the standard library of the distribution's older GCC.
    gcc = Path(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True).strip()).parent
    return ["-xc++", f"--gcc-install-dir={gcc}", "-w", "-fmacro-backtrace-limit=0", *shlex.split(" ".join(flags))]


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


@functools.cache
def digest(path: str | Path) -> str:
    """Empty for a file that cannot be read."""
    try:
        return hashlib.sha256(Path(path).read_bytes()).hexdigest()
    except OSError:
        return ""


@functools.cache
def program_identity() -> str:
    return subprocess.check_output([PROGRAM, "--version"], text=True) + digest(shutil.which(PROGRAM) or "")


def portable(text: str, unit: Path) -> str:
    """Without the source root, so that clones share the cache."""
    return text.replace(str(unit.absolute()), "\0unit").replace(str(Path.cwd()), "\0root")


def local(text: str, unit: Path) -> str:
    return text.replace("\0unit", str(unit.absolute())).replace("\0root", str(Path.cwd()))


def store(entry: Path, result: dict[str, object]) -> None:
    """In one step, because another run may be reading. Without a writable cache, linting is only slower."""
    with contextlib.suppress(OSError):
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile("w", dir=CACHE, delete=False) as file:
            json.dump(result, file)
        Path(file.name).replace(entry)


def run_cached(unit: Path, flags: list[str]) -> subprocess.CompletedProcess[str]:
    """Reuses a result while the program, its settings, the flags, the file and every header that it read have the same content.

    `unit` is a path in the source tree, or the absolute path of a temporary file whose name does not matter.
    """
    command = [PROGRAM, "--quiet", f"--config-file={SETTINGS}", str(unit.absolute()), "--", "-H", *flags]
    source = unit.read_bytes()
    name = "" if unit.is_absolute() else str(unit)
    key = [program_identity(), digest(SETTINGS), name, hashlib.sha256(source).hexdigest(), *(portable(word, unit) for word in command)]
    entry = CACHE / hashlib.sha256(json.dumps(key).encode()).hexdigest()
    with contextlib.suppress(OSError, ValueError):
        cached = json.loads(entry.read_bytes())
        if all(digest(local(path, unit)) == content for path, content in cached["headers"].items()):
            entry.touch()
            return subprocess.CompletedProcess(command, cached["status"], local(cached["output"], unit), "")

    done = subprocess.run(command, capture_output=True, text=True, check=False)
    headers = set(HEADER.findall(done.stderr))
    done.stderr = HEADER.sub("", done.stderr)
    # A missing header may appear later, and a file that was edited meanwhile may not be the one that was checked.
    complete = (done.returncode == 0 or (done.returncode == 1 and done.stdout)) and "file not found" not in done.stdout
    if complete and unit.read_bytes() == source and all(Path(path).stat().st_ctime < STARTED for path in [str(SETTINGS), *headers]):
        contents = {portable(path, unit): digest(path) for path in headers}
        store(entry, {"headers": contents, "status": done.returncode, "output": portable(done.stdout, unit)})
    return done


def remove_unused_results() -> None:
    for entry in CACHE.glob("*"):
        with contextlib.suppress(OSError):
            if entry.stat().st_mtime < STARTED - KEEP_SECONDS:
                entry.unlink()


def findings_of(unit: Path, flags: list[str], files: set[Path]) -> list[str]:
    done = run_cached(unit, flags)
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


def check(files: list[Path], build: Path, generate: bool) -> bool:
    """Prints the findings; True if there are none."""
    if generate:
        prepare(build)
    remove_unused_results()
    flags, resolved = compiler_flags(build), {file.resolve() for file in files}
    # Parsing is the expensive part, so a header is checked with a file that includes it, if there is one.
    included = {Path(name) for file in files for name in INCLUDE.findall(file.read_text(encoding="utf-8"))}
    units = [file for file in files if file not in included]
    with ThreadPoolExecutor(int(os.environ.get("DROVER_BUILD_JOBS", len(os.sched_getaffinity(0))))) as pool:
        results = pool.map(lambda batch: findings_of_batch(batch, flags, resolved), batches_of(units))
        findings = dict.fromkeys(finding for result in results for finding in result)
    print("".join(findings), end="")
    return not findings
