"""What the programs need from the system that they run on."""

import platform
import re

from drover_lab.shell import LabError, run, say

LIBRARIES = {"libc.so.6", "libm.so.6", "libcurl.so.4", "libssl.so.3", "libcrypto.so.3", "libz.so.1",
             "ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1"}
# Both Ubuntu 22.04 and RHEL 9 have these symbol versions. RHEL's libcurl has none.
NEWEST = {"GLIBC": (2, 34), "OPENSSL": (3, 0, 0), "ZLIB": (1, 2, 9)}


def built_for_all_distributions():
    return platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"


def check(directory):
    if not built_for_all_distributions():
        say("symbol versions are not limited: packages for older distributions must be built on Debian 12")
    for program, allowed in (("drover", set()), ("drover-agent", set()), ("drover-controller", LIBRARIES), ("drover-web", LIBRARIES)):
        text = run(["env", "LC_ALL=C", "readelf", "--dynamic", "--version-info", directory / program]).stdout
        wrong = set(re.findall(r"\((?:NEEDED|RPATH|RUNPATH)\).*\[(.*)\]", text)) - allowed
        for family, version in re.findall(r"Name: (\S+?)_(\S+)", text):
            if family not in NEWEST or not version[0].isdigit():
                wrong.add(f"{family}_{version}")
            elif built_for_all_distributions() and tuple(map(int, version.split("."))) > NEWEST[family]:
                wrong.add(f"{family}_{version}")
        if wrong:
            raise LabError(f"{program} needs {', '.join(sorted(wrong))}, which not every supported distribution has: "
                           "see cmake/DroverRuntime.cmake")
