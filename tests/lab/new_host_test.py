#!/usr/bin/env python3
"""Follows docs/how-to/new-host.md: one host is lost, and its data returns on another. Usage: new_host_test.py BIN [TEST...]"""

import re
import shlex
import shutil
import sys
import unittest
from unittest import mock

from admin_password_test import ENV_FILE, SecuredCase
from drover_lab import check, hosts, images, local, settings, terminal
from drover_lab.distribution import ADMIN_PASSWORD, CERTIFICATES, REPOSITORY, ensure
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, wait_until, write_file
from single_host_test import BIN, HOST, OLD, SingleHostCase

GUIDE = (settings.SOURCE.parents[1] / "docs/how-to/new-host.md").read_text()
PERMISSIONS = (settings.SOURCE.parents[1] / "docs/reference/permissions.md").read_text()
# h2 has only docker-compose 1.29.
NEW_HOST = "h3"
PORT = 9290
BACKUP = settings.SNAPSHOTS / "new-host"
PROJECT = f"""services:
  opensearch:
    image: {images.reference(OLD)}
    restart: unless-stopped
    ports: ["{PORT}:9200"]
    environment:
      - discovery.type=single-node
      - cluster.name=search
    volumes:
      - data:/usr/share/opensearch/data
volumes:
  data:
"""
# The test runs as root, and has no terminal to confirm on.
FUNCTIONS = f"""sudo() {{ "$@"; }}
drover() {{
  case "$*" in
    restart*) set -- "$@" --yes --accept-downtime ;;
    *"snapshot restore"*) set -- "$@" --yes ;;
  esac
  {shlex.quote(str(BIN / "drover"))} "$@"
}}
"""


class LongNewHostTest(SingleHostCase):
    def setUp(self):
        shutil.rmtree(BACKUP, ignore_errors=True)
        BACKUP.mkdir(parents=True)
        self.addCleanup(shutil.rmtree, BACKUP)
        write_file(BACKUP / "opensearch-password", ADMIN_PASSWORD)
        self.set_up_host(HOST, PROJECT)
        self.shell(*self.compose, "up", "-d")
        self.seed()
        self.call("PUT", "/_index_template/logs", {"index_patterns": ["logs-*"]})

    def set_up_host(self, host, project):
        self.enterContext(mock.patch("single_host_test.HOST", host))
        super().setUp()
        self.host, self.file = host, self.directory / "compose.yaml"
        self.address = f"http://{settings.host_address(host)}:{PORT}"
        self.client = Cluster([self.address])
        write_file(self.file, project)

    def move_to_new_host(self):
        """Only the Compose file and BACKUP survive."""
        self.call("PUT", "/books/_doc/later?refresh", {})
        project = self.file.read_text()
        self.clean()
        self.assertFalse(self.state.exists())
        self.assertNotIn("single-host_data", hosts.docker(HOST, "volume", "ls", "-q"))
        self.set_up_host(NEW_HOST, project)

    def follow(self, block, values=None):
        [script] = re.findall(rf"<!-- new-host: {block} -->\n *```\n(.*?)```", GUIDE, re.DOTALL)
        for placeholder, value in ({"/mnt/backup": BACKUP, "/root": BACKUP} | (values or {})).items():
            script = script.replace(placeholder, str(value))
        done = terminal.execute(self.host, ["/bin/sh", "-ec", FUNCTIONS + script], self.directory, self.variables | {"OS": self.address})
        output = self.expect(done, 0)
        print(script + output, file=sys.stderr)
        return output

    def add_repository_directory(self):
        project = PROJECT
        for key, item in re.findall(r"^(environment|volumes):\n  (- .*)$", GUIDE, re.MULTILINE):
            project = project.replace(f"    {key}:\n", f"    {key}:\n      {item.replace('/mnt/backup', str(BACKUP))}\n")
        write_file(self.file, project)

    def start_and_register_secured(self):
        self.shell(*self.compose, "up", "-d")
        wait_until("the demo installer", lambda: "### Success" in self.shell(*self.compose, "logs"), 600, every=2)
        for source, name in CERTIFICATES.items():
            self.shell(*self.compose, "cp", f"opensearch:/usr/share/opensearch/config/{source}", str(BACKUP / name))
        self.address = self.address.replace("http:", "https:")
        self.client = Cluster([self.address], Access(str(BACKUP / "ca.pem"), "admin", ADMIN_PASSWORD, check_hostname=False))
        self.await_cluster()
        self.follow("register", {"curl": f"curl -k -u 'admin:{ADMIN_PASSWORD}'"})

    def assert_restored(self):
        self.assert_cluster(OLD)
        self.assertEqual([one["name"] for one in self.call("GET", "/_index_template/logs")["index_templates"]], ["logs"])

    def test_a_snapshot(self):
        self.add_repository_directory()
        for block in ("prepare", "register", "snapshot"):
            self.follow(block)
        [snapshot] = [one["snapshot"] for one in self.call("GET", "/_snapshot/backups/_all")["snapshots"]]

        self.move_to_new_host()
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.assertNotIn("books", self.call("GET", "/_aliases"))
        self.follow("register")
        self.follow("restore", {"SNAPSHOT": snapshot})
        self.assert_restored()
        self.follow("snapshot")

    def test_a_snapshot_of_a_secured_cluster(self):
        self.add_repository_directory()
        self.file.write_text(self.file.read_text().replace(images.reference(OLD), images.reference(OLD, REPOSITORY)).replace(
            "environment:\n", f"environment:\n      - OPENSEARCH_INITIAL_ADMIN_PASSWORD={ADMIN_PASSWORD}\n"))
        self.shell("install", "-d", "-o", "1000", str(BACKUP / "snapshots"))
        self.start_and_register_secured()
        self.follow("snapshot")
        [snapshot] = [one["snapshot"] for one in self.call("GET", "/_snapshot/backups/_all")["snapshots"]]

        self.move_to_new_host()
        self.start_and_register_secured()
        file = self.state / "clusters/search.yaml"
        [line] = re.findall(r"tls: .trust.*", PERMISSIONS.replace("/root", str(BACKUP)))
        write_file(self.directory / "copy.yaml", re.sub(r"tls: .*", line, file.read_text()))
        self.expect(self.drover("cluster", "check", ".", "--cluster-file", "copy.yaml"), 0)
        self.follow("restore", {"SNAPSHOT": snapshot})
        self.assert_restored()


class LongSecuredSnapshotTest(SecuredCase):
    def start_with_repository(self):
        self.start_secured()
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snapshots"}})
        write_file(self.directory / ".env", ENV_FILE)
        self.expect(self.drover("cluster", "check", ".", "--password-file", ".env"), 0)

    def test_a_data_stream_and_a_pipeline_with_only_a_password(self):
        self.start_with_repository()
        self.seed()
        self.call("PUT", "/_index_template/logs", {"index_patterns": ["logs-*"], "data_stream": {}})
        self.call("POST", "/logs-app/_doc?refresh", {"@timestamp": "2026-01-01"})
        self.call("PUT", "/books/_settings", {"default_pipeline": "stamp", "final_pipeline": "present"})
        self.call("PUT", "/_snapshot/backups/nightly?wait_for_completion=true")

        self.shell(*self.compose, "down", "--volumes")
        local.remove(HOST)
        self.start_with_repository()
        self.call("PUT", "/_ingest/pipeline/present", {"processors": []})
        output = self.expect(self.drover("--local", "snapshot", "restore", "single-host", "nightly", "--yes"), 0,
                             "writes to books fail until you create the ingest pipeline stamp")
        self.assertNotIn("pipeline present", output)
        self.assert_cluster(OLD)
        self.call("POST", "/logs-app/_doc?refresh", {"@timestamp": "2026-01-02"})
        self.assertEqual(self.call("GET", "/logs-app/_count")["count"], 2)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure([OLD])
        ensure([OLD])
    unittest.main()
