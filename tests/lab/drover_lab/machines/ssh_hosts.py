"""Machines with OpenSSH and without Drover, and the machine `control` from which their owner logs in."""

import os
import shlex
import shutil
import string
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .. import clusters, hosts, images, secured, settings, specs
from ..shell import LabError, exclusive
from . import debian
from .debian import HOST, Machine

NETWORK = "ssh-hosts"
SUBNET = "172.29.0"
NAMES = string.ascii_lowercase
CLUSTER = "search"
NODES = NAMES[:3]
OLD, NEW = "2.19.3", "2.19.4"
SUDO_PASSWORD = "ops 'Secret' $5e1d"
OWNER = """
useradd -m -s /bin/bash owner
echo 'owner ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/lab
runuser -u owner -- sh -c 'cd; mkdir .ssh; ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519; touch .ssh/known_hosts'
"""
USERS = """
for user in admin ops guest; do useradd -m -s /bin/bash $user; done
printf 'admin ALL=(ALL) NOPASSWD: ALL\\nops ALL=(ALL) ALL\\n' > /etc/sudoers.d/lab
printf '%s:%s\\n' ops {password} guest {password} | chpasswd
for home in /root /home/*; do install -D -m 0644 /dev/stdin $home/.ssh/authorized_keys <<< {key}; done
"""
NEW_HOST_KEY = "rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key"
PROJECT = """name: {cluster}
services:
  opensearch:
    image: {image}
    restart: unless-stopped
    ports: ["9200:9200", "9300:9300"]
    volumes: ["data:/usr/share/opensearch/data", "/mnt/snapshots:/snap", "./certs:/usr/share/opensearch/config/certs:ro"]
    environment:
{environment}volumes:
  data:
"""


def machine(name: str) -> Machine:
    return Machine(f"ssh-{name}")


CONTROL = machine("control")


def address(name: str) -> str:
    return f"{SUBNET}.{10 if name == 'control' else 11 + NAMES.index(name)}"


def each(action, names) -> None:
    with ThreadPoolExecutor(max_workers=4) as pool:
        list(pool.map(action, names))


def up(count: int, packages: Path) -> None:
    """Replaces all machines. The owner's home directory gets the .deb files and the archive in `packages`."""
    files = [*packages.glob("drover*.deb"), *packages.glob("drover*.tar.gz")]
    if not files:
        raise LabError(f"{packages} has no packages: run scripts/build release package")
    with exclusive():
        hosts.bring_up(2, "h2")
    down()
    hosts.docker(HOST, "network", "create", f"--subnet={SUBNET}.0/24", NETWORK)
    _boot("control")
    CONTROL.await_docker()
    CONTROL.sh(OWNER)
    for file in files:
        CONTROL.copy(file, "/home/owner")
    each(add_host, NAMES[:count])


def _boot(name: str, *options: str, command=()) -> None:
    machine(name).boot(debian.image(13, debian.SSH), f"--hostname={name}", f"--network={NETWORK}", f"--network-alias={name}",
                       f"--ip={address(name)}", f"--label={NETWORK}", *options, command=command)


def add_host(name: str, systemd: bool = True) -> None:
    host = machine(name)
    options = [f"--volume={settings.SNAPSHOTS / NETWORK}:/mnt/snapshots"]
    if name in NODES:  # for the lab's clients
        options.append(f"--publish={settings.host_address(HOST)}:{9200 + specs.MAX_PORT_OFFSET + NODES.index(name)}:9200")
    _boot(name, *options, command=() if systemd else ("sleep", "infinity"))
    if systemd:
        host.await_docker()
    key = CONTROL.sh("cat /home/owner/.ssh/id_ed25519.pub")
    host.sh(USERS.format(password=shlex.quote(SUDO_PASSWORD), key=shlex.quote(key)) + NEW_HOST_KEY)
    # Tests fail logins on purpose.
    host.sh("echo 'PerSourcePenalties no' > /etc/ssh/sshd_config.d/lab.conf")
    host.sh("systemctl restart ssh" if systemd else "mkdir /run/sshd; /usr/sbin/sshd")
    trust(name)


def trust(name: str) -> None:
    key = machine(name).sh("cat /etc/ssh/ssh_host_ed25519_key.pub")
    CONTROL.sh(f"echo {name},{address(name)} {key} >> /home/owner/.ssh/known_hosts")


def start_cluster(directories: dict[str, str] | None = None, version: str = OLD) -> specs.Spec:
    """Three secured nodes with a snapshot repository. `directories` replaces /srv/search on some hosts."""
    if CLUSTER in (spec.name for spec in specs.all_specs()):
        raise LabError(f"the lab has a cluster {CLUSTER} already: remove it with `lab down --cluster {CLUSTER}`")
    with exclusive():
        secured.ensure([version, OLD, NEW])
    spec = specs.plan(CLUSTER, version, [HOST], len(NODES), "256m", "plain", specs.MAX_PORT_OFFSET, secured.REPOSITORY)
    specs.save(spec)
    secured.make_certificates(CLUSTER, [settings.host_address(HOST)])
    os.chown(settings.SNAPSHOTS / NETWORK, secured.NODE_USER, secured.NODE_USER)
    each(lambda name: start_node(name, (directories or {}).get(name, "/srv/search"), version), NODES)
    clusters.wait_complete(spec, 600)
    secured.make_user(spec.client)
    spec.client.call("PUT", f"/_snapshot/{specs.REPOSITORY}", {"type": "fs", "settings": {"location": "/snap"}})
    return spec


def start_node(name: str, directory: str, version: str) -> None:
    environment = (
        f"cluster.name={CLUSTER}", f"node.name=os-{NAMES.index(name) + 1}", f"network.publish_host={address(name)}",
        f"discovery.seed_hosts={','.join(map(address, NODES))}", "cluster.initial_cluster_manager_nodes=os-1,os-2,os-3",
        "path.repo=/snap", "DISABLE_INSTALL_DEMO_CONFIG=true", "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m", *secured.NODE_SETTINGS)
    project = PROJECT.format(cluster=CLUSTER, image=images.reference(version, secured.REPOSITORY),
                             environment="".join(f"      - {line}\n" for line in environment))
    host = machine(name)
    host.sh(f"mkdir -p {shlex.quote(directory)}")
    host.copy(secured.folder(CLUSTER), f"{directory}/certs")
    host.sh("iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE")  # the machine's Engine sets no rules
    host.sh(f"cd {shlex.quote(directory)}; printf %s {shlex.quote(project)} > compose.yaml; rm certs/password; "
            "chown -R 1000 certs; docker compose up -d")


def documented(name: str) -> str:
    """The block that follows <!-- host-add: NAME --> in the manual."""
    root = settings.SOURCE.parents[1]
    manual = "".join(page.read_text(encoding="utf-8") for page in [root / "README.md", *root.glob("docs/*/*.md")])
    return manual.split(f"<!-- host-add: {name} -->\n```\n")[1].split("```")[0]


def down() -> None:
    if HOST not in hosts.names():
        return
    for container in hosts.docker(HOST, "ps", "-aq", f"--filter=label={NETWORK}").split():
        Machine(container).remove()
    hosts.docker(HOST, "network", "rm", NETWORK, check=False)
    if any(spec.name == CLUSTER and spec.port_offset == specs.MAX_PORT_OFFSET for spec in specs.all_specs()):
        clusters.remove(CLUSTER)
    shutil.rmtree(settings.SNAPSHOTS / NETWORK, ignore_errors=True)
