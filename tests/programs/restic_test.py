"""The guards and warnings of backup and restore, with the real programs and mocks of restic and Docker. Argument: their directory."""

import json
import os
import socket
import subprocess
import sys
import unittest

from single_host_test import BIN, SingleHostCase

DATA = "/usr/share/opensearch/data"
CONFIG = "/usr/share/opensearch/config/opensearch.yml"
IMAGE = "opensearchproject/opensearch:2.19.1"
TAKEN_AT = "2026-01-01T00:00:00Z"
BACKUP = {"name": "backup", "taken_at": TAKEN_AT, "version": "2.19.1", "cluster_uuid": "U",
          "nodes": [{"member": {"project": "shop", "service": "search"}, "data_path": DATA}]}
RESTORE = ("restore", ".", "--yes")
CLUSTER_FILE = "name: shop\nendpoints: {via: agents, scheme: http}\nmembers: [{host: localhost, project: shop, service: search}]\n"


class ResticTest(SingleHostCase):
    def setUp(self):
        super().setUp()
        self.mock("restic", f"case $2 in snapshots) /bin/cat {self.home}/snapshots;; restore) /bin/cp -r {self.home}/snapshot/. .;; esac")
        self.mock("docker", f'case "$*" in *version*) echo 2.26.1;; *" config "*) /bin/cat {self.home}/config;; *) exit 1;; esac')
        self.variables |= {"PATH": str(self.home / "bin"), "RESTIC_REPOSITORY": str(self.home / "repository"), "RESTIC_PASSWORD": "-"}
        self.save_snapshot()

    def write(self, name, text):
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def mock(self, name, script):
        self.write(f"bin/{name}", f"#!/bin/sh\n{script}\n").chmod(0o755)

    def save_snapshot(self, host="elsewhere", environment=None, settings=""):
        """The repository's only snapshot, of the project in /srv/shop."""
        self.write("snapshots", json.dumps([{"id": "0123abcd", "hostname": host, "time": TAKEN_AT, "tags": ["project=shop", "cluster=U"]}]))
        compose = json.dumps({"services": {"search": {"image": IMAGE, "environment": environment or {}}}})
        self.write("config", compose)
        self.write("snapshot/files/srv/shop/compose.yaml", compose)
        self.write("snapshot/files/srv/shop/node.yml", settings)
        place = {"name": "shop", "working_dir": "/srv/shop", "files": ["/srv/shop/compose.yaml"], "env_files": [], "started_in": "",
                 "home": "", "shell": {}, "services": [], "exported": []}
        self.write("snapshot/project.json", json.dumps({"place": place, "has_default_name": True, "mounts": {},
                                                        "texts": {"/srv/shop/compose.yaml": list(compose.encode())}}))
        node = {"data_path": DATA, "bytes": 0, "image": IMAGE, "image_id": "sha256:1", "digests": []}
        self.write("snapshot/drover.json", json.dumps({"format": 1, "backup": BACKUP, "nodes": {"search": node},
                                                       "mounts": {"search": {CONFIG: "/srv/shop/node.yml"}}}))

    def warnings_of(self, step, exit_code=0):
        request = {"step": step, "backup": BACKUP, "directory": str(self.project), "snapshot": "", "keep_files": False, "policy": "",
                   "program": f"{self.home}/bin/restic", "variables": {}, "scratch": f"{self.home}/scratch",
                   "used_marker": f"{self.home}/used"}
        done = subprocess.run([BIN / "drover-agent", "restic", self.home / "files"], input=json.dumps(request), capture_output=True,
                              text=True, timeout=120, env=self.variables, check=False)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return "".join(json.loads(line).get("error" if exit_code else "warning", "") for line in done.stdout.splitlines())

    def test_a_first_upload_is_refused_if_another_host_has_the_same_cluster(self):
        self.assertIn("a copy of the cluster on elsewhere", self.warnings_of("upload", exit_code=1))
        self.save_snapshot(host=socket.gethostname())
        self.assertEqual(self.warnings_of("upload"), "")

    def test_a_restore_warns_if_another_host_has_uploaded_after_this_one(self):
        self.assertEqual(self.warnings_of("restore"), "")
        self.write("used-shop", f"backup {TAKEN_AT} 99999999")
        self.assertIn("from elsewhere, although this host has backed the project up too", self.warnings_of("restore"))
        self.write("used-shop", f"backup {TAKEN_AT} 0123abcd")
        self.assertEqual(self.warnings_of("restore"), "")

    def test_a_copy_is_kept_away_from_the_remote_store_of_its_original(self):
        past_the_guard = f"cannot pull {IMAGE}"
        self.expect(RESTORE, 1, past_the_guard)
        attribute = "node.attr.remote_store.segment.repository"
        for source in ({"environment": {attribute: "s3"}}, {"settings": f"{attribute}: s3\n"}):
            self.save_snapshot(**source)
            self.expect(RESTORE, 1, "would write to the remote-backed storage of the original")
            self.assertEqual(list(self.project.iterdir()), [])
            self.expect([*RESTORE, "--original-is-gone"], 1, past_the_guard)

    def test_status_lists_a_failed_backup_until_it_is_dismissed(self):
        self.use_state()
        self.expect(["--local", "cluster", "apply", self.write("shop.yaml", CLUSTER_FILE)], 0)
        self.mock("restic", "echo 'Fatal: no space left'; exit 1")
        self.expect(["--local", "backup", "shop", "--upload-only"], 1, "no space left")
        self.assertRegex(self.expect(["--local", "status"], 0), r"(?s)backup to restic has failed.*no space left.*dismiss upload shop")
        self.expect(["--local", "dismiss", "upload", "shop"], 0, "dismissed")
        self.assertNotIn("restic", self.expect(["--local", "status"], 0))


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("single-host mode needs root")
        sys.exit(77)
    unittest.main()
