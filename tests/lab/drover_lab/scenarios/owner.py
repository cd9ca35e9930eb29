"""What the impatient owner does by hand, and what the nodes say about themselves. Never asks Drover."""

import re
import time
from dataclasses import replace

from .. import contents, faults, hosts, projects
from ..rest import Cluster
from ..shell import LabError, say, wait_until
from ..specs import Member
from .layouts import Project
from .ledger import Ledger
from .site import NAME, Site

# JVM options with which a node exits, or waits forever, before it opens its data.
FAULTS = {
    "break-node": " -XX:+NoSuchOption",
    "hang-node": " -XX:+UnlockDiagnosticVMOptions -XX:+PauseAtStartup -XX:PauseAtStartupFile=/tmp/paused",
}
VARIABLE = "      - EDITED_BY=owner\n"
BOOT_TIMEOUT = 180
DOCUMENTS = 5


class Owner:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.ledger = Ledger()
        self.fault = ""  # the key in FAULTS that the files have
        self._written = 0

    def act(self, action: str) -> None:
        old, new = self.site.scenario.versions
        match action:
            case "write":
                self.write()
            case "break-node" | "hang-node":
                self._edit(r"-Xmx\d+m", rf"\g<0>{FAULTS[action]}")
                self.fault = action
            case "edit-file":
                self._edit(rf"^    environment:\n(?!{VARIABLE})", rf"\g<0>{VARIABLE}")
            case "fix-file":
                self._edit("|".join(map(re.escape, FAULTS.values())), "")
                self.fault = ""
            case "restore-file":
                self.act("fix-file")
                self._edit(VARIABLE, "")
                self._set_tag(old)
            case "start-old":
                self.act("restore-file")
                self._start()
            case "start-new":
                self.act("fix-file")
                self._set_tag(new)
                self._start()
            case "add-node" | "add-unlisted-node":
                self._add_node()
            case "remove-node":
                self._remove_node()
            case _:
                raise LabError(f"the owner has no action {action}")

    def versions(self) -> dict[str, str | None]:
        """The version of each node that the owner runs; None if it does not answer."""
        return {member.name: _ask(member, "/").get("version", {}).get("number") for member in self.site.spec.members}

    def serves(self) -> bool:
        """Whether all nodes are in one cluster that has a cluster manager and is not red."""
        members = self.site.spec.members
        answers = (_ask(member, "/_cluster/health?local=true") for member in members)
        return all(a.get("discovered_master") and a["number_of_nodes"] == len(members) and a["status"] != "red" for a in answers)

    def write(self) -> int:
        """Writes until the first failure, and returns the number of acknowledged documents."""
        for count in range(DOCUMENTS):
            self._written += 1
            document = f"owner-{self._written}"
            try:
                self.site.client.call("PUT", f"/{contents.INDEX}/_doc/{document}?timeout=5s", {"n": self._written}, timeout=10)
            except LabError:
                return count
            self.ledger.acknowledge(document, time.time())
        return DOCUMENTS

    def check_documents(self) -> None:
        self.site.client.call("POST", f"/{contents.INDEX}/_refresh")
        hits = self.site.client.call("GET", f"/{contents.INDEX}/_search?size=10000&allow_partial_search_results=false")["hits"]["hits"]
        self.ledger.settle({hit["_id"] for hit in hits})

    def _edit(self, pattern: str, replacement: str) -> None:
        for project in self.site.projects:
            for path in (*project.directory.glob("*.yml"), *project.directory.glob(".env")):
                path.write_text(re.sub(pattern, replacement, path.read_text(), flags=re.MULTILINE))

    def _set_tag(self, tag: str) -> None:
        self._edit(rf"(/{self.site.spec.repository}:|{projects.VARIABLE}=)\d[\d.]*", rf"\g<1>{tag}")

    def _start(self) -> None:
        """Compose may collide with Drover, and the old version fails on data that the new one has opened."""
        for project in self.site.projects:
            hosts.compose(project.host, NAME, "up", "-d", "--timeout", "10", "opensearch", check=False)
        wait_until("the nodes that the owner started", lambda: self.serves() or not all(map(_runs, self.site.projects)), BOOT_TIMEOUT, 1)

    def _add_node(self) -> None:
        """Copies the settings of the other nodes, with the oldest version among them."""
        spec, host = self.site.spec, self.site.scenario.spare_host
        if not self.serves() or host in spec.hosts:
            return say("the owner cannot add a node now")
        version = min(filter(None, self.versions().values()), key=lambda text: [int(part) for part in text.split(".")])
        bootstrap = re.findall(r"cluster\.initial_.*", (self.site.projects[0].directory / "docker-compose.yml").read_text())[0]
        spec.members.append(replace(spec.members[0], name=f"os-{len(self.site.scenario.hosts) + 1}", host=host))
        project = Project(spec, host)
        self.site.projects.append(project)
        project.directory.mkdir()
        for name, text in projects.files(replace(spec, version=version), host).items():
            (project.directory / name).write_text(re.sub(r"cluster\.initial_.*", bootstrap, text))
        self.site.start(project)
        wait_until("the added node", self.serves, BOOT_TIMEOUT, 1)
        contents.settle(self.site.client)

    def _remove_node(self) -> None:
        """Decommissions the last node as the manual says, if every shard has a copy elsewhere."""
        spec, client = self.site.spec, self.site.client
        name = spec.members[-1].name
        shards = client.call("GET", "/_cat/shards?format=json") if self.serves() else []
        elsewhere = {(shard["index"], shard["shard"]) for shard in shards if shard["state"] == "STARTED" and shard["node"] != name}
        if not shards or any((shard["index"], shard["shard"]) not in elsewhere for shard in shards):
            return say("the owner cannot remove a node now")
        client.call("POST", f"/_cluster/voting_config_exclusions?node_names={name}")
        spec.members.pop()
        hosts.compose(self.site.projects.pop().host, NAME, "down", "--volumes")
        self._edit(r"(cluster\.initial_\w+=).*", rf"\g<1>{','.join(member.name for member in spec.members)}")
        wait_until("the remaining nodes", self.serves, BOOT_TIMEOUT, 1)
        self.site.client.call("DELETE", "/_cluster/voting_config_exclusions")
        self.site.client.call("PUT", f"/{contents.INDEX}/_settings", {"number_of_replicas": min(1, len(spec.members) - 1)})
        contents.settle(self.site.client)


def _ask(member: Member, path: str) -> dict:
    try:
        return dict(Cluster([member.endpoint]).call("GET", path, timeout=10))
    except LabError:
        return {}


def _runs(project: Project) -> bool:
    return not faults.has_failed(project.host, project.container)
