"""Builds the packages and runs the manual's installation commands on clean Debian machines. Exit status 77: no lab can run here."""

import argparse
import json
import re
import sys
import time
from pathlib import Path

import cluster
import machine
import symbols
from drover_lab import check, docker_releases, hosts
from drover_lab.machines.debian import minimal_root
from drover_lab.shell import LabError, exclusive, run, say
from machine import DNS_NAME, copy, expect, sh, wait_for

ROOT = Path(__file__).resolve().parents[2]
SERVICES = "drover-controller drover-agent drover-web"
PROGRAMS = f"drover {SERVICES}"


def documented(name):
    manual = "".join(page.read_text(encoding="utf-8") for page in ROOT.glob("docs/getting-started/*.md"))
    return re.search(rf"<!-- check-packages: {name} -->\n```\n(.*?)```", manual, re.DOTALL)[1]


def export_token():
    return f"export DROVER_JOIN_TOKEN={json.loads(sh('drover token create -o json'))['token']}\n"


def join_and_start_web():
    cluster.write_policy()
    sh(f"{export_token()} drover-agent join {DNS_NAME}:7441; systemctl enable --now drover-agent")
    sh("drover operator create web --role operator; install -o drover-web -m 0600 web.pem /etc/drover/web.pem")
    sh("systemctl enable --now drover-web")


def check_running(options):
    version = run([options.build / "bin/drover", "--version"]).stdout.split()[1]
    wait_for("drover host ls | grep -w connected", version)
    expect("drover status", f"controller {version}")
    # Only now, because curl would supply libraries that the packages must ask for themselves.
    sh("apt-get install -y curl")
    wait_for("drover web login", ".localhost:7442")
    expect("curl -fsS http://localhost:7442/", "<html")


def check_documentation(prefix):
    sh("apt-get install -y man-db")
    for program in PROGRAMS.split():
        expect(f"man {program}", "--version")
    expect("man drover", "drover rollout rollback", "--strategy")
    expect(f"set +eu; . {prefix}/share/bash-completion/completions/drover; COMP_WORDS=(drover upg); COMP_CWORD=1; _drover; "
           "echo $COMPREPLY", "upgrade")
    expect(f"grep ^======== {prefix}/share/doc/drover/NOTICES", "grpc", "openssl", "glibc", "Apache-2.0")


def check_units_stay_off(reinstall):
    sh("systemctl disable --now drover-controller; systemctl mask --now drover-agent drover-web")
    sh(reinstall)
    sh(f"! systemctl is-active {SERVICES} && ! systemctl is-enabled drover-controller")
    sh(f"systemctl unmask {SERVICES}; systemctl enable --now {SERVICES}")


def check_removal(command):
    sh(f"{command} {PROGRAMS}")
    sh(f"! systemctl is-active {SERVICES}")
    sh("! ls /etc/systemd/system/*.wants | grep drover")
    sh("test ! -e /usr/bin/drover-controller; test -f /var/lib/drover/drover.db; test -f /var/lib/drover-agent/identity.json")


def deb(options):
    sh(documented("deb"))
    sh("! systemctl start drover-web")  # it has no certificate yet
    expect("systemctl show -p SubState -p NRestarts drover-web", "SubState=failed", "NRestarts=0")
    join_and_start_web()
    check_running(options)
    check_documentation("/usr")
    if not options.quick:
        cluster.start()
        cluster.register()
        cluster.upgrade()
    check_units_stay_off("apt-get install -y --reinstall ./drover*.deb")
    sh(f"apt-get remove -y {PROGRAMS}; apt-get install -y ./drover*.deb")
    wait_for("drover host ls", "connected")
    check_removal("apt-get purge -y")


def archive(options):
    sh("apt-get install -y libcurl4 ca-certificates tzdata")
    sh("umask 077\n" + documented("archive"))
    join_and_start_web()
    check_running(options)
    check_documentation("/usr/local")
    cluster.start()
    cluster.register(system_ca=True)
    cluster.upgrade()
    expect("apt-get install -y -o Dpkg::Options::=--force-confold ./drover*.deb 2>&1", "runs instead of this package")
    sh(documented("remove-archive"))
    sh(f"! find /usr/local -type f | grep -i drover && systemctl enable --now {SERVICES}")
    wait_for("drover host ls", "connected")
    expect("ps -o args= -C drover-agent", "/usr/bin/drover-agent")


def unpacked(options):
    """Single-host mode from the archive, before anything is installed."""
    sh("mkdir /unpacked; tar -xzf drover-*.tar.gz -C /unpacked --strip-components=1")
    expect("! /unpacked/bin/drover-controller --version 2>&1", "libcurl")
    cluster.write("/unpacked/state/clients.lock", "")
    expect("DROVER_LOCAL_DIR=/unpacked/state /unpacked/bin/drover --local host ls", "localhost")
    expect("systemctl list-units --type=scope", "Drover single-host mode")
    # For the test's own requests; the controller that runs keeps the archive's libraries.
    sh("DROVER_LOCAL_DIR=/unpacked/state /unpacked/bin/drover --local events --follow > /dev/null 2>&1 & apt-get install -y curl")
    cluster.start()
    cluster.upgrade_in_place("DROVER_LOCAL_DIR=/unpacked/state /unpacked/bin/drover")


def packaged(options):
    """Single-host mode next to the packages' idle controller and empty policy."""
    sh(documented("deb"))
    sh("apt-get install -y curl")
    cluster.start()
    cluster.upgrade_in_place("drover")


def maintenance(options):
    """Hooks and actions inside the agent's systemd unit: as root, as another user, and as a unit of their own."""
    sh(documented("deb"))
    sh("apt-get install -y curl; install -d -m 1777 /srv/marks")
    cluster.write("/usr/local/sbin/mark", '#!/bin/sh\necho "$1 $(id -un) $DROVER_CLUSTER" >> "/srv/marks/$1"')
    sh("chmod +x /usr/local/sbin/mark")
    # The agent itself cannot write to /usr.
    cluster.write("/etc/systemd/system/update.service", "[Service]\nType=oneshot\nExecStart=/usr/bin/touch /usr/updated")
    cluster.write("/etc/systemd/system/broken.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'exit 7'")
    hooks = {"lb": {"run": ["/usr/local/sbin/mark", "drain"], "undo": ["/usr/local/sbin/mark", "enable"]},
             "smoke": {"run": ["/usr/local/sbin/mark", "smoke"], "user": "nobody"}}
    cluster.write_policy(hooks=hooks, actions={"update": {"unit": "update.service"}, "broken": {"unit": "broken.service"}})
    sh(f"{export_token()} drover-agent join {DNS_NAME}:7441; systemctl daemon-reload; systemctl enable --now drover-agent")
    wait_for("drover host ls", "connected")
    cluster.start()
    cluster.register()
    sh("echo 'hooks: {around: [lb], verify: [smoke]}' >> /etc/drover/search.yaml; drover cluster apply /etc/drover/search.yaml")
    sh("drover host run update host1 --accept-downtime --yes; test -e /usr/updated")
    expect("cat /srv/marks/*", "drain root search", "smoke nobody search", "enable root search")
    expect("! drover host run broken host1 --accept-downtime --yes 2>&1", "status 7")
    sh("drover host undrain host1")
    expect(f"{cluster.CURL}/books/_doc/1", "written before")
    sh("test -x /usr/share/drover/hooks/haproxy.py; test -x /usr/share/drover/hooks/silence.py")


def rpm(options):
    """Files and scriptlets only: Debian's rpm database cannot resolve dependencies."""
    sh("apt-get install -y rpm libcurl4; rpm --install --nodeps drover*.rpm")
    join_and_start_web()
    sh("rpm --reinstall --nodeps drover*.rpm")
    check_running(options)
    check_units_stay_off("rpm --reinstall --nodeps drover*.rpm")
    check_running(options)
    expect("cat /etc/drover/agent.yaml", '"verbs": "all"')
    check_removal("rpm --erase")


def previous(options):
    sh("mkdir /previous")
    for package in options.previous.glob("drover*.deb"):
        copy(package, "/previous")
    sh("apt-get install -y curl /previous/*.deb")
    sh("sed -i 's/ myhostname//' /etc/nsswitch.conf")  # earlier agents crash with it
    join_and_start_web()
    cluster.start()
    cluster.register()
    sh(documented("deb"))
    sh("apt-get autoremove -y")
    hosts.docker(machine.HOST, "restart", machine.NAME)
    check_running(options)
    sh("cd /srv/search; docker-compose start")
    wait_for(f"{cluster.CURL}/books/_doc/1", "written before", 400)
    cluster.upgrade()
    check_removal("apt-get purge -y")


def containers(options):
    # Stand-ins for the two base images, which the lab cannot pull.
    docker = docker_releases.of_host("h1")
    sh("mkdir /cli")
    copy(minimal_root(13), "/debian.tar")
    copy(docker.client, "/cli")
    copy(docker.compose_plugin, "/cli")
    cluster.write("/cli/Dockerfile", "FROM debian:13-slim\nCOPY docker /usr/local/bin/\n"
                                     "COPY docker-compose /usr/local/libexec/docker/cli-plugins/")
    sh("docker import /debian.tar debian:13-slim; docker build -t docker:cli /cli")

    sh(documented("images"))
    sh(documented("compose"))
    cluster.write("/usr/local/bin/drover", '#!/bin/sh\ncd /opt/drover && exec docker compose exec controller drover "$@"')
    sh("chmod +x /usr/local/bin/drover")
    expect("drover token create", f"{DNS_NAME}:7441")
    cluster.write_policy()
    sh(export_token() + documented("agent"))
    sh("cd /opt/drover; docker compose up -d --force-recreate --wait")
    for service in ("controller", "web"):
        sh(f"cd /opt/drover; docker compose exec {service} test -s /etc/ssl/certs/ca-certificates.crt")
    check_running(options)
    cluster.start()
    cluster.register("/opt/drover/controller", "100")
    sh(documented("backup"))
    sh("cd /opt/drover; docker compose down --volumes")
    sh(documented("restore"))
    check_running(options)
    cluster.upgrade()


CASES = {f"{case.__name__}-{release}": (case, release) for case, release in (
    (deb, 13), (archive, 13), (rpm, 13), (containers, 13), (unpacked, 13), (packaged, 13), (maintenance, 13),
    (deb, 12), (archive, 12), (previous, 12))}


def read_options():
    parser = argparse.ArgumentParser(prog="scripts/check-packages", description=__doc__)
    parser.add_argument("build", type=Path, nargs="?", default=ROOT / "build/release", help="default: build/release")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--quick", action="store_true", help="only deb-13, without a cluster")
    which.add_argument("--cases", nargs="+", choices=CASES, metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--previous", type=Path, metavar="DIRECTORY", help="the .deb files of an earlier release, for previous-12")
    parser.add_argument("--no-build", action="store_true", help="use the packages that are in the build directory")
    parser.add_argument("--keep", action="store_true", help=f"keep the last machine: container {machine.NAME} on {machine.HOST}")
    options = parser.parse_args()
    if not (options.build / "build.ninja").exists():
        parser.error(f"{options.build} is not a build directory: run scripts/build release")
    if not options.cases:
        options.cases = ["deb-13"] if options.quick else [
            name for name, (case, release) in CASES.items()
            if (options.previous or case is not previous) and (release == 13 or symbols.built_for_all_distributions())]
    if "previous-12" in options.cases and not (options.previous and any(options.previous.glob("drover*.deb"))):
        parser.error("previous-12 needs --previous with a directory of .deb files")
    return options


def main():
    options = read_options()
    if not options.no_build:
        say("building the packages")
        run(["flock", options.build / ".lock", "ninja", "-C", options.build, "package"])
    symbols.check(options.build / "bin")
    if reason := check.why_not():
        say(f"no Docker Engine can run here: {reason}")
        return 77
    with exclusive():
        hosts.bring_up(2, "h2")
    for name in options.cases:
        case, release = CASES[name]
        began = time.monotonic()
        say(f"{name}: starting")
        with machine.booted(release, options.keep):
            for file in ["SHA256SUMS", *(options.build / "SHA256SUMS").read_text(encoding="utf-8").split()[1::2]]:
                copy(options.build / file, "/packages")
            case(options)
        say(f"{name}: passed in {time.monotonic() - began:.0f} s")
    say("the lab is still up; tests/lab/lab down removes it")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"check-packages: {error}")
