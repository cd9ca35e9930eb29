"""The cluster of a scenario on the lab's hosts: creating, dumping and removing it."""

import os
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from pathlib import Path

from .. import (
    base_image,
    clusters,
    contents,
    distribution,
    drover,
    faults,
    hosts,
    images,
    load,
    local,
    projects,
    registry,
    secured,
    settings,
    specs,
)
from ..rest import Cluster
from ..shell import exclusive, run, wait_until
from . import dump, engine_events
from .generator import VARIATIONS, Scenario
from .layouts import Project
from .oracle import REBUILT, REBUILT_VARIABLE

NAME = "scenario"
BUILT = f"{NAME}-opensearch"


class Site:
    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        repository = distribution.REPOSITORY if scenario.secured else "opensearch"
        heap = "256m" if scenario.impatient else "512m"
        self.spec = specs.plan(NAME, scenario.versions[0], list(scenario.hosts), 1, heap, scenario.style, None, repository)
        self.projects = [Project(self.spec, host) for host in scenario.hosts]
        self.delivered = scenario.versions[0]  # the tag that the owner last put in the files
        self._images: dict[str, dump.Dump] = {}

    @property
    def client(self) -> Cluster:
        return self.spec.client

    def create(self) -> None:
        """Starts and fills the cluster, then applies the drift."""
        with exclusive():
            (distribution if self.scenario.secured else images).ensure(self.scenario.versions)
        if "application" in self.scenario.layout:
            registry.tag(base_image.tag(), "application", self.spec.version, source="base")
        if self.scenario.mode == "same-version":
            registry.tag(self.spec.version, self.spec.repository, REBUILT, f"{REBUILT_VARIABLE}=1", source=self.spec.repository)
        specs.save(self.spec)
        projects.write(self.spec)
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.start, self.projects))
        self._follow_port()
        specs.save(self.spec)
        clusters.finish_start(self.spec)
        contents.fill(self.client, self.scenario.contents)
        for name in self.scenario.drift:
            VARIATIONS[name].apply(self.projects[0])

    def start(self, project: Project) -> None:
        project.edit(r"-Xmx\d+m", r"\g<0> -XX:MetaspaceSize=256m")  # avoids full collections during a boot
        for name in self.scenario.layout:
            VARIATIONS[name].apply(project)
        if self.scenario.mode == "build":
            (project.directory / "Dockerfile").write_text("ARG BASE\nFROM ${BASE}\nLABEL purpose=plugins\n")
            project.edit(r"image: (\S+/opensearch\S+)", rf"image: {BUILT}\n    build: {{context: ., args: {{BASE: '\1'}}}}")
            hosts.compose(project.host, NAME, "build", "opensearch")
        hosts.compose(project.host, NAME, "up", "-d", "opensearch", *({"application"} & set(self.scenario.layout)))

    def deliver(self, tag: str, build: bool = True) -> None:
        """Makes the files name the tag, as git or Ansible would, and builds the image if the project does."""
        if tag == self.delivered:
            return
        for project in self.projects:
            for path in (*project.directory.glob("*.yml"), *project.directory.glob(".env")):
                pattern = rf"(/{self.spec.repository}:|{projects.VARIABLE}=){re.escape(self.delivered)}"
                path.write_text(re.sub(pattern, rf"\g<1>{tag}", path.read_text()))
            if build and self.scenario.mode == "build":
                running = hosts.docker(project.host, "inspect", "--format", "{{.Image}}", project.container).strip()
                hosts.docker(project.host, "tag", running, f"{BUILT}:previous")
                hosts.compose(project.host, NAME, "build", "opensearch")
        self.delivered = tag

    def break_nodes(self) -> None:
        """Does what `scenario.broken` says. A repair is expected to put the tag back."""
        how, too_old = self.scenario.broken, "1.3.20"
        for project in self.projects:
            began = time.time()
            hosts.compose(project.host, NAME, *(["rm", "-sf"] if how == "removed" else ["stop"]), "opensearch")
            # The Engine may log this event after the stop has returned.
            changes = partial(engine_events.changes_since, began, [project.host], NAME)
            wait_until("the die event", lambda changes=changes: any(": die " in change for change in changes()), 30)
        if how.startswith("tag"):
            self.deliver(too_old if how == "tag-set-back" else self.scenario.versions[1])
            self.delivered = self.scenario.versions[0]
        for project in self.projects if how == "tag-set-back" else []:
            with exclusive():
                images.ensure([too_old])
            hosts.compose(project.host, NAME, "up", "-d", "opensearch")
            wait_until("the node to fail", partial(faults.has_failed, project.host, project.container), 300, every=0.5)

    def write_policies(self) -> None:
        """Adds to the lab's host policy what the mode needs, and takes away what it must not need."""
        for host in self.scenario.hosts:
            text = drover.policy_path(host).read_text().replace("images: [", f"images: [{BUILT}, ")
            if self.scenario.mode == "agents" and "reach:" not in text:
                text += "reach: [9200]\n"
            if self.scenario.mode == "external":
                text = text.replace("verbs: all", "verbs: [PullImage, StopService, UpService, CopyVolume, RestoreVolume, SetAsideVolume]")
            drover.policy_path(host).write_text(text)

    def _follow_port(self) -> None:
        if "ephemeral-port" in self.scenario.layout:
            address = hosts.docker(self.projects[0].host, "port", self.projects[0].container, "9200")
            self.spec.members[0] = replace(self.spec.members[0], http_port=int(address.rsplit(":", 1)[1]))

    def write_cluster_file(self, rules: str) -> Path:
        """Names the owner's repository only, as `discover` does. Drover has just its role."""
        text = (settings.CLUSTERS / f"{NAME}.yaml").read_text()
        text = text.replace("type: fs, location: /snap", f"upgrade_folder: {self.scenario.upgrade_folder}")
        if self.scenario.mode in ("agents", "single-host"):
            text = re.sub("endpoints: .*", f"endpoints: {{via: agents, scheme: {self.spec.members[0].scheme}, port: 9200}}", text)
            text = re.sub("tls: .*", "tls: {trust: agent}", text)
        if self.scenario.mode == "external":
            text += "files: external\n"
        text = text.replace("rules: {", f"rules: {{{rules}, ")
        path = drover.HOME / f"{NAME}.yaml"
        path.write_text(text)
        return path

    def take_dump(self) -> dump.Dump:
        self._follow_port()
        contents.settle(self.client)
        facts = dict(dump.cluster(self.client))
        if self.scenario.secured:
            facts.update(dump.security(self.client))
        for project in self.projects:
            files = dict(dump.files(project))
            if repr(files) not in self._images:  # Compose is slow to start
                self._images[repr(files)] = dict(dump.images(project))
            facts |= files | self._images[repr(files)] | dict(dump.containers(project))
        return facts

    def stop_clients(self) -> None:
        """Ends the processes that the scenario started on the hosts, and the load client."""
        load.discard(NAME)
        for process in (process for project in self.projects for process in project.processes):
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()


def remove() -> None:
    """Removes the last scenario's cluster in any state, also what its Compose file no longer names."""
    load.discard(NAME)
    for host in hosts.names():
        directory = hosts.folder(host) / "projects" / NAME
        if not directory.exists():
            continue
        local.remove(host)
        for kind, listing, options in (("container", "-aq", ["-fv"]), ("volume", "-q", []), ("network", "-q", [])):
            match = f"label=com.docker.compose.project={NAME}" if kind == "container" else f"name=^{NAME}[-_]"
            if found := hosts.docker(host, kind, "ls", listing, "--filter", match).split():
                hosts.docker(host, kind, "rm", *options, *found)
        for repository in (BUILT, "drover-kept"):
            if found := hosts.docker(host, "images", "--format", "{{.Repository}}:{{.Tag}}", repository).split():
                hosts.docker(host, "rmi", *found, check=False)
        run(["rm", "-rf", "--one-file-system", directory])
    run(["rm", "-rf", "--one-file-system", settings.SNAPSHOTS / NAME, secured.folder(NAME)])
    specs.forget(NAME)
