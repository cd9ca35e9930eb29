"""Seeded scenarios: Drover runs against a real cluster, and an independent oracle compares before and after."""
