"""notices.py OUTPUT FILE...: collects the copyright notices of the Debian packages that own these archives and headers."""

import subprocess
import sys
from pathlib import Path


def main() -> None:
    target, *files = sys.argv[1:]
    # Debian 12 lists some files of /usr/lib under /lib.
    patterns = ["*" + str(Path(file).resolve()).removeprefix("/usr") for file in files]
    owners = subprocess.check_output(["dpkg-query", "--search", *patterns], text=True)
    packages = sorted({line.split()[0].rstrip(":,") for line in owners.splitlines()} - {"diversion"})
    listing = subprocess.check_output(
        ["dpkg-query", "--show", "--showformat=${Package} ${source:Package} ${source:Version}\n", *packages], text=True)
    notices = {}
    for line in listing.splitlines():
        package, source = line.split(" ", 1)
        notices[source] = Path("/usr/share/doc", package, "copyright").read_text(encoding="utf-8")
    text = "Drover's programs contain code from these Debian source packages:\n\n" + "".join(f"  {name}\n" for name in notices)
    # Debian's notices refer to license texts that other distributions do not have.
    for path in sorted(Path("/usr/share/common-licenses").iterdir()):
        if any(str(path) in notice for notice in notices.values()):
            notices[str(path)] = path.read_text(encoding="utf-8")
    text += "".join(f"\n======== {name} ========\n\n{notice}" for name, notice in notices.items())
    Path(target).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
