#!/usr/bin/env python3
"""A rehearsal cannot touch the cluster, whatever its image does. Usage: rehearsal_isolation_test.py BIN [TEST...]"""

import subprocess
import sys
import unittest

from drover_lab import check, hosts, images, registry
from drover_lab.shell import exclusive, run, wait_until, write_file
from rehearsal_test import RehearsalCase, results
from safeguards_test import HOME, REFUSED, node
from single_host_test import HOST, NEW, OLD

NAMES = ("opensearch", "two", "three")
CONFIG = "/var/tmp"
SHARED = f"""cluster.name: shared
node: {{name: "${{HOSTNAME}}", store.allow_mmap: false}}
network:
  host: 0.0.0.0
bootstrap.system_call_filter: false
discovery.seed_hosts: [{", ".join(NAMES)}]
cluster.initial_cluster_manager_nodes: [{", ".join(NAMES)}]
path.repo: /snapshots
"""


def vendor_entrypoint(config=CONFIG, first="", variables="^$"):
    """Reads opensearch.yml in `config`, and takes settings only from the matching variables."""
    return ["/bin/bash", "-ec", f"""{first}
cp -rn {HOME}/config/* {config}/
sed -e 's/=~ [^ ]*/=~ {variables}/' -e 's|$home/config|{config}|' {HOME}/entry.sh > /tmp/entry.sh
exec bash /tmp/entry.sh"""]


class LongSharedFileTest(RehearsalCase):
    def live_state(self):
        paths = ("/_cluster/settings", "/_snapshot", "/_all/_settings", "/_cat/count?h=count&format=json")
        return [self.call("GET", path) for path in paths]

    def test_the_node_stays_out_and_one_that_joins_is_not_written_to(self):
        for version in (OLD, NEW):
            registry.tag(version, "vendor", version, entrypoint=vendor_entrypoint())
        write_file(self.directory / "shared.yml", SHARED)
        run(["install", "-d", "-o", "1000", self.directory / "snapshots"])
        mounts = f"      - ./shared.yml:{CONFIG}/opensearch.yml:ro\n      - ./snapshots:/snapshots\n"
        self.start("".join(node(name, images.reference(OLD, "vendor"), more=f"{mounts}    hostname: {name}\n") for name in NAMES), NAMES)
        self.seed(3)
        self.call("PUT", "/_cluster/settings", {"persistent": {"search.max_buckets": 1234}})
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snapshots"}})
        self.call("PUT", "/_snapshot/backups/one?wait_for_completion=true")
        before = self.live_state()

        def live_logs():
            return self.shell(*self.compose, "logs", "--no-color")

        joins = live_logs().count("node-join")
        self.assertGreater(joins, 0)
        self.assertIn("books", {one["index"] for one in results(self.rehearse(NEW, 0), "SAME")})
        self.assertEqual(live_logs().count("node-join"), joins)
        self.assertEqual(self.live_state(), before)
        self.assertEqual((self.directory / "shared.yml").read_text(), SHARED)

        # This image writes its own file, and waits for the network that Drover denies it.
        first = "until [ -e /sys/class/net/eth0 ]; do sleep .2; done; mkdir /tmp/own; "
        first += f"echo '{SHARED}node.roles: []' > /tmp/own/opensearch.yml"
        registry.tag(NEW, "vendor", "joins", entrypoint=vendor_entrypoint("/tmp/own", first, "^node.attr"))
        [network] = self.containers()["two"]["NetworkSettings"]["Networks"]
        image = images.reference("joins", "vendor")

        def started():
            return hosts.docker(HOST, "ps", "-q", "--filter", "label=drover.rehearsal", "--filter", f"ancestor={image}").strip()

        with self.start_drover("rehearse", ".", "--to", NEW, "--image", image, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            wait_until("the node of the new version", started, 180, every=0.2)
            hosts.docker(HOST, "network", "disconnect", "none", started())
            hosts.docker(HOST, "network", "connect", network, started())
            output = process.communicate(timeout=180)[0]
        self.assertEqual(process.returncode, REFUSED, output)
        self.assertIn("its cluster has other nodes", " ".join(output.split()))
        self.assertEqual(self.live_state(), before)
        self.assert_nothing_is_left()


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
