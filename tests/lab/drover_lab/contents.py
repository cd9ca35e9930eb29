"""What a cluster holds after it has been in use, by kind. Each index has one shard and a few documents."""

from collections.abc import Iterable
from typing import Any

from .rest import Cluster
from .shell import LabError

Request = tuple[str, str, dict[str, Any] | None]
INDEX = "orders"


def index(name: str, replicas: int, **settings: object) -> list[Request]:
    """Requests that create an index with three documents."""
    body = {
        "settings": {"number_of_replicas": replicas, **settings},
        "mappings": {"properties": {"n": {"type": "long"}}},
    }
    return [("PUT", f"/{name}", body), *(("PUT", f"/{name}/_doc/{n}", {"n": n}) for n in range(3))]


def _repository(name: str, location: str, **settings: object) -> Request:
    return ("PUT", f"/_snapshot/{name}", {"type": "fs", "settings": {"location": location, **settings}})


def _data_stream(replicas: int) -> list[Request]:
    template = {"settings": {"number_of_replicas": replicas}}
    write = ("POST", "/weblogs/_doc", {"@timestamp": "2026-01-01T00:00:00Z"})
    body = {"index_patterns": ["weblogs"], "data_stream": {}, "template": template}
    return [("PUT", "/_index_template/weblogs-template", body), write, ("POST", "/weblogs/_rollover", None), write]


def _requests(replicas: int, modules: set[str]) -> dict[str, list[Request]]:
    processors = [{"set": {"field": "seen", "value": True}}] if "ingest-common" in modules else []
    script = {"script": {"lang": "painless", "source": "doc['n'].value * 2"}}
    return {
        "aliases": [
            ("PUT", f"/{INDEX}/_alias/write-alias", {"is_write_index": True}),
            ("PUT", f"/{INDEX}/_alias/filtered-alias", {"filter": {"term": {"n": 1}}, "routing": "1"}),
        ],
        "data-stream": _data_stream(replicas),
        "templates": [
            ("PUT", "/_template/legacy-one", {"index_patterns": ["legacy-*"], "settings": {"refresh_interval": "5s"}}),
            ("PUT", "/_component_template/part-one", {"template": {"mappings": {"dynamic": "strict"}}}),
            ("PUT", "/_index_template/composed-one", {"index_patterns": ["new-*"], "composed_of": ["part-one"]}),
        ],
        "pipelines": [
            ("PUT", "/_ingest/pipeline/ingest-one", {"description": "marks documents", "processors": processors}),
            ("PUT", "/_search/pipeline/search-one", {"description": "changes nothing", "request_processors": []}),
        ],
        "scripts": [("PUT", "/_scripts/double-n", script)] if "lang-painless" in modules else [],
        "settings": [
            ("PUT", "/_cluster/settings", {"persistent": {"cluster.max_shards_per_node": 900}}),
            # Drover changes this one during a rollout.
            ("PUT", "/_cluster/settings", {"persistent": {"cluster.routing.allocation.node_concurrent_recoveries": 3}}),
        ],
        "repositories": [
            _repository("archive", "/snap/archive", compress=True),
            _repository("imported", "/snap/archive", readonly=True),
        ],
        "dot-index": [*index(".kibana_1", replicas), ("PUT", "/.kibana_1/_alias/.kibana", None)],
        "hidden-index": index("hidden-one", replicas, hidden=True),
        "closed-index": [*index("closed-one", replicas), ("POST", "/closed-one/_close", None)],
        "read-only-index": [*index("blocked-one", replicas), ("PUT", "/blocked-one/_settings", {"blocks.write": True})],
        "unrefreshed-index": index("unrefreshed-one", replicas, refresh_interval=-1),
    }


KINDS = tuple(_requests(0, set()))


def fill(client: Cluster, kinds: Iterable[str] = KINDS) -> None:
    """Creates INDEX, the given kinds, and the repository `backups` with a snapshot. Needs OpenSearch 2.9 or later."""
    nodes = client.call("GET", "/_nodes/data:true/plugins")["nodes"].values()
    replicas = min(1, len(nodes) - 1)
    requests = _requests(replicas, {module["name"] for node in nodes for module in node["modules"]})
    for request in (*index(INDEX, replicas), _repository("backups", "/snap"), *(r for k in kinds for r in requests[k])):
        client.call(*request)
    settle(client)
    snapshot(client, "backups", "nightly-1")


def settle(client: Cluster) -> None:
    """Waits until every primary has started and no shard moves."""
    conditions = "wait_for_status=yellow&wait_for_no_initializing_shards&wait_for_no_relocating_shards"
    client.call("GET", f"/_cluster/health?{conditions}&wait_for_events=languid&timeout=60s")


def snapshot(client: Cluster, repository: str, name: str) -> None:
    """Takes a snapshot as the owner's nightly job does; raises LabError unless it succeeds."""
    result = client.call("PUT", f"/_snapshot/{repository}/{name}?wait_for_completion=true")["snapshot"]
    if result["state"] != "SUCCESS":
        raise LabError(f"snapshot {repository}/{name} ended as {result['state']}: {result['failures']}")
