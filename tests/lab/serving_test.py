#!/usr/bin/env python3
"""A node that runs but does not serve, or that another service keeps down. Usage: serving_test.py BIN [TEST...]"""

import re
import sys
import unittest

from drover_lab import check, companion, distribution, hosts, images, registry, settings, terminal
from drover_lab.shell import exclusive, wait_until, write_file
from safeguards_test import HOME, PORT, REFUSED, SafeguardCase, node
from single_host_test import HOST, NEW, OLD, UPGRADE

NIGHTLY = ("upgrade", ".", "--to", OLD, "--unattended", "--accept-downtime")
RESTART = ("restart", ".", "--yes", "--accept-downtime")
ALL_IS_WELL = "nothing needs attention|nothing to repair|healthy, writable"
SINGLE = "discovery.type=single-node"
HELPER = images.reference(OLD, "helper")
COLLECTOR = f"""  collector:
    image: {HELPER}
    init: true
    ports: ["127.0.0.1:5140:5140"]
    entrypoint: [perl, -MIO::Socket::INET, -e, '$$s = IO::Socket::INET->new(LocalPort => 5140, Listen => 9, ReuseAddr => 1);
      while ($$c = $$s->accept) {{ fork or do {{ 1 while <$$c>; exit }} }}']
"""


class ServingCase(SafeguardCase):
    def says(self, command, *texts, status=None):
        """Wherever its lines break. Returns the output as it is."""
        done = self.drover(*command)
        output = done.stdout + done.stderr
        print(f"\n$ drover {' '.join(command)}\n{output}exit {done.returncode}", file=sys.stderr)
        for text in texts:
            self.assertIn(text, " ".join(output.split()))
        if status is not None:
            self.assertEqual(done.returncode, status)
        return output

    def all_name(self, *texts, nightly=NIGHTLY):
        for command in (("status", "."), ("repair", ".", "--plan"), nightly):
            self.assertNotRegex(self.says(command, *texts), ALL_IS_WELL)

    def try_shell(self, *argv):
        return terminal.execute(HOST, argv, self.directory)


class LongTest(ServingCase):
    def start_one(self, more="", others=""):
        self.start(node("opensearch", images.reference(OLD), SINGLE, more=more) + others)
        self.seed()

    def test_full_heap(self):
        self.start_one()
        self.call("PUT", "/_cluster/settings", {"persistent": {"indices.breaker.total.limit": "10%"}})
        self.all_name("rejects requests", "circuit_breaking_exception", "-Xmx")
        self.says(("repair", ".", "--yes"), "compose.yaml:5", status=REFUSED)
        self.edit("-Xms256m -Xmx256m", "-Xms256m -Xmx3g -Xmn24m")
        output = self.says(RESTART, status=0)
        self.assertEqual(output.count("Started opensearch"), 1)
        self.assert_cluster(OLD)

    def test_full_heap_on_two_of_three_nodes(self):
        names = ("opensearch", "second", "third")
        of_three = (f"discovery.seed_hosts={','.join(names)}", f"cluster.initial_cluster_manager_nodes={','.join(names)}")
        small, large = "-Xms256m -Xmx256m", "-Xms3g -Xmx3g -Xmn24m"
        three = "".join(node(name, images.reference(OLD), f"node.name={name}", *of_three) for name in names)
        three = re.sub(r"\./(\w+)-data", r"\1", three) + "volumes: {opensearch: {}, second: {}, third: {}}\n"
        self.start(three.replace(small, large, 1), names=())
        self.seed(3)
        self.call("PUT", "/_cluster/settings", {"persistent": {"indices.breaker.total.limit": "10%"}})
        self.says(("status", "."), "second rejects requests", "third rejects requests")
        write_file(self.file, "services:\n" + three.replace(small, large))
        self.says(("restart", ".", "--yes"), "together", status=REFUSED)
        self.says(("restart", ".", "--yes", "--continue"), status=0)
        self.assertEqual(self.call("GET", "/_cluster/health")["number_of_nodes"], 3)

    def test_red_index(self):
        self.start_one()
        self.call("PUT", "/nowhere?wait_for_active_shards=0", {"settings": {"index.routing.allocation.require.rack": "none"}})
        self.all_name("nowhere", "index.routing.allocation.require")

    def test_lost_quorum(self):
        names = ("opensearch", "second")
        settings_of_two = ("discovery.seed_hosts=opensearch,second", "cluster.initial_cluster_manager_nodes=opensearch,second")
        two = "".join(node(name, images.reference(OLD), f"node.name={name}", *settings_of_two) for name in names)
        two = re.sub(r"\./(\w+)-data", r"\1", two) + "volumes: {opensearch: {}, second: {}}\n"
        self.start(two, names=())
        self.seed(2)
        self.call("POST", "/_cluster/voting_config_exclusions?node_names=opensearch")
        self.shell(*self.compose, "down")
        one = two[:two.index("  second:")] + "volumes: {opensearch: {}}\n"
        advice = ("no quorum", "single-host_second", "Do not delete any volume", "voting_config_exclusions")

        self.start(one, names=())
        wait_until("the election", lambda: "an election requires" in self.try_shell(*self.compose, "logs").stdout, 180, every=2)
        self.says(("status", "."), "no cluster manager")
        wait_until("the time for a first election", lambda: "Nodes are starting" not in self.says(("repair", ".", "--plan")), 180, every=10)
        self.says(("repair", ".", "--plan"), *advice)

        self.start(one.replace('", "'.join(settings_of_two), SINGLE), names=())
        wait_until("the failure", lambda: "does not have quorum" in self.try_shell(*self.compose, "logs").stdout, 180, every=2)
        self.all_name("does not have quorum")
        self.says(("repair", ".", "--yes"), *advice, status=REFUSED)

        write_file(self.file, "services:\n" + two)
        self.says(("repair", ".", "--yes"), status=0)
        self.assert_cluster(OLD, 2)

    def test_lost_quorum_behind_the_security_plugin(self):
        """Before 3.1, a node that starts without a cluster manager answers only that security is not initialized."""
        distribution.ensure([OLD])
        variables = ("discovery.seed_hosts=gone", "cluster.initial_cluster_manager_nodes=opensearch", "node.name=opensearch",
                     f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}")
        image = images.reference(OLD, distribution.REPOSITORY)
        first = node("opensearch", image, *variables)
        second = node("second", image, "discovery.seed_hosts=opensearch", "node.name=second", variables[-1])
        self.start(first + second, names=("opensearch", "second"))

        def ask(method, path):
            return self.try_shell("curl", "-sk", "-X", method, "-u", f"admin:{distribution.ADMIN_PASSWORD}",
                                  f"https://127.0.0.1:{PORT}{path}").stdout

        wait_until("both nodes", lambda: '"number_of_nodes":2' in ask("GET", "/_cluster/health"), 600, every=2)
        ask("POST", "/_cluster/voting_config_exclusions?node_names=opensearch")
        self.shell(*self.compose, "down")
        self.start(first, names=())
        wait_until("the refusal", lambda: "not initialized" in ask("GET", "/"), 300, every=2)
        self.says(("status", "."), "no cluster manager", "repair .")
        wait_until("the verdict", lambda: "no quorum" in self.drover("repair", ".", "--plan").stdout, 200, every=15)
        self.all_name("cluster manager")
        self.says(("status", "."), "single-host has no cluster manager")

    def test_failing_health_check(self):
        check_line = '    healthcheck: {test: "echo it is not green; false", interval: 1s, retries: 1}\n'
        application = f"""  app:
    image: {HELPER}
    init: true
    entrypoint: [sleep, infinity]
    profiles: [app]
    depends_on: {{opensearch: {{condition: service_healthy}}}}
"""
        self.start_one(check_line, application)
        self.says(("status", "."), "nothing needs attention")
        self.says(("repair", ".", "--plan"), "health check fails", "it is not green")
        self.assertNotEqual(self.try_shell(*self.compose, "--profile", "app", "up", "-d").returncode, 0)
        self.addCleanup(self.try_shell, "docker", "rm", "-f", "single-host-app-1")
        self.all_name("app cannot start", "health check fails", "it is not green")

    def test_stopped_dependency_and_taken_port(self):
        logging = "    logging: {driver: syslog, options: {syslog-address: 'tcp://127.0.0.1:5140'}}\n    depends_on: [collector]\n"
        self.start(COLLECTOR, names=())
        self.start_one(logging, COLLECTOR)
        self.shell(*self.compose, "stop")
        self.shell("docker", "run", "-d", "--name", "other-search", "-p", f"{PORT}:9200",
                   "--entrypoint", "sleep", images.reference(OLD), "999")
        self.addCleanup(self.try_shell, "docker", "rm", "-f", "other-search")
        output = self.says(("repair", ".", "--yes"), f"The container other-search has port {PORT}", status=REFUSED)
        self.assertNotIn("trial", output)
        self.assertNotEqual(self.try_shell(*self.compose, "up", "-d").returncode, 0)
        self.all_name(f"container other-search has port {PORT}")
        self.shell(*self.compose, "stop")
        self.shell("docker", "rm", "-f", "other-search")
        self.says((*UPGRADE, "--continue"), "start collector", status=0)
        self.assert_cluster(NEW)

    def test_built_image_with_a_plugin(self):
        """The recipe of the manual, in a project with a second Compose file."""
        manual = (settings.SOURCE.parents[1] / "docs/how-to/external-files.md").read_text()
        dockerfile = re.search(r"```dockerfile\n(.*?)```", manual, re.DOTALL)[1]
        dockerfile = dockerfile.replace("opensearchproject/opensearch:", images.reference(""))
        # The lab has no plugin to download, so a file stands for it.
        dockerfile = re.sub(r"RUN (.*\\\n)*.*", f"RUN echo $OPENSEARCH_VERSION > {HOME}/config/plugin-version", dockerfile)
        write_file(self.directory / "Dockerfile", dockerfile)
        write_file(self.directory / ".dockerignore", "*-data\n")
        write_file(self.directory / "other.yaml", f"services:\n  db: {{image: '{images.reference(OLD)}', profiles: [never]}}\n")
        self.compose += ["-f", "other.yaml", "-f", "compose.yaml"]
        build = f"    build: {{context: ., args: {{OPENSEARCH_VERSION: {OLD}}}}}\n"
        self.try_shell("docker", "rmi", "shop:search")
        self.start(node("opensearch", "shop:search", SINGLE, more=build))
        self.seed()
        output = self.says(UPGRADE, "1 blocking", status=REFUSED)
        self.edit(f"OPENSEARCH_VERSION: {OLD}", f"OPENSEARCH_VERSION: {NEW}")
        *steps, upgrade = output[output.index("\ndocker tag "):].split("\n\n")[0].strip().splitlines()
        self.assertEqual(len(steps), 2)
        for step in steps:
            self.expect(terminal.paste(HOST, step, self.directory.parent), 0)
        self.expect(terminal.paste(HOST, upgrade + " --yes --accept-downtime", self.directory), 0)
        self.assert_cluster(NEW)
        self.assertIn(NEW, self.shell(*self.compose, "exec", "-T", "opensearch", "cat", f"{HOME}/config/plugin-version"))

    def test_built_image_after_a_repair(self):
        write_file(self.directory / "Dockerfile", f"FROM {images.reference(OLD)}\n")
        write_file(self.directory / ".dockerignore", "*-data\n")
        self.try_shell("docker", "rmi", "shop:search")
        self.start(node("opensearch", "shop:search", SINGLE, more="    build: .\n"))
        self.seed()
        self.shell(*self.compose, "stop")
        self.shell("docker", "tag", "shop:search", "shop:kept")
        write_file(self.directory / "Dockerfile", f"FROM {images.reference(NEW)}\n")
        self.shell(*self.compose, "build")
        self.says(("repair", ".", "--yes"), status=0)
        self.assert_cluster(NEW)
        self.says(("rollback", ".", "--yes"), "--accept-loss", status=REFUSED)
        self.says(("rollback", ".", "--yes", "--accept-loss"), status=0)
        self.assert_cluster(OLD)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
        companion.ensure([OLD])
        registry.tag(OLD, "helper", OLD, source=companion.REPOSITORY)
    unittest.main()
