"""A project on a host: started as its owner would, and observed through Docker and OpenSearch, never through Drover."""

import base64
import http.client
import json
import shlex
import ssl
import subprocess
from dataclasses import dataclass
from typing import Any

from .. import distribution, faults, hosts, images, terminal
from ..shell import LabError, wait_until
from . import stand_ins
from .project import DOCKER_BRIDGE, NEW, NEWEST, OLD, Project

INDEX = "walk"
DOCUMENTS = {str(n): {"n": n} for n in range(200)}
PATIENCE = 400
BASES = [images.reference(version, distribution.REPOSITORY) for version in (OLD, NEW)]
NEWEST_BASES = [images.reference(*base) for base in ((NEWEST, distribution.REPOSITORY), *stand_ins.OTHER_BASES.items())]


@dataclass(frozen=True)
class Node:
    """A node's REST interface at its container's address. The calling thread must be in the host's network namespace."""

    service: str
    address: str
    port: int
    https: bool
    password: str

    def call(self, method: str, path: str, body: str | None = None, signed_in: bool = True) -> Any:
        """The answer; None unless it is a success."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection = (http.client.HTTPSConnection(self.address, self.port, timeout=60, context=context) if self.https
                      else http.client.HTTPConnection(self.address, self.port, timeout=60))
        login = {"Authorization": "Basic " + base64.b64encode(f"admin:{self.password}".encode()).decode()}
        try:
            connection.request(method, path, body, {"Content-Type": "application/json"} | (login if signed_in else {}))
            answer = connection.getresponse()
            return json.load(answer) if answer.status < 300 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()


@dataclass(frozen=True)
class Cluster:
    name: str
    uuid: str
    nodes: list[Node]


def version_of(node: Node) -> str:
    """GET / says 7.10.2 if the project asks for compatibility."""
    return str(next(iter(node.call("GET", "/_nodes/_local/os")["nodes"].values()))["version"])


def clear(host: str, newest: bool) -> None:
    """Removes all containers, volumes, networks and images, except the layers that all nodes share."""
    for listing, removal in ((["ps", "-aq"], ["rm", "-fv"]), (["volume", "ls", "-q"], ["volume", "rm"])):
        if found := hosts.docker(host, *listing).split():
            hosts.docker(host, *removal, *found)
    hosts.docker(host, "network", "prune", "-f")
    bases = BASES + NEWEST_BASES if newest else BASES
    found = [line.split() for line in hosts.docker(host, "images", "--format", "{{.Repository}}:{{.Tag}} {{.ID}}").splitlines()]
    if others := [image if "<none>" in name else name for name, image in found if name not in bases]:
        hosts.docker(host, "rmi", "-f", *others, check=False)
    for base in set(bases) - {name for name, _ in found}:
        hosts.docker(host, "pull", "-q", base)


class Running:
    def __init__(self, project: Project, host: str) -> None:
        self.project = project
        self.host = host
        self.log = ""

    def type(self, argv: list[str], variables: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a command in the project's directory; in the owner's shell, unless it has `variables` of its own."""
        done = terminal.execute(self.host, argv, self.project.directory, self.project.shell if variables is None else variables)
        self.log += f"$ {shlex.join(argv)}\n{done.stdout}{done.stderr}exit status {done.returncode}\n"
        return done

    def must(self, argv: list[str]) -> None:
        if (done := self.type(argv)).returncode:
            raise LabError(f"{' '.join(argv[:2])}: {(done.stdout + done.stderr).strip().splitlines()[-1]}")

    def start(self) -> None:
        project = self.project
        project.read(self.host)
        stand_ins.supply_files(project)
        for kind in ("network", "volume"):
            for entry in project.config.get(f"{kind}s", {}).values():
                if entry.get("external"):
                    self.must(["docker", kind, "create", entry["name"]])
        for name, service in project.services.items():
            if "build" in service and name in project.nodes:
                self.must(project.compose("build", name))
            elif "build" in service:
                self.must(["docker", "pull", "-q", stand_ins.IDLE_IMAGE])
                self.must(["docker", "tag", stand_ins.IDLE_IMAGE, service.get("image", f"{project.config['name']}-{name}")])
        self.must(project.compose("up", "-d", "--no-build", "--quiet-pull"))

    def containers(self) -> dict[str, dict[str, Any]]:
        """The output of `docker inspect` for one container of each service."""
        ids = hosts.docker(self.host, "ps", "-aq").split()
        found = json.loads(hosts.docker(self.host, "inspect", *ids)) if ids else []
        # Such a container never runs, and keeps a built image for the rollback.
        found = [c for c in found if "drover.backup" not in c["Config"]["Labels"]]
        return {c["Config"]["Labels"].get("com.docker.compose.service", c["Name"]): c for c in sorted(found, key=lambda c: c["Name"])}

    def has_data_on_volumes(self) -> bool:
        containers = self.containers()
        return all(
            any(f"{path}/".startswith(mount["Destination"].rstrip("/") + "/") for mount in containers[node.service]["Mounts"])
            for cluster in self.clusters()
            for node in cluster.nodes
            for stats in node.call("GET", "/_nodes/_local/stats/fs")["nodes"].values()
            for path in (entry["path"] for entry in stats["fs"]["data"])
        )

    def clusters(self) -> list[Cluster]:
        """Waits until every node is in a cluster that is at least yellow and at rest."""
        found: dict[str, Cluster] = {}

        def complete() -> bool:
            found.clear()
            containers, sizes = self.containers(), {}
            for service in self.project.nodes:
                state = containers[service]["State"]
                hangs = faults.hangs(self.host, containers[service]["Id"])
                if hangs or state["Status"] == "exited" or containers[service]["RestartCount"] > 1:
                    self.type(["docker", "logs", "--tail", "40", containers[service]["Id"]])
                    raise LabError(f"{service} hangs after a fatal error" if hangs else f"{service} exited with {state['ExitCode']}")
                node = _find_node(service, containers[service])
                path = "/_cluster/health?wait_for_status=yellow&wait_for_no_initializing_shards=true&timeout=2s"
                if not node or not (health := node.call("GET", path)) or not (root := node.call("GET", "/")):
                    return False
                found.setdefault(root["cluster_uuid"], Cluster(root["cluster_name"], root["cluster_uuid"], [])).nodes.append(node)
                sizes[root["cluster_uuid"]] = health["number_of_nodes"]
            return bool(sum(sizes.values()) == len(self.project.nodes))

        wait_until("the nodes to form clusters", complete, PATIENCE, every=2)
        return list(found.values())

    def fill(self) -> None:
        lines = "".join(f'{{"index":{{"_id":"{key}"}}}}\n{json.dumps(body)}\n' for key, body in DOCUMENTS.items())
        for cluster in self.clusters():
            node = cluster.nodes[0]
            node.call("PUT", f"/{INDEX}", '{"settings": {"number_of_shards": 2, "auto_expand_replicas": "0-1"}}')
            if (node.call("POST", f"/{INDEX}/_bulk", lines) or {"errors": True})["errors"]:
                raise LabError(f"{cluster.name} did not take the documents")

    def verify(self, targets: dict[str, str]) -> None:
        """The clusters with these UUIDs run these versions with all documents, and the owner's next `up` would keep it so."""
        clusters, containers = self.clusters(), self.containers()
        if {cluster.uuid for cluster in clusters} != set(targets):
            raise LabError("a cluster has another UUID")
        self.project.read(self.host)
        for node, target in ((node, targets[cluster.uuid]) for cluster in clusters for node in cluster.nodes):
            if (version := version_of(node)) != target:
                raise LabError(f"{node.service} runs {version}, not {target}")
            node.call("POST", f"/{INDEX}/_refresh")
            hits = (node.call("GET", f"/{INDEX}/_search?size=1000") or {"hits": {"hits": []}})["hits"]["hits"]
            if {hit["_id"]: hit["_source"] for hit in hits} != DOCUMENTS:
                raise LabError(f"{node.service} finds {len(hits)} of {len(DOCUMENTS)} documents")
            runs = containers[node.service]["Config"]["Image"]
            if (named := self.project.services[node.service].get("image", runs)) != runs:
                raise LabError(f"{node.service} runs {runs}, but its owner's next `up` would start {named}")


def _find_node(service: str, container: dict[str, Any]) -> Node | None:
    environment = dict(entry.split("=", 1) for entry in container["Config"]["Env"] if "=" in entry)
    addresses = [network["IPAddress"] for network in container["NetworkSettings"]["Networks"].values() if network["IPAddress"]]
    ports = {int(port.split("/")[0]) for port in container["Config"]["ExposedPorts"] if port.startswith("92")}
    password = environment.get("OPENSEARCH_INITIAL_ADMIN_PASSWORD") or "admin"
    # Plain HTTP last: a TLS port logs a stack trace for it.
    nodes = (Node(service, addresses[0] if addresses else DOCKER_BRIDGE, port, https, password)
             for port in sorted(ports | {int(environment.get("http.port", 9200))}) for https in (True, False))
    return next((node for node in nodes if node.call("GET", "/")), None)
