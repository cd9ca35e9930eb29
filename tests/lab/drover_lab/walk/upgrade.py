"""Runs the one command on a project, and does what a refusal says."""

import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path

from .. import hosts, local
from ..shell import LabError, write_file
from . import stand_ins
from .project import NEW, NEWEST, OFFICIAL, OLD, split_image
from .running import Cluster, Running, version_of

REFUSED, HALFWAY = 2, 11
TRIAL_RESULTS = {"✔": "started", "✖": "failed", "!": "inconclusive"}
MOST_ATTEMPTS = 5


def trial_results(output: str) -> list[str]:
    """From the steps of the short output, and from the events of the long one."""
    found = re.findall(r"^ *([✔✖!]) Trial start of |: trial start: (started|failed|inconclusive)", output, re.MULTILINE)
    return [word or TRIAL_RESULTS[sign] for sign, word in found]


@dataclass
class Upgrade:
    running: Running
    programs: Path
    options: list[str] = field(default_factory=list)  # those that refusals asked for
    remedies: list[str] = field(default_factory=list)  # what had to be done by hand
    trials: list[str] = field(default_factory=list)  # the result of each trial start
    # Only on the way to the newest version:
    limits: list[str] = field(default_factory=list)  # why an application holds it back
    needs: list[str] = field(default_factory=list)  # refusals whose remedy the walk cannot follow
    path: str = ""  # "1.3.20 → 3.5.0"

    def run(self) -> None:
        clusters = self.running.clusters()
        before = self._bystanders()
        first = min(version_of(cluster.nodes[0]) for cluster in clusters)
        targets = {cluster.uuid: self._upgrade(cluster) for cluster in clusters}
        reached = {cluster.uuid: version_of(cluster.nodes[0]) for cluster in self.running.clusters()}
        if self.running.project.newest:
            self.path = f"{first} → {min(reached.values())}"
        self.running.verify({uuid: target or reached.get(uuid, "") for uuid, target in targets.items()})
        after = self._bystanders()
        if changed := [name for name in before | after if before.get(name) != after.get(name)]:
            raise LabError(f"other services were restarted, added or removed: {', '.join(changed)}")

    def _starts(self) -> dict[str, tuple[str, str, str]]:
        return {name: (c["Id"], c["State"]["StartedAt"], c["State"]["Status"]) for name, c in self.running.containers().items()}

    def _bystanders(self) -> dict[str, tuple[str, str]]:
        """A setup job may still end by itself, so the status is left out."""
        project = self.running.project
        return {name: start[:2] for name, start in self._starts().items()
                if name not in project.nodes and "dashboard" not in project.services.get(name, {}).get("image", "")}

    def _state(self) -> object:
        files = {path: path.read_bytes() for path in self.running.project.directory.iterdir() if path.is_file()}
        return files, {name: start for name, start in self._starts().items() if name in self.running.project.nodes}

    def _upgrade(self, cluster: Cluster) -> str:
        """Returns the version that the cluster must run now; empty if Drover has said why it stopped earlier."""
        newest = self.running.project.newest
        command = [str(self.programs / "drover"), "upgrade", ".", "--to", "latest" if newest else NEW, "--yes", "--accept-downtime"]
        if cluster.nodes[0].call("GET", "/", signed_in=False) is None:
            password = hosts.folder(self.running.host) / "password"
            write_file(password, cluster.nodes[0].password + "\n", mode=0o600)
            command += ["--user", "admin", "--password-file", str(password)]
        limits: list[str] = []
        for _ in range(MOST_ATTEMPTS):
            before = self._state()
            # As with sudo, the variables of the owner's shell do not reach Drover.
            done = self.running.type(command, local.variables(self.running.host))
            output = done.stdout + done.stderr
            self.trials += trial_results(output)
            limits += re.findall(r"is held back: (\w+ (?:\S+ )?does not support \d+\.\w+)", " ".join(output.split()))
            if done.returncode == 0:
                self.limits += limits
                return "" if limits else NEWEST if newest else NEW
            if done.returncode == REFUSED and self._state() != before:
                raise LabError("a refusal changed files or containers")
            options = self._follow(output, cluster, command) if done.returncode == HALFWAY or self._state() == before else None
            if options is None:
                break
            if newest and "--image" in options:  # a range cannot be combined with one image
                command[command.index("--to") + 1] = split_image(options[1])[1]
            command += options
            self.options += options[:1]
        blocks = re.findall(r"first (\(P\d+\): .*)", output) or re.findall(r"^ *block +(.*\n.*)", output, re.MULTILINE)
        blocks = blocks or re.findall(r"the trial start failed.*", output) or output.strip().splitlines()[-1:]
        reason = "; ".join(" ".join(block.split()) for block in blocks)
        if not newest or done.returncode not in (REFUSED, HALFWAY):
            raise LabError(f"exit status {done.returncode}: {reason}")
        self.needs.append(reason)
        return ""

    def _follow(self, output: str, cluster: Cluster, command: list[str]) -> list[str] | None:
        """Does what the output says. Returns the options to add, or None if it says nothing that can be typed."""
        running, project = self.running, self.running.project
        service = cluster.nodes[0].service
        if (choice := re.search(rf"--cluster (\S+) .* {re.escape(service)}[,)]", output)) and "--cluster" not in command:
            return ["--cluster", choice[1]]
        if "add --move-data" in output and "--move-data" not in command:
            return ["--move-data"]
        if reindex := re.search(r"first \(P9\): .*?(index reindex [^;\n]*)", output):
            if running.type([command[0], "--local", *shlex.split(reindex[1]), "--yes"], local.variables(running.host)).returncode:
                raise LabError(f"the printed command failed: {reindex[1]}")
            return self._done("reindexed the old indexes")
        if unset := re.search(r"(\w+) is not set in the agent's Compose environment; add it to (\S+?),? ", output):
            with Path(unset[2]).open("a") as file:
                file.write(f"{unset[1]}={project.shell.pop(unset[1])}\n")
            return self._done(f"moved {unset[1]} from the shell to .env")
        if "--from-files" in output and "--from-files" not in command and "build" in project.services[service]:
            if keep := re.search(r"docker tag \S+ \S+", output):
                running.must(keep[0].split())
            self._name_new_version()
            running.must(project.compose("build", service))
            return [*self._done("built the new image"), "--from-files"]
        if (image := re.search(r"--image (\S+:(?:TAG|\S+@sha256:\w{64}))", output)) and "--image" not in command:
            return ["--image", self._image(image[1], service, "sha256:…" in output)]
        if mount := re.search(r"remove the mount at (\S+) from the Compose file", output):
            project.replace(rf"(?m)^ +- .*:{re.escape(mount[1])}\b.*\n", "")
            return self._done(f"removed the mount at {mount[1]}")
        return None

    def _done(self, remedy: str) -> list[str]:
        self.remedies.append(remedy)
        return []

    def _image(self, printed: str, service: str, with_digest: bool) -> str:
        """Fills in what only the owner knows: the vendor's next tag."""
        if not printed.endswith(":TAG"):
            return printed
        image = printed.removesuffix("TAG") + stand_ins.next_tag(split_image(self.running.project.services[service]["image"])[1])
        return f"{image}@{stand_ins.digest_of(image)}" if with_digest else image

    def _name_new_version(self) -> None:
        project = self.running.project
        pattern = rf"(?<={OFFICIAL}:){OLD[0]}(?![\w.])|{re.escape(OLD)}"
        project.replace(pattern, NEW)
        for dockerfile in project.root.rglob("Dockerfile*"):
            dockerfile.write_text(re.sub(pattern, NEW, dockerfile.read_text()))
