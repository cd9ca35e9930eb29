#!/usr/bin/env python3
"""The parts of the walk that need no Engine: it stays inside the lab, and its count hides nothing."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

from drover_lab.shell import LabError, write_file
from drover_lab.walk import cli, project, running, stand_ins, upgrade

NODE = {"image": "opensearchproject/opensearch:3.1.0"}


class PrepareTest(unittest.TestCase):
    def prepare(self, text, node, newest=False):
        """The copy of a file, for which Compose reports `node(text)`."""
        with tempfile.TemporaryDirectory() as work, mock.patch.object(project, "HOME", Path(work)):
            write_file(Path(work, "one/compose.yaml"), text)
            one = project.Project(Path(work, "one"), newest)

            def copied():
                return (one.directory / "compose.yaml").read_bytes().decode()

            one.read = lambda *_: one.config.update(services={"os": node(copied())})
            one.prepare("h1")
            return copied().replace(str(one.root), "ROOT")

    def test_registry_version_and_host_path_become_the_labs(self):
        def node(text):
            image, source = text.split()[1], text.split()[3].split(":")[0]
            return {"image": image, "volumes": [{"type": "bind", "source": source, "target": "/srv/data"}]}

        self.assertEqual(self.prepare("image: example.org/opensearch:3.1.0\r\n- /srv/data:/srv/data\r\n", node),
                         "image: registry.lab:5000/example.org/opensearch:2.19.1\r\n- ROOT/srv/data:/srv/data\r\n")

    def test_with_newest_a_project_keeps_its_major_version(self):
        for own, lab in (("1.2.4", "1.3.20"), ("2.5.0", "2.19.1"), ("3.1.0", "3.4.0"), ("1", "1"), ("4.9.0", "4.9.0")):
            self.assertEqual(self.prepare(f"opensearch:{own}", lambda text: {"image": text}, newest=True), f"opensearch:{lab}")
        self.assertEqual(self.prepare("opensearch:3.1.0", lambda text: {"image": text, "build": {}}, newest=True), "opensearch:2.19.1")

    def test_what_would_leave_the_lab_is_not_started(self):
        for reason, more in (
            ("mounts /srv/data", {"volumes": [{"type": "bind", "source": "/srv/data", "target": "/data"}]}),
            ("pulls from example.org", {"image": "example.org/opensearch:2"}),
            ("outside the lab", {"environment": {"discovery.seed_hosts": "192.0.2.1"}}),
        ):
            self.assertRaisesRegex(LabError, reason, self.prepare, "", lambda _, more=more: NODE | more)

    def test_a_setup_job_with_the_image_is_no_node(self):
        self.assertTrue(project.is_node(NODE))
        self.assertFalse(project.is_node(NODE | {"command": ["bash", "-c", "install"]}))
        self.assertFalse(project.is_node({"image": "opensearchproject/opensearch-dashboards:2"}))


class VerdictTest(unittest.TestCase):
    def verify(self, uuid="one", version=project.NEW, documents=running.DOCUMENTS, named="new"):
        hits = [{"_id": key, "_source": body} for key, body in documents.items()]
        node = mock.Mock(service="os", call=lambda *_: {"nodes": {"id": {"version": version}}, "hits": {"hits": hits}})
        site = running.Running(mock.Mock(services={"os": {"image": named}}), "h1")
        site.clusters = lambda: [running.Cluster("name", uuid, [node])]
        site.containers = lambda: {"os": {"Config": {"Image": "new"}}}
        site.verify({"one": project.NEW})

    def test_each_kind_of_bad_upgrade_is_noticed(self):
        self.verify()
        for fault in ({"uuid": "two"}, {"version": project.OLD}, {"documents": {"0": {"n": 0}}}, {"named": "old"}):
            self.assertRaises(LabError, self.verify, **fault)

    def test_the_share_counts_remedies_and_any_failure_fails(self):
        def passes(direct, *others):
            results = dict(enumerate([cli.Result(cli.ONE_COMMAND, on_volume=True)] * direct + list(others)))
            return cli.summarize(results, len(results))[1]

        remedy = cli.Result(cli.REMEDY, on_volume=True)
        self.assertTrue(passes(9, remedy, cli.Result(cli.REMEDY), cli.Result(cli.NOT_STARTED)))
        self.assertFalse(passes(8, remedy))
        self.assertFalse(passes(99, cli.Result(cli.FAILED)))
        self.assertFalse(passes(0, cli.Result(cli.NOT_STARTED)))


class NewestTest(unittest.TestCase):
    def walk(self, *answers):
        """Drover gives these exit codes and outputs. Returns the result, and the version that was verified."""
        site = mock.MagicMock(host="h1")
        node = mock.Mock(service="os", call=lambda *_, **__: {"nodes": {"id": {"version": project.NEW}}})
        site.clusters.return_value = [running.Cluster("name", "one", [node])]
        site.type.side_effect = [mock.Mock(returncode=code, stdout=text, stderr="") for code, text in answers]
        with mock.patch.object(cli.drover, "program", Path):
            result = cli._visit(site, start_only=False)
        self.assertIn("latest", site.type.call_args.args[0])
        return result, site.verify.call_args and site.verify.call_args.args[0]["one"]

    def test_only_an_application_or_a_refusal_excuses_an_older_version(self):
        walks = {
            "direct": self.walk((0, "")),
            "held": self.walk((0, "3.5.0 is held back: Graylog 6.1 does not\n  support 3.x")),
            "old": self.walk((11, "first (P9): drover index reindex name walk\n"), (0, ""), (0, "")),
            "refused": self.walk((2, "  block  P33  Initial admin password\n  it is not set\n")),
        }
        self.assertEqual([version for _, version in walks.values()], [project.NEWEST, project.NEW] * 2)
        results = {name: result for name, (result, _) in walks.items()} | {"vendor": cli.Result(cli.ONE_COMMAND)}
        lines, passed = cli.summarize_newest(results, 5)
        self.assertTrue(passed)
        self.assertRegex("\n".join(lines), r"^2 of 4 .*\n  held .*Graylog.*\n  old .*reindexed.*\n  refused .*P33.*\nonly patched.*: 1")
        self.assertFalse(cli.summarize_newest(results | {"paused": self.walk((5, "paused"))[0]}, 6)[1])

    def test_both_modes_count_inconclusive_trials_in_both_outputs(self):
        result, _ = self.walk((0, "  ✔ Trial start of a    7 s\n  ! Trial start of b: inconclusive  9 s\n"
                                  "12:00:01 c: trial start: inconclusive: no network\n"))
        for summarize in (cli.summarize, cli.summarize_newest):
            self.assertIn("trial starts: 3, of which 2 inconclusive", summarize({"one": result}, 1)[0])
        self.assertEqual(upgrade.trial_results("  ✖ Trial start of a\nthe trial start failed"), ["failed"])

    def test_every_hop_has_an_image(self):
        pushed = {}

        def image(_layer, _options, version=""):
            return mock.Mock(push=lambda reference: pushed.update({reference: version}))

        one = project.Project(Path("one"), newest=True, config={"services": {"os": {"image": "a/opensearch:1"}}})
        with mock.patch.multiple(stand_ins, _Image=image, _idle_layer=lambda _: {}, _node_layer=lambda _: {}):
            stand_ins.publish([one])
        self.assertEqual([pushed[f"a/opensearch:{tag}"] for tag in ("1", "2.19.4", "3.5.0")], ["1.3.20", "2.19.4", "3.5.0"])


if __name__ == "__main__":
    unittest.main()
