"""A mock of 100 nodes and 30,000 shards. Responses have the fields of real ones, and `filter_path` applies."""

import json
import time
from fnmatch import fnmatchcase

from played_cluster import GIGABYTE, Node, PlayedCluster

NODES, INDEXES, SHARDS = 100, 1500, 10
NAMES = [f"logs-service-{number:04}-2026.12" for number in range(INDEXES)]
RECOVERIES = 8


def filtered(value, patterns):
    """`patterns` are lists of path segments. None if nothing matches."""
    if any(not pattern for pattern in patterns):
        return value
    if isinstance(value, list):
        return [kept for item in value if (kept := filtered(item, patterns)) is not None] or None
    if not isinstance(value, dict):
        return None
    result = {}
    for key, item in value.items():
        rest = [p[1:] for p in patterns if p[0] in ("*", key) or ("*" in p[0] and fnmatchcase(key, p[0]))]
        if rest and (kept := filtered(item, rest)) is not None:
            result[key] = kept
    return result or None


def snapshot_stats(size, done):
    return {"incremental": {"file_count": 40, "size_in_bytes": size}, "processed": {"file_count": 9, "size_in_bytes": done},
            "total": {"file_count": 40, "size_in_bytes": size}, "start_time_in_millis": 1_700_000_000_000, "time_in_millis": 900}


def status_of(index):
    return "green" if all(copy["state"] == "STARTED" for copies in index["shards"].values() for copy in copies) else "yellow"


class SlowNode(Node):
    def __init__(self, number, version, seconds):
        super().__init__(f"search-data-{number:03}", number, version)
        self.id, self.seconds = f"{number:03}".rjust(22, "n"), seconds

    def state(self):
        if not self.there():
            return "UNASSIGNED"
        return "STARTED" if time.time() - self.joined > self.seconds else "INITIALIZING"


class LargeCluster(PlayedCluster):
    """A snapshot, a node's start and its recovery take `seconds` each. From the first stop on, a reindex task closes the gate."""

    def __init__(self, name, version, seconds):
        super().__init__(name, 0, version)
        self.seconds = seconds
        self.nodes = {node.name: node for node in (SlowNode(number, version, seconds) for number in range(NODES))}
        self.restarted = None
        self.sent = []  # (time, path, bytes)

    def follow(self, words):
        super().follow(words)
        if words[0] == "up":
            self.restarted = self.nodes[words[2]]
            self.restarted.joined = time.time() + self.seconds

    def waits(self):
        """Name → when it began."""
        joined = self.restarted.joined
        return {"snapshot": next(iter(self.snapshots.values()))["begun"], "join": joined - self.seconds,
                "recovery": joined, "closed gate": joined + self.seconds}

    def copies(self):
        nodes = [(node.id, node.state()) for node in self.nodes.values()]
        table = {}
        for number, index in enumerate(NAMES):
            shards = {}
            for shard in range(SHARDS):
                first = (number * SHARDS + shard) % NODES
                pair = sorted((nodes[first], nodes[(first + 1) % NODES]), key=lambda node: node[1] != "STARTED")
                shards[str(shard)] = [
                    {"state": state, "primary": place == 0, "searchOnly": False, "node": None if state == "UNASSIGNED" else node,
                     "relocating_node": None, "shard": shard, "index": index, "allocation_id": {"id": "a" * 22}}
                    for place, (node, state) in enumerate(pair)]
            table[index] = {"shards": shards}
        return table

    def health(self):
        states = [node.state() for node in self.nodes.values()]
        each = 2 * INDEXES * SHARDS // NODES
        return {"cluster_name": self.name, "status": "green" if set(states) == {"STARTED"} else "yellow", "timed_out": False,
                "number_of_nodes": len(self.there()), "number_of_data_nodes": len(self.there()),
                "active_primary_shards": INDEXES * SHARDS, "active_shards": each * states.count("STARTED"), "relocating_shards": 0,
                "initializing_shards": each * states.count("INITIALIZING"), "unassigned_shards": each * states.count("UNASSIGNED"),
                "delayed_unassigned_shards": 0, "number_of_in_flight_fetch": 0, "number_of_pending_tasks": 0}

    def state(self):
        state = super().state()
        index = next(iter(state["metadata"]["indices"].values()))["settings"]["index"] | {
            "uuid": "u" * 22, "number_of_shards": str(SHARDS), "creation_date": "1700000000000", "replication": {"type": "DOCUMENT"}}
        mappings = {"_doc": {"properties": {f"field-{number}": {"type": "keyword"} for number in range(50)}}}
        state["metadata"]["indices"] = {name: {"state": "open", "settings": {"index": index}, "mappings": mappings} for name in NAMES}
        return state

    def snapshot(self, repository, name):
        shards = INDEXES * SHARDS
        return super().snapshot(repository, name) | {"indices": NAMES, "shards": {"total": shards, "successful": shards, "failed": 0}}

    def running(self, repository=""):
        shard = {"stage": "STARTED", "stats": snapshot_stats(GIGABYTE, 0), "node": "n" * 22}
        index = {"stats": snapshot_stats(GIGABYTE, 0), "shards": {str(number): shard for number in range(SHARDS)}}
        listed = []
        for (place, name), taken in self.snapshots.items():
            share = (time.time() - taken["begun"]) / self.seconds
            if share < 1 and repository in ("", place):
                listed.append({"snapshot": name, "repository": place, "state": "STARTED", "indices": dict.fromkeys(NAMES, index),
                               "shards_stats": {"total": INDEXES * SHARDS, "done": int(share * INDEXES * SHARDS), "failed": 0},
                               "stats": snapshot_stats(1000 * GIGABYTE, int(share * 1000 * GIGABYTE))})
        return {"snapshots": listed}

    def answer(self, method, path, query, body):
        if path.startswith("/_stats"):
            one = {"docs": {"count": 12_000}, "store": {"size_in_bytes": GIGABYTE}}
            return 200, {"indices": {name: {"primaries": one, "total": one} for name in NAMES}}
        if path.startswith("/_cluster/state/routing_table/"):
            table = self.copies()
            return 200, {"routing_table": {"indices": {name: table[name] for name in path.rpartition("/")[2].split(",")}}}
        if path == "/_tasks" and self.restarted:
            task = {"action": "indices:data/write/reindex", "status": {"total": 10**9, "created": int(time.time()) % 10**6}}
            return 200, {"tasks": [task | {"node": "n", "id": 1}]}
        if path == "/_recovery" and self.restarted and self.restarted.state() == "INITIALIZING":
            size = {"total_in_bytes": GIGABYTE, "recovered_in_bytes": int(time.time() - self.restarted.joined) * 10**6}
            shard = {"index": {"size": size, "files": {"total": 40, "recovered": 9}}, "translog": {"recovered": 0}}
            return 200, {name: {"shards": [shard]} for name in NAMES[:RECOVERIES]}
        return super().answer(method, path, query, body)

    def encode(self, path, query, status, answer):
        if path == "/_cluster/health" and query.get("level") == "indices":
            answer = answer | {"indices": {name: {"status": status_of(index)} for name, index in self.copies().items()}}
        # Exclusions are ignored, which can only make a response larger.
        patterns = [pattern.split(".") for pattern in query.get("filter_path", "").split(",") if pattern[:1] not in ("", "-")]
        if patterns and status < 400:
            answer = filtered(answer, patterns) or {}
        text = json.dumps(answer, separators=(",", ":")).encode()
        self.sent.append((time.time(), path, len(text)))
        return text
