"""Images and files in place of those that the projects name.

Nodes are the lab's near-official image with another entrypoint. Everything else is a program that waits. The images are
written straight into the registry, once for all projects of a walk.
"""

import gzip
import hashlib
import io
import json
import os
import re
import tarfile
import zipfile
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

from .. import base_image, distribution, node_home, registry, secured, settings
from ..shell import run
from .project import FIRST, HOME, NEW, NEWEST, OFFICIAL, OLD, Project, Service
from .project import command_of, first_version, has_node_image, is_node, split_image

RECIPE = base_image.RECIPE / "walk"
NODE_HOME = "/usr/share/opensearch"
ENTRYPOINT = f"{NODE_HOME}/opensearch-docker-entrypoint.sh"
IDLE = "/usr/local/bin/idle"
IDLE_IMAGE = f"{settings.REGISTRY}/idle:latest"
START_NODE = f'#!/bin/sh\nexec {ENTRYPOINT} "$@"\n'.encode()
SUCCEED = b"#!/bin/sh\n"
# The versions that have no near-official image.
OTHER_BASES = {FIRST["1"]: registry.SOURCE, FIRST["3"]: secured.REPOSITORY}
# Path: contents, the target of a symbolic link, or None for a directory.
Layer = dict[str, bytes | str | None]


def next_tag(tag: str) -> str:
    """The tag under which a vendor with its own numbering has NEW."""
    return f"{tag}.1"


def digest_of(reference: str) -> str:
    return _digest(registry._call("GET", "{}/manifests/{}".format(*_in_registry(reference)), None, registry.MANIFEST))


def _in_registry(reference: str) -> tuple[str, str]:
    """Repository and tag in the lab's registry, which is also the mirror of Docker Hub."""
    name, tag, _ = split_image(reference)
    repository = re.sub(rf"^({settings.REGISTRY}|docker\.io)/", "", name)
    return repository if "/" in repository or name.startswith(settings.REGISTRY) else f"library/{repository}", tag


def publish(projects: list[Project]) -> None:
    """Pushes every image that the projects name, and the next version of nodes and Dashboards."""
    services = [service for project in projects for service in project.services.values()]
    idle = _Image(_idle_layer(services), {"Cmd": [IDLE], "Env": ["PATH=/usr/local/bin", f"STAND_IN_JOBS={_jobs(projects)}"]})
    layer = _node_layer([service for service in services if has_node_image(service)])
    versions = {OLD, NEW}
    if any(project.newest for project in projects):
        versions |= {*FIRST.values(), NEWEST}
    else:  # Without these modules a node starts seconds earlier, but cannot reindex.
        layer |= {f"{NODE_HOME}/modules/.wh.{module}": b"" for module in distribution.MODULES}
    nodes = {version: _Image(layer, {"Entrypoint": [ENTRYPOINT], "WorkingDir": NODE_HOME}, version) for version in versions}
    old, new = nodes[OLD], nodes[NEW]
    wanted = {IDLE_IMAGE: idle, f"{OFFICIAL}:{OLD}": old, f"{OFFICIAL}:{OLD[0]}": old, f"{OFFICIAL}:{NEW}": new}
    for project in projects:
        for service in project.services.values():
            if "build" in service:
                continue
            repository, tag, digest = split_image(service["image"])
            wanted[f"{repository}:{tag}"] = image = old if has_node_image(service) else idle
            if image is old and project.newest:
                wanted[f"{repository}:{tag}"] = image = nodes[first_version(tag) or OLD]
                wanted |= {f"{repository}:{version}": nodes[version] for version in (NEW, NEWEST)}
            elif image is old:
                wanted[f"{repository}:{NEW if tag in (OLD, OLD[0], 'latest') else next_tag(tag)}"] = new
            elif "dashboard" in repository:
                wanted |= {f"{repository}:{version}": idle for version in versions & {NEW, NEWEST}}
            if digest:
                project.replace(digest, image.digest)
    for reference, image in wanted.items():
        image.push(reference)


def supply_files(project: Project) -> None:
    """Creates what the project mounts or builds from, but does not contain."""
    services = project.services.values()
    mounts = {os.path.normpath(m["source"]): (s, m["target"]) for s in services for m in s.get("volumes", []) if m["type"] == "bind"}
    files = {entry.get("file") for kind in ("secrets", "configs") for entry in project.config.get(kind, {}).values()}
    for name in sorted(project.host_paths(), key=len, reverse=True):
        path, (service, target) = Path(name), mounts.get(name, ({}, ""))
        if path.exists():
            continue
        path.parent.mkdir(parents=True, exist_ok=True)
        if name in files or PurePosixPath(target).suffix not in ("", ".d") or target in command_of(service):
            path.write_bytes(_contents(service, target))
            path.chmod(0o755)
        else:
            path.mkdir()
    for name, (service, target) in mounts.items():
        for program in (word for word in command_of(service)[:1] if word.startswith(f"{target}/")):
            if not (path := Path(name, PurePosixPath(program).relative_to(target))).exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(_contents(service, program))
                path.chmod(0o755)
        if is_node(service):
            run(["chown", "-R", "1000:1000", name])
    for volume in project.config.get("volumes", {}).values():
        if device := volume.get("driver_opts", {}).get("device"):
            os.chown(project.directory / device, 1000, 1000)
    for node in project.nodes.values():
        if "build" in node and "dockerfile_inline" not in node["build"]:
            _supply_dockerfile(node["build"])


def _supply_dockerfile(build: dict[str, object]) -> None:
    path = Path(str(build["context"]), str(build.get("dockerfile", "Dockerfile")))
    arguments = build.get("args")
    names = [name for name, value in arguments.items() if value == OLD] if isinstance(arguments, dict) else []
    if not path.exists() and path.is_relative_to(HOME):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"ARG {names[0]}\nFROM {OFFICIAL}:${names[0]}\n" if names else f"FROM {OFFICIAL}:{OLD}\n")


def _contents(service: Service, target: str) -> bytes:
    if not any(target in word for word in command_of(service)) and not target.endswith("/opensearch.yml"):
        return b""
    if not is_node(service):
        return (HOME / "idle").read_bytes()
    if not target.endswith(".yml"):
        return START_NODE
    ports = [port["target"] for port in service.get("ports", []) if 9200 <= port["target"] < 9216]
    return f"http.port: {min(ports, default=9200)}\n".encode()


def _health_program(service: Service) -> list[str]:
    test = service.get("healthcheck", {}).get("test") or []
    return test[1:2] if test[:1] == ["CMD"] else re.findall(r"(?<![\w:/.}])/[\w/.-]+\.sh\b", " ".join(test)) if is_node(service) else []


def _jobs(projects: list[Project]) -> str:
    lines = set()
    for project in projects:
        for service in project.services.values():
            for name, dependency in service.get("depends_on", {}).items():
                if dependency["condition"] == "service_completed_successfully" and name in project.services:
                    lines.add("".join(f" {word}" for word in command_of(project.services[name]) or [IDLE]))
    return "\x1f".join(["", *sorted(lines), ""])


def _in_path(program: str, directory: str = "/") -> str:
    return os.path.normpath(os.path.join(directory, program) if "/" in program else f"/usr/local/bin/{program}")


def _idle_layer(services: Iterable[Service]) -> Layer:
    HOME.mkdir(parents=True, exist_ok=True)
    run(["gcc", "-static", "-Os", "-s", "-o", HOME / "idle", RECIPE / "idle.c"])
    programs = {"/bin/sh", "/bin/bash", "/usr/bin/env"}
    users = {"root"}
    for service in (service for service in services if not has_node_image(service)):
        own = {_in_path(word, service.get("working_dir", "/")) for word in (*command_of(service)[:1], *_health_program(service))}
        programs |= own - {mount["target"] for mount in service.get("volumes", [])}
        users |= set(re.findall(r"[a-z][\w-]*", service.get("user", "")))
    accounts = {"/etc/passwd": "{}:x:0:0::/:\n", "/etc/group": "{}:x:0:\n"}
    layer: Layer = {path: "".join(map(line.format, sorted(users))).encode() for path, line in accounts.items()}
    return layer | dict.fromkeys(programs, IDLE) | {IDLE: (HOME / "idle").read_bytes()}


def _node_layer(services: list[Service]) -> Layer:
    health = (RECIPE / "health.sh").read_bytes()
    layer: Layer = {"/usr/local/bin/curl": health, f"{NODE_HOME}/bin/opensearch-plugin": SUCCEED}
    for service in services:
        layer |= {m["target"]: None for m in service.get("volumes", []) if m["type"] == "volume" and m["target"].startswith("/")}
        for script in re.findall(r"(?<![\w:/.}])/[\w/.-]+\.sh\b", " ".join(command_of(service))):
            layer[script] = START_NODE if "entrypoint" in script else SUCCEED
        layer |= {_in_path(program): health for program in _health_program(service) if program not in ("sh", "bash")}
    layer = {path: content for path, content in layer.items() if not re.match("/(s?bin|lib|tmp)/", path)}
    return layer | _node_configuration() | {ENTRYPOINT: (RECIPE / "node.sh").read_bytes()}


def _node_configuration() -> Layer:
    certificates = secured.folder("walk")
    if not certificates.exists():
        secured.make_certificates("walk", ["127.0.0.1"])
    files = [base_image.RECIPE / "log4j2.properties", *(certificates / name for name in ("ca.pem", "node.pem", "node-key.pem"))]
    layer: Layer = {f"/opt/stand-in/{path.name}": path.read_bytes() for path in files}
    with zipfile.ZipFile(next(node_home.REPOSITORY.rglob(f"opensearch-security-{OLD}.0.zip"))) as plugin:
        names = [name for name in plugin.namelist() if re.fullmatch(r"config/\w+\.yml", name)]
        return layer | {f"/opt/stand-in/security/{Path(name).name}": plugin.read(name) for name in names}


def _archive(layer: Layer) -> bytes:
    parents: Layer = {str(parent): None for path in layer for parent in PurePosixPath(path).parents[:-1]}
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        for path, content in sorted((layer | parents).items()):
            entry = tarfile.TarInfo(path.strip("/"))
            entry.mode = 0o755
            entry.uid = entry.gid = 1000 if path in layer or path.startswith(NODE_HOME) else 0
            if isinstance(content, bytes):
                entry.size = len(content)
            else:
                entry.type, entry.linkname = (tarfile.SYMTYPE, content) if content else (tarfile.DIRTYPE, "")
            archive.addfile(entry, io.BytesIO(content) if isinstance(content, bytes) else None)
    return data.getvalue()


def _digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


class _Image:
    """One layer, alone or on top of the lab's image of a version."""

    def __init__(self, layer: Layer, options: dict[str, object], version: str = "") -> None:
        self._source = OTHER_BASES.get(version, distribution.REPOSITORY)
        self._base = []
        config = {"os": "linux", "architecture": run(["dpkg", "--print-architecture"]).stdout.strip(), "config": {},
                  "rootfs": {"type": "layers", "diff_ids": []}}
        if version:
            below = json.loads(registry._call("GET", f"{self._source}/manifests/{version}", None, registry.MANIFEST))
            config = json.loads(registry._call("GET", f"{self._source}/blobs/{below['config']['digest']}", None))
            self._base = below["layers"]
        archive = _archive(layer)
        config["config"] |= options
        config["rootfs"]["diff_ids"].append(_digest(archive))
        config["history"] = [*config.get("history", []), {"created_by": "lab walk"}]
        self._blobs = {"container.image.v1+json": json.dumps(config).encode(),
                       "image.rootfs.diff.tar.gzip": gzip.compress(archive, mtime=0)}
        own = [{"mediaType": f"application/vnd.docker.{kind}", "size": len(data), "digest": _digest(data)}
               for kind, data in self._blobs.items()]
        self._parts = [*self._base, *own]
        self._manifest = json.dumps({"schemaVersion": 2, "mediaType": registry.MANIFEST, "config": own[0],
                                     "layers": [*self._base, own[1]]}).encode()
        self.digest = _digest(self._manifest)
        for data in self._blobs.values():
            registry._upload(self._source, _digest(data), data)

    def push(self, reference: str) -> None:
        repository, tag = _in_registry(reference)
        for part in self._parts:
            registry._call("POST", f"{repository}/blobs/uploads/?mount={part['digest']}&from={self._source}", b"")
        registry._call("PUT", f"{repository}/manifests/{tag}", self._manifest, registry.MANIFEST)
