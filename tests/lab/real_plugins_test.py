#!/usr/bin/env python3
"""Rollbacks with the plugins that Maven Central lacks. Usage: real_plugins_test.py BIN [TEST...]

$DROVER_PLUGINS has them unpacked, as VERSION/NAME: Index Management and Job Scheduler for 2.19.4 and 3.5.0, and Security for 1.3.20.
"""

import os
import shutil
import sys
import tempfile
from pathlib import Path

from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK
from drover_lab import distribution, images, secured, settings
from drover_lab.access_client import API
from drover_lab.engine import DOCKER
from drover_lab.shell import exclusive, run, wait_until, write_file
from health_test import main
from kept_objects_test import FAILED, SecuredProject
from safeguards_test import HOME
from single_host_test import NEW

PLUGINS = Path(os.environ.get("DROVER_PLUGINS", "/nonexistent"))
REPOSITORY, FROM_ONE = "opensearch-plugins", "opensearch-from-one"
NEWER, ONE = "3.5.0", "1.3.20"
ISM = "/_plugins/_ism"
AT_ONCE = ("plugins.index_state_management.job_interval=1", "plugins.index_state_management.jitter=0", "DISABLE_INSTALL_DEMO_CONFIG=true")


def image_with_plugins(version: str, base: str, plugins: str | None = None, repository: str = REPOSITORY) -> str:
    reference = images.reference(version, repository)
    with images.builder() as environment, tempfile.TemporaryDirectory(dir=settings.CACHE, prefix="image-") as work:
        if plugins:
            shutil.copytree(PLUGINS / plugins, Path(work) / "plugins")
        copy = f"COPY --chown=1000 plugins/ {HOME}/plugins/\n" if plugins else ""
        write_file(Path(work) / "Dockerfile", f"FROM {images.reference(version, base)}\n{copy}")
        run([DOCKER, "build", "--network", "none", "-t", reference, work], env=environment)
        run([DOCKER, "push", "-q", reference], env=environment)
    return reference


def policy(pattern: str | None, age: str, *actions: dict) -> dict:
    states = [{"name": "hot", "actions": list(actions), "transitions": [{"state_name": "gone", "conditions": {"min_index_age": age}}]},
              {"name": "gone", "actions": [{"delete": {}}]}]
    return {"policy": {"description": age, "default_state": "hot", "states": states}
            | ({"ism_template": [{"index_patterns": [pattern]}]} if pattern else {})}


class LongTest(SecuredProject):
    def jobs(self) -> dict[str, tuple]:
        """For each managed index: its policy, the version of that which it runs, its state, and whether it is enabled."""
        found = self.call("GET", f"{ISM}/explain/*,.ds-*?show_policy=true")
        return {name: (one["policy_id"], one["policy"]["description"], one.get("state", {}).get("name"), one["enabled"])
                for name, one in found.items() if isinstance(one, dict) and one.get("policy_id")}

    def policies(self) -> dict[str, object]:
        found = {one["_id"]: one["policy"]["description"] for one in self.call("GET", f"{ISM}/policies")["policies"]}
        for one in self.call("GET", "/_plugins/_sm/policies")["policies"]:
            found[one["_id"]] = one["sm_policy"]["enabled"]
        return found

    def await_jobs(self, **expected: str) -> None:
        wait_until("the jobs", lambda: all(self.jobs().get(name, ())[1:3] == (age, "hot") for name, age in expected.items()), 300, every=5)

    def snapshot_policy(self, name: str) -> None:
        yearly = {"schedule": {"cron": {"expression": "0 3 1 1 *", "timezone": "UTC"}}}
        self.call("POST", f"/_plugins/_sm/policies/{name}", {"creation": yearly, "snapshot_config": {"repository": "own"}})

    def change_policies_and_roll_back(self, *options: str) -> None:
        with exclusive():
            distribution.ensure([NEW, NEWER])
            older = [image_with_plugins(version, distribution.REPOSITORY, version) for version in (NEWER, NEW)][-1]
        run(["install", "-d", "-o", "1000", self.directory / "repository-data"])
        self.start_secured(older, *AT_ONCE, "path.repo=/snap", "plugins.security.audit.type=internal_opensearch",
                           "plugins.security.audit.config.index='auditlog-'YYYY", more="      - ./repository-data:/snap\n")
        self.call("PUT", "/_snapshot/own", {"type": "fs", "settings": {"location": "/snap"}})
        self.call("PUT", f"{ISM}/policies/trail", policy("trail*", "1d"))
        self.call("PUT", f"{ISM}/policies/dropped", policy(None, "1d"))
        for index in ("trail1", "trail2", "traillegal", "early"):
            self.call("PUT", f"/{index}/_doc/1", {})
        self.snapshot_policy("stopped")
        self.says(("upgrade", ".", "--to", NEWER, *CONFIRMED, *self.login), 0)

        was = self.call("GET", f"{ISM}/policies/trail")
        self.call("PUT", f"{ISM}/policies/trail?if_seq_no={was['_seq_no']}&if_primary_term={was['_primary_term']}",
                  policy("trail*", "365d"))
        self.call("POST", f"{ISM}/change_policy/trail1", {"policy_id": "trail"})
        self.call("POST", f"{ISM}/remove/traillegal")
        self.call("DELETE", f"{ISM}/policies/dropped")
        self.call("PUT", "/lateearly/_doc/1", {})
        self.call("PUT", f"{ISM}/policies/later", policy("late*", "7d", {"rollover": {"min_doc_count": 2}}))
        self.call("PUT", "/_index_template/late", {"index_patterns": ["late-*"], "template": {"settings": {
            "plugins.index_state_management.rollover_alias": "late"}}})
        self.call("PUT", "/late-000001", {"aliases": {"late": {}}})
        self.call("POST", "/late/_rollover")
        self.call("POST", "/_plugins/_sm/policies/stopped/_stop")
        self.snapshot_policy("added")
        self.await_jobs(trail1="365d", trail2="1d", **{"late-000001": "7d", "late-000002": "7d"})
        self.call("POST", "/trail2/_close")
        newer, audited = (self.policies(), self.jobs()), self.call("GET", "/auditlog-*/_count")["count"]
        self.says(("rollback", ".", *ROLLBACK, *options), 0, EVERY_WRITE, "keeps the changes to 3 policies and 1 snapshot policy",
                  "Kept the changes to 3 policies, 1 snapshot policy and 4 managed indexes")
        self.assert_cluster(NEW)
        self.assertEqual((self.policies(), self.jobs()), newer)
        self.assertGreaterEqual(self.call("GET", "/auditlog-*/_count")["count"], audited)
        for index in ("traillegal", "lateearly"):
            found = self.call("GET", f"/{index}/_settings/*.auto_manage?flat_settings=true")[index]["settings"]
            self.assertEqual(list(found.values()), ["false", "false"])
        for number in range(2):
            self.call("PUT", f"/late/_doc/{number}?refresh", {})
        wait_until("the next rollover", lambda: "late-000003" in self.jobs(), 400, every=5)
        failed = [name for name, one in self.call("GET", f"{ISM}/explain").items()
                  if isinstance(one, dict) and one.get("action", {}).get("failed")]
        self.assertEqual(failed, [])

    def test_policies_from_the_volume_backup(self) -> None:
        self.change_policies_and_roll_back()
        self.says(("upgrade", ".", "--to", NEWER, *CONFIRMED), 0)
        self.call("PUT", f"{ISM}/policies/new", policy(None, "1d", {"stop_replication": {}}))
        self.says(("rollback", ".", *ROLLBACK), FAILED, "1 policy: the older version cannot read them")

    def test_policies_from_the_snapshot(self) -> None:
        self.change_policies_and_roll_back("--tier", "3")

    def test_users_on_1_3(self) -> None:
        with exclusive():
            secured.ensure([NEW])
            images.ensure([ONE])
            image_with_plugins(NEW, secured.REPOSITORY, repository=FROM_ONE)
            older = image_with_plugins(ONE, "opensearch", ONE, FROM_ONE)
        self.start_secured(older, "DISABLE_INSTALL_DEMO_CONFIG=true")
        self.upgrade_and_add_a_user(NEW)
        self.call("PUT", f"{API}/roles/reader", {"index_permissions": [{"index_patterns": ["books"], "allowed_actions": ["read"]}]})
        self.roll_back(ONE)
        self.assertIn("reader", self.call("GET", f"{API}/roles/reader"))


if __name__ == "__main__":
    if not PLUGINS.is_dir():
        print("$DROVER_PLUGINS names no directory")
        sys.exit(77)
    main()
