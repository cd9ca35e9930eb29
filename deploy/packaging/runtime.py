"""runtime.py OUTPUT LIBRARIES PROGRAM: copies the loader and shared libraries that PROGRAM needs from the directory LIBRARIES.

Single-host mode runs the archive's controller with them if the host's own libraries are missing or too old.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path


def needed(file: Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.+)\]", subprocess.check_output(["readelf", "--dynamic", file], text=True))


def main() -> None:
    output, libraries, program = (Path(word) for word in sys.argv[1:])
    names = needed(program)
    for name in names:
        names.extend([other for other in needed(libraries / name) if other not in names])
    shutil.rmtree(output, ignore_errors=True)
    output.mkdir(parents=True)
    for name in names:
        shutil.copy(libraries / name, output / ("ld.so" if name.startswith("ld-linux") else name))
    notices = Path(__file__).with_name("notices.py")
    subprocess.check_call([sys.executable, notices, output / "NOTICES", *(libraries / name for name in names)])


if __name__ == "__main__":
    main()
