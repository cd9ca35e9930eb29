"""One OpenSearch cluster as its REST API shows it. Its nodes come and go as the played agents say; all else follows
from the time."""

import json
import re
import time
from typing import Any

Json = dict[str, Any]

# Seconds that a node takes to join, its shards to recover, a snapshot to be taken.
JOINS, RECOVERS, SNAPSHOT = 2.0, 1.5, 2.0
INDEXES = ("orders", "events", "sessions")
GIGABYTE = 1_000_000_000
DEFAULTS = {"cluster.max_shards_per_node": "1000", "cluster.routing.allocation.disk.watermark.low": "85%"}
ROLES = ["cluster_manager", "data", "ingest", "remote_cluster_client"]


class Node:
    """A member that is there from `joined` on; None: it is away."""

    def __init__(self, name: str, number: int, version: str) -> None:
        self.name, self.id, self.version = name, f"{name}-id", version
        self.address = f"10.20.{number // 250}.{number % 250 + 1}"
        self.joined: float | None = time.time() - 86_400

    def there(self) -> bool:
        """Whether the cluster has it now."""
        return self.joined is not None and self.joined <= time.time()

    def state(self) -> str:
        """That of the copies it holds."""
        if not self.there():
            return "UNASSIGNED"
        return "STARTED" if time.time() - (self.joined or 0) > RECOVERS else "INITIALIZING"

    def all(self) -> Json:
        """What any question below /_nodes is answered: who asks takes what it wants of it."""
        home = "/usr/share/opensearch"
        disk = {"path": f"{home}/data/nodes/0", "total_in_bytes": 500 * GIGABYTE, "available_in_bytes": 300 * GIGABYTE}
        uptime = max(0, int((time.time() - (self.joined or time.time())) * 1000))
        return {
            "name": self.name,
            "version": self.version,
            "roles": ROLES,
            "host": self.address,
            "ip": self.address,
            "transport_address": f"{self.address}:9300",
            "attributes": {},
            "plugins": [],
            "http": {"publish_address": f"{self.address}:9200"},
            "transport": {"bound_address": [f"{self.address}:9300"]},
            "settings": {"path": {"home": home, "data": [f"{home}/data"]}},
            "jvm": {"mem": {"heap_used_percent": 40}, "uptime_in_millis": uptime},
            "breakers": {},
            "fs": {"data": [disk]},
            "process": {"max_file_descriptors": 65_536},
            "indices": {"store": {"size_in_bytes": 20 * GIGABYTE}},
        }


class PlayedCluster:
    """`version` is that of its nodes and its indexes; `excluded` a voting exclusion that somebody left behind."""

    def __init__(self, name: str, number: int, version: str, excluded: str = "") -> None:
        self.name, self.version = name, version
        self.nodes = {f"{name}-{n}": Node(f"{name}-{n}", 3 * number + n, version) for n in (1, 2, 3)}
        self.excluded = [excluded] if excluded else []
        self.settings: dict[str, dict[str, str]] = {"persistent": {}, "transient": {}}
        self.repositories: dict[str, Json] = {"backups": {"type": "s3", "settings": {"bucket": "backups"}}}
        self.snapshots: dict[tuple[str, str], Json] = {}
        self.history: list[tuple[str, str]] = []

    def follow(self, words: list[str]) -> None:
        """`up PROJECT NODE VERSION`, `down PROJECT NODE`, or the part of a hook in place of `down`."""
        self.history.append((words[0], words[2]))
        if words[0] not in ("up", "down"):
            return
        node = self.nodes[words[2]]
        node.joined = time.time() + JOINS if words[0] == "up" else None
        node.version = words[3] if words[0] == "up" else node.version

    def there(self) -> list[Node]:
        """Its nodes now."""
        return [node for node in self.nodes.values() if node.there()]

    def copies(self) -> dict[str, Json]:
        """The routing table: each index has one shard with a replica, on two nodes."""
        nodes = list(self.nodes.values())
        table: dict[str, Json] = {}
        for number, index in enumerate(INDEXES):
            pair = [nodes[number % 3], nodes[(number + 1) % 3]]
            primary = next((node for node in pair if node.state() == "STARTED"), None)
            table[index] = {"shards": {"0": [self.copy(node, node is primary) for node in pair]}}
        return table

    @staticmethod
    def copy(node: Node, primary: bool) -> Json:
        """One copy of a shard."""
        state = node.state()
        shown: Json = {"state": state, "primary": primary, "node": None if state == "UNASSIGNED" else node.id}
        if state == "UNASSIGNED":
            shown["unassigned_info"] = {"reason": "NODE_LEFT", "allocation_status": "no_attempt"}
        return shown

    def health(self) -> Json:
        """GET _cluster/health."""
        states = [copy["state"] for index in self.copies().values() for copy in index["shards"]["0"]]
        started = states.count("STARTED")
        return {
            "cluster_name": self.name,
            "status": "green" if started == len(states) else "yellow",
            "timed_out": False,
            "number_of_nodes": len(self.there()),
            "number_of_data_nodes": len(self.there()),
            "active_primary_shards": len(INDEXES),
            "active_shards": started,
            "relocating_shards": 0,
            "initializing_shards": states.count("INITIALIZING"),
            "unassigned_shards": states.count("UNASSIGNED"),
            "delayed_unassigned_shards": 0,
            "number_of_in_flight_fetch": 0,
            "number_of_pending_tasks": 0,
        }

    def fits(self, health: Json, wanted: dict[str, str]) -> bool:
        """Whether a health question with these conditions is answered now."""
        moves = health["initializing_shards"] > 0 and "wait_for_no_initializing_shards" in wanted
        colour = wanted.get("wait_for_status") == "green" and health["status"] != "green"
        return (
            not moves
            and not colour
            and health["number_of_nodes"] == int(wanted.get("wait_for_nodes", health["number_of_nodes"]))
        )

    def state(self) -> Json:
        """GET _cluster/state."""
        major, minor, patch = (int(part) for part in self.version.split("."))
        created = (major * 1_000_000 + minor * 10_000 + patch * 100 + 99) ^ 0x08000000
        voters = [node.id for node in self.there()]
        index = {
            "uuid": f"{self.name}-index",
            "number_of_shards": "1",
            "number_of_replicas": "1",
            "version": {"created": str(created)},
        }
        return {
            "cluster_name": self.name,
            "cluster_uuid": f"{self.name}-uuid",
            "master_node": voters[0] if voters else "",
            "metadata": {
                "cluster_coordination": {
                    "last_committed_config": voters,
                    "last_accepted_config": voters,
                    "voting_config_exclusions": [{"node_id": name, "node_name": name} for name in self.excluded],
                },
                "indices": {name: {"state": "open", "settings": {"index": index}} for name in INDEXES},
            },
            "routing_table": {"indices": self.copies()},
        }

    def change(self, body: Json) -> Json:
        """PUT _cluster/settings with flat names; null takes one away."""
        for kind, values in self.settings.items():
            for key, value in body.get(kind, {}).items():
                gone = [name for name in values if re.fullmatch(re.escape(key).replace(r"\*", ".*"), name)]
                for name in gone:
                    del values[name]
                if value is not None:
                    values[key] = str(value)
        return {"acknowledged": True, **self.settings}

    def snapshot(self, repository: str, name: str) -> Json:
        """One of GET _snapshot/REPOSITORY/NAME."""
        taken = self.snapshots[repository, name]
        begun = int(taken["begun"] * 1000)
        return {
            "snapshot": name,
            "state": "SUCCESS",
            "version": taken["version"],
            "indices": list(INDEXES),
            "shards": {"total": 3, "successful": 3, "failed": 0},
            "start_time_in_millis": begun,
            "end_time_in_millis": begun + int(SNAPSHOT * 1000),
            "metadata": taken.get("metadata"),
            "failures": [],
        }

    def running(self, repository: str = "") -> Json:
        """GET _snapshot/_status and that of a repository."""
        now = time.time()
        listed = [
            {
                "snapshot": name,
                "repository": place,
                "state": "STARTED",
                "indices": {},
                "shards_stats": {"total": 3, "done": 1, "failed": 0},
                "stats": {
                    "incremental": {"size_in_bytes": GIGABYTE},
                    "processed": {"size_in_bytes": GIGABYTE // 3},
                    "start_time_in_millis": int(taken["begun"] * 1000),
                },
            }
            for (place, name), taken in self.snapshots.items()
            if now - taken["begun"] < SNAPSHOT and repository in ("", place)
        ]
        return {"snapshots": listed}

    def of_snapshots(self, method: str, parts: list[str], body: Json) -> tuple[int, Json]:
        """All below /_snapshot."""
        if not parts:
            return 200, self.repositories
        if parts[-1] == "_status":
            return 200, self.running("" if len(parts) == 1 else parts[0])
        repository = parts[0]
        if len(parts) == 1 and method == "PUT":
            self.repositories[repository] = {"type": body["type"], "settings": body["settings"]}
            return 200, {"acknowledged": True}
        if repository not in self.repositories:
            return 404, failure("repository_missing_exception", f"[{repository}] missing")
        if len(parts) == 1 and method == "DELETE":
            del self.repositories[repository]
            return 200, {"acknowledged": True}
        if len(parts) == 1:
            return 200, {repository: self.repositories[repository]}
        if parts[1] == "_verify":
            return 200, {"nodes": {node.id: {"name": node.name} for node in self.there()}}
        if parts[1] == "_all":
            return 200, {"snapshots": [self.snapshot(*key) for key in self.snapshots if key[0] == repository]}
        if method == "PUT":
            self.snapshots[repository, parts[1]] = {
                "begun": time.time(),
                "version": self.there()[0].version,
                "metadata": body.get("metadata"),
            }
            return 200, {"accepted": True}
        if (repository, parts[1]) not in self.snapshots:
            return 404, failure("snapshot_missing_exception", f"[{repository}:{parts[1]}] is missing")
        if parts[-1] == "_restore":
            return 500, failure("snapshot_restore_exception", "cannot remove setting [index.number_of_shards] on restore")
        if method == "DELETE":
            del self.snapshots[repository, parts[1]]
            return 200, {"acknowledged": True}
        return 200, {"snapshots": [self.snapshot(repository, parts[1])]}

    def encode(self, _path: str, _query: dict[str, str], _status: int, answer: Json) -> bytes:
        """The body of a response."""
        return json.dumps(answer).encode()

    def answer(self, method: str, path: str, query: dict[str, str], body: Json) -> tuple[int, Json]:
        """Status and body of any question but a health that has to be waited for."""
        nodes = self.there()
        if path == "/":
            name = nodes[0].name if nodes else ""
            return 200, {"name": name, "cluster_name": self.name, "cluster_uuid": f"{self.name}-uuid"}
        if path.startswith("/_snapshot"):
            return self.of_snapshots(method, path.split("/")[2:], body)
        if path.startswith("/_nodes"):
            return 200, {"nodes": {node.id: node.all() for node in nodes}}
        if path.startswith("/_cluster/state"):
            return 200, self.state()
        if path == "/_cluster/settings":
            return 200, self.change(body) if method == "PUT" else {**self.settings, "defaults": DEFAULTS}
        if path == "/_cluster/voting_config_exclusions":
            self.excluded = query.get("node_names", "").split(",") if method == "POST" else []
            return 200, {}
        if path.startswith("/_stats"):
            one = {"primaries": {"docs": {"count": 12_000}}, "total": {"store": {"size_in_bytes": 40 * GIGABYTE}}}
            return 200, {"indices": {name: one for name in INDEXES}}
        if path.startswith("/_plugins"):
            return 400, failure("illegal_argument_exception", f"no handler found for uri [{path}]")
        return 200, {"acknowledged": True}


def failure(kind: str, reason: str) -> Json:
    """An error as OpenSearch words it."""
    return {"error": {"type": kind, "reason": reason, "root_cause": [{"type": kind, "reason": reason}]}}
