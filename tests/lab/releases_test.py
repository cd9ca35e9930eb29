#!/usr/bin/env python3
"""Finding patches behind a proxy, remembering failed ones, and removing what they leave. Usage: releases_test.py BIN [TEST...]"""

import json
import os
import sys
import unittest

from drover_lab import check, companion, hosts, images, network, registry, settings
from drover_lab.registry_proxy import MIRROR, TLS_REGISTRY, RegistryProxy
from drover_lab.shell import exclusive, run
from safeguards_test import FAILS_LATER, REFUSED, SafeguardCase, node
from single_host_test import HOST, NEW, OLD, PAUSED

MIDDLE = "2.19.3"
SINGLE = "discovery.type=single-node"
PATCH = ("upgrade", ".", "--to", "patch", "--yes", "--accept-downtime")
PRIVATE = f"{TLS_REGISTRY}/proxied/opensearch"


def restart_engine(*options, classic_store=False):
    engine = hosts.engine(HOST)
    engine.end(patience=30)
    engine.spawn(network.namespace_path(HOST), options, classic_store)
    engine.await_answer()


class LongReleasesTest(SafeguardCase):
    def use_proxy(self, login="", classic_store=False):
        self.proxy = RegistryProxy()
        url = f"http://{login}{self.proxy.address}"
        restart_engine("--http-proxy", url, "--https-proxy", url, "--no-proxy", settings.REGISTRY,
                       "--insecure-registry", TLS_REGISTRY, "--registry-mirror", MIRROR, classic_store=classic_store)
        for cleanup in (self.proxy.stop, restart_engine, self.remove_images, self.clean):
            self.addCleanup(cleanup)
        self.tags = self.proxy.tags["opensearch"] = {OLD: OLD}

    def images(self):
        return sorted(name for name in hosts.docker(HOST, "images", "--format", "{{.Repository}}:{{.Tag}}").split() if "proxied/" in name)

    def remove_images(self):
        hosts.docker(HOST, "rmi", *self.images(), check=False)

    def says(self, command, status, *texts):
        output = self.expect(self.drover(*command), status)
        print(output, file=sys.stderr)
        for text in texts:
            self.assertIn(text, " ".join(output.split()))
        return output

    def leftovers(self, kind):
        listed = json.loads(self.drover("--local", "leftovers", "-o", "json").stdout)["leftovers"]
        return [one for one in listed if one["kind"] == f"LEFTOVER_KIND_{kind}"]

    def lookup(self):
        return json.loads(self.drover(*PATCH, "-o", "json").stdout).get("lookup", {})

    def test_a_cache_with_a_path_dashboards_and_a_deleted_backup_on_the_containerd_store(self):
        self.use_proxy()
        self.proxy.listed = 1
        self.proxy.tags[companion.REPOSITORY] = {OLD: OLD}
        dashboards = f"proxied/{companion.REPOSITORY}:{OLD}"
        self.start(node("opensearch", f"proxied/opensearch:{OLD}", SINGLE) + f"  dashboards:\n    image: {dashboards}\n")
        self.seed()
        self.assertEqual(self.lookup(), {})
        ids = []
        for version in (MIDDLE, NEW):
            self.tags[version] = version
            self.says((*PATCH, "--keep-backups", "2"), 0, f"→ {version}")
            ids.append(self.rollout()["id"])
        self.assertEqual(self.containers()["dashboards"]["Config"]["Image"], dashboards)
        self.says(("--local", "leftovers"), 0, f"image opensearch:{MIDDLE}")

        rollback = ("--local", "rollout", "rollback", ids[0], "--yes")
        self.says(rollback, 1, "roll back that one first")
        [last] = [one for one in self.leftovers("COLD_COPY") if one["rollout"] == ids[1]]
        self.says(("--local", "leftovers", "remove", f"{last['host']}/single-host/opensearch", last["name"], "--yes"), 0)
        self.says(rollback, 0, "timers and version ranges skip")
        self.assert_cluster(OLD)
        self.says((*PATCH, "--max-backup-age", "1s"), 0, f"{NEW} is held back", "removed volume backup", "removed image")
        self.assertEqual(self.images(), [dashboards, f"proxied/opensearch:{OLD}", f"proxied/opensearch:{NEW}"])
        self.assertEqual(len(self.leftovers("KEPT_VOLUME")), 1)
        self.says(("--local", "status"), 0, f"is held back on {OLD}")

    def test_a_proxy_with_a_login_revisions_and_a_return_on_the_classic_store(self):
        self.use_proxy("ann:secret@", classic_store=True)
        registry.tag(NEW, "opensearch", "late", entrypoint=FAILS_LATER)
        self.tags |= {f"{OLD}-r3": OLD, f"{MIDDLE}-r0": MIDDLE}
        self.start(node("opensearch", f"{PRIVATE}:{OLD}-r3", SINGLE))
        self.seed()
        self.says(PATCH, 0, f"→ {MIDDLE}")
        self.assertEqual(self.lookup(), {})
        self.tags[f"{NEW}-r0"] = "late"
        self.says((*PATCH, "--max-backup-age", "1s"), PAUSED, "removed volume backup")
        returned = self.rollout()["id"]
        self.assertEqual([one["rollout"] for one in self.leftovers("COLD_COPY")], [returned])
        [pulled] = self.leftovers("IMAGE")
        image_id = hosts.docker(HOST, "images", "-q", pulled["path"]).strip()
        self.says(("rollback", ".", "--yes"), 0)
        self.says((*PATCH, "--keep-backups", "1"), 0, "the upgrade to it failed", "removed image")
        self.assertEqual(self.images(), [f"{PRIVATE}:{OLD}-r3", f"{PRIVATE}:{MIDDLE}-r0"])
        self.assertNotIn(image_id, hosts.docker(HOST, "images", "-aq"))
        self.proxy.stop()
        self.assertIn("proxy", self.lookup()["incomplete"])

    def test_refused_nights_and_a_small_disk_behind_a_tunnel(self):
        self.use_proxy()
        disk = self.directory / "disk-data"
        disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=200m", "data", disk])
        self.addCleanup(run, ["umount", "--lazy", disk])
        service = node("opensearch", f"{PRIVATE}:{OLD}", SINGLE, "path.repo=/snap", more="      - ./disk-data/snap-data:/snap\n")
        self.start(service.replace("./opensearch-data", "./disk-data/a-data"), ["disk-data/a", "disk-data/snap"])
        self.seed()
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap"}})
        self.write_large_index()
        self.call("POST", "/_flush")
        registry.tag(NEW, "opensearch", "exits", entrypoint=["/bin/bash", "-c", "echo 'java.lang.Error: broken'; exit 3"])
        self.tags |= {NEW: "exits", "3.8.0": "3.8.0"}
        self.says(("outdated", "."), 0, "3.8.0")
        night = (*PATCH, "--keep-backups", "2")
        for _ in range(2):
            self.says(night, REFUSED, "trial start failed")
            self.assertEqual(len(self.leftovers("SNAPSHOT")), 1)
        self.tags[NEW] = NEW
        self.says(night, 0, "exclude .drover-kept", "removed snapshot")
        self.says((*night, "--unattended", "--verbose"), 0, "kept volume backup", "kept snapshot")
        self.call("DELETE", "/large")
        space = os.statvfs(disk)
        (disk / "other").write_bytes(bytes((space.f_bavail - space.f_blocks * 4 // 100) * space.f_frsize))
        self.says((*night, "--unattended"), 0, "high watermark")
        self.assertEqual(self.leftovers("COLD_COPY") + self.leftovers("SNAPSHOT"), [])


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, MIDDLE, NEW])
        companion.ensure([OLD])
    unittest.main()
