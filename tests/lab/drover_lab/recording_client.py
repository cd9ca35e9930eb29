"""A client that creates, updates and deletes at random, and records what was acknowledged. It shares no code with Drover."""

import json
import random

from .shell import LabError

SHOP = {"settings": {"number_of_shards": 3, "auto_expand_replicas": "0-1", "default_pipeline": "shop"},
        "mappings": {"properties": {"parts": {"type": "nested"}}}}
# The lab's images have no processors.
PIPELINE: dict = {"processors": []}
TEMPLATES = {"stream": {"index_patterns": ["stream"], "data_stream": {}, "template": {"settings": {"auto_expand_replicas": "0-1"}}},
             "logs": {"index_patterns": ["daily-*", "rolling-*"], "template": {"settings": {"auto_expand_replicas": "0-1"}}}}

Key = tuple[str, str]  # the name that the client writes to, and the ID


class RecordingClient:
    def __init__(self, client, seed: int = 1) -> None:
        self.client, self.random = client, random.Random(seed)
        self.documents: dict[Key, dict] = {}
        self.deleted: set[Key] = set()  # by the last call of `write`
        self.day = self.number = self.round = 0
        client.call("PUT", "/_ingest/pipeline/shop", PIPELINE)
        for name, template in TEMPLATES.items():
            client.call("PUT", f"/_index_template/{name}", template)
        client.call("PUT", "/shop", SHOP)
        client.call("PUT", "/rolling-000001", {"aliases": {"rolling": {"is_write_index": True}}})

    def _operation(self) -> tuple[str, Key, dict | None]:
        self.number += 1
        document = {"@timestamp": 1_800_000_000_000 + self.number, "price": self.number + 0.5, f"field{self.round}": "a \"b\" {c} é\n"}
        target = self.random.choice(["shop", "shop", "shop", "rolling", "stream", f"daily-{self.day}"])
        if target != "shop":
            return "create", (target, f"log-{self.number}"), document
        key = (target, f"item-{self.random.randrange(self.number // 4 + 1)}")
        if self.random.random() < 0.25:
            return "delete", key, None
        return "index", key, document | {"parts": [{"n": n} for n in range(self.number % 3)]}

    def write(self, count: int) -> None:
        """Each call adds a field."""
        self.round += 1
        self.deleted = set()
        operations = [self._operation() for _ in range(count)]
        lines = []
        for action, (target, name), document in operations:
            routing = {"routing": f"customer-{name[-1]}"} if target == "shop" else {}
            lines += [{action: {"_index": target, "_id": name} | routing}, *([document] if document else [])]
        answer = self.client.call("POST", "/_bulk", "".join(json.dumps(line) + "\n" for line in lines).encode())
        for (action, key, document), item in zip(operations, answer["items"], strict=True):
            if "error" in item[action]:
                raise LabError(f"{action} {key}: {item[action]['error']}")
            if document:
                self.documents[key] = document
            else:
                self.documents.pop(key, None)
                self.deleted.add(key)

    def begin_new_indexes(self) -> None:
        self.day += 1
        for name in ("rolling", "stream"):
            self.client.call("POST", f"/{name}/_rollover")

    def differences(self) -> set[Key]:
        self.client.call("POST", "/_refresh")
        found: dict[Key, dict] = {}
        for target in ["shop", "rolling", "stream", *(f"daily-{day}" for day in range(self.day + 1))]:
            path = f"/{target}/_search?size=10000&ignore_unavailable=true&allow_partial_search_results=false"
            for hit in self.client.call("GET", path)["hits"]["hits"]:
                if (target, hit["_id"]) in found:
                    raise LabError(f"{target} has {hit['_id']} twice")
                found[target, hit["_id"]] = hit["_source"]
        return {key for key in found.keys() | self.documents.keys() if found.get(key) != self.documents.get(key)}
