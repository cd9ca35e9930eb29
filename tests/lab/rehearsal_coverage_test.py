#!/usr/bin/env python3
"""A rehearsal passes only what it has compared, on the clusters that people have. Usage: rehearsal_coverage_test.py BIN [TEST...]"""

import sys
import time
import unittest

from drover_lab import check, hosts, images, registry, secured, settings, three_nodes
from drover_lab.rest import Access, Cluster
from drover_lab.shell import exclusive, run, write_file
from owner_changes_test import CERTIFICATES, YEAR, write_certificates
from rehearsal_isolation_test import CONFIG, vendor_entrypoint
from rehearsal_test import THREE, RehearsalCase, bulk, request_text, results
from safeguards_test import HOME, PORT, REFUSED, node
from single_host_test import BIN, HOST, NEW, OLD

# Its wildcard fields have no doc values, so 3.x rejects writes to them.
OLDER = "2.17.1"
CODES = {"mappings": {"properties": {"code": {"type": "wildcard"}}}}


class LongTest(RehearsalCase):
    def test_rare_fields_and_the_time(self):
        self.start_one(OLDER)
        self.call("PUT", "/_cluster/settings", {"persistent": {"compatibility.override_main_response_version": True}})
        self.call("PUT", "/rare", CODES)
        bulk(self.client, "rare", [*((str(i), {"n": i}) for i in range(50)), ("last", {"code": "K-1"})])
        dates = {"at": {"type": "date", "format": "epoch_second"}, "iso": {"type": "date"}}
        self.call("PUT", "/dated", {"mappings": {"properties": dates}})
        bulk(self.client, "dated", [("1", {"at": 1700000000, "iso": "2024-01-01", "title": "lamp"}), ("2", {"title": "desk"})])
        lamp = {"match": {"title": "lamp"}}
        period = {"bool": {"must": lamp, "filter": {"range": {"at": {"gte": "now-40y", "lte": 1700000001}}}}}

        def ages(field):
            return {"age": {"date_range": {"field": field, "ranges": [{"to": "now-1h"}]}}}

        bodies = ({"query": period, "min_score": 0.5}, {"query": period}, {"aggs": ages("iso")},
                  {"query": lamp, "min_score": 0.5, "aggs": ages("at")}, {"aggs": ages("at")})
        write_file(self.searches, "".join(request_text("/dated/_search", body) for body in bodies))
        answer = self.rehearse(THREE, REFUSED, "--searches", str(self.searches))
        self.assertEqual([one["result"].removeprefix("COMPARISON_RESULT_") for one in answer["comparison"]["searches"][:len(bodies)]],
                         ["DIFFERENT", "SAME", "SAME", "DIFFERENT", "NOT_COMPARED"])
        self.assertLessEqual({"write", "field code, wildcard K*"},
                             {one["name"] for one in results(answer, "DIFFERENT") if one["index"] == "rare"})

    def test_data_streams_and_names_that_depend_on_the_time(self):
        run(["install", "-d", "-o", "1000", self.directory / "snapshots"])
        variables = ("discovery.type=single-node", "path.repo=/snapshots")
        self.start(node("opensearch", images.reference(OLD), *variables, more="      - ./snapshots:/snapshots\n"))
        self.await_cluster()
        self.call("PUT", "/_index_template/events", {"index_patterns": ["events"], "data_stream": {}})
        self.call("POST", "/events/_doc?refresh=true", {"@timestamp": "2024-01-01"})
        self.call("PUT", "/%3Clogs-%7Bnow%2Fy%7D%3E", {"aliases": {"recent": {"filter": {"range": {"at": {"gte": "now-1h"}}}}}})
        begin = int(time.time()) - 3600
        bulk(self.client, "recent", [(str(i), {"at": time.strftime("%FT%TZ", time.gmtime(begin + i))}) for i in range(1200)])
        self.call("PUT", "/_snapshot/backup", {"type": "fs", "settings": {"location": "/snapshots"}})
        self.call("PUT", "/_snapshot/backup/one?wait_for_completion=true")
        write_file(self.searches, "GET /_search?size=0\nGET /*/_count\nGET /<logs-{now/y}>/_count\nGET /recent/_count\n")
        answer = self.rehearse(NEW, REFUSED, "--snapshot", "one", "--all-indices", "--searches", str(self.searches))
        self.assertEqual([one["result"].removeprefix("COMPARISON_RESULT_") for one in answer["comparison"]["searches"][:4]],
                         ["SAME", "SAME", "SAME", "NOT_COMPARED"], answer["comparison"]["searches"][:4])

    def test_the_snapshot_has_what_the_cluster_has(self):
        with exclusive():
            hosts.bring_up(3, "h2")
        with three_nodes.running(BIN, NEW) as spec:
            call = spec.client.call

            def says(status, *options):
                with three_nodes.command("rehearse", spec.name, "--to", THREE, *options) as command:
                    actual, output = command.end()
                print(output, file=sys.stderr)
                self.assertEqual(actual, status, output)
                return " ".join(output.split())

            def add_day(day):
                call("PUT", f"/day-{day}", {"aliases": {"days": {}}})
                bulk(spec.client, f"day-{day}", [(str(i), {"n": i}) for i in range(10 * day)])

            for day in range(1, 5):
                add_day(day)
            self.assertIn("The new snapshot stays", says(0))
            [whole] = [one["snapshot"] for one in call("GET", "/_snapshot/backups/_all")["snapshots"]]
            call("PUT", "/_snapshot/backups/single?wait_for_completion=true", {"indices": "day-1"})
            add_day(5)
            self.assertIn(f"day-5 not in snapshot {whole}", says(0))
            write_file(self.searches, "GET /days/_search\n")
            output = says(REFUSED, "--searches", str(self.searches), "--snapshot", whole)
            self.assertIn("it ran on 4 of 5 indexes", output)
            self.assertIn("not enough was compared", output)
            call("PUT", "/fresh", CODES)
            bulk(spec.client, "fresh", [("1", {"code": "K-1"})])
            output = says(REFUSED)
            self.assertIn("fresh, field code, wildcard K*", output)
            self.assertNotIn("nothing in the cluster was changed", output)

    def test_a_vendors_tag_and_an_image_that_takes_security_from_its_file(self):
        with exclusive():
            secured.ensure([OLD, NEW])
        repository = "own/wazuh-indexer"
        for version, tag in ((OLD, "4.12.0"), (NEW, "4.14.3")):
            registry.tag(version, repository, tag, entrypoint=vendor_entrypoint(), source=secured.REPOSITORY)
        write_certificates(self.directory / "certs", YEAR)
        run(["install", "-d", "-o", "1000", self.directory / "snapshots"])
        lines = ("discovery.type=single-node", "network.host=0.0.0.0", "path.repo=/snapshots", *secured.NODE_SETTINGS)
        write_file(self.directory / "indexer.yml", "".join(line.replace("=", ": ", 1) + "\n" for line in lines))
        access = Access(str(self.directory / "certs/ca.pem"), *secured.ADMINISTRATOR, check_hostname=False)
        self.client = Cluster([f"https://{settings.host_address(HOST)}:{PORT}"], access)
        mounts = CERTIFICATES.replace(f"{HOME}/config", CONFIG) + f"      - ./indexer.yml:{CONFIG}/opensearch.yml\n"
        self.start(node("opensearch", images.reference("4.12.0", repository), more=mounts + "      - ./snapshots:/snapshots\n"))
        self.seed()
        self.call("PUT", "/_snapshot/backup", {"type": "fs", "settings": {"location": "/snapshots"}})
        self.call("PUT", "/_snapshot/backup/one?wait_for_completion=true")
        for options in ((), ("--snapshot", "one")):
            answer = self.rehearse("4.14.3", 0, *self.login, *options)
            self.assertEqual(answer["place"]["version"], NEW)
            self.assertIn("books", {one["index"] for one in results(answer, "SAME")})


if __name__ == "__main__":
    if reason := check.why_not():
        print(f"no Docker Engine can run here: {reason}")
        sys.exit(77)
    with exclusive():
        hosts.bring_up(1, "h2")
        images.ensure([OLDER, OLD, NEW, THREE])
    unittest.main()
