"""Dumps cluster, containers and files as flat facts, from OpenSearch, Docker and the file system. Never asks Drover."""

import hashlib
import json
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from .. import hosts
from ..rest import Cluster
from ..shell import LabError
from .layouts import HOME, Project


class Key(NamedTuple):
    kind: str
    name: str
    field: str = ""
    host: str = ""


Dump = dict[Key, Any]
Facts = Iterator[tuple[Key, Any]]
# Indexes that OpenSearch writes by itself.
OWN_INDEXES = ("security-auditlog-", ".tasks")
SCRATCH = ("/tmp/", f"{HOME}/logs/", f"{HOME}/data/", f"{HOME}/.cache/")


def flatten(key: Key, value: Any) -> Facts:
    """One fact for the object's existence, and one for each leaf."""
    if not isinstance(value, dict):
        yield key, value
        return
    if not key.field:
        yield key, "present"
    for name, child in value.items():
        yield from flatten(key._replace(field=f"{key.field}.{name}" if key.field else name), child)


def cluster(client: Cluster) -> Facts:
    """All cluster metadata, whatever its kind, and every document."""
    metadata = client.call("GET", "/_cluster/state/metadata")["metadata"]
    indexes = {name: body for name, body in metadata.pop("indices").items() if not name.startswith(OWN_INDEXES)}
    yield Key("cluster", "voting exclusions"), metadata.pop("cluster_coordination")["voting_config_exclusions"]
    yield Key("cluster", "red"), client.call("GET", "/_cluster/health")["status"] == "red"
    for kind, section in metadata.items():
        if isinstance(section, dict) and kind != "index-graveyard":
            for name, body in _objects(kind, section).items():
                yield from flatten(Key(kind, name), body)
    for scope, values in client.call("GET", "/_cluster/settings?flat_settings=true").items():
        yield from ((Key("setting", name, scope), value) for name, value in values.items())
    for name, body in indexes.items():
        yield from flatten(Key("index", name), {part: body[part] for part in ("state", "settings", "mappings")})
        if body["state"] == "open":
            yield from _documents(client, name, refresh=body["settings"]["index"].get("refresh_interval") != "-1")
    for name, body in client.call("GET", "/_alias?expand_wildcards=all").items():
        yield from ((Key("alias", alias, name), value) for alias, value in body["aliases"].items())
    for repository in metadata.get("repositories", {}):
        for snapshot in client.call("GET", f"/_snapshot/{repository}/nightly-*?ignore_unavailable")["snapshots"]:
            yield Key("snapshot", repository, snapshot["snapshot"]), snapshot["state"]
    for node in client.call("GET", "/_nodes/plugins")["nodes"].values():
        yield Key("version", node["name"]), node["version"]
        yield from ((Key("plugin", plugin["name"], node["name"]), "present") for plugin in node["plugins"])


def security(client: Cluster) -> Facts:
    """The security configuration; its index hides its documents from searches."""
    for kind in ("internalusers", "roles", "rolesmapping"):
        for name, body in client.call("GET", f"/_plugins/_security/api/{kind}").items():
            if not body.get("static"):
                yield Key(kind, name), body


def _objects(kind: str, section: dict[str, Any]) -> dict[str, Any]:
    if isinstance(section.get("pipeline"), list):
        return {pipeline["id"]: pipeline for pipeline in section["pipeline"]}
    return dict(section.get(kind, section))


def _documents(client: Cluster, index: str, refresh: bool) -> Facts:
    if not refresh:  # a refresh or a real-time get would make the index an ordinary one before Drover sees it
        shards = client.call("GET", f"/{index}/_stats/docs?level=shards")["indices"][index]["shards"]
        yield Key("document", index, "last sequence number"), min(copy["seq_no"]["max_seq_no"] for copy in shards["0"])
        return
    client.call("POST", f"/{index}/_refresh")
    hits = client.call("GET", f"/{index}/_search?size=10000&allow_partial_search_results=false")["hits"]
    if hits["total"]["relation"] != "eq":
        raise LabError(f"index {index} has more documents than a dump can hold; lower the load")
    yield from ((Key("document", index, hit["_id"]), hit["_source"]) for hit in hits["hits"])


def containers(project: Project) -> Facts:
    """Every container of the project: configuration, networks, mounts and writable layer."""
    host = project.host
    ids = hosts.docker(host, "ps", "-aq", "--filter", f"label=com.docker.compose.project={project.spec.name}").split()
    for found in json.loads(hosts.docker(host, "inspect", *ids)) if ids else []:
        yield from container(host, found)
        if not found["State"]["Running"]:
            continue
        root = f"/proc/{found['State']['Pid']}/root"
        for target in (mount["Destination"] for mount in found["Mounts"] if mount["Type"] != "tmpfs"):
            yield Key("mount", target, "inode", host), os.stat(root + target).st_ino
        for path in (line[2:] for line in hosts.docker(host, "diff", found["Id"]).splitlines()):
            if not path.startswith(SCRATCH) and Path(root + path).is_file():
                yield Key("layer", path, "", host), _fingerprint(Path(root + path))
    for volume in hosts.docker(host, "volume", "ls", "-q", "--filter", f"name=^{project.spec.name}[-_]").split():
        yield Key("volume", volume, "", host), "present"


def container(host: str, found: dict[str, Any]) -> Facts:
    """The facts in the output of `docker inspect`."""
    config = found["Config"] | found["HostConfig"]
    service = config["Labels"]["com.docker.compose.service"]
    yield Key("service", service, "", host), found["State"]["Status"]
    yield Key("started", service, "", host), found["State"]["StartedAt"]
    for name, _, value in (entry.partition("=") for entry in config.pop("Env")):
        yield Key("variable", name, service, host), value
    for name, value in config.items():
        if value:
            yield from flatten(Key("option", name, service, host), value)
    for name, network in found["NetworkSettings"]["Networks"].items():
        yield Key("network", name, service, host), sorted(set(network["Aliases"] or []) - {found["Id"][:12]})
    for mount in found["Mounts"]:
        yield Key("mount", mount["Destination"], service, host), [mount["Source"], mount["RW"]]


def _fingerprint(path: Path) -> object:
    """Leaves out what is random in a new container: the keystore's seed and the salt of password hashes."""
    if path.name == "opensearch.keystore":
        return f"{path.stat().st_size} bytes"
    return hashlib.sha256(re.sub(rb"\$2[ay]\$\d\d\$.{53}", b"", path.read_bytes())).hexdigest()[:12]


def files(project: Project) -> Facts:
    """The files in the project directory, line by line."""
    for path in sorted(project.directory.iterdir()):
        key, status = Key("file", path.name, "", project.host), path.lstat()
        yield key, f"{status.st_mode:o} {status.st_uid}:{status.st_gid} {path.readlink() if path.is_symlink() else ''}"
        if path.is_file():
            for number, line in enumerate(path.read_bytes().splitlines(keepends=True), 1):
                yield key._replace(field=f"line {number}"), line.decode(errors="backslashreplace")


def images(project: Project) -> Facts:
    """The image that `compose up` would use for each service, running or not."""
    text = hosts.compose(project.host, project.spec.name, "config").stdout
    for service, image in re.findall(r"^  (\S+):\n(?:    .*\n)*?    image: (\S+)", text, re.MULTILINE):
        yield Key("image", service, "", project.host), image
