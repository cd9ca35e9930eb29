"""A copy of somebody's Compose project, changed only as far as the lab needs it. Compose itself reads the files."""

import json
import os
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .. import settings, terminal
from ..distribution import ADMIN_PASSWORD, VERSIONS
from ..shell import LabError, run

OLD, NEW, NEWEST = VERSIONS
# What a project starts on with --newest, by the first part of its tag.
FIRST = {"1": "1.3.20", "2": OLD, "3": "3.4.0", "latest": "3.4.0"}
HOME = settings.LAB / "walk"
OFFICIAL = "opensearchproject/opensearch"
DEFAULT_FILES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
DOCKER_BRIDGE = "172.17.0.1"  # an address that every host has
MOST_SUPPLIED = 100
# What the lab's machine may lack: a Windows drive, another architecture, GPUs, many cores, the right to raise limits.
OTHER_HARDWARE = {
    r"^(\w+=)[A-Za-z]:\\.*?(?=\r?$)": r"\1./windows-drive",
    r"^ +(platform:|gpus: all|runtime: nvidia|oom_score_adj:|- SYS_RESOURCE).*\n": "",
    r"^( +)devices:.*\n(\1[ -].*\n)*": r"\1devices: []\n",
    r"^( +(?:soft|hard):) \d{6,}": r"\1 65536",
    r"^( +cpus:) .*?(?=\r?$)": r"\1 '1'",
}
Service = dict[str, Any]


def split_image(image: str) -> tuple[str, str, str]:
    """Repository, tag and digest."""
    name, _, digest = image.partition("@")
    match = re.fullmatch(r"(.*?)(?::([^:/]*))?", name)
    assert match
    return match[1], match[2] or "latest", digest


def first_version(tag: str) -> str:
    """The lab's release of the tag's major version; empty if the tag is not an OpenSearch version."""
    return FIRST[tag.split(".", maxsplit=1)[0]] if re.fullmatch(r"latest|[123](\.\d+\.\d+)?", tag) else ""


def registry_of(image: str) -> str:
    """Empty for Docker Hub."""
    first, slash, _ = image.partition("/")
    return first if slash and re.search(r"[.:]|^localhost$", first) and first != "docker.io" else ""


def command_of(service: Service) -> list[str]:
    return [word.replace("$$", "$") for word in (*(service.get("entrypoint") or ()), *(service.get("command") or ()))]


def has_node_image(service: Service) -> bool:
    if "image" not in service:
        return bool({"discovery.type", "OPENSEARCH_JAVA_OPTS"} & set(service.get("environment") or {}))
    name = split_image(service["image"])[0].rsplit("/", 1)[-1]
    return bool(re.search("opensearch|-indexer$", name)) and not re.search("dashboard|logstash|prepper|exporter|benchmark|mcp", name)


def is_node(service: Service) -> bool:
    """A service with the image, a command of its own and no setting is a setup job."""
    has_settings = any("." in name for name in service.get("environment") or {})
    return has_node_image(service) and (has_settings or not command_of(service))


@dataclass
class Project:
    source: Path
    newest: bool = False  # from its own major version to the newest; prepare() clears it if the tags name no version
    options: list[str] = field(default_factory=list)  # -f and --profile, as its owner types them
    shell: dict[str, str] = field(default_factory=dict)  # what only the owner's shell has
    config: dict[str, Any] = field(default_factory=dict)
    crosses_2_12: bool = False  # whether its own version would need a new admin password to reach NEW
    _supplied_env: bool = False

    @property
    def name(self) -> str:
        return self.source.name

    @property
    def root(self) -> Path:
        """Stands for / of the owner's machine."""
        return HOME / "projects" / self.name

    @property
    def directory(self) -> Path:
        return self.root / "srv/apps/compose" / self.name

    @property
    def services(self) -> dict[str, Service]:
        return dict(self.config.get("services", {}))

    @property
    def nodes(self) -> dict[str, Service]:
        return {name: service for name, service in self.services.items() if is_node(service)}

    def compose(self, *arguments: str) -> list[str]:
        return ["docker", "compose", *self.options, *arguments]

    def prepare(self, host: str) -> None:
        """Makes the copy. A LabError says why the lab cannot run the project."""
        run(["rm", "-rf", "--one-file-system", self.root])
        shutil.copytree(self.source, self.directory)
        self.shell = {"HOME": str(self.root / "home"), "PWD": str(self.directory)}
        for pattern, replacement in OTHER_HARDWARE.items():
            self.replace(f"(?m){pattern}", replacement)
        self._choose_files(host)
        self._refuse_other_machines()
        self._use_lab_versions()
        self._use_lab_registry()
        self._use_own_root()
        self.read(host)
        if outside := self._outside_paths():
            raise LabError(f"it mounts {outside[0]} of the machine itself")
        if foreign := {registry_of(s.get("image", "")) for s in self.services.values()} - {"", settings.REGISTRY}:
            raise LabError(f"it pulls from {min(foreign)}")

    def replace(self, pattern: str, replacement: str) -> int:
        """In all Compose and env files, keeping their line ends. Returns the number of replacements."""
        total = 0
        for path in self.directory.rglob("*"):
            if path.is_file() and re.search(r"\.(ya?ml|env)$", path.name):
                text, count = re.subn(pattern, replacement, path.read_bytes().decode(errors="surrogateescape"))
                total += count
                if count:
                    path.write_bytes(text.encode(errors="surrogateescape"))
        return total

    def read(self, host: str, *options: str) -> None:
        """Resolves the configuration, and supplies the env files and variables without which it is unusable."""
        for _ in range(MOST_SUPPLIED):
            done = terminal.execute(host, self.compose(*options, "config", "--format", "json"), self.directory, self.shell)
            if not self._supply(done.stderr.replace('\\"', '"')):
                break
        if done.returncode:
            raise LabError(f"docker compose config: {done.stderr.strip().splitlines()[-1]}")
        self.config = json.loads(done.stdout)

    def host_paths(self) -> list[str]:
        mounts = [m["source"] for s in self.services.values() for m in s.get("volumes", []) if m["type"] == "bind"]
        files = [e["file"] for kind in ("secrets", "configs") for e in self.config.get(kind, {}).values() if "file" in e]
        devices = [v["driver_opts"]["device"] for v in self.config.get("volumes", {}).values() if "device" in v.get("driver_opts", {})]
        return [os.path.normpath(self.directory / path) for path in mounts + files + devices]

    def _choose_files(self, host: str) -> None:
        """The default file if it has a node, else all files that no other refers to; and a profile of each node."""
        texts = {p.name: re.sub("#.*", "", p.read_text(errors="replace")) for p in sorted(self.directory.iterdir()) if p.is_file()}
        files = [name for name, text in texts.items() if re.search(r"\.ya?ml$", name) and re.search("(?m)^(services|include):", text)]
        files = [name for name in files if not any(f" {name}" in text or f"/{name}" in text for text in texts.values())]
        files.sort(key=lambda name: name not in DEFAULT_FILES)
        choices = [[]] if set(texts) & set(DEFAULT_FILES) else []
        problem = LabError("it has no OpenSearch service")
        for self.options in [*choices, [word for name in files for word in ("-f", name)]]:
            try:
                self.read(host, "--profile", "*")
            except LabError as error:
                problem = error
            if self.nodes:
                break
        else:
            raise problem
        for profile in dict.fromkeys(node["profiles"][0] for node in self.nodes.values() if node.get("profiles")):
            self.options += ["--profile", profile]

    def _supply(self, complaints: str) -> bool:
        if missing := re.search(r"env file (\S+) not found", complaints):
            path = Path(os.path.normpath(self.directory / missing[1]))
            if not path.is_relative_to(self.root):
                return False
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
            self._supplied_env |= path == self.directory / ".env"
            if self._supplied_env:  # an installer writes it
                with (self.directory / ".env").open("a") as file:
                    file.writelines(f"{name}={self.shell.pop(name)}\n" for name in sorted(set(self.shell) - {"HOME", "PWD"}))
            return True
        required = re.findall(r"required variable (\w+) is missing", complaints)
        unset = re.findall(r'The "(\w+)" variable is not set', complaints)
        values = {name: value for name in required + unset if (value := self._value_of(name, name in required))}
        if self._supplied_env:
            with (self.directory / ".env").open("a") as file:
                file.writelines(f"{name}={value}\n" for name, value in values.items())
        else:
            self.shell |= values
        return bool(values)

    def _value_of(self, name: str, required: bool) -> str:
        text = "\n".join(path.read_text(errors="replace") for path in self.directory.rglob("*.y*ml") if path.is_file())
        reference = rf"\$\{{?{name}\b"
        if re.search(rf"""image: *["']?{reference}[^/:\n]*$""", text, re.MULTILINE):
            return f"{OFFICIAL}-dashboards:{OLD}" if "DASHBOARD" in name else f"{OFFICIAL}:{OLD}" if "SEARCH" in name else "application:1"
        if re.search(rf"image:.*[:-]{reference}", text):
            return OLD
        if "PASSWORD" in name:
            return ADMIN_PASSWORD
        if re.search(rf"""(- |file: |source: )["']?{reference}.*(:/|\}}/)""", text):
            return f"./supplied/{name.lower()}"
        if re.search(rf"""- ["']?{reference}\}}?:\d+["']?\s*$""", text, re.MULTILINE):
            return str(20000 + sum(name.encode()))
        return "lab" if required else ""

    def _refuse_other_machines(self) -> None:
        for node in self.nodes.values():
            for name, value in (node.get("environment") or {}).items():
                address = re.search(r"\b(?!0\.0\.0\.0|127\.)\d+\.\d+\.\d+\.\d+", value or "")
                if address and re.match(r"discovery\.|network\.", name) and address[0] not in json.dumps(self.config.get("networks")):
                    if node.get("network_mode") == "host" and len(self.nodes) == 1:
                        self.replace(rf"\b{re.escape(address[0])}\b", DOCKER_BRIDGE)
                        continue
                    raise LabError(f"{name} names {address[0]}, an address outside the lab")

    def _use_lab_versions(self) -> None:
        """A tag that is an OpenSearch version becomes one of the lab's, wherever the files have it. A vendor's own tag stays."""
        self.newest &= all("build" not in node and first_version(split_image(node["image"])[1]) for node in self.nodes.values())
        for node in self.nodes.values():
            tag = split_image(node.get("image", ""))[1]
            if re.fullmatch(r"[123]\.\d+\.\d+", tag):
                self.replace(rf"(?<![\w.]){re.escape(tag)}(?![\w.])", first_version(tag) if self.newest else OLD)
                self.crosses_2_12 |= tuple(map(int, tag.split("."))) < (2, 12) and _installs_demo_without_password(node)
            elif tag in ("1", "3") and not self.newest:
                self.replace(rf"(opensearch[\w-]*):{tag}(?![\w.])", r"\1:2")

    def _use_lab_registry(self) -> None:
        for name in {registry_of(service.get("image", "")) for service in self.services.values()} - {""}:
            self.replace(rf"(?<![\w./]){re.escape(name)}(?![\w.-])", f"{settings.REGISTRY}/{name.replace(':', '-')}")

    def _use_own_root(self) -> None:
        for path in map(Path, self._outside_paths()):
            if not self.replace(rf"""(?m)^(\s*(?:-|source:|device:|file:) +["']?)({re.escape(str(path))}/?[:"'\s])""", rf"\1{self.root}\2"):
                for start in (path, *path.parents[:-1]):
                    self.replace(rf"""(?m)(^\w+=["']?|:-)({re.escape(str(start))}/?["'}}\s])""", rf"\1{self.root}\2")

    def _outside_paths(self) -> list[str]:
        return sorted({path for path in self.host_paths() if not Path(path).resolve().is_relative_to(self.root.resolve())})


def _installs_demo_without_password(node: Service) -> bool:
    environment = node.get("environment") or {}
    disabled = "true" in (environment.get("DISABLE_SECURITY_PLUGIN"), environment.get("DISABLE_INSTALL_DEMO_CONFIG"))
    own_config = any(re.search(r"/usr/.*/config(/opensearch.yml)?$", mount["target"]) for mount in node.get("volumes", []))
    return not (disabled or own_config or environment.get("OPENSEARCH_INITIAL_ADMIN_PASSWORD"))
