"""Manual drift: what people do to a running node without putting it in the Compose file."""

import tempfile
from pathlib import Path

from .. import contents, drover, hosts, network, node_home, secured
from ..engine import entered
from ..shell import run, wait_until
from .layouts import HOME, Project, Variation


def _shell(project: Project, script: str) -> None:
    hosts.docker(project.host, "exec", "--workdir", HOME, project.container, "sh", "-ec", script)


def _update(project: Project, *options: str) -> None:
    hosts.docker(project.host, "update", *options, project.container)


def _stopwords(project: Project) -> None:
    _shell(project, "echo foo > config/stop.txt")
    analysis = {"analyzer": {"default": {"type": "stop", "stopwords_path": "stop.txt"}}}
    for request in contents.index("products", 0, analysis=analysis):
        project.spec.client.call(*request)


def _plugin(project: Project) -> None:
    """Installs a plugin that does nothing. The node would load it at its next start."""
    with tempfile.TemporaryDirectory() as work:
        plugin = Path(work) / "manual-plugin"
        plugin.mkdir()
        run(["javac", "--release", "11", "-d", work, *secured.RULE_FRAMEWORK.glob("*.java")])
        run(["jar", "--create", "--file", plugin / "plugin.jar", "-C", work, "org/opensearch/rule"])
        node_home.describe_module(project.spec.version, plugin, "rule.RuleFrameworkPlugin")
        hosts.docker(project.host, "cp", str(plugin), f"{project.container}:{HOME}/plugins/")


def _connect_network(project: Project) -> None:
    name = f"{project.spec.name}_shop"
    hosts.docker(project.host, "network", "create", name)
    hosts.docker(project.host, "network", "connect", name, project.container)


def _move_link(project: Project) -> None:
    (project.directory / "current").unlink()
    (project.directory / "current").symlink_to("releases/2")


def _replace_directory(project: Project) -> None:
    (project.directory / "old").mkdir()
    (project.directory / "data").rename(project.directory / "old/data")
    project.make_data_directory("data")


def _foreground(project: Project) -> None:
    """Acts as a systemd unit with `up --abort-on-container-exit` as ExecStart and `down` as ExecStop."""
    compose = "docker-compose" if (hosts.folder(project.host) / "bin/docker-compose").exists() else "docker compose"
    script = f'cd "$0" && {compose} up --no-recreate --abort-on-container-exit; {compose} down'
    log = drover.HOME / "foreground.log"
    argv = entered(network.namespace_path(project.host), ["/bin/sh", "-c", script, project.directory])
    unit = drover.spawn(argv, log, hosts.environment(project.host) | {"PYTHONUNBUFFERED": "1"})
    project.processes.append(unit)
    wait_until("Compose in the foreground", lambda: "Attaching to" in log.read_text(), 60, hint=f"see {log}")


def _transient_setting(project: Project) -> None:
    project.spec.client.call("PUT", "/_cluster/settings", {"transient": {"search.max_buckets": 20000}})


DRIFT = {
    "temporary-file": Variation(lambda p: _shell(p, "echo notes > /tmp/notes.txt")),
    "backup-of-compose-file": Variation(lambda p: run(["cp", "docker-compose.yml", "docker-compose.yml.bak"], cwd=p.directory)),
    "new-comment": Variation(lambda p: p.edit("^(?=services:)", f"# tested with {p.spec.version}\n")),
    "unapplied-variable": Variation(lambda p: p.edit("^    environment:\n", r"\g<0>      - ON_CALL=alice\n")),
    "transient-setting": Variation(_transient_setting),
    "stopwords": Variation(_stopwords, hazard=True, needs="one-node"),
    "plugin": Variation(_plugin, hazard=True),
    "keystore": Variation(
        lambda p: _shell(p, "echo lab | bin/opensearch-keystore add -x reindex.ssl.secure_key_passphrase"), hazard=True, needs="secured"
    ),
    "edited-config": Variation(lambda p: _shell(p, "echo 'node.attr.rack: r1' >> config/opensearch.yml"), hazard=True),
    "script-in-home": Variation(lambda p: _shell(p, "echo true > nightly.sh"), hazard=True),
    "connected-network": Variation(_connect_network, hazard=True),
    "restart-policy": Variation(lambda p: _update(p, "--restart", "always"), hazard=True),
    "memory-limit": Variation(lambda p: _update(p, "--memory", "3g", "--memory-swap", "3g"), hazard=True),
    "pids-limit": Variation(lambda p: _update(p, "--pids-limit", "4000"), hazard=True),
    "moved-link": Variation(_move_link, hazard=True, needs="release-link"),
    "replaced-directory": Variation(_replace_directory, hazard=True, needs="bind-mount"),
    "foreground-compose": Variation(_foreground, hazard=True, needs="application"),
}
