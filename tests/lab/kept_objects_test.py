#!/usr/bin/env python3
"""After a rollback, only the version differs: users, settings and saved objects stay, and a copied index behaves like the original.

Usage: kept_objects_test.py BIN [TEST...]
"""

import contextlib
import os
import re
import unittest
import urllib.parse
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

from changing_cluster_test import QUICK
from closed_faults_test import FAILED, LABEL, closed_containers
from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK, SECURED_THREE, assert_exact
from drover_lab import distribution, drover, hosts, images, secured, settings, terminal
from drover_lab.access_client import API, AccessClient
from drover_lab.rest import Access, Cluster, HttpError
from drover_lab.shell import LabError, exclusive, repeating, run, wait_until, write_file
from drover_lab.specs import Spec
from drover_lab.three_nodes import NAME
from health_test import HealthCase, main
from owner_changes_test import CERTIFICATES, EARLIER, YEAR, OwnerCase, write_certificates
from rehearsal_test import THREE, RehearsalCase, bulk
from repair_test import SINGLE
from safeguards_test import HOME, PORT, PROBLEMS, REFUSED, node
from single_host_test import HOST, NEW, PAUSED

NEW_PASSWORD = "lab-Changed-5d21b7!"
SECRETS = re.compile(rb"\$2[aby]\$\d\d\$|PRIVATE KEY|" + NEW_PASSWORD.encode())
NEWER_SETTING = "search.query_rewriting.enabled"  # from 3.2
HTTP = "plugins.security.ssl.http."


@contextlib.contextmanager
def refusing_the_password(case: unittest.TestCase, access: Access) -> Iterator[None]:
    """Meanwhile, tries it on the closed node of h1. Each attempt must end before any HTTP answer, and one in the handshake."""
    outcomes = []

    def attempt() -> None:
        for container in closed_containers():
            port = hosts.docker(HOST, "inspect", "--format", f'{{{{index .Config.Labels "{LABEL}"}}}}', container).strip()
            address = hosts.docker(HOST, "port", container, port).split()[0]
            outcomes.append(terminal.execute(HOST, ["/usr/bin/curl", "-sSk", "-m", "5", "-u", f"{access.user}:{access.password}",
                                                    f"https://{address}/"], Path("/")))
    with repeating(attempt, every=0.5):
        yield
    case.assertEqual([one.stdout for one in outcomes if one.returncode == 0], [])
    case.assertTrue(any("alert" in one.stderr for one in outcomes), {one.stderr for one in outcomes})


@contextlib.contextmanager
def without_secrets_in_arguments(case: unittest.TestCase) -> Iterator[None]:
    """It samples the processes of all hosts and containers, so it can miss a short one."""
    seen = set()

    def look() -> None:
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                seen.add(file.read_bytes())
    with repeating(look, every=0.1):
        yield
    case.assertTrue(any(b"compose" in arguments for arguments in seen))
    case.assertEqual([arguments.split(b"\0")[0] for arguments in seen if SECRETS.search(arguments)], [])


class AccessCase(HealthCase):
    def start_secured(self, repository: str, version: str, nodes: int) -> None:
        self.start(version, repository=repository, nodes=nodes, rules=QUICK)
        self.client = AccessClient(self.spec.client, self.spec.access, int(os.environ.get("DROVER_SEED", "1")))
        self.client.work(self.client.round)

    def change_own_password(self) -> None:
        self.spec.client.call("PATCH", f"{API}/internalusers/{secured.USER}", [{"op": "add", "path": "/password", "value": NEW_PASSWORD}])
        write_file(secured.folder(NAME) / "password", NEW_PASSWORD + "\n", mode=0o600)

    def upgrade_and_roll_back(self, newer: str, older: str, *options: str) -> str:
        self.drover("upgrade", NAME, "--to", newer, *CONFIRMED)
        self.change_own_password()
        with self.client.running(), refusing_the_password(self, self.spec.access), without_secrets_in_arguments(self):
            ending = self.drover("rollback", NAME, *options)
        assert_exact(self, self.client)
        self.assertEqual({self.own_version(member) for member in self.spec.members}, {older})
        self.assertRegex(ending, EVERY_WRITE + r".*Kept the changes to \d+ users, \d+ roles, \d+ role mappings and \d+ saved objects?\.")
        self.assertNotRegex(ending, r"\.opendistro|\.kibana|Warning")
        self.assertNotIn("not kept", self.drover("status", NAME))
        self.assert_no_secret_is_left()
        return ending

    def assert_no_secret_is_left(self) -> None:
        used = [member.host for member in self.spec.members]
        wait_until("the keys to be removed", lambda: not [key for host in used for key in drover.state_folder(host).glob("closed/*")], 30)
        files = [path for folder in (drover.HOME, *map(drover.state_folder, used)) for path in folder.rglob("*")
                 if path.is_file() and re.search(r"\.(log|db|db-wal|sqlite)$", path.name)]
        self.assertTrue(any(".db" in path.name for path in files), files)
        texts = {path: path.read_bytes() for path in files} | {"events": drover.cli("events", "-o", "json").stdout.encode()}
        self.assertEqual([name for name, text in texts.items() if SECRETS.search(text)], [])


class OneNodeTest(AccessCase):
    def test_from_the_volume_backup(self) -> None:
        with exclusive():
            secured.ensure([EARLIER, NEW])
        self.start_secured(secured.REPOSITORY, EARLIER, 1)
        ending = self.upgrade_and_roll_back(NEW, EARLIER, *ROLLBACK)
        self.assertRegex(ending, r"it keeps the changes to \d+ users, \d+ roles, \d+ role mappings and \d+ saved object")


class LongAccessTest(AccessCase):
    def test_from_3_with_only_the_role_of_the_manual(self) -> None:
        with exclusive():
            distribution.ensure([NEW, "3.5.0"])
        self.start_secured(distribution.REPOSITORY, NEW, 1)
        self.assertRegex(self.upgrade_and_roll_back("3.5.0", NEW, "--yes"), "it keeps the changes to .*users and roles")
        logged = self.spec.client.call("GET", "/security-auditlog-*/_count?q=audit_category:FAILED_LOGIN")["count"]
        self.assertGreater(logged, 0)

    def test_three_hosts_from_the_snapshot(self) -> None:
        with exclusive():
            secured.ensure([NEW, SECURED_THREE])
        self.start_secured(secured.REPOSITORY, NEW, 3)
        for member in self.spec.members:
            without_bootstrap(self.spec, member.host)
        self.upgrade_and_roll_back(SECURED_THREE, NEW, "--tier", "3", *ROLLBACK)


def without_bootstrap(spec: Spec, host: str) -> None:
    file = spec.folder(host) / "docker-compose.yml"
    text, count = re.subn(r".*cluster\.initial_cluster_manager_nodes.*\n", "", file.read_text())
    if count != 1:
        raise LabError(f"{file} has no list of cluster managers")
    write_file(file, text)


class SecuredProject(OwnerCase):
    """One node in single-host mode, with the owner's own certificates."""

    def start_secured(self, image: str, *variables: str, without: str = "$^", tls: bool = True, more: str = "") -> None:
        if not (self.directory / "certs").exists():
            write_certificates(self.directory / "certs", YEAR)
        self.access = Access(str(self.directory / "certs/ca.pem"), *secured.ADMINISTRATOR, check_hostname=False)
        self.client = Cluster([f"{'https' if tls else 'http'}://{settings.host_address(HOST)}:{PORT}"], self.access)
        own = [one for one in secured.NODE_SETTINGS if not re.match(without, one)]
        self.start(node("opensearch", image, SINGLE, *own, *variables, more=CERTIFICATES + more))
        self.seed()

    def upgrade_and_add_a_user(self, version: str) -> None:
        self.call("PUT", f"{API}/internalusers/bob", {"password": NEW_PASSWORD, "backend_roles": ["admin"]})
        self.says(("upgrade", ".", "--to", version, *CONFIRMED, *self.login), 0)
        self.call("PUT", f"{API}/internalusers/ann", {"password": NEW_PASSWORD, "backend_roles": ["admin"]})
        self.call("DELETE", f"{API}/internalusers/bob")

    def assert_users(self, present: str, absent: str) -> None:
        def count(user: str) -> int:
            access = Access(self.access.ca, user, NEW_PASSWORD, check_hostname=False)
            return Cluster(self.client.endpoints, access).call("GET", "/books/_count")["count"]
        self.assertEqual(count(present), 3)
        self.assertRaisesRegex(HttpError, "401", count, absent)

    def roll_back(self, older: str) -> None:
        with refusing_the_password(self, self.access):
            self.says(("rollback", ".", "--yes"), 0, EVERY_WRITE, "Kept the changes to 2 users")
        self.assert_cluster(older)
        self.assert_users("ann", "bob")


class LongCertificateTest(SecuredProject):
    def setUp(self) -> None:
        super().setUp()
        with exclusive():
            secured.ensure([EARLIER, NEW])
        self.image = images.reference(EARLIER, secured.REPOSITORY)

    def test_the_owners_key_stores(self) -> None:
        certs = self.directory / "certs"
        write_certificates(certs, YEAR)
        run(["openssl", "pkcs12", "-export", "-in", certs / "node.pem", "-inkey", certs / "node-key.pem", "-name", "own",
             "-passout", "pass:own-store", "-out", certs / "keys.p12"])
        run(["keytool", "-importcert", "-noprompt", "-alias", "root", "-file", certs / "ca.pem", "-storetype", "JKS",
             "-storepass", "own-trust", "-keystore", certs / "trust.jks"])
        run(["chmod", "a+r", certs / "keys.p12"])
        stores = {"keystore_filepath": "certs/keys.p12", "keystore_type": "PKCS12", "keystore_password": "own-store",
                  "keystore_alias": "own", "truststore_filepath": "certs/trust.jks", "truststore_password": "own-trust",
                  "truststore_alias": "root", "clientauth_mode": "NONE"}
        self.start_secured(self.image, *(f"{HTTP}{name}={value}" for name, value in stores.items()), without=HTTP + "pem")
        self.upgrade_and_add_a_user(NEW)
        self.roll_back(EARLIER)

    def test_http_without_tls(self) -> None:
        self.start_secured(self.image, without=HTTP, tls=False)
        self.upgrade_and_add_a_user(NEW)
        self.roll_back(EARLIER)

    def test_a_node_that_does_not_start_closed_stops_nothing(self) -> None:
        entrypoint = f"    entrypoint: [/bin/bash, -c, '[ ! -e {HOME}/lib/drover-closed.p12 ] && exec {HOME}/entry.sh']\n"
        self.start_secured(self.image, more=entrypoint)
        self.upgrade_and_add_a_user(NEW)
        before = self.snapshot()
        self.says(("rollback", ".", "--yes"), PAUSED, "it does not start with the settings that close it", "--waive B13")
        self.assertEqual(self.snapshot(), before)

    def test_the_key_goes_when_the_owner_opens_the_node(self) -> None:
        self.start_secured(self.image)
        self.upgrade_and_add_a_user(NEW)
        self.says(("rollback", ".", "--detach", *ROLLBACK), 0)
        wait_until("the closed node", lambda: any("] started" in hosts.docker(HOST, "logs", one) for one in closed_containers()), 300)
        self.end_programs()
        folders = (self.state, drover.state_folder(HOST))
        keys = [key for folder in folders for key in folder.rglob("closed/*/key.pem")]
        self.assertEqual([key.stat().st_mode & 0o777 for key in keys], [0o600])
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.says(("rollout", "watch", "."), PROBLEMS, "not kept: users and roles:", "--admin-certificate")
        self.assertFalse(keys[0].parent.exists())

    def test_the_merge_keeps_users_with_the_admin_certificate(self) -> None:
        self.start_secured(self.image, "plugins.security.authcz.admin_dn=CN=admin", without="plugins.security.authcz")
        self.upgrade_and_add_a_user(NEW)
        self.call("PUT", "/_cluster/settings", {"persistent": {"search.max_buckets": 50_000}})
        self.says(("rollback", ".", "--discard-writes", *ROLLBACK), 0, "not kept: 2 users")
        self.assert_users("bob", "ann")
        self.says(("rollback", ".", "--keep-writes", "--yes"), PROBLEMS, "users and roles", "--admin-certificate")
        certs = self.directory / "certs"
        secured._certificate(certs, "admin", "extendedKeyUsage=clientAuth\n")
        self.says(("rollback", ".", "--keep-writes", "--yes", "--admin-certificate", "certs/admin.pem", "--admin-key",
                   "certs/admin-key.pem"), 0, "also kept: 2 users")
        self.assert_users("ann", "bob")
        self.assertEqual(self.call("GET", "/_cluster/settings")["persistent"], {"search": {"max_buckets": "50000"}})


class RepositoryCase(RehearsalCase):
    def create(self, name: str, alias: str, **options: object) -> None:
        self.call("PUT", f"/{urllib.parse.quote(name, safe='')}", {"aliases": {alias: options}, "settings": {"number_of_replicas": 0}})

    def rollovers(self) -> dict[str, list[str]]:
        indexes = self.call("GET", "/_cluster/state/metadata")["metadata"]["indices"]
        return {name: list(index["rollover_info"]) for name, index in indexes.items() if index["rollover_info"]}

    def snapshot_all(self, name: str) -> None:
        self.assertEqual(self.call("PUT", f"/_snapshot/own/{name}?wait_for_completion=true")["snapshot"]["state"], "SUCCESS")

    def start_with_a_repository(self) -> None:
        run(["install", "-d", "-o", "1000", self.directory / "repository-data"])
        self.start(node("opensearch", images.reference(NEW), SINGLE, "path.repo=/snap", more="      - ./repository-data:/snap\n"))
        self.seed()

    def register(self, name: str) -> None:
        self.call("PUT", f"/_snapshot/{name}", {"type": "fs", "settings": {"location": f"/snap/{name}"}})

    def assert_restorable(self, indexes: str) -> None:
        self.snapshot_all("older")
        restored = self.call("POST", "/_snapshot/own/older/_restore?wait_for_completion=true",
                             {"indices": indexes, "rename_pattern": "(.+)", "rename_replacement": "restored-$1"})
        self.assertEqual(restored["snapshot"]["shards"]["failed"], 0)


class CopiedIndexTest(RepositoryCase):
    def test_rollovers_conditions_and_snapshots_go_on(self) -> None:
        self.start_with_a_repository()
        self.register("dropped")
        self.create("<log-{now{yyyy.MM.dd.HH.mm.ss}}-000001>", "log", is_write_index=True)
        self.create("<year-{now{yyyy}}-000001>", "year", is_write_index=True)
        self.create("plain-000001", "plain")
        self.call("PUT", "/_index_template/events", {"index_patterns": ["events"], "data_stream": {}})
        self.call("PUT", "/_data_stream/events")
        self.call("PUT", "/frozen", {"settings": {"blocks.read_only": True}})
        self.says(("upgrade", ".", "--to", THREE, *CONFIRMED), 0)

        for alias in ("log", "year", "plain", "plain"):
            self.call("POST", f"/{alias}/_rollover")
            bulk(self.client, alias, [("1", {})])
        first = self.call("PUT", "/events/_create/1", {"@timestamp": 1})
        stale = f"/{first['_index']}/_doc/1?if_seq_no={first['_seq_no']}&if_primary_term={first['_primary_term']}"
        self.call("PUT", stale, {"@timestamp": 2})
        self.call("PUT", "/books/_doc/late", {})
        self.call("DELETE", "/_snapshot/dropped")
        self.register("own")
        self.snapshot_all("newer")
        newer = self.rollovers()
        self.says(("rollback", ".", *ROLLBACK), 0, EVERY_WRITE, "alias log is rolled over")

        began = datetime.now(UTC).strftime("%Y.%m.%d.%H.%M.%S")
        self.assertGreaterEqual(self.call("POST", "/log/_rollover?dry_run=true")["new_index"], f"log-{began}-000004")
        self.assertEqual({name: found for name, found in self.rollovers().items() if name in newer}, newer)
        self.assertEqual(len(self.rollovers()), len(newer) + 1)
        self.assertEqual([one["settings"]["index"]["provided_name"] for one in self.call("GET", "/year").values()],
                         [f"<year-{{now{{yyyy}}}}-00000{number}>" for number in (1, 2)])
        self.assertEqual(list(self.call("GET", "/_alias/plain")), ["plain-000003"])
        self.assertRaisesRegex(HttpError, "409", self.call, "PUT", stale, {"@timestamp": 3})
        self.assertEqual(list(self.call("GET", "/_snapshot")), ["own"])
        self.assert_restorable("frozen,books")


class LongLossTest(RepositoryCase):
    def test_snapshots_can_be_restored_after_discarded_writes(self) -> None:
        self.start_with_a_repository()
        self.says(("upgrade", ".", "--to", THREE, *CONFIRMED), 0)
        self.register("own")
        self.call("PUT", "/books/_doc/discarded", {})
        self.snapshot_all("newer")
        self.says(("rollback", ".", "--discard-writes", *ROLLBACK), 0)
        self.call("PUT", "/books/_doc/discarded", {"again": True})
        self.assert_restorable("books")

    def test_a_read_only_cluster_stays_so(self) -> None:
        self.start_with_a_repository()
        self.says(("upgrade", ".", "--to", THREE, *CONFIRMED), 0)
        self.call("PUT", "/closed/_doc/1", {})
        self.call("POST", "/closed/_close")
        wanted = {"cluster.blocks.read_only": "true", "action.auto_create_index": "false", "action.destructive_requires_name": "true"}
        self.call("PUT", "/_cluster/settings", {"persistent": wanted})
        self.says(("rollback", ".", *ROLLBACK), PROBLEMS, EVERY_WRITE, "1 document copied", "because of cluster.blocks.read_only")
        self.assertEqual(self.call("GET", "/_cluster/settings?flat_settings=true")["persistent"], wanted)

    def test_what_the_older_version_cannot_have_is_a_loss(self) -> None:
        self.start_one(NEW)
        mappings = {"dynamic": "strict", "properties": {name: {"type": "object", "dynamic": False} for name in ("dashboard", "config")}}
        mappings["properties"] |= {"type": {"type": "keyword"}, "migrationVersion": {"type": "object", "dynamic": True}}
        self.call("PUT", "/.kibana_1", {"aliases": {".kibana": {}}, "mappings": mappings})
        self.call("PUT", f"/.kibana/_doc/config:{NEW}", {"type": "config", "config": {"buildNum": 1}})
        self.says(("upgrade", ".", "--to", THREE, *CONFIRMED), 0)

        for index, alias in ((".kibana_2", ".kibana"), (".kibana_96743_ann_1", ".kibana_96743_ann")):
            self.call("PUT", f"/{index}", {"aliases": {alias: {}}})
            self.call("PUT", f"/{index}/_doc/dashboard:kept", {"type": "dashboard", "migrationVersion": {"dashboard": "7.9.3"}})
        self.call("DELETE", "/.kibana_1/_alias/.kibana")
        self.call("PUT", f"/.kibana/_doc/config:{THREE}", {"type": "config", "config": {"buildNum": 2, "theme:darkMode": True}})
        self.call("PUT", "/.kibana/_doc/dashboard:later", {"type": "dashboard", "migrationVersion": {"dashboard": "8.0.0"}})
        self.call("PUT", "/.kibana/_doc/explore:1", {"type": "explore", "explore": {"title": "new"}})
        self.call("PUT", "/.kibana/_doc/ui-metric:1", {"type": "ui-metric", "ui-metric": {"count": 1}})
        self.call("PUT", "/_cluster/settings", {"persistent": {NEWER_SETTING: True, "search.max_buckets": 50_000}})
        losses = ("1 saved object: the older Dashboards may not", "1 saved object: ", "the older version cannot read them",
                  f"cluster setting {NEWER_SETTING}: ")
        self.says(("rollback", ".", *ROLLBACK), FAILED, *losses, f"{THREE} serves again")

        self.call("PUT", "/.opensearch-notifications-config/_doc/1", {"config": {"name": "on call"}})
        self.says(("rollback", ".", *ROLLBACK), REFUSED, "notification channels: ", "--accept-loss")
        self.says(("rollback", ".", "--accept-loss", *ROLLBACK), PROBLEMS, *losses, "1 notification channel: ",
                  "Kept the changes to 3 saved objects")
        self.assertEqual(self.call("GET", "/_cluster/settings")["persistent"], {"search": {"max_buckets": "50000"}})
        found = {(hit["_index"], hit["_id"]): hit["_source"] for hit in self.call("GET", "/.kibana*/_search")["hits"]["hits"]}
        self.assertEqual(sorted(found), [(".kibana_1", f"config:{NEW}"), (".kibana_1", "dashboard:kept"),
                                         (".kibana_96743_ann_1", "dashboard:kept")])
        self.assertEqual(found[".kibana_1", f"config:{NEW}"]["config"], {"buildNum": 1, "theme:darkMode": True})
        self.assertEqual(self.call("GET", "/.kibana_96743_ann")[".kibana_96743_ann_1"]["mappings"]["dynamic"], "strict")


if __name__ == "__main__":
    main(THREE)
