#!/usr/bin/env python3
"""Times cold copies of three hosts' volumes by the agent's own code against `cp --archive`, for scripts/bench."""

import json
import mmap
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from bench_options import option_parser
from bench_report import report
from bench_roll import BIN, ratio_row, say

PROGRAM = BIN / "drover_bench_copy"
HOSTS = ("h1", "h2", "h3")
LIMIT = 1.2
# As an index has them, in bytes: a few large segments, many small files.
LARGE, SMALL, SMALL_FILES = 256 << 20, 40_000, 400


def fill(folder: Path, size: int) -> None:
    """A volume of about `size` bytes that no file system makes smaller."""
    block = os.urandom(16 << 20)
    left = size - SMALL * SMALL_FILES
    for number in range(SMALL_FILES):
        path = folder / f"nodes/0/indices/i{number % 20}/0/index/_{number}.si"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(block[number:number + SMALL])
    number = 0
    while left > 0:
        with open(folder / f"nodes/0/indices/i{number % 20}/0/index/_{number}.cfs", "wb") as file:
            for _ in range(max(1, min(LARGE, left) // len(block))):
                file.write(block)
        left -= LARGE
        number += 1


def forget(size: int) -> None:
    """Both ways begin with what is on the disk, and with memory at hand for what `cp` reads and writes of `size` bytes. A virtual machine
    gives what is free back to its host, and getting it again takes longer than the copy."""
    os.sync()
    Path("/proc/sys/vm/drop_caches").write_text("3", encoding="ascii")
    all_there_is = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    with mmap.mmap(-1, min(3 * size, all_there_is * 17 // 20)) as memory:
        for at in range(0, len(memory), mmap.PAGESIZE):
            memory[at] = 1


def at_once(commands: list) -> float:
    """How long until all of them have ended well, in seconds."""
    began = time.monotonic()
    running = [subprocess.Popen(command, stdout=subprocess.DEVNULL) for command in commands]
    for process in running:
        if process.wait() != 0:
            sys.exit(f"bench: {process.args} failed")
    return time.monotonic() - began


def by_cp(volumes: list, target: Path) -> dict:
    """`cp --archive`; how long until it ends, and until what it wrote is on the disk."""
    target.mkdir()
    took = at_once([["cp", "--archive", "--reflink=auto", "--no-target-directory", v, target / v.name] for v in volumes])
    synced = at_once([["sync", "--file-system", target]])
    shutil.rmtree(target)
    return {"cp": took, "cp and sync": took + synced}


def by_agent(volumes: list, state: Path) -> dict:
    """ColdCopies::Make: copied, summed, compared, on the disk."""
    took = at_once([[PROGRAM, v, state / v.name, "drover-bench"] for v in volumes])
    shutil.rmtree(state)
    return {"agent": took}


def measure(gigabytes: float, folder: Path) -> list:
    """A row for one volume alone, and one for all at once."""
    size = int(gigabytes * 1e9 / len(HOSTS))
    volumes = [folder / host for host in HOSTS]
    for volume in volumes:
        volume.mkdir()
        fill(volume, size)
    rows = []
    for chosen in (volumes[:1], volumes):
        row = {"volumes": len(chosen), "bytes": size * len(chosen)}
        for way in (by_cp, by_agent):
            forget(size * len(chosen))
            row |= way(chosen, folder / "copies")
        say(f"{len(chosen)} at once: cp {row['cp']:.1f} s, cold copy {row['agent']:.1f} s")
        rows.append(row)
    return rows


def main() -> int:
    """Measures and prints."""
    parser = option_parser("copy")
    parser.add_argument("--gigabytes", type=float, default=10)
    parser.add_argument("--folder", default="/var/tmp", help="on the disk that is measured")
    arguments = parser.parse_args()
    if shutil.disk_usage(arguments.folder).free < arguments.gigabytes * 1e9 * 2 + 2e9:
        sys.exit(f"bench: {arguments.folder} has not the room for twice {arguments.gigabytes} GB; name another with --folder")
    with tempfile.TemporaryDirectory(prefix="drover-bench-", dir=arguments.folder) as folder:
        rows = measure(arguments.gigabytes, Path(folder))
    print(json.dumps(rows, indent=1))
    figures = [(f"{row['bytes'] / 1e9:.1f} GB: {label}, seconds", f"{row[way]:.1f}", "", True)
               for row in rows for way, label in (("cp", "`cp`"), ("cp and sync", "`cp` and sync"), ("agent", "Drover"))]
    figures.append(ratio_row("three volumes: Drover / `cp`", rows[-1]["agent"] / rows[-1]["cp"], LIMIT))
    return report("copy", "one run", figures, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
