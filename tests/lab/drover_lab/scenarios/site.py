"""The cluster of a scenario on the lab's hosts: creating, dumping and removing it."""

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from .. import base_image, clusters, contents, distribution, drover, hosts, images, load, projects, registry, secured, settings, specs
from ..rest import Cluster
from ..shell import exclusive, run
from . import dump
from .generator import VARIATIONS, Scenario
from .layouts import Project

NAME = "scenario"


class Site:
    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        repository = distribution.REPOSITORY if scenario.secured else "opensearch"
        self.spec = specs.plan(NAME, scenario.versions[0], list(scenario.hosts), 1, "512m", scenario.style, None, repository)
        self.projects = [Project(self.spec, host) for host in scenario.hosts]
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
        specs.save(self.spec)
        projects.write(self.spec)
        with ThreadPoolExecutor() as pool:
            list(pool.map(self._start, self.projects))
        self._follow_port()
        specs.save(self.spec)
        clusters.finish_start(self.spec)
        contents.fill(self.client, self.scenario.contents)
        for name in self.scenario.drift:
            VARIATIONS[name].apply(self.projects[0])

    def _start(self, project: Project) -> None:
        project.edit("-Xmx512m", r"\g<0> -XX:MetaspaceSize=256m")  # avoids full collections during a boot
        for name in self.scenario.layout:
            VARIATIONS[name].apply(project)
        hosts.compose(project.host, NAME, "up", "-d", "opensearch", *({"application"} & set(self.scenario.layout)))

    def _follow_port(self) -> None:
        if "ephemeral-port" in self.scenario.layout:
            address = hosts.docker(self.projects[0].host, "port", self.projects[0].container, "9200")
            self.spec.members[0] = replace(self.spec.members[0], http_port=int(address.rsplit(":", 1)[1]))

    def apply_cluster_file(self, approval: bool, admin: bool) -> None:
        """Names the owner's repository only, as `discover` does. Without `admin` Drover has just its role."""
        text = (settings.CLUSTERS / f"{NAME}.yaml").read_text()
        text = text.replace("type: fs, location: /snap", f"upgrade_folder: {self.scenario.upgrade_folder}")
        if admin:
            tls = secured.folder(NAME)
            text = text.replace("tls: {", f"tls: {{client_certificate: {tls}/admin.pem, client_key: {tls}/admin-key.pem, ")
        text += f"rules: {{join_timeout: 5m, recover_stall: 1m{', pause_after: [start]' if approval else ''}}}\n"
        path = drover.HOME / f"{NAME}.yaml"
        path.write_text(text)
        drover.cli("cluster", "apply", str(path))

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
        for kind, listing, options in (("container", "-aq", ["-fv"]), ("volume", "-q", []), ("network", "-q", [])):
            match = f"label=com.docker.compose.project={NAME}" if kind == "container" else f"name=^{NAME}[-_]"
            if found := hosts.docker(host, kind, "ls", listing, "--filter", match).split():
                hosts.docker(host, kind, "rm", *options, *found)
        run(["rm", "-rf", "--one-file-system", directory])
    run(["rm", "-rf", "--one-file-system", settings.SNAPSHOTS / NAME, secured.folder(NAME)])
    specs.forget(NAME)
