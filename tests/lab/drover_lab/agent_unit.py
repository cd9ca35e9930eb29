"""The mounts and capabilities that systemd gives the packaged agent, read from the shipped unit."""

import shlex
from pathlib import Path

from . import settings

UNIT = settings.SOURCE.parents[1] / "deploy/systemd/drover-agent.service"
# From systemd.exec(5).
READ_ONLY = {
    "ProtectSystem": ("/usr", "/boot", "/efi"),
    "ProtectKernelTunables": ("/proc/sys", "/sys"),
    "ProtectControlGroups": ("/sys/fs/cgroup",),
}


def sandboxed(state: Path, argv: list) -> list:
    """argv, run in a mount namespace of its own. `state` is its state directory, which must exist."""
    lines = UNIT.read_text(encoding="utf-8").splitlines()
    unit = dict(line.split("=", 1) for line in lines if "=" in line and not line.startswith("#"))
    mounts = [["-o", "ro", path, path] for key, paths in READ_ONLY.items() if unit.get(key, "no") != "no"
              for path in paths if Path(path).is_dir()]
    if "StateDirectory" in unit:
        mounts.append([str(state), str(state)])  # no hard link leads from a volume into another mount
    script = " && ".join([*(shlex.join(["/bin/mount", "-n", "--rbind", *mount]) for mount in mounts), 'exec "$@"'])
    kept = "".join(f",+{name.removeprefix('CAP_').lower()}" for name in unit["CapabilityBoundingSet"].split())
    limits = ["--inh-caps=-all", f"--bounding-set=-all{kept}", *(["--no-new-privs"] if unit.get("NoNewPrivileges") == "yes" else [])]
    return ["/usr/bin/unshare", "--mount", "--propagation", "slave", "--", "/bin/sh", "-c", script, "sh",
            "/usr/bin/setpriv", *limits, "--", *argv]
