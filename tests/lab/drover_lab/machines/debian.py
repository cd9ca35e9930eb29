"""A clean Debian machine with systemd and its own Docker Engine, as a container on a lab host.

The lab is closed, so apt reads a local repository. Packages in it are installed only if something depends on them.
"""

import hashlib
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from .. import hosts, mirror, settings
from ..shell import retry, run, say, wait_until, write_file

HOST = "h2"
SUITES = {12: "bookworm", 13: "trixie"}
SYSTEM = "systemd dbus procps libnss-myhostname libnss-systemd docker.io docker-compose"
INSTALLED = {12: SYSTEM, 13: f"{SYSTEM} docker-cli"}
COMMON = "ca-certificates tzdata curl man-db"
SSH = "openssh-server sudo iproute2 strace"
# Earlier packages depend on Debian 12's shared libraries.
AVAILABLE = {12: f"{COMMON} libgrpc++1.51 libyaml-cpp0.7 libtcmalloc-minimal4", 13: f"{COMMON} rpm libpq5 {SSH}"}


def minimal_root(release):
    """The path of a tar file with a minimal Debian and the local repository."""
    packages = f"{INSTALLED[release]} {AVAILABLE[release]}"
    archive = settings.CACHE / f"packages/debian-{release}-{hashlib.sha256(packages.encode()).hexdigest()[:12]}.tar"
    if not archive.exists():
        say(f"downloading Debian {release}")
        archive.parent.mkdir(parents=True, exist_ok=True)
        retry("debootstrap", lambda: _bootstrap(SUITES[release], packages.split(), archive))
    return archive


def _bootstrap(suite, packages, archive):
    with tempfile.TemporaryDirectory(dir=archive.parent) as work:
        root, environment = Path(work, "root"), mirror.proxy_environment()
        write_file(root / "etc/dpkg/dpkg.cfg.d/no-sync", "force-unsafe-io\n")
        run(["unshare", "--mount", "debootstrap", "--variant=minbase", suite, root, mirror.address()], env=environment)
        for command in (["clean"], ["update"], ["install", "-y", "--download-only", "--no-install-recommends", *packages]):
            run(["chroot", root, "apt-get", *command], env=environment)
        (root / "var/cache/apt/archives").rename(root / "pool")
        write_file(root / "pool/Packages", run(["dpkg-scanpackages", "."], cwd=root / "pool").stdout)
        write_file(root / "etc/apt/sources.list", "deb [trusted=yes] file:/pool ./\n")
        shutil.rmtree(root / "var/lib/apt/lists")
        run(["tar", "-C", root, "--exclude=*pkgcache.bin", "-cf", Path(work, "tar"), "."])
        Path(work, "tar").rename(archive)


def image(release, more=""):
    archive = minimal_root(release)
    if not hosts.docker(HOST, "images", "-q", archive.stem):
        hosts.docker(HOST, "import", archive, archive.stem)
    arguments = {"BASE": archive.stem, "PACKAGES": f"{INSTALLED[release]} {more}", "REGISTRY": settings.REGISTRY}
    options = [f"--build-arg={name}={value}" for name, value in arguments.items()]
    return hosts.docker(HOST, "build", "-q", *options, Path(__file__).parent / "image").strip()


@dataclass(frozen=True)
class Machine:
    container: str

    def boot(self, image_id, *options, command=()):
        # Not --privileged: the machine gets no devices and cannot load modules or set the clock.
        hosts.docker(
            HOST, "run", "-dt", "--name", self.container, *options,
            f"--add-host={settings.REGISTRY_NAME}:{settings.BRIDGE_ADDRESS}", "--cgroupns=private", "--tmpfs=/run:exec",
            *(f"--cap-add={name}" for name in ("SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE", "DAC_READ_SEARCH")),
            *(f"--security-opt={name}=unconfined" for name in ("seccomp", "apparmor")), image_id, *command)

    def await_docker(self):
        self.wait_for("systemctl show -P SubState docker", "running")

    def sh(self, script):
        """Runs a script as root and returns its output. Any command that fails is a LabError."""
        return hosts.docker(HOST, "exec", self.container, "timeout", "900", "bash", "-euo", "pipefail", "-c", script).strip()

    def wait_for(self, script, text, seconds=120):
        wait_until(f"{text!r} from `{script}`", lambda: text in self.sh(f"{script} || true"), seconds, every=1)

    def copy(self, source, target):
        hosts.docker(HOST, "cp", source, f"{self.container}:{target}")

    def remove(self):
        hosts.docker(HOST, "rm", "--force", "--volumes", self.container, check=False)
