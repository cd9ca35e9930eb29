#!/usr/bin/env python3
"""The manual's stopped campaign, on the mock fleet. Usage: campaign_test.py BIN"""

import unittest

from example_case import ExampleCase

# isort: split
from deployment import Deployment

PAUSED = 5
UNREACHABLE = "orders-eu-west-1"


class CampaignTest(ExampleCase):
    def test_a_failed_cluster_stops_the_campaign(self):
        site = self.enterContext(Deployment(7))
        site.start_fleet({})
        site.drover("cluster", "remove", UNREACHABLE, "--yes")
        self.address = f"unix://{site.stage.fleet.socket}"
        waves = site.directory / "waves.yaml"
        waves.write_text("waves: [{selector: ring=canary, soak: 1s}, {selector: ring=early, soak: 1s}]\n")
        screen = self.screen(f"drover upgrade --all --to 2.19.4 --waves {waves}", PAUSED)
        self.assert_shown("docs/how-to/campaigns.md", "stopped-campaign", screen.replace(str(waves), waves.name))


if __name__ == "__main__":
    unittest.main()
