#!/usr/bin/env python3
"""Nights of an unattended campaign on three hosts, while a client writes. Usage: unattended_fleet_test.py BIN"""

import json

from drover_lab import drover, images, load, registry, three_nodes
from drover_lab.shell import exclusive
from drover_lab.three_nodes import NAME
from health_test import main
from return_test import RULES, ReturnCase
from safeguards_test import FAILS_LATER
from single_host_test import NEW, OLD, PAUSED

BAD = "2.19.3"
NOT_CURRENT = 12
NIGHT = ("upgrade", "--all", "--to", "patch", "--unattended", "--keep-backups", "2", "--min-healthy-time", "5s")


class LongTest(ReturnCase):
    def test_a_bad_release_is_tried_once_and_the_next_one_is_installed(self):
        repository = "nights"
        registry.remove(repository)
        with exclusive():
            images.ensure([OLD, BAD, NEW])
        registry.tag(OLD, repository, OLD)
        self.start(rules=RULES, prepare=lambda spec: three_nodes.edit(spec, f"/opensearch:{OLD}", f"/{repository}:{OLD}"))
        load.start(NAME, 10, None)
        self.assertIn("ok: every selected cluster", self.drover(*NIGHT))

        registry.tag(BAD, repository, BAD, entrypoint=FAILS_LATER)
        self.assertIn("no write was lost", self.drover(*NIGHT, status=PAUSED))
        self.assert_three_serve()
        self.note_starts()
        self.assertIn("waits for you", self.drover(*NIGHT, status=PAUSED))

        listed = json.loads(drover.cli("rollout", "ls", "-o", "json").stdout)
        self.drover("rollout", "abort", listed["campaigns"][0]["id"], "--yes", "--watch", status=None)
        self.assertIn(f"{BAD} is held back", self.drover(*NIGHT, status=NOT_CURRENT))
        self.assertEqual(self.touched(), [])

        registry.tag(NEW, repository, NEW)
        self.assertIn("ok: every selected cluster", self.drover(*NIGHT))
        counts = load.stop(NAME)
        self.assertEqual((counts["failed_after_retries"], counts["lost"]), (0, 0), counts)
        self.assert_all_serve(NEW)


if __name__ == "__main__":
    main()
