"""A secured one-node cluster on the machine, and its upgrade by the installed Drover."""

import json
import shlex
import shutil

from drover_lab import images, secured, settings
from machine import NAME, copy, expect, sh, wait_for

OLD, NEW = "2.19.3", "2.19.4"
CURL = f"curl -fsS --cacert /srv/search/certs/ca.pem -u {':'.join(secured.ADMINISTRATOR)} https://127.0.0.1:9200"
POLICY = {"project_roots": ["/srv/search"], "images": [f"{settings.REGISTRY}/*"], "verbs": "all"}
PROJECT = f"""services:
  opensearch:
    image: {images.reference(OLD, secured.REPOSITORY)}
    ports: ["127.0.0.1:9200:9200"]
    volumes: ["data:/usr/share/opensearch/data", "./snap:/snap", "./certs:/usr/share/opensearch/config/certs:ro"]
    env_file: node.env
volumes:
  data:
"""
ENVIRONMENT = ("cluster.name=search", "node.name=os-1", "discovery.type=single-node", "path.repo=/snap",
               "DISABLE_INSTALL_DEMO_CONFIG=true", "OPENSEARCH_JAVA_OPTS=-Xms256m -Xmx256m", *secured.NODE_SETTINGS)
CLUSTER = f"""name: search
endpoints: ["https://127.0.0.1:9200"]
auth: {{username: {secured.ADMINISTRATOR[0]}, password_file: /etc/drover/password}}
snapshot: {{repository: backups, type: fs, location: /snap}}
members: [{{host: host1, project: search, service: opensearch}}]
"""


def write(path, text):
    sh(f"install -D -m 0644 /dev/stdin {path} <<< {shlex.quote(text)}")


def write_policy(**more):
    write("/etc/drover/agent.yaml", json.dumps(POLICY | more))


def start():
    secured.ensure([OLD, NEW])
    write("/srv/search/docker-compose.yml", PROJECT)
    write("/srv/search/node.env", "\n".join(ENVIRONMENT))
    secured.make_certificates(NAME, ["127.0.0.1"])
    copy(secured.folder(NAME), "/srv/search/certs")
    shutil.rmtree(secured.folder(NAME))
    sh("cd /srv/search; mkdir snap; chown -R 1000 snap certs; docker-compose up -d")
    wait_for(f"{CURL}/_cluster/health", "green", 400)
    sh(f"""{CURL}/books -X PUT --json '{{"settings": {{"number_of_replicas": 0}}}}'""")
    sh(f"""{CURL}/books/_doc/1 --json '{{"title": "written before"}}'""")


def register(directory="/etc/drover", owner="drover", system_ca=False):
    """`directory` is what the controller sees as /etc/drover."""
    sh(f"install -o {owner} -m 0600 /dev/stdin {directory}/password <<< {secured.ADMINISTRATOR[1]}")
    sh(f"cp /srv/search/certs/ca.pem {directory}")
    write(f"{directory}/search.yaml", CLUSTER + ("" if system_ca else "tls: {ca: /etc/drover/ca.pem}"))
    sh("drover cluster apply /etc/drover/search.yaml")
    if system_ca:
        expect(f"! drover cluster check search --to {NEW} 2>&1", "certificate")
        sh("cp /srv/search/certs/ca.pem /usr/local/share/ca-certificates/search.crt; update-ca-certificates")


def check_agent_access():
    """These checks read other users' processes and mounts, which a unit or container could hide from the agent."""
    plan = f"drover plan search --to {NEW} --strategy full 2>&1"
    sh("systemd-run --unit foreground -p User=nobody -p Group=docker -p KillSignal=SIGKILL -p WorkingDirectory=/srv/search "
       "docker-compose up --no-recreate")
    wait_for("journalctl -u foreground", "Attaching to")
    expect(f"! {plan}", "P44", "foreground")
    sh("systemctl stop foreground")
    sh("cd /srv/search; mv snap moved; install -d -o 1000 snap")
    expect(plan, "P31", "/srv/search/moved")
    sh("cd /srv/search; rmdir snap; mv moved snap")


def upgrade():
    """A full-cluster restart, because it also copies the volume."""
    check_agent_access()
    expect(f"drover -v upgrade search --to {NEW} --strategy full --yes 2>&1 | tr -s ' '", "pass P27", "pass P31", "pass P44")
    expect(f"{CURL}/_cat/nodes?h=version", NEW)
    expect(f"{CURL}/books/_doc/1", "written before")
    expect("cat /srv/search/docker-compose.yml", NEW)


def upgrade_in_place(drover):
    sh(f"cd /srv/search; {drover} upgrade . --to {NEW} --yes --accept-downtime --user {secured.ADMINISTRATOR[0]} "
       f"--password-file - <<< {secured.ADMINISTRATOR[1]}")
    expect(f"{CURL}/_cat/nodes?h=version", NEW)
    expect(f"{CURL}/books/_doc/1", "written before")
