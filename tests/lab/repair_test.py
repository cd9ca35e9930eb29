#!/usr/bin/env python3
"""`drover repair` on nodes that were broken without Drover. Usage: repair_test.py BIN [TEST...]"""

import json
import re
import sys
import time
import unittest

from drover_lab import check, companion, distribution, faults, hosts, images, registry, settings, terminal
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, run, wait_until, write_file
from safeguards_test import HOME, PORT, PROBLEMS, REFUSED, SafeguardCase, node
from single_host_test import BIN, HOST, NEW, OLD, PAUSED, PROJECT, UPGRADE

SINGLE = "discovery.type=single-node"
REMOVED_IN_3 = "compatibility.override_main_response_version"
REPAIR = ("repair", ".", "--yes")


class RepairCase(SafeguardCase):
    def start_one(self, tag, *variables):
        self.start(node("opensearch", images.reference(tag), SINGLE, *variables))
        self.seed()

    def break_by_up(self, service="opensearch"):
        self.shell(*self.compose, "up", "-d")
        container = self.containers()[service]["Id"]
        wait_until("a restart loop or a hang",
                   lambda: faults.inspect(HOST, container)["RestartCount"] > 1 or faults.hangs(HOST, container), 300, every=0.5)

    def data(self):
        return {path: path.read_bytes() for path in self.directory.glob("*-data/**/*") if path.is_file()}

    def diagnose(self, *texts):
        began = time.monotonic()
        output = self.expect(self.drover("repair", ".", "--plan"), 0, *texts)
        print(f"{output}diagnosed in {time.monotonic() - began:.1f} s", file=sys.stderr)
        return output

    def confirm_repair(self):
        status, screen = terminal.converse(HOST, [str(BIN / "drover"), "repair", "."], self.directory, self.variables)
        print(screen, file=sys.stderr)
        self.assertEqual((status, screen.count("[y/N]")), (0, 1), screen)
        self.assertEqual(self.trials(), [])
        return screen

    def repair(self, version, nodes=1):
        self.confirm_repair()
        self.assert_cluster(version, nodes)

    def refuse(self, *texts):
        before = self.file.read_text(), self.data()
        output = self.expect(self.drover(*REPAIR), REFUSED, *texts)
        self.assertEqual((self.file.read_text(), self.data()), before)
        print(output, file=sys.stderr)
        return output

    def paste(self, output, start):
        command = re.search(rf"^  ({start} .*)$", output, re.MULTILINE)
        self.assertTrue(command, output)
        return self.expect(terminal.paste(HOST, command[1], self.directory), 0)


class SetBackTest(RepairCase):
    def allocate(self, which):
        self.call("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.enable": which}})

    def test_a_tag_that_was_set_back(self):
        self.start_one(NEW)
        self.allocate("primaries")
        text = self.file.read_text()
        self.edit(NEW, OLD)
        self.break_by_up()
        for command in (UPGRADE, ("cluster", "check", "."), ("status", ".")):
            self.expect(self.drover(*command), 1, "opensearch hangs", "repair .")
        before = self.file.read_text(), self.data()
        self.diagnose("cannot downgrade a node", f"last written by {NEW}", "compose.yaml:3")
        self.assertEqual((self.file.read_text(), self.data()), before)
        self.assertIn("shard allocation is still restricted", self.confirm_repair())
        self.allocate(None)
        self.assert_cluster(NEW)
        self.assertEqual(self.file.read_text(), text)
        self.expect(self.drover(*REPAIR), 0, "nothing to repair")

        self.call("PUT", "/books/_doc/later?refresh", {})
        self.expect(self.drover("rollback", ".", "--yes"), 1, "has not upgraded")
        self.expect(self.drover("--local", "rollout", "rollback", self.rollout()["id"], "--discard-writes", "--yes"), 0,
                    "loses 1 operation")
        self.allocate(None)  # the backup has the restriction
        self.assert_cluster(NEW)


class LongVersionTest(RepairCase):
    @classmethod
    def setUpClass(cls):
        images.ensure(["1.3.20", "2.17.1", "3.8.0"])
        companion.ensure([OLD, NEW])

    def test_a_floating_tag_has_moved_to_3(self):
        registry.tag(OLD, "opensearch", "moving")
        hosts.docker(HOST, "pull", images.reference("moving"))
        self.start_one("moving", f"{REMOVED_IN_3}=true")
        registry.tag("3.8.0", "opensearch", "moving")
        self.shell(*self.compose, "pull")
        self.break_by_up()
        self.diagnose(f"unknown setting [{REMOVED_IN_3}]", "moving (3.8.0)", f"is set in {self.file}:5")
        self.repair(OLD)

    def test_the_owner_sets_the_tag_back_after_an_upgrade(self):
        self.start_one(OLD)
        self.expect(self.drover(*UPGRADE), 0)
        self.edit(NEW, OLD)
        self.break_by_up()
        self.repair(NEW)
        self.expect(self.drover("rollback", ".", "--yes"), 0, f"Rolled back to {OLD}")
        self.assert_cluster(OLD)

    def test_the_new_version_crashes_after_its_upgrade(self):
        crashes = f"[ -e {HOME}/data/crash -a -e /sys/class/net/eth0 ] && exit 3; exec {HOME}/entry.sh"
        registry.tag(NEW, "opensearch", "crashing", entrypoint=["/bin/bash", "-c", crashes])
        self.start_one(OLD)
        self.expect(self.drover(*UPGRADE, "--image", images.reference("crashing")), 0)
        write_file(self.directory / "opensearch-data/crash", "")
        self.shell(*self.compose, "stop")
        self.break_by_up()
        output = self.expect(self.drover(*REPAIR), PAUSED, "To undo the upgrade")
        print(output, file=sys.stderr)
        self.expect(self.type_hint(output, r"(rollout )?rollback \S+", "--yes", "--detach"), 0)
        self.expect(self.drover("rollback", ".", "--yes"), 0, "Attaching to it", f"Rolled back to {OLD}")
        self.assert_cluster(OLD)

    def test_a_removed_project_is_rolled_back(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE).replace("./opensearch-data", "data") + "volumes: {data: {}}\n")
        self.seed()
        self.expect(self.drover(*UPGRADE), 0)
        self.shell(*self.compose, "down")
        write_file(self.directory / "other/unrelated", "")
        self.edit(f"data:{HOME}", f"./other:{HOME}")
        self.expect(self.drover("rollback", ".", "--yes"), REFUSED, "B2")
        self.edit(f"./other:{HOME}", f"data:{HOME}")
        print(self.expect(self.drover("rollback", ".", "--yes"), 0, f"Rolled back to {OLD}"), file=sys.stderr)
        self.assert_cluster(OLD)

    def test_the_volume_was_removed_after_an_upgrade(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE).replace("./opensearch-data", "data") + "volumes: {data: {}}\n")
        self.seed()
        self.expect(self.drover(*UPGRADE), 0)
        self.shell(*self.compose, "down", "-v")
        self.shell(*self.compose, "up", "-d")
        self.await_cluster()
        self.assertIn("has none of your indexes", self.drover("status", ".").stdout)
        output = self.diagnose("a new cluster", "A backup of", "stop the nodes")
        self.shell(*self.compose, "stop")
        self.expect(self.type_hint(output, r"(rollout )?rollback \S+", "--discard-writes", "--yes"), 0)
        self.assert_cluster(OLD)

    def test_a_rollback_of_an_empty_volume_is_not_reverted(self):
        self.start(node("opensearch", images.reference(OLD), SINGLE).replace("./opensearch-data", "data") + "volumes: {data: {}}\n")
        self.seed()
        self.expect(self.drover(*UPGRADE), 0)
        self.shell(*self.compose, "down", "-v")
        self.expect(self.drover("rollback", ".", "--yes"), REFUSED, "up --no-start")
        self.shell(*self.compose, "up", "--no-start")
        self.assertNotIn("rollout revert", self.expect(self.drover("rollback", ".", "--yes"), 0, f"Rolled back to {OLD}"))
        self.expect(self.drover("rollout", "revert", ".", "--yes"), 1, "nothing to revert")
        self.assert_cluster(OLD)

    def test_3_on_data_of_1(self):
        self.start_one("1.3.20")
        self.edit("1.3.20", "3.8.0")
        self.break_by_up()
        self.diagnose("IndexFormatTooOldException", "last written by 1.3.20", "too old for 3.8.0: books")
        self.repair("1.3.20")

    def test_one_of_three_nodes_was_upgraded_by_hand(self):
        names = ("opensearch", "two", "three")
        cluster = ["node.store.allow_mmap=false", f"discovery.seed_hosts={','.join(names)}",
                   f"cluster.initial_cluster_manager_nodes={','.join(names)}"]
        old, new = (f"three:\n    image: {images.reference(version)}" for version in ("2.17.1", "3.8.0"))
        self.start("".join(node(name, images.reference("2.17.1"), f"node.name={name}", f"{REMOVED_IN_3}=false", *cluster)
                           for name in names), names)
        self.seed(3)
        before = self.snapshot()[1]
        self.edit(old, new)
        self.break_by_up("three")
        self.diagnose("three hangs", "last written by 2.17.1")
        self.repair("2.17.1", 3)

        # Now 3.8.0 starts and writes its metadata, but cannot join 2.17.
        self.edit(old, new)
        self.edit(f'three", "{REMOVED_IN_3}=false', "three")
        self.shell(*self.compose, "up", "-d")
        wait_until("its start", lambda: "] started" in hosts.docker(HOST, "logs", self.containers()["three"]["Id"]), 300, every=2)
        self.diagnose("cannot join", "last written by 3.8.0")
        self.repair("2.17.1", 3)
        self.assertEqual([self.snapshot()[1][name] for name in names[:2]], [before[name] for name in names[:2]])
        self.assertTrue(list(self.directory.glob("three-data/.drover-kept/*/nodes")))

    def test_a_removed_project_whose_file_names_the_target(self):
        write_file(self.directory / "compose.yaml", PROJECT)
        write_file(self.directory / ".env", f"VERSION={OLD}\n")
        self.shell(*self.compose, "up", "-d")
        self.seed()
        self.shell(*self.compose, "down")
        write_file(self.directory / ".env", f"VERSION={NEW}\n")
        self.expect(self.drover("upgrade", ".", "--to", "patch", "--yes", "--accept-downtime"), 1, "has no container")
        for impossible in ("2.17.1", "2.19.99"):
            self.assertNotEqual(self.drover("upgrade", ".", "--to", impossible, "--yes").returncode, 0)
        self.assertEqual(self.shell(*self.compose, "ps", "-aq"), "")
        output = self.expect(self.drover("upgrade", ".", "--to", NEW, "--yes"), 0, f"Upgraded to {NEW}", "Search was down for")
        print(output, file=sys.stderr)
        self.assert_cluster(NEW)
        self.paste(output, "docker compose")
        self.assertTrue(self.containers()["dashboards"]["Config"]["Image"].endswith(NEW))
        self.expect(self.drover("rollback", ".", "--yes"), 0)
        self.assert_cluster(OLD)
        self.assertTrue(self.containers()["dashboards"]["Config"]["Image"].endswith(OLD))

    def test_a_secured_node_asks_for_its_password_once_it_runs(self):
        distribution.ensure([OLD, NEW])
        self.start(node("opensearch", images.reference(NEW, distribution.REPOSITORY), SINGLE,
                        f"OPENSEARCH_INITIAL_ADMIN_PASSWORD={distribution.ADMIN_PASSWORD}"))
        ca, password = hosts.folder(HOST) / "demo-ca.pem", hosts.folder(HOST) / "password"
        container = self.containers()["opensearch"]["Id"]
        wait_until("the demo installer", lambda: "### Success" in hosts.docker(HOST, "logs", container), 600, every=2)
        hosts.docker(HOST, "cp", f"{container}:{HOME}/config/root-ca.pem", str(ca))
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"],
                              Access(str(ca), "admin", distribution.ADMIN_PASSWORD, check_hostname=False))
        self.seed()
        self.edit(NEW, OLD)
        self.break_by_up()
        self.diagnose("cannot downgrade a node")
        self.expect(self.drover(*REPAIR), 1, "--password-file")
        write_file(password, distribution.ADMIN_PASSWORD + "\n")
        self.expect(self.drover(*REPAIR, "--password-file", str(password)), 0, f"Search is up, on {NEW}")
        self.assert_cluster(NEW)


class LongCauseTest(RepairCase):
    def test_the_application_starts_without_its_launcher(self):
        self.start_one(OLD)
        self.shell(*self.compose, "stop")
        app = f'    image: {images.reference("${TAG}")}\n    entrypoint: [sleep, "600"]\n    environment: {{SALT: "${{APP_SALT}}"}}\n'
        self.edit("services:\n", f"services:\n  app:\n{app}  worker:\n{app}")
        self.shell(*self.compose, "up", "--no-start", "app", TAG=OLD, APP_SALT="x")
        output = self.expect(self.drover(*REPAIR), 0, "start worker in your usual way, because no file sets APP_SALT and TAG")
        self.paste(output, "docker start")
        app = self.containers()["app"]
        self.assertTrue(app["State"]["Running"])
        self.assertIn("SALT=x", app["Config"]["Env"])

    def test_ownership_memory_and_damaged_metadata(self):
        self.start_one(OLD)
        self.shell(*self.compose, "stop")
        run(["chown", "-R", "0:0", self.directory / "opensearch-data"])
        self.break_by_up()
        self.diagnose("belongs to user 0, the node runs as 1000", "chown")
        self.paste(self.refuse("may not write to"), "docker run")
        self.repair(OLD)  # Docker does not restart a node that hangs

        self.edit("    ports:", "    mem_limit: 100m\n    memswap_limit: 100m\n    ports:")
        self.break_by_up()
        self.diagnose("memory limit is 100 MiB")
        self.refuse(f"Raise the limit in {self.file}:8")
        self.edit("100m", "1g")
        self.repair(OLD)

        self.shell(*self.compose, "stop")
        [commit] = self.directory.glob("opensearch-data/nodes/0/_state/segments_*")
        commit.write_bytes(commit.read_bytes()[:-20])
        self.break_by_up()
        [found] = json.loads(self.drover("repair", ".", "--plan", "-o", "json").stdout)["nodes"]
        self.assertEqual(found["data_version"], "")
        output = self.refuse("version unknown", "is missing or damaged", "Drover has no command", "/files/copies/")
        self.expect(self.type_hint(output, r"(rollout )?rollback \S+", "--yes"), PROBLEMS, "Kept none of the writes")
        self.assert_cluster(OLD)

    def test_another_container_has_the_port(self):
        self.start_one(OLD)
        self.shell(*self.compose, "stop")
        hosts.docker(HOST, "run", "-d", "--name", "other", "-p", f"{PORT}:9200", "--entrypoint", "sleep", images.reference(OLD), "600")
        self.addCleanup(hosts.docker, HOST, "rm", "-f", "other")
        self.expect(terminal.execute(HOST, [*self.compose, "start"], self.directory), 1)
        self.diagnose(f"The container other has port {PORT}")
        self.refuse(f"The container other has port {PORT}")
        hosts.docker(HOST, "kill", "other")
        self.repair(OLD)

    def test_only_the_files_belong_to_root(self):
        self.start_one(OLD)
        self.shell(*self.compose, "stop")
        run(["chown", "-R", "0:0", self.directory / "opensearch-data/nodes"])
        self.break_by_up()
        self.paste(self.refuse("may not write to"), "docker run")
        self.repair(OLD)

    def test_a_full_disk(self):
        disk = self.directory / "opensearch-data"
        disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=64m", "data", disk])
        self.addCleanup(run, ["umount", "--lazy", disk])
        self.start_one(OLD)
        self.shell(*self.compose, "stop")
        run(["dd", "if=/dev/zero", f"of={disk}/other", "bs=4k"], check=False)
        self.break_by_up()
        output = self.expect(self.drover(*REPAIR), REFUSED, "No space left on device", "is full")
        self.assertIn(str(disk), self.paste(output, "df"))
        self.shell(*self.compose, "stop")
        (disk / "other").unlink()
        self.repair(OLD)

    def test_a_project_of_a_management_tool(self):
        write_file(self.directory / "inside/5/compose.yaml", PROJECT.replace("${VERSION}", OLD))
        self.shell(*self.compose, "-f", "inside/5/compose.yaml", "up", "-d", "opensearch")
        self.seed()
        (self.directory / "inside").rename(self.directory / "volume")
        self.paste(self.expect(self.drover("plan", "volume/5", "--to", NEW), 1, "Do not start the project a second time"), "mkdir")
        self.expect(self.drover("upgrade", "volume/5", *UPGRADE[2:]), 0)
        self.assert_cluster(NEW)


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLD, NEW])
    unittest.main()
