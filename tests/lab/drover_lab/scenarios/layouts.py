"""Compose layouts: edits to the lab's usual project, made before its first start."""

import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from .. import images, projects
from ..specs import Spec

HOME = "/usr/share/opensearch"
DATA_MOUNT = f"- data:{HOME}/data"


@dataclass(frozen=True)
class Project:
    """The Compose project on one host. It has one node."""

    spec: Spec
    host: str
    processes: list[subprocess.Popen[bytes]] = field(default_factory=list)  # started for it, each in its own session

    @property
    def directory(self) -> Path:
        return self.spec.folder(self.host)

    @property
    def container(self) -> str:
        return f"{self.spec.name}-{self.spec.on(self.host)[0].name}"

    def edit(self, pattern: str, replacement: str) -> None:
        """Replaces the first match in the Compose file."""
        path = self.directory / "docker-compose.yml"
        text, count = re.subn(pattern, replacement, path.read_text(), count=1, flags=re.MULTILINE)
        assert count, f"{path} has no {pattern}"
        path.write_text(text)

    def add_keys(self, *lines: str) -> None:
        """Adds keys to the node's service."""
        self.edit("^(?=    container_name:)", "".join(f"    {line}\n" for line in lines))

    def add_service(self, name: str, image: str) -> None:
        self.edit("^(?=volumes:)", f"  {name}:\n    image: {image}\n    entrypoint: [sleep, infinity]\n    stop_signal: SIGKILL\n")

    def make_data_directory(self, name: str) -> None:
        (self.directory / name).mkdir(parents=True)
        os.chown(self.directory / name, projects.NODE_USER, projects.NODE_USER)


@dataclass(frozen=True)
class Variation:
    """A layout or a manual change."""

    apply: Callable[[Project], object]
    hazard: bool = False  # a correct Drover may refuse the cluster because of it
    needs: str = ""  # a trait that the scenario must have (generator.Scenario.traits)


def _bind_mount(project: Project) -> None:
    project.make_data_directory("data")
    project.edit(DATA_MOUNT, f"- ./data:{HOME}/data")


def _bind_volume(project: Project) -> None:
    project.make_data_directory("data")
    project.edit("^  data: {}", f"  data: {{driver_opts: {{type: none, o: bind, device: {project.directory}/data}}}}")


def _release_link(project: Project) -> None:
    for release in ("1", "2"):
        project.make_data_directory(f"releases/{release}/data")
    (project.directory / "current").symlink_to("releases/1")
    project.edit(DATA_MOUNT, f"- ./current/data:{HOME}/data")


def _versioned_volume(project: Project) -> None:
    project.edit("^  data: {}", f'  data: {{name: "{project.spec.name}-data-${{{projects.VARIABLE}}}"}}')


def _env_file(project: Project) -> None:
    (project.directory / "node.env").write_text("TEAM=search\n")
    project.add_keys("env_file: node.env")


def _mounted_config(project: Project) -> None:
    (project.directory / "synonyms.txt").write_text("sofa, couch\n")
    project.edit("^    volumes:\n", rf"\g<0>      - ./synonyms.txt:{HOME}/config/synonyms.txt:ro\n")


def _second_network(project: Project) -> None:
    project.add_keys("networks: {default: {}, backend: {aliases: [search]}}")
    project.edit("^(?=services:)", "networks: {backend: {}}\n")


def _many_options(project: Project) -> None:
    project.add_keys(
        "mem_limit: 2g",
        "cap_drop: [NET_RAW]",
        "labels: {team: search}",
        "extra_hosts: ['mail.lab:127.0.0.1']",
        "logging: {driver: json-file, options: {max-size: 10m}}",
        "healthcheck: {test: [CMD, 'true'], interval: 10s}",
        "tmpfs: [/scratch]",
        "stop_grace_period: 1m",
    )


STORAGE = {
    "named-volume": Variation(lambda _: None),
    "bind-mount": Variation(_bind_mount),
    "bind-volume": Variation(_bind_volume),
    "release-link": Variation(_release_link),
    "anonymous-volume": Variation(lambda p: p.edit(DATA_MOUNT, f"- {HOME}/data"), hazard=True),
    "no-volume": Variation(lambda p: p.edit(f"^ +{DATA_MOUNT}.*\n", ""), hazard=True),
    "versioned-volume": Variation(_versioned_volume, hazard=True, needs="env"),
}
OPTIONS = {
    "application": Variation(lambda p: p.add_service("application", images.reference(p.spec.version, "application"))),
    "env-file": Variation(_env_file),
    "mounted-config": Variation(_mounted_config),
    "second-network": Variation(_second_network),
    "many-options": Variation(_many_options),
    "private-file": Variation(lambda p: (p.directory / "docker-compose.yml").chmod(0o640)),
    "single-node-discovery": Variation(lambda p: p.edit(r"cluster\.initial_.*", "discovery.type=single-node"), needs="one-node"),
    "ephemeral-port": Variation(lambda p: p.edit(r':\d+:9200"', '::9200"'), hazard=True, needs="one-node"),
    # This service is never started.
    "shared-variable": Variation(
        lambda p: p.add_service("billing", images.reference(f"${{{projects.VARIABLE}}}", "billing")), hazard=True, needs="env"
    ),
}
