"""Runs the one command on a project, and does what a refusal says."""

import itertools
import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path

from .. import hosts, local, terminal
from ..shell import LabError, write_file
from . import stand_ins
from .project import NEW, OFFICIAL, OLD, split_image
from .running import Cluster, Running

REFUSED = 2
TRIAL_RESULTS = {"✔": "started", "✖": "failed", "!": "inconclusive"}
MOST_ATTEMPTS = 5


@dataclass
class Upgrade:
    running: Running
    programs: Path
    options: list[str] = field(default_factory=list)  # those that refusals asked for
    remedies: list[str] = field(default_factory=list)  # what had to be done by hand
    trials: list[str] = field(default_factory=list)  # the result of each trial start

    def run(self) -> None:
        clusters = self.running.clusters()
        before = self._bystanders()
        for cluster in clusters:
            self._upgrade(cluster)
        self.running.verify({cluster.uuid for cluster in clusters})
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

    def _upgrade(self, cluster: Cluster) -> None:
        command = [str(self.programs / "drover"), "upgrade", ".", "--to", NEW, "--yes", "--accept-downtime"]
        if cluster.nodes[0].call("GET", "/", signed_in=False) is None:
            password = hosts.folder(self.running.host) / "password"
            write_file(password, cluster.nodes[0].password + "\n", mode=0o600)
            command += ["--user", "admin", "--password-file", str(password)]
        for _ in range(MOST_ATTEMPTS):
            before = self._state()
            # As with sudo, the variables of the owner's shell do not reach Drover.
            done = self.running.type(command, local.variables(self.running.host))
            output = done.stdout + done.stderr
            self.trials += [TRIAL_RESULTS[sign] for sign in re.findall(r"^  (.) Trial start of ", output, re.MULTILINE)]
            if done.returncode == 0:
                return
            if done.returncode == REFUSED and self._state() != before:
                raise LabError("a refusal changed files or containers")
            options = self._follow(output, cluster, command) if self._state() == before else None
            if options is None:
                break
            command += options
            self.options += options[:1]
        blocks = re.findall(r"^ *block +(.*\n.*)", output, re.MULTILINE) or output.strip().splitlines()[-1:]
        raise LabError(f"exit status {done.returncode}: {'; '.join(' '.join(block.split()) for block in blocks)}")

    def _follow(self, output: str, cluster: Cluster, command: list[str]) -> list[str] | None:
        """Does what the output says. Returns the options to add, or None if it says nothing that can be typed."""
        running, project = self.running, self.running.project
        service = cluster.nodes[0].service
        if (choice := re.search(rf"--cluster (\S+) .* {re.escape(service)}[,)]", output)) and "--cluster" not in command:
            return ["--cluster", choice[1]]
        if script := terminal.printed_script(output) if re.search(r"block +P15", output) else "":
            done = terminal.paste(running.host, script, Path("/"), project.shell)
            running.log += done.stdout + done.stderr
            if done.returncode:
                raise LabError(f"the printed script failed: {done.stderr.strip().splitlines()[-1]}")
            if "add that file with -f" in output:
                files = [path for option, path in itertools.pairwise(shlex.split(script.splitlines()[-2])) if option == "-f"]
                project.options += [word for path in (files[-1:] if "-f" in project.options else files) for word in ("-f", path)]
            running.clusters()
            return self._done("pasted the script that moves the data")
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
