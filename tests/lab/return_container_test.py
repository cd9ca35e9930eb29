#!/usr/bin/env python3
"""Trials and returns get all that Compose gives a container. Usage: return_container_test.py BIN [TEST...]"""

import os
import subprocess
import sys
import unittest

from drover_lab import check, compose_5, hosts, images, registry, terminal
from drover_lab.shell import exclusive, run, wait_until, write_file
from safeguards_test import FAILS_LATER, HOME, SafeguardCase, node
from single_host_test import HOST, NEW, OLD, PAUSED, UPGRADE

SINGLE = "discovery.type=single-node"
RESTART = ("restart", ".", "--yes", "--accept-downtime")
PRE_STOP = '    pre_stop: [{command: [bash, -c, "</dev/tcp/127.0.0.1/9200"]}]\n'
# With a network, it waits for the test and exits.
FAILS_ON_CUE = f"""[ -e /sys/class/net/eth0 ] || exec {HOME}/entry.sh
touch {HOME}/data/waiting; until [ -e {HOME}/data/cue ]; do sleep .2; done; exit 3"""


class LongContainerTest(SafeguardCase):
    def setUp(self):
        self.addCleanup(hosts.bring_up, 1, "h2")
        with exclusive():
            hosts.use_compose_5(HOST)
        super().setUp()

    def definition(self):
        container = self.containers()["opensearch"]
        del container["Config"]["Hostname"]
        networks = {name: (one["GwPriority"], one["MacAddress"]) for name, one in container["NetworkSettings"]["Networks"].items()}
        return container["Config"], container["HostConfig"], networks

    def test_hooks_inline_files_and_new_fields(self):
        tools = images.reference("1", "hook-tools")
        registry.tag(OLD, "hook-tools", "1", entrypoint=["/usr/bin/env"])
        for tag, version, script in (("old", OLD, f"exec {HOME}/entry.sh"), ("new", NEW, FAILS_LATER[2])):
            hook = f'[ "$0" != hook ] || exec echo {tag} >> /logs/hooks\ncat /etc/new/ca /run/secrets/key || exit 9\n'
            registry.tag(version, "hooked", tag, entrypoint=["/bin/bash", "-c", hook + script])
        run(["install", "-d", "-o", "1000", self.directory / "log-data", self.directory / "log-data/gc"])
        write_file(self.directory / "log-data/old.log", "")
        os.truncate(self.directory / "log-data/old.log", 40 << 20)
        write_file(self.directory / "shared/dict/words", "a\n")
        write_file(self.directory / ".env", "KEY=secret\n")
        self.shell("docker", "pull", images.reference(OLD))
        service = node("opensearch", images.reference("old", "hooked"), SINGLE, more=f"""      - ./log-data:/logs
      - {{type: volume, source: shared, target: /dict, read_only: true, volume: {{subpath: dict}}}}
      - {{type: image, source: "{images.reference(OLD)}", target: /i}}
    annotations: {{team: a}}
    healthcheck: {{test: [CMD, "true"], interval: 5m, start_period: 3m, start_interval: 1s}}
    networks: {{default: {{gw_priority: 5, mac_address: "02:00:00:00:00:07"}}}}
    configs: [{{source: ca, target: /etc/new/ca}}]
    secrets: [{{source: key, uid: "1000", mode: 0400}}]
    pre_start: [{{command: [hook]}}, {{image: "{tools}", command: ["true"]}}]
{PRE_STOP}""").replace("-Xmx256m", "-Xmx256m -Xlog:gc:file=/logs/gc/gc.log")
        self.start(service + f"""configs: {{ca: {{content: first}}}}
secrets: {{key: {{environment: KEY}}}}
volumes: {{shared: {{driver_opts: {{type: none, o: bind, device: {self.directory}/shared}}}}}}
""")
        self.seed()
        before = self.definition()
        self.shell("docker", "rmi", tools)
        self.edit("first", "second")

        output = self.expect(self.drover(*UPGRADE, "--image", images.reference("new", "hooked")), PAUSED,
                             "✔ Trial start", "pre_stop hook was skipped", f"runs {OLD} with all its data")
        self.assertNotRegex(output, "P31|differs")
        self.assert_cluster(OLD)
        self.assertEqual(self.definition(), before)
        self.assertEqual(self.shell(*self.compose, "exec", "-T", "opensearch", "cat", "/etc/new/ca", "/run/secrets/key"), "firstsecret")
        self.assertEqual((self.directory / "log-data/hooks").read_text().split(), ["old", "new", "old"])

    def test_a_rollback_stops_a_node_whose_hook_fails(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE, more=PRE_STOP))
        self.seed()
        registry.tag(NEW, "opensearch", "late", entrypoint=FAILS_LATER)
        self.expect(self.drover(*UPGRADE, "--image", images.reference("late"), "--leave-failed"), PAUSED)
        self.shell("docker", "start", self.containers()["opensearch"]["Id"])
        # The node may have served since, and its data cannot show that it has not.
        self.expect(self.drover("rollback", ".", "--yes"), 10, "pre_stop hook was skipped", "not kept: books")
        self.assert_cluster(OLD)

    def fail_after(self, cleanup, *options):
        with self.start_drover(*UPGRADE, *options, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as command:
            def has_replaced():
                if not (self.directory / "opensearch-data/waiting").exists():
                    return False
                # Compose fails, and lists nothing, if a container is removed meanwhile.
                return len(terminal.execute(HOST, [*self.compose, "ps", "-aq"], self.directory).stdout.split()) == 1
            try:
                wait_until("the new container", lambda: command.poll() is not None or has_replaced(), 300)
                self.shell(*cleanup)
            finally:
                write_file(self.directory / "opensearch-data/cue", "")
            self.assertIn(f"runs {OLD} with all its data", command.communicate()[0])
        self.assert_cluster(OLD)

    def test_a_removed_image_is_pulled_by_its_digest(self):
        image = images.reference(OLD, "pruned")
        registry.tag(OLD, "pruned", OLD, variable="PRUNED=1")
        registry.tag(NEW, "pruned", NEW, entrypoint=["/bin/bash", "-c", FAILS_ON_CUE])
        self.start(node("opensearch", image, SINGLE))
        self.seed()
        before = self.containers()["opensearch"]["Image"]
        registry.tag(OLD, "pruned", OLD, variable="PRUNED=2")
        self.fail_after(("docker", "rmi", "--force", before))
        after = self.containers()["opensearch"]
        self.assertEqual((after["Image"], after["Config"]["Image"]), (before, image))

    def test_a_rebuilt_image_is_the_same_and_survives_a_prune(self):
        dockerfile = self.directory / "image/Dockerfile"
        write_file(dockerfile, f"FROM {images.reference(OLD)}\nLABEL rebuilt=yes\n")
        self.start(node("opensearch", "rebuilt", SINGLE, more="    build: ./image\n    pull_policy: build\n"))
        self.edit("    pull_policy: build\n", "")
        self.seed()
        self.shell(*self.compose, "build")
        self.assertNotIn(self.containers()["opensearch"]["Image"], self.shell("docker", "images", "-aq", "--no-trunc"))
        self.assertNotIn("would be an upgrade", self.expect(self.drover(*RESTART), 0))
        self.shell(*self.compose, "build")
        before = self.snapshot()
        self.expect(self.drover("upgrade", ".", "--from-files", *RESTART[2:]), 0)
        self.assertEqual(self.snapshot(), before)

        self.shell("docker", "tag", "rebuilt", "rebuilt:previous")
        write_file(self.directory / "image/start", FAILS_ON_CUE)
        write_file(dockerfile, f'FROM {images.reference(NEW)}\nCOPY start /start\nENTRYPOINT ["/bin/bash", "/start"]\n')
        self.shell(*self.compose, "build")
        self.fail_after(("docker", "image", "prune", "-af", "--filter", "label=rebuilt"), "--from-files")
        self.assertNotIn("drover-kept-single-host", self.shell("docker", "ps", "-a"))


if __name__ == "__main__":
    if reason := check.why_not() or compose_5.why_not():
        print(f"skipped: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
