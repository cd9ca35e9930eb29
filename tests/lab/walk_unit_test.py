#!/usr/bin/python3
"""The parts of the walk that need no Engine: it stays inside the lab, and its count hides nothing."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

from drover_lab import terminal
from drover_lab.shell import LabError, write_file
from drover_lab.walk import cli, project, running

NODE = {"image": "opensearchproject/opensearch:3.1.0"}


class PrepareTest(unittest.TestCase):
    def prepare(self, text, node):
        """The copy of a file, for which Compose reports `node(text)`."""
        with tempfile.TemporaryDirectory() as work, mock.patch.object(project, "HOME", Path(work)):
            write_file(Path(work, "one/compose.yaml"), text)
            one = project.Project(Path(work, "one"))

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
        site.verify({"one"})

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

    def test_only_the_script_is_pasted(self):
        self.assertEqual(terminal.printed_script("remedy\n\n( set -ex\na=$( (b))\n)\n\nwarn (x)\n"), "( set -ex\na=$( (b))\n)")


if __name__ == "__main__":
    unittest.main()
