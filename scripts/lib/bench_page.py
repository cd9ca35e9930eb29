#!/usr/bin/env python3
"""What drover-web takes while many people watch one rollout, for scripts/bench."""

import re
import subprocess
import sys

from bench_options import option_parser
from bench_report import Amount, report
from bench_roll import BIN

CPU, MEMORY = 15.0, 30.0
LINE = re.compile(r"(\d+) streams.* ([\d.]+) % of a core, ([\d.]+) MB \(([\d.]+) MB at rest\)")


def main() -> int:
    """Measures and prints; 1 where a limit was not kept."""
    arguments = option_parser("page").parse_args()
    with open(arguments.log, "a", encoding="utf-8") as log:
        done = subprocess.run([BIN / "drover_bench_page", BIN / "drover-web"], stdout=subprocess.PIPE, stderr=log,
                              text=True, check=False)
    found = LINE.search(done.stdout)
    if found is None:
        sys.exit(f"bench: the streams did not end well: {done.stdout} See {arguments.log}")
    cpu, memory, rest = (float(found[i]) for i in (2, 3, 4))
    rows = [("% of a core", f"{cpu:.1f}", f"≤ {CPU:g}", cpu <= CPU),
            Amount("resident MB", f"{memory:.1f} (idle: {rest:.1f})", MEMORY)]
    return report("page", "20 s", rows, arguments.record)


if __name__ == "__main__":
    sys.exit(main())
