#!/usr/bin/env python3
"""Types the commands of the guides as they are printed. Usage: guide_commands_test.py BIN [TEST...]

tests/lint/guide_form_test.py fails if a guide has a command that is neither here nor in a marked block.
"""

import shlex
import sys

from drover_lab import drover, hosts, images, settings, terminal
from drover_lab.shell import write_file
from drover_lab.three_nodes import HOSTS, NAME
from health_test import HealthCase, main
from restic_test import HOME, PROBLEMS, ResticCase, node
from single_host_test import BIN, DOCUMENTS, NEW, OLD, PAUSED

THREE = "3.8.0"
# The test runs as root. A question that nobody answers must not hold it up.
FUNCTIONS = f"""sudo() {{ "$@"; }}
drover() {{ /usr/bin/timeout --foreground 600 {shlex.quote(str(BIN / "drover"))} "$@"; }}
"""


class Typing:
    def type(self, command, *texts, status=0, **values):
        """On a terminal, with yes as each answer. Only placeholders and the examples of paths are replaced."""
        for placeholder, value in (self.placeholders() | values).items():
            command = command.replace(placeholder, str(value))
        actual, screen = terminal.converse("h1", ["/bin/sh", "-c", FUNCTIONS + command], self.directory, self.variables, 200)
        print(f"\n$ {command}\n{screen}", file=sys.stderr)
        with self.subTest(command=command):
            self.assertEqual(actual, status)
            for text in texts:
                self.assertIn(text, " ".join(screen.split()))
        return screen


class LongOneNodeTest(Typing, ResticCase):
    def placeholders(self):
        return {"NAME": ".", "VERSION": NEW, "/srv/search": self.directory, "sftp:backup@nas:/search": self.options[1],
                "/root/restic-password": self.key, "/root/opensearch-password": self.key}

    def set_version(self, version):
        write_file(self.directory / ".env", f"VERSION={version}\n")

    def test_a_year(self):
        service = node("opensearch", images.reference("${VERSION}"), ["discovery.type=single-node", "cluster.name=search"], [])
        write_file(self.directory / "compose.yaml", "services:\n" + service.replace("    volumes: []\n", ""))
        self.set_version(OLD)
        self.shell(*self.compose, "up", "-d")
        self.seed()
        self.type("sudo drover repair . --move-data", f"{HOME}/data")
        self.upgrade_and_roll_back()
        self.repair_and_clean_up()
        self.go_to_the_next_major_version()
        self.type("sudo drover backup . --restic-repository sftp:backup@nas:/search --restic-password-file /root/restic-password "
                  "--password-file /root/opensearch-password --yes --accept-downtime", "Uploaded")
        self.shell(*self.compose, "down", "--volumes")
        self.enter("h1", "single-host")
        self.type("sudo drover restore . --restic-repository sftp:backup@nas:/search --restic-password-file /root/restic-password")
        self.assert_cluster(THREE, documents=DOCUMENTS + 1)

    def upgrade_and_roll_back(self):
        self.type("sudo drover upgrade . --to 2.19.4 --dry-run", f"{OLD} → {NEW}")
        self.type("drover upgrade NAME --to VERSION --dry-run", f"{OLD} → {NEW}")
        self.type("drover upgrade NAME --to VERSION", f"Upgraded to {NEW}")
        self.call("PUT", "/books/_doc/later?refresh", {})
        self.type("sudo drover rollback . --dry-run", f"{NEW} → {OLD}")
        self.type("drover rollback search --dry-run", f"{NEW} → {OLD}")
        self.type("drover rollback search", "Kept every write")
        self.type("sudo drover status . --exit-code", "needs attention", status=PROBLEMS)
        self.type("drover rollback search --revert")
        self.assert_cluster(NEW, documents=DOCUMENTS + 1)
        self.type("drover rollback search --discard-writes")
        self.assert_cluster(OLD)
        self.type("drover rollback search --keep-writes")
        self.call("POST", "/_refresh")
        self.assert_cluster(OLD, documents=DOCUMENTS + 1)
        self.set_version(NEW)
        self.type("drover upgrade search --from-files --yes", "--accept-downtime", status=2)
        self.shell(*self.compose, "stop")
        self.type("sudo drover upgrade . --to VERSION", f"Upgraded to {NEW}")

    def repair_and_clean_up(self):
        self.set_version(OLD)
        self.shell(*self.compose, "up", "-d")
        self.type("sudo drover repair . --dry-run", NEW)
        self.type("sudo drover repair .", NEW)
        self.type("drover restart NAME")
        self.type("drover upgrade /srv/search --to patch --min-release-age 3d --unattended --accept-downtime --keep-backups 2 "
                  "--max-backup-age 14d", NEW)
        self.type("sudo drover status /srv/search", "nothing needs attention")
        self.type("sudo drover events", "the stop is done")
        self.type("drover snapshot setup NAME", "path.repo")
        listed = self.type("drover leftovers NAME", "retained data")
        row = next(line for line in listed.splitlines() if "retained data" in line)
        header = next(line for line in listed.splitlines() if "WHERE" in line)
        where, name = (row[header.index(column):].split()[0] for column in ("WHERE", "NAME"))
        self.type("drover leftovers remove HOST/PROJECT/SERVICE LEFTOVER", **{"HOST/PROJECT/SERVICE": where, "LEFTOVER": name})
        self.assertNotIn(name, self.type("drover leftovers NAME"))

    def go_to_the_next_major_version(self):
        for index in ("logs-2021", ".hidden-one"):
            self.call("PUT", f"/{index}", {"settings": {"number_of_replicas": 0, "hidden": index.startswith(".")}})
            self.call("PUT", f"/{index}/_doc/1?refresh", {"title": "old"})
        self.type("drover index ls search --too-old-for 3.8.0")
        self.type("drover index reindex search logs-2021 .hidden-one", "logs-2021", ".hidden-one")
        self.type("drover upgrade search --to 3 --dry-run", f"→ {THREE}")
        write_file(self.directory / "shop.txt", 'GET /books/_search\n{"query": {"match": {"title": "before"}}}\n')
        self.type("sudo drover rehearse . --to 3.8 --searches shop.txt", "1 search from shop.txt")
        self.type("sudo drover upgrade . --to 3.8 --rehearse --searches shop.txt", f"Upgraded to {THREE}")


class LongThreeHostsTest(Typing, HealthCase):
    def placeholders(self):
        return {"NAME": NAME, " search": f" {NAME}", "VERSION": THREE}

    def test_a_host_is_lost_in_a_major_upgrade(self):
        self.start(OLD, rules="min_healthy_time: 0s")
        self.variables = {"DROVER_ADDRESS": drover.TARGET}
        self.directory = settings.CLUSTERS.parent
        self.type("drover cluster apply clusters/*.yaml --prune --yes")
        self.type("drover snapshot verify NAME")
        for host in HOSTS:
            file = self.spec.folder(host) / "docker-compose.yml"
            write_file(file, file.read_text(encoding="utf-8").replace(OLD, NEW))
        self.type("drover upgrade search --from-files --yes", f"Upgraded to {NEW}")
        self.type("drover snapshot prune NAME --keep 3")
        self.type("drover upgrade search --to 3", "approve", status=PAUSED)
        self.type("drover rollout show NAME", "approve")
        self.type("drover logs HOST/PROJECT/SERVICE", "started", **{"HOST/PROJECT/SERVICE": f"h1/{NAME}/opensearch"})
        [*_, lost] = (one.host for one in self.spec.members if self.own_version(one) == NEW and one.host != "h1")
        drover.end_agent(lost, 10)
        hosts.compose(lost, NAME, "down", "--volumes")
        self.type("drover host revoke HOST", HOST=lost)
        self.type("drover host add --cluster NAME", "2 nodes")
        self.type("drover rollout approve NAME")
        ending = self.type("drover upgrade NAME --to VERSION", f"Upgraded to {THREE}")
        self.assertIn("none is missing", ending)


if __name__ == "__main__":
    main(THREE)
