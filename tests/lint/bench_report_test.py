"""Which results fail a benchmark."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts/lib"))

import bench_report
from bench_report import Amount, report


class ReportTest(unittest.TestCase):
    def setUp(self):
        page = Path(self.enterContext(tempfile.TemporaryDirectory()), "page.md")
        page.write_text(bench_report.BEGIN + bench_report.END)
        self.enterContext(mock.patch.object(bench_report, "PAGE", page))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        report("a", "one run", [Amount("memory", "100 MB")], "commit")
        report("b", "one run", [Amount("memory", "900 MB")], "commit")

    def test_an_amount_may_be_30_percent_above_its_record(self):
        self.assertEqual(report("a", "", [Amount("memory", "130 MB")], None), 0)
        self.assertEqual(report("a", "", [Amount("memory", "131 MB")], None), 1)

    def test_a_lower_limit_holds_with_or_without_a_record(self):
        for name in ("a", "new"):
            self.assertEqual(report(name, "", [Amount("memory", "111 MB", 110)], None), 1)

    def test_recording_reports_an_excess_and_then_moves_the_limit(self):
        self.assertEqual(report("a", "", [Amount("memory", "200 MB")], "commit"), 1)
        self.assertIn("| 200 MB | limit 260 |", bench_report.PAGE.read_text())
        self.assertEqual(report("a", "", [Amount("memory", "200 MB")], None), 0)

    def test_a_missed_aim_is_only_reported(self):
        self.assertEqual(report("a", "", [("Drover / plain", "1.42", "≤ 0.95", False)], None), 0)
        self.assertIn("| 1.42 | aim ≤ 0.95, missed |", self.output.getvalue())


if __name__ == "__main__":
    unittest.main()
