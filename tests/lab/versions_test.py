#!/usr/bin/env python3
"""Version ranges, vendor images and unattended patching, in single-host mode. Usage: versions_test.py BIN [TEST...]"""

import json
import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

from drover_lab import check, companion, distribution, hosts, images, registry, settings, terminal, token_registry
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, wait_until, write_file
from safeguards_test import FAILS_LATER, HOME, PORT, REFUSED, SafeguardCase, node
from single_host_test import DOCUMENTS, HOST, NEW, OLD, PAUSED

UNIT = settings.SOURCE.parents[1] / "deploy/systemd/drover-patch@.service"
SINGLE = "discovery.type=single-node"
CONFIRMED = ("--yes", "--accept-downtime")
HALFWAY, NOT_CURRENT = 11, 12


class VersionsCase(SafeguardCase):
    def stand_in(self, service, image):
        """A service that only has the name of a product's image."""
        self.alias(images.reference(OLD, companion.REPOSITORY), image)
        return f"  {service}:\n    image: {image}\n    init: true\n"

    def alias(self, source, image):
        hosts.docker(HOST, "pull", "-q", source)
        hosts.docker(HOST, "tag", source, image)
        self.addCleanup(hosts.docker, HOST, "rmi", "--force", image)


class LongUnattendedTest(VersionsCase):
    def unit_command(self):
        [line] = [line for line in UNIT.read_text().splitlines() if line.startswith("ExecStart=")]
        line = line.replace(" --min-release-age 3d", "") + " --min-healthy-time 2s"  # the lab has just built its images
        return [word.replace("%f", str(self.directory)) for word in shlex.split(line)[1:]]

    def backups(self):
        listed = json.loads(self.drover("--local", "leftovers", "-o", "json").stdout)["leftovers"]
        return [one for one in listed if not one.get("pulled")]

    def test_the_shipped_service_installs_three_patches_and_fails_on_the_fourth(self):
        first, patches = "2.19.0", ["2.19.1", "2.19.2", "2.19.3"]
        with exclusive():
            images.ensure([first, *patches])
        for version in (first, *patches):
            registry.tag(version, "patches", version)
        registry.tag(NEW, "patches", NEW, entrypoint=FAILS_LATER)
        server = token_registry.TokenRegistry(HOST, ["1.3.20", "2", first, "3.8.0", "latest"])
        self.addCleanup(server.stop)
        image = f"{token_registry.ADDRESS}/patches"
        login = ["docker", "login", "--username", token_registry.USER, "--password-stdin", token_registry.ADDRESS]
        self.directory.mkdir(parents=True)
        self.expect(terminal.execute(HOST, login, self.directory, text=token_registry.PASSWORD), 0)
        self.start(node("opensearch", f"{image}:{first}", SINGLE))
        self.seed()
        service = self.unit_command()

        before = self.snapshot()
        self.expect(self.drover(*service), 0, f"already runs {first}; nothing was changed")
        self.assertEqual(self.snapshot(), before)
        self.assertEqual(server.pages, 3)

        server.tags.append(patches[0])
        self.assertRegex(self.expect(self.drover("outdated", "."), 0), rf"{first} +{patches[0]} +- +3.8.0")
        self.assertRegex(self.expect(self.drover("--local", "status"), 0), rf"{first} +{patches[0]} ")
        self.expect(self.drover("--local", "metrics"), 0, f'version="{first}",newest_patch="{patches[0]}"')
        self.expect(self.drover(*service), 0, f"{first} → {patches[0]}")
        self.assert_cluster(patches[0])

        # Drover's processes die as in a reboot, while the node is stopped.
        server.tags.append(patches[1])
        with self.start_drover(*service, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
            wait_until("the new image in the file", lambda: patches[1] in self.file.read_text(), 300)
            command.kill()
            self.end_programs()
        self.expect(self.drover(*service), 0, "attaching")
        self.assert_cluster(patches[1])

        server.tags.append(patches[2])
        self.expect(self.drover(*service), 0, "removed volume backup")
        self.assert_cluster(patches[2])
        rollouts = json.loads(self.drover("--local", "rollout", "ls", "-o", "json").stdout)["rollouts"]
        self.assertCountEqual([one["rollout"] for one in self.backups()], [one["id"] for one in rollouts[:2]])

        self.shell("docker", "logout", token_registry.ADDRESS)
        self.expect(self.drover(*service), 1, f"docker login {token_registry.ADDRESS}")
        self.expect(terminal.execute(HOST, login, self.directory, text=token_registry.PASSWORD), 0)
        self.addCleanup(hosts.docker, HOST, "logout", token_registry.ADDRESS)

        server.tags.append(NEW)
        for _ in range(2):
            self.expect(self.drover(*service), PAUSED, "only with a network")
            self.assert_cluster(patches[2])
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.expect(self.drover(*service), NOT_CURRENT, f"{NEW} is held back")
        for path in self.state.rglob("*"):
            if path.is_file():
                self.assertNotIn(server.token.encode(), path.read_bytes(), path)
                self.assertNotIn(token_registry.PASSWORD.encode(), path.read_bytes(), path)


class LongApplicationsTest(VersionsCase):
    def test_graylog_holds_back_3_and_without_a_registry_the_hosts_images_count(self):
        with exclusive():
            images.ensure(["3.8.0"])
        image = "127.0.0.1:1/opensearch"
        for version in (OLD, NEW, "3.8.0"):
            self.alias(images.reference(version), f"{image}:{version}")
        self.start(node("opensearch", f"{image}:{OLD}", SINGLE) + self.stand_in("graylog", images.reference("6.1", "graylog")))
        self.seed()
        before = self.snapshot()
        limit = "Graylog 6.1 does not support 3.x"
        self.expect(self.drover("upgrade", ".", "--to", "3.8.0", *CONFIRMED), REFUSED, "P50", limit)
        self.expect(self.drover("outdated", "."), 0, NEW, f"held back: {limit}", "only the images on its hosts")
        self.expect(self.drover("plan", ".", "--to", "latest"), 0, f"{OLD} → {NEW}", "no registry", limit)
        self.expect(self.drover("upgrade", ".", "--to", "3", *CONFIRMED), 0, "nothing was changed", limit)
        self.expect(self.drover("upgrade", ".", "--to", OLD, *CONFIRMED), 0, "nothing was changed")
        self.assertEqual(self.snapshot(), before)

    def test_a_vendors_tag_and_home_directory(self):
        home = "/opt/vendor/search"
        indexer = f"{settings.REGISTRY}/vendor/wazuh-indexer"
        for version, tag in ((OLD, "4.12.0"), (NEW, "4.14.3")):
            write_file(self.directory / "Dockerfile", f"""FROM {images.reference(version)}
USER 0
RUN mkdir -p /opt/vendor && mv /usr/share/opensearch {home} && mkdir -p {home}/plugins && rm -r {home}/cds \\
 && sed -i s#/usr/share/opensearch#{home}# {home}/entry.sh
USER 1000
ENTRYPOINT ["{home}/entry.sh"]
""")
            self.shell("docker", "build", "--network", "none", "-t", f"{indexer}:{tag}", ".", DOCKER_BUILDKIT="0")
            self.shell("docker", "push", f"{indexer}:{tag}")
            self.shell("docker", "rmi", f"{indexer}:{tag}")
        self.start(node("opensearch", f"{indexer}:4.12.0", SINGLE).replace("/usr/share/opensearch", home)
                   + self.stand_in("manager", images.reference("4.12.0", "vendor/wazuh-manager")))
        self.seed()
        before = self.snapshot()
        contains = f"4.14.3 contains OpenSearch {NEW}"
        self.expect(self.drover("plan", ".", "--image", f"{indexer}:4.14.3"), 0, contains)
        wrong = self.drover("upgrade", ".", "--to", "2.19.3", "--image", f"{indexer}:4.14.3", *CONFIRMED)
        self.expect(wrong, REFUSED, f"does not contain OpenSearch 2.19.3, but {NEW}")
        self.assertNotIn("index", self.expect(self.drover("upgrade", ".", "--to", "4.99.0"), 1, "4.99.0").replace("indexer", ""))
        self.expect(self.drover("upgrade", ".", "--to", "latest", *CONFIRMED), 0, "manager would have to follow")
        self.assertEqual(self.snapshot(), before)

        output = self.expect(self.drover("upgrade", ".", "--to", "4.14.3", *CONFIRMED), 0, contains, "must follow to 4.14.3")
        self.assertNotIn("not checked", output)
        self.assert_cluster(NEW)
        self.expect(self.drover("upgrade", ".", "--to", "4.14.3", *CONFIRMED), 0, "nothing was changed")
        self.assertNotIn("B6", self.expect(self.drover("rollback", ".", "--yes"), 0, "Rolled back"))


class LongMajorTest(VersionsCase):
    """Maven Central has no Security plugin for 1.3. So 1.3 only creates the security index, and the plugin fills it on 2.19."""

    def fill_on_1(self):
        self.seed()
        self.call("PUT", "/.opendistro_security", {"settings": {"auto_expand_replicas": "0-all"}})
        self.call("PUT", "/.kibana_1", {"aliases": {".kibana": {}}, "settings": {"auto_expand_replicas": "0-1"}})
        self.call("PUT", "/.kibana/_doc/dashboard:1?refresh", {"type": "dashboard"})
        self.call("PUT", "/_index_template/app", {"index_patterns": ["app"], "data_stream": {}})
        self.call("POST", "/app/_doc?refresh", {"@timestamp": "2021-01-01T00:00:00Z"})

    def enable_security(self):
        self.edit(images.reference(NEW), images.reference(NEW, distribution.REPOSITORY))
        self.shell(*self.compose, "up", "-d")
        container = self.containers()["opensearch"]["Id"]
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", container), 600, every=2)
        for name in distribution.CERTIFICATES:
            hosts.docker(HOST, "cp", f"{container}:{HOME}/config/{name}", str(self.directory / name))
        write_file(self.directory / "password", distribution.ADMIN_PASSWORD + "\n")
        self.client = self.client_for("admin")
        self.await_cluster()
        api = "/_plugins/_security/api"
        self.call("PUT", f"{api}/roles/librarian", {"index_permissions": [{"index_patterns": ["books"], "allowed_actions": ["read"]}]})
        self.call("PUT", f"{api}/internalusers/reader", {"password": distribution.ADMIN_PASSWORD})
        self.call("PUT", f"{api}/rolesmapping/librarian", {"users": ["reader"]})

    def client_for(self, user):
        access = Access(str(self.directory / "root-ca.pem"), user, distribution.ADMIN_PASSWORD, check_hostname=False)
        return Cluster([f"https://{settings.host_address(HOST)}:{PORT}"], access)

    def assert_contents(self, version):
        self.assert_cluster(version)
        self.assertEqual(self.client_for("reader").call("GET", "/books/_count")["count"], DOCUMENTS)
        self.assertEqual([self.call("GET", f"/{name}/_count")["count"] for name in (".kibana", "app")], [1, 1])

    def test_from_1_3_to_3_by_the_printed_commands_and_back(self):
        with exclusive():
            images.ensure(["1.3.20"])
            distribution.ensure([NEW, "3.5.0"])
        self.start(node("opensearch", images.reference("1.3.20"), SINGLE,
                        f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}"))
        self.fill_on_1()
        upgrade = ("upgrade", ".", "--to", "3.5.0", *CONFIRMED)
        output = self.expect(self.drover(*upgrade), HALFWAY, f"runs {NEW}")
        self.assertNotIn("rollout pauses", output)
        self.assertRegex(output, r"first \(P9\): .*index reindex.*\n(.*\n)*.*remaining hops: .* upgrade ")

        self.enable_security()
        login = ("--password-file", str(self.directory / "password"))
        output = " ".join(self.expect(self.drover(*upgrade, *login), REFUSED, "P9", "P30").split())
        reindex = re.search(r"index reindex [^;]*", output)[0].split()
        self.expect(self.drover("--local", *reindex[:3], ".opendistro_security", "--yes", *login), 1, "admin certificate")
        generated = Path(re.search(r"cluster apply (/\S+)", output)[1])
        admin = f"client_certificate: {self.directory}/kirk.pem, client_key: {self.directory}/kirk-key.pem"
        text = re.sub(r"(?m)^tls:.*\n( .*\n)*", "", generated.read_text())
        write_file(generated, f"{text}\ntls: {{trust: agent, {admin}}}\n")
        self.expect(self.type_hint(output, r"cluster apply \S+"), 0)
        self.expect(self.drover("--local", *reindex, "--yes", *login), 0, ".opendistro_security was reindexed")
        requests = re.findall(r"(POST|DELETE) ([\w./-]*\w)( \{.*?\}\})?", output[output.index("belongs to the data stream"):])
        for method, path, body in requests[:3]:
            self.call(method, f"/{path}", json.loads(body) if body else None)
        self.call("POST", "/app/_refresh")
        self.assert_contents(NEW)

        self.expect(self.drover(*upgrade, *login), 0, "support for 3.x is unknown")
        self.assert_contents("3.5.0")
        self.expect(self.drover("rollback", ".", "--yes", *login), 0, "Rolled back")
        self.assert_contents(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
        companion.ensure([OLD])
    unittest.main()
