#!/usr/bin/env python3
"""Restores and reindexes that neither lose nor show data. Usage: safe_restore_test.py BIN [TEST...]"""

import json
import contextlib
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from drover_lab import check, distribution, hosts, images, ism, settings
from drover_lab.rest import Access, Cluster, HttpError
from drover_lab.shell import exclusive, run, wait_until, write_file
from restic_test import BACKUP, HOME, PORT, RESTORE, USER, ResticCase, node
from single_host_test import OLD

SECURITY_INDEX, ISM_INDEX = ".opendistro_security", ".opendistro-ism-config"
# Index, and its policy of the same name: the condition of its deletion.
CONDITIONS = {"old": {"min_index_age": "1s"}, "young": {"min_index_age": "30d"}, "rolled-1": {"min_rollover_age": "1s"},
              "unrolled": {"min_rollover_age": "1s"}, "full": {"min_doc_count": 1}, "small": {"min_size": "1gb"}}


def policy(name, conditions):
    states = [{"name": "hot", "actions": [], "transitions": [{"state_name": "gone", "conditions": conditions}]},
              {"name": "gone", "actions": [{"delete": {}}], "transitions": []}]
    return {"_id": name, "policy": {"default_state": "hot", "states": states}}


class SecuredCase(ResticCase):
    def setUp(self):
        super().setUp()
        self.files = self.tools.parent
        write_file(self.files / "admin", distribution.ADMIN_PASSWORD)
        self.password = ["--password-file", str(self.files / "admin")]

    def up(self, image, variables=(), volumes=()):
        environment = ["discovery.type=single-node", f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}", *variables]
        service = node("opensearch", image, environment, [f"data:{HOME}/data", *volumes])
        write_file(self.directory / "compose.yaml", f"services:\n{service}volumes:\n  data:\n")
        self.shell(*self.compose, "up", "-d")

    def login(self, user="admin", password=distribution.ADMIN_PASSWORD):
        access = Access(str(self.files / "root-ca.pem"), user, password, check_hostname=False)
        return Cluster([f"https://{settings.host_address(self.host)}:{PORT}"], access)

    def await_security(self):
        wait_until("the demo installer", lambda: "### Success" in self.shell(*self.compose, "logs", "opensearch"), 600, every=2)
        for name in distribution.CERTIFICATES:
            self.shell(*self.compose, "cp", f"opensearch:{HOME}/config/{name}", str(self.files / name))
        self.client = self.login()
        self.await_cluster()


class LongIsmTest(SecuredCase):
    def setUp(self):
        super().setUp()
        self.shared = settings.LAB / "snap/safe-restore"
        run(["install", "-d", "-o", "1000", self.shared])
        self.addCleanup(shutil.rmtree, self.shared)
        write_file(self.shared / "policies.json", json.dumps({"policies": [policy(*one) for one in CONDITIONS.items()]}))
        self.up(images.reference(ism.VERSION, ism.REPOSITORY), ["path.repo=/snap"], [f"{self.shared}:/snap"])
        self.await_security()
        self.seed()
        self.register()
        self.call("PUT", f"/{ISM_INDEX}", {"settings": {"number_of_replicas": 0, "hidden": True}})

    def register(self):
        self.call("PUT", "/_snapshot/nightly", {"type": "fs", "settings": {"location": "/snap/nightly"}})

    def repository(self):
        return sorted(path.name for path in (self.shared / "nightly").iterdir())

    def test_a_restore_leaves_out_the_policies_whose_deletion_is_due(self):
        for name in CONDITIONS:
            self.call("PUT", f"/{name}", {"settings": {"number_of_replicas": 0}, "aliases": {f"to-{name}": {}}})
            self.call("POST", f"/{name}/_doc?refresh", {"a": 1})
            self.call("POST", f"/{ISM_INDEX}/_doc?refresh", {"managed_index": {"index": name, "index_uuid": name, "policy_id": name}})
        self.call("POST", "/to-rolled-1/_rollover", {"settings": {"number_of_replicas": 0}})
        self.call("PUT", "/_snapshot/nightly/one?wait_for_completion=true", {"indices": [*CONDITIONS, ISM_INDEX]})
        self.call("DELETE", "/" + ",".join(CONDITIONS))
        output = " ".join(self.ends(0, ["snapshot", "restore", ".", "one", *CONDITIONS, "--yes", *self.password]).split())
        self.assertEqual(re.findall(r"would delete (\S+) at once", output), ["full", "old", "rolled-1"])
        self.assertEqual(sorted(self.call("GET", "/_plugins/_ism/explain")), ["small", "unrolled", "young"])

    def test_no_job_of_a_copy_writes_to_the_repository_of_the_original(self):
        self.call("PUT", f"/{ISM_INDEX}/_doc/snapshots?refresh", {"due": "always"})
        self.ends(0, [*BACKUP, *self.options, *self.password], "Uploaded")
        beside = self.files / "practice"
        beside.mkdir(exist_ok=True)
        self.ends(1, ["restore", str(beside), "--yes", *self.options, *self.password], "already has the backup's cluster")
        self.assertEqual(list(beside.iterdir()), [])
        self.lose_host()
        before = self.repository()
        write_file(self.shared / "armed", "")
        self.ends(0, [*RESTORE, *self.options, *self.password], "repository nightly is read-only here")
        self.assertEqual(self.repository(), before)
        self.client = self.login()
        self.assert_cluster(OLD)
        self.register()
        wait_until("the job to run again", lambda: self.call("GET", "/_snapshot/nightly/_all")["snapshots"], 60)
        (self.shared / "armed").unlink()
        self.ends(1, [*BACKUP, *self.options, *self.password], "this is a copy", "No node was stopped")
        self.ends(0, [*BACKUP, *self.options, *self.password, "--original-is-gone"], "Uploaded")


class LongSecurityIndexTest(SecuredCase):
    def test_no_reader_sees_the_password_hashes_during_a_reindex(self):
        self.up(images.reference("1.3.20"))
        self.await_cluster()
        self.call("PUT", f"/{SECURITY_INDEX}", {"settings": {"auto_expand_replicas": "0-all"}})
        self.call("PUT", "/people/_doc/1?refresh", {"name": "a", "salary": 7})
        self.up(images.reference(OLD, distribution.REPOSITORY))
        self.await_security()
        api, everything = "/_plugins/_security/api", {"index_patterns": ["*"], "allowed_actions": ["*"]}
        for name, limit in (("fls", {"fls": ["~salary"]}), ("masked", {"masked_fields": ["name"]})):
            self.call("PUT", f"{api}/roles/{name}", {"cluster_permissions": ["*"], "index_permissions": [everything | limit]})
            self.call("PUT", f"{api}/internalusers/{name}", {"password": USER[1], "opendistro_security_roles": [name]})
            write_file(self.files / "limited", USER[1])
            self.ends(1, ["index", "reindex", ".", "people", "--yes", "--user", name, "--password-file", str(self.files / "limited")],
                      "does not see all of people")
        self.ends(0, ["index", "reindex", ".", "people", "--yes", "--user", "admin", *self.password])
        self.assertEqual(self.call("GET", "/people/_source/1"), {"name": "a", "salary": 7})
        self.call("PUT", f"{api}/roles/writer", {"cluster_permissions": ["cluster_composite_ops"],
                                                 "index_permissions": [everything | {"allowed_actions": ["crud"]}]})
        self.call("PUT", f"{api}/internalusers/{USER[0]}", {"password": USER[1], "opendistro_security_roles": ["writer"]})
        self.ends(0, ["index", "ls", ".", *self.password])
        [generated] = Path(self.state / "clusters").glob("*.yaml")
        admin = f"client_certificate: {self.files}/kirk.pem, client_key: {self.files}/kirk-key.pem"
        text = re.sub(r"(?m)^tls:.*\n( .*\n)*", "", generated.read_text())
        write_file(generated, f"{text}\ntls: {{trust: agent, {admin}}}\n")
        self.ends(0, ["--local", "cluster", "apply", str(generated)])

        reader, refusals, documents = self.login(*USER), 0, 0
        with self.start_drover("index", "reindex", ".", SECURITY_INDEX, "--yes", *self.password, stdout=subprocess.PIPE) as command:
            while command.poll() is None:
                try:
                    documents += len(reader.call("GET", f"/drover-reindex-{SECURITY_INDEX}/_search")["hits"]["hits"])
                except HttpError as refusal:
                    refusals += "index read (api)" in str(refusal)
                    if "index read (api)" in str(refusal):
                        with contextlib.suppress(HttpError):
                            update = f"/drover-reindex-{SECURITY_INDEX}/_update/internalusers?_source=true"
                            documents += "get" in reader.call("POST", update, {"doc": {}})
            self.assertEqual(command.returncode, 0, command.stdout.read())
        self.assertEqual(documents, 0)
        self.assertGreater(refusals, 0)
        index = self.call("GET", f"/{SECURITY_INDEX}/_settings")[SECURITY_INDEX]["settings"]["index"]
        self.assertIn("resize", index)
        self.assertNotIn("blocks", index)
        self.shell(*self.compose, "restart")
        self.await_cluster()
        self.assertIn(USER[0], self.call("GET", "/_plugins/_security/api/internalusers"))


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(3, "h2")
        images.ensure(["1.3.20"])
        ism.ensure()
    unittest.main()
