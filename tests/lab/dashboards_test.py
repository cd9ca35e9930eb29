#!/usr/bin/env python3
"""The mock of Dashboards beside one node. Usage: dashboards_test.py BIN [TEST...]"""

import json
import sys
import threading
import time
import unittest
import urllib.request

from drover_lab import check, companion, hosts, images, settings
from drover_lab.shell import exclusive, run, wait_until, write_file
from safeguards_test import node
from serving_test import NIGHTLY, SINGLE, ServingCase
from single_host_test import HOST, NEW, OLD, PAUSED, UPGRADE

PAGE = f"http://{settings.host_address(HOST)}:5690/"
CLUSTER_FILE = f"""name: single-host
endpoints: {{via: agents, scheme: http}}
members: [{{host: localhost, project: single-host, service: opensearch}}]
companions: [{{host: localhost, project: single-host, service: dashboards, image: "{images.reference("{version}", companion.REPOSITORY)}"}}]
rules: {{join_timeout: 45s}}
"""


def dashboards(*variables):
    environment = json.dumps(["OPENSEARCH_HOSTS=http://opensearch:9200", "COMPANION_INDEX=.kibana", *variables])
    return f"""  dashboards:
    image: {images.reference(OLD, companion.REPOSITORY)}
    environment: {environment}
    ports: ["5690:5601"]
"""


def open_page():
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(PAGE, timeout=5):
            return True
    except OSError:
        return False


class LongTest(ServingCase):
    def start_both(self, *variables, node_variables=(), more=""):
        self.start(node("opensearch", images.reference(OLD), SINGLE, *node_variables, more=more) + dashboards(*variables))
        self.seed()
        wait_until("Dashboards", open_page, 60)

    def started_at(self):
        return self.containers()["dashboards"]["State"]["StartedAt"]

    def test_exit_after_it_was_ready(self):
        self.start_both(f"COMPANION_FAULTY_VERSION={NEW}", "COMPANION_TENANT_EXIT_SECONDS=3")
        self.says(UPGRADE, "may migrate its saved objects", "exit code 1", "tenant's index", status=PAUSED)
        self.says(("--local", "rollout", "abort", "single-host", "--watch"))
        wait_until("the exit", lambda: self.containers()["dashboards"]["State"]["Status"] == "exited", 60)
        self.all_name("dashboards@localhost has exited with code 1", "tenant's index", nightly=(*NIGHTLY[:3], NEW, *NIGHTLY[4:]))

        self.edit("COMPANION_TENANT_EXIT_SECONDS=3", "COMPANION_LOAD_SECONDS=900")
        self.shell(*self.compose, "up", "-d")
        self.says(("status", "."), "unconfirmed", "dashboards@localhost is not ready yet")
        self.edit("COMPANION_LOAD_SECONDS=900", "COMPANION_SECURED=1")
        self.shell(*self.compose, "up", "-d")
        wait_until("the agent's next request", lambda: "nothing to repair" in self.says(("repair", ".", "--plan")), 30)
        self.shell(*self.compose, "stop", "dashboards")
        self.type_hint(self.says(("status", "."), "needs attention (1)", "last unattended run"), r"dismiss run \w+")
        self.says(("status", "."), "nothing needs attention")

        self.edit(images.reference(NEW, companion.REPOSITORY), images.reference("3.8.0", companion.REPOSITORY))
        self.shell(*self.compose, "up", "-d")
        self.edit(images.reference("3.8.0", companion.REPOSITORY), images.reference(NEW, companion.REPOSITORY))
        self.says(("status", "."), "its Compose file already names", "up -d --no-deps dashboards")

    def test_taken_port(self):
        self.start_both()
        self.shell(*self.compose, "stop", "dashboards")
        self.shell("docker", "run", "-d", "--name", "other-page", "-p", "5690:80", "--entrypoint", "sleep", images.reference(OLD), "999")
        self.addCleanup(self.try_shell, "docker", "rm", "-f", "other-page")
        self.assertNotEqual(self.try_shell(*self.compose, "up", "-d").returncode, 0)
        self.all_name("the container other-page has port 5690")
        self.says(("upgrade", ".", "--to", NEW, "--dry-run"), "the container other-page has port 5690")

    def test_slow_and_interrupted_migration(self):
        self.start_both(f"COMPANION_FAULTY_VERSION={NEW}", "COMPANION_MIGRATION_SECONDS=70")
        write_file(self.directory / "cluster.yaml", CLUSTER_FILE)
        self.says((*UPGRADE, "--cluster-file", "cluster.yaml"), "still migrating", status=PAUSED)
        started = self.started_at()
        self.says((*UPGRADE, "--continue"), status=0)
        self.assertEqual(self.started_at(), started)
        self.says(("rollback", ".", "--plan"), "keeps every write", status=0)

        self.call("POST", "/_aliases", {"actions": [{"remove": {"index": ".kibana_2", "alias": ".kibana"}},
                                                    {"add": {"index": ".kibana_1", "alias": ".kibana"}}]})
        self.shell(*self.compose, "restart", "dashboards")
        wait_until("the verdict", lambda: "DELETE" in self.drover("status", ".").stdout, 90, every=10)
        self.all_name("DELETE /.kibana_2", nightly=(*NIGHTLY[:3], NEW, *NIGHTLY[4:]))

    def test_rollback_from_the_snapshot_while_it_is_in_use(self):
        run(["install", "-d", "-o", "1000", "-g", "1000", self.directory / "snap"])
        self.start_both(node_variables=("path.repo=/snap",), more="      - ./snap:/snap\n")
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap"}})
        self.says(UPGRADE, status=0)
        done = threading.Event()
        self.addCleanup(done.set)

        def use_it():
            """The second request stands for a Dashboards that Drover does not know."""
            while not done.wait(0.3):
                open_page()
                run(["curl", "-s", "-m", "5", "--noproxy", "*", "-XPUT", "-HContent-Type:application/json", "-d{}",
                     f"http://{settings.host_address(HOST)}:9290/.kibana/_create/config:other"], check=False)

        threading.Thread(target=use_it, daemon=True).start()
        began = str(time.time())
        self.says(("rollback", ".", "--tier", "3", "--discard-writes", "--yes"), "is stopped until the snapshot is restored", status=0)
        events = hosts.docker(HOST, "events", "--since", began, "--until", str(time.time()), "--filter", "type=container",
                              "--format", "{{.Action}} {{.Actor.Attributes.name}}").splitlines()
        self.assertLess(events.index("die single-host-dashboards-1"), events.index("start single-host-opensearch-1"))
        self.assert_cluster(OLD)
        self.assertEqual(list(self.call("GET", "/_alias/.kibana")), [".kibana_1"])


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
        companion.ensure([OLD, NEW, "3.8.0"])
    unittest.main()
