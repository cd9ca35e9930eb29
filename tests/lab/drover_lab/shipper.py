"""A client that treats answers as Beats does, and records what was acknowledged. It shares no code with Drover."""

import collections
import contextlib
import json
import threading
import time

from .shell import LabError, wait_until

DAILY = "daily-"
TEMPLATES = {"stream": {"index_patterns": ["stream"], "data_stream": {}},
             "daily": {"index_patterns": [DAILY + "*"], "template": {"mappings": {"properties": {"kind": {"type": "keyword"}}}}}}


class Shipper:
    """One thread each writes to an index, an alias, a data stream, and the index of the day."""

    def __init__(self, client):
        self.client, self.day = client, 1
        self.stopped = threading.Event()
        self.acknowledged = {}  # ID -> time
        self.dropped = []  # time, and then the target, status and type of error

    def targets(self):
        return {"plain": "plain", "alias": "rolling", "stream": "stream", "daily": f"{DAILY}{self.day}"}

    def send(self, kind, ids):
        """Returns those to send again."""
        document = json.dumps({"@timestamp": int(time.time() * 1000), "kind": kind})
        lines = "".join(json.dumps({"create": {"_index": self.targets()[kind], "_id": one}}) + f"\n{document}\n" for one in ids)
        try:
            items = self.client.call("POST", "/_bulk", lines.encode(), timeout=90)["items"]
        except LabError:
            return ids
        again = []
        for one, item in zip(ids, items, strict=True):
            status = item["create"]["status"]
            # A conflict means that an earlier attempt has arrived.
            if status < 300 or status == 409:
                self.acknowledged[one] = time.time()
            elif status == 429 or status >= 500:
                again.append(one)
            else:
                self.dropped.append((time.time(), (kind, status, item["create"]["error"]["type"])))
        return again

    def ship(self, kind):
        number, ids = 0, []
        while not self.stopped.wait(0.25):
            if not ids:
                number += 1
                ids = [f"{kind}-{number}"]
            ids = self.send(kind, ids)

    def await_progress(self):
        """Until each of its targets has acknowledged a further write."""
        since = time.time()
        wait_until("writes to each target", lambda: len({one.split("-")[0] for one, at in list(self.acknowledged.items()) if at > since})
                   == len(self.targets()), 180)

    def missing(self):
        """The acknowledged documents that the cluster lacks, with their times."""
        acknowledged = dict(self.acknowledged)
        self.client.call("POST", "/_refresh")
        found = collections.Counter()
        for name in ("plain", "rolling", "stream", DAILY + "*"):
            hits = self.client.call("GET", f"/{name}/_search?size=10000&_source=false&allow_partial_search_results=false")["hits"]["hits"]
            found.update(hit["_id"] for hit in hits)
        if twice := [one for one, count in found.items() if count > 1 and not one.startswith("daily")]:
            raise LabError(f"documents exist twice: {twice}")
        return {one: at for one, at in acknowledged.items() if one not in found}

    @contextlib.contextmanager
    def running(self):
        for name, template in TEMPLATES.items():
            self.client.call("PUT", f"/_index_template/{name}", template)
        self.client.call("PUT", "/rolling-000001", {"aliases": {"rolling": {"is_write_index": True}}})
        threads = [threading.Thread(target=self.ship, args=(kind,)) for kind in self.targets()]
        for thread in threads:
            thread.start()
        try:
            self.await_progress()
            self.client.call("GET", "/_cluster/health?wait_for_status=green&timeout=30s", timeout=40)
            yield self
        finally:
            self.stopped.set()
            for thread in threads:
                thread.join()
