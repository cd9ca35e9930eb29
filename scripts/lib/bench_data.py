"""The large cluster of scripts/bench roll: gigabytes of data, a recent snapshot, and some writes since."""

import base64
import json
import random
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/lab"))

from drover_lab import settings, specs  # noqa: E402

INDEXES = [f"bulk-{number}" for number in range(5)]
DOCUMENT_BYTES, BULK_DOCUMENTS = 100_000, 50
CHANGED_SHARE = 0.01
RECOVERY_RATE = "indices.recovery.max_bytes_per_sec"


class LargeData:
    """Indexes the data once, keeps its snapshot in `keep`, and restores that into each new cluster."""

    def __init__(self, name: str, gigabytes: float, keep: Path) -> None:
        self.name, self.size, self.keep = name, int(gigabytes * 1e9), keep / "repository"
        self.repository: Path = settings.SNAPSHOTS / name

    def call(self, method: str, path: str, body: Any = None) -> Any:
        return specs.load(self.name).client.call(method, path, body, timeout=1800)

    def write(self, size: int, seed: int) -> None:
        """Random text, which neither compresses nor costs time to analyze. The same seed gives the same documents."""
        source = random.Random(seed)
        count = max(1, size // DOCUMENT_BYTES // len(INDEXES))
        for index in INDEXES:
            for first in range(0, count, BULK_DOCUMENTS):
                lines = [
                    b'{"index":{"_id":"%d-%d"}}\n{"blob":"%s"}\n'
                    % (seed, number, base64.b64encode(source.randbytes(DOCUMENT_BYTES * 3 // 4)))
                    for number in range(first, min(first + BULK_DOCUMENTS, count))
                ]
                answer = self.call("POST", f"/{index}/_bulk", b"".join(lines))
                if answer["errors"]:
                    sys.exit(f"bench: index {index} refused documents: {json.dumps(answer)[:300]}")
        self.call("POST", "/_refresh")
        self.call("POST", "/_flush")

    def register(self, **more: str) -> None:
        self.call("PUT", "/_snapshot/backups", {"type": "fs", "settings": {"location": "/snap", **more}})

    def snapshot(self, name: str) -> None:
        state = self.call("PUT", f"/_snapshot/backups/{name}?wait_for_completion=true")["snapshot"]["state"]
        if state != "SUCCESS":
            sys.exit(f"bench: snapshot {name} ended as {state}")

    def create(self) -> None:
        for index in INDEXES:
            # Without merges, every run has the same bytes to copy.
            options = {"number_of_shards": 2, "number_of_replicas": 0, "merge.policy.segments_per_tier": 10_000}
            self.call("PUT", f"/{index}", {"settings": options, "mappings": {"enabled": False}})
        self.write(self.size, seed=0)
        self.register(max_snapshot_bytes_per_sec="0")
        self.snapshot("first")
        # Hard links: OpenSearch replaces a repository's files, and changes none.
        subprocess.run(["cp", "--archive", "--link", self.repository, self.keep], check=True)

    def fill(self) -> None:
        """Prepares a cluster that was just created."""
        self.call("PUT", "/_cluster/settings", {"persistent": {RECOVERY_RATE: "2gb"}})
        if self.keep.exists():
            subprocess.run(["cp", "--archive", "--link", f"{self.keep}/.", self.repository], check=True)
            self.register()
            self.call("POST", "/_snapshot/backups/first/_restore?wait_for_completion=true")
        else:
            self.create()
            self.register()
        self.call("PUT", "/bulk-*/_settings", {"number_of_replicas": 1})
        self.call("GET", "/_cluster/health?wait_for_status=green&wait_for_no_relocating_shards=true&timeout=20m")
        self.call("PUT", "/_cluster/settings", {"persistent": {RECOVERY_RATE: None}})
        self.snapshot("recent")
        self.write(int(self.size * CHANGED_SHARE), seed=1)
        subprocess.run(["sync"], check=True)

    def repository_bytes(self) -> int:
        """Includes repositories in subdirectories."""
        return sum(file.stat().st_size for file in self.repository.rglob("*") if file.is_file())
