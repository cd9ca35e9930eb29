"""An application that knows what the cluster must hold, and checks each answer against that. It shares no code with Drover.

It sends one request at a time. If the answer to a write is lost, the document may be in the old or the new state until a later
read settles it. Changes to metadata are repeated until they are acknowledged.
"""

import contextlib
import itertools
import random
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from .rest import Cluster, HttpError
from .shell import LabError, wait_until

SHOP, RECORDS, PRODUCTS, ARTICLES, STREAM = (f"own-{name}" for name in ("shop", "records", "products", "articles", "stream"))
IDS = {SHOP: 150, RECORDS: 60, PRODUCTS: 20, ARTICLES: 20}
FIELDS = {"@timestamp": {"type": "date"}, "n": {"type": "long"}, "text": {"type": "keyword"},
          "parts": {"type": "nested", "properties": {"n": {"type": "long"}}}}
REPLICAS = {"auto_expand_replicas": "0-1"}
# A missing index, and an alias on several. Other errors in a read mean that a shard is unavailable.
WRONG_NAME = ("index_not_found_exception", "illegal_argument_exception")
STEPS_PER_CHANGE = 40
PATIENCE = 900

Json = dict[str, Any]


class NoAnswer(LabError):
    """The request may or may not have been carried out."""


class Document(NamedTuple):
    source: Json
    version: int | None  # None if the answer to its creation was lost: a recent deletion decides where versions start


@dataclass
class Index:
    mappings: Json
    aliases: Json = field(default_factory=dict)
    documents: dict[str, list[Document | None]] = field(default_factory=dict)  # the possible states; None is absent


def matches(found: Document | None, expected: Document | None) -> bool:
    if found is None or expected is None:
        return found is expected
    return found.source == expected.source and expected.version in (None, found.version)


def routing(index: str, key: str) -> str | None:
    return f"customer-{key[-1]}" if index == SHOP else None


class OracleClient:
    def __init__(self, cluster: Cluster, seed: int = 1) -> None:
        self.nodes = cluster.each()
        self.node, self.random = self.nodes[0], random.Random(seed)
        self.faults: list[str] = []
        self.indexes: dict[str, Index] = {}
        self.templates: dict[str, Json] = {}
        self.behind: dict[str, str] = {}  # the index that takes the writes to a name
        self.backing: list[str] = []
        self.fields = dict(FIELDS)
        self.numbers = itertools.count(1)
        self.steps = self.lost_writes = 0
        self.was_interrupted = False
        self.changes = (self._add_field, self._rebuild_behind_alias, self._rebuild_under_name, self._roll_over, self._replace_template)
        for name in (SHOP, RECORDS, ARTICLES):
            self._create(name, shards=3 if name == SHOP else 1)
        self._rebuild_behind_alias()
        self._put_stream_template()
        self._insist("PUT", f"/_data_stream/{STREAM}", done="resource_already_exists")
        self._note_backing_index()

    def _send(self, method: str, path: str, body: Json | None = None) -> Json:
        try:
            answer = self.node.call(method, path, body)
        except HttpError as error:
            if error.status < 500 and error.status != 429:
                raise
        except LabError:
            pass
        else:
            unavailable = any("error" in one and one["error"]["type"] not in WRONG_NAME for one in answer.get("docs", ()))
            if answer.get("acknowledged", True) and not unavailable:
                return answer
        self.was_interrupted = True
        raise NoAnswer(f"{method} {path}")

    def _ask(self, method: str, path: str, body: Json | None = None) -> Json:
        """Repeats a read on any node until one answers. Writes follow to that node."""
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            self.node = self.random.choice(self.nodes)
            with contextlib.suppress(NoAnswer):
                return self._send(method, path, body)
            time.sleep(0.05)
        raise LabError(f"{method} {path}: no answer within {PATIENCE} s")

    def _await_cluster(self) -> None:
        self._ask("GET", "/_cluster/health?cluster_manager_timeout=1s")
        self._read(SHOP, ["0"])

    def _insist(self, method: str, path: str, body: Json | None = None, done: str | None = None) -> None:
        """`done` is the error which shows that an earlier attempt has arrived."""
        for attempt in itertools.count():
            try:
                self._send(method, path, body)
                return
            except NoAnswer:
                self._await_cluster()
            except HttpError as error:
                if attempt and done and done in str(error):
                    return
                if "snapshot_in_progress_exception" not in str(error):
                    raise
                self._await_cluster()

    def _compare(self, what: str, found: object, expected: object) -> None:
        if found != expected:
            self.faults.append(f"{what}: found {found}, expected {expected}")

    def _read(self, name: str, keys: list[str], *, settle: bool = False) -> None:
        index = self.behind.get(name, name)
        documents = self.indexes[index].documents
        wanted = [{"_id": key} | ({"routing": route} if (route := routing(index, key)) else {}) for key in keys]
        for key, one in zip(keys, self._ask("POST", f"/{name}/_mget", {"docs": wanted})["docs"], strict=True):
            found = Document(one["_source"], one["_version"]) if one.get("found") else None
            possible = documents.get(key, [None])
            is_right = any(matches(found, state) for state in possible)
            if not is_right:
                self.faults.append(f"{name}/{key}: found {found}, expected {' or '.join(map(str, possible))}")
            self._compare(f"the index of {name}/{key}", one.get("error") or one["_index"], index)
            if found:
                self._compare(f"the routing of {name}/{key}", one.get("_routing"), routing(index, key))
            if settle or not is_right:
                documents[key] = [found]

    def _read_all(self, index: str, *, settle: bool = False) -> None:
        if keys := list(self.indexes[index].documents):
            self._read(index, keys, settle=settle)

    def _write(self, name: str, key: str) -> None:
        """Creates an absent document. Deletes, replaces or updates a present one."""
        index, number = self.behind.get(name, name), next(self.numbers)
        documents = self.indexes[index].documents
        if len(documents.get(key, [None])) > 1:
            self._read(name, [key], settle=True)
        [old] = documents.get(key, [None])
        version = number if name == RECORDS else old.version + 1 if old and old.version else None
        query = f"?version={number}&version_type=external" if name == RECORDS else f"?routing={routing(name, key)}" if name == SHOP else ""
        source = {"@timestamp": 1_800_000_000_000 + number, "n": number, "text": 'a "b" {c} é\n',
                  "parts": [{"n": n} for n in range(number % 3)]}
        choice, path = self.random.random(), f"/{name}/_doc/{key}{query}"
        if old and choice < 0.25:
            new, request = None, ("DELETE", path, None)
        elif old and choice < 0.75 and name != RECORDS:
            one = {self.random.choice([one for one in self.indexes[index].mappings["properties"] if one[0] in "nf"]): number}
            new, request = Document(old.source | one, version), ("POST", f"/{name}/_update/{key}{query}", {"doc": one})
        else:
            new, request = Document(source, version), ("PUT", path if old or name == RECORDS else f"/{name}/_create/{key}{query}", source)
        try:
            answer = self._send(*request)
        except NoAnswer:
            self.lost_writes += 1
            documents[key] = [old, new]
            self._await_cluster()
            return
        self._compare(f"the index that took {name}/{key}", answer["_index"], index)
        self._compare(f"the version after {request[0]} {request[1]}", answer["_version"], version or answer["_version"])
        documents[key] = [new and new._replace(version=answer["_version"])]

    def _mappings(self) -> Json:
        return {"dynamic": "strict", "properties": dict(self.fields)}

    def _create(self, index: str, shards: int = 1) -> None:
        self._insist("PUT", f"/{index}", {"settings": REPLICAS | {"number_of_shards": shards}, "mappings": self._mappings()},
                     done="resource_already_exists")
        self.indexes[index] = Index(self._mappings())

    def _fill(self, index: str) -> None:
        for key in self.random.sample(range(IDS[ARTICLES]), 10):
            self._write(index, str(key))

    def _delete(self, index: str) -> None:
        self._read_all(index)
        self._insist("DELETE", f"/{index}", done="index_not_found")
        del self.indexes[index]

    def _put_template(self, name: str, template: Json) -> None:
        self._insist("PUT", f"/_index_template/{name}", template)
        self.templates[name] = template

    def _put_stream_template(self) -> None:
        self._put_template(STREAM, {"index_patterns": [STREAM], "composed_of": [],
                                    "data_stream": {"timestamp_field": {"name": "@timestamp"}},
                                    "template": {"settings": {"index": REPLICAS}, "mappings": self._mappings()}})

    def _note_backing_index(self) -> None:
        self.backing.append(f".ds-{STREAM}-{len(self.backing) + 1:06}")
        self.behind[STREAM] = self.backing[-1]
        self.indexes[self.backing[-1]] = Index(self._mappings() | {"_data_stream_timestamp": {"enabled": True}})

    def _backing_indexes(self) -> list[str]:
        [stream] = self._ask("GET", f"/_data_stream/{STREAM}")["data_streams"]
        return [one["index_name"] for one in stream["indices"]]

    def _add_field(self) -> None:
        self.fields[f"field{len(self.fields)}"] = {"type": self.random.choice(["long", "double", "keyword"])}
        self._insist("PUT", f"/{SHOP}/_mapping", self._mappings())
        self.indexes[SHOP].mappings = self._mappings()
        self._put_stream_template()

    def _rebuild_behind_alias(self) -> None:
        old, new = self.behind.get(PRODUCTS), f"{PRODUCTS}-{next(self.numbers)}"
        self._create(new)
        self._fill(new)
        removal = [{"remove": {"index": old, "alias": PRODUCTS}}] if old else []
        self._insist("POST", "/_aliases", {"actions": [*removal, {"add": {"index": new, "alias": PRODUCTS}}]}, done="aliases_not_found")
        self.behind[PRODUCTS], self.indexes[new].aliases = new, {PRODUCTS: {}}
        if old:
            self._delete(old)

    def _rebuild_under_name(self) -> None:
        self._delete(ARTICLES)
        self._create(ARTICLES)
        self._fill(ARTICLES)

    def _roll_over(self) -> None:
        """OpenSearch repeats a request whose cluster manager stops. With the condition, that does not roll over twice."""
        while not any(map(all, self.indexes[self.backing[-1]].documents.values())):
            self._write(STREAM, f"last-{next(self.numbers)}")
        while self._backing_indexes() == self.backing:
            try:
                self._send("POST", f"/{STREAM}/_refresh")
                self._send("POST", f"/{STREAM}/_rollover", {"conditions": {"max_docs": 1}})
                break
            except NoAnswer:
                self._await_cluster()
        self._note_backing_index()

    def _replace_template(self) -> None:
        earlier, name = [one for one in self.templates if one != STREAM], f"own-daily-{next(self.numbers)}"
        self._put_template(name, {"index_patterns": [f"{name}-*"], "composed_of": [], "template": {"mappings": self._mappings()}})
        for one in earlier:
            self._insist("DELETE", f"/_index_template/{one}", done="missing")
            del self.templates[one]

    def _check_everything(self, *, settle: bool = False) -> None:
        found = self._ask("GET", "/own-*,.ds-own-*?expand_wildcards=all")
        self._compare("the indexes", sorted(found), sorted(self.indexes))
        for name in sorted(found.keys() & self.indexes.keys()):
            self._read_all(name, settle=settle)
            self._compare(f"the mappings of {name}", found[name]["mappings"], self.indexes[name].mappings)
            self._compare(f"the aliases of {name}", found[name]["aliases"], self.indexes[name].aliases)
        templates = self._ask("GET", "/_index_template/own-*")["index_templates"]
        self._compare("the templates", {one["name"]: one["index_template"] for one in templates}, self.templates)
        self._compare("the backing indexes", self._backing_indexes(), self.backing)

    def _step(self) -> None:
        self.steps += 1
        if self.was_interrupted:
            self.was_interrupted = False
            self._check_everything()
        name = self.random.choice([SHOP, SHOP, SHOP, RECORDS, PRODUCTS, ARTICLES, STREAM])
        if self.steps % STEPS_PER_CHANGE == 0:
            self.changes[self.steps // STEPS_PER_CHANGE % len(self.changes)]()
        elif name == STREAM:
            self._write(name, f"event-{self.steps}")
        elif self.random.random() < 0.25:
            self._read(name, [str(self.random.randrange(IDS[name]))])
        else:
            self._write(name, str(self.random.randrange(IDS[name])))

    @property
    def round(self) -> int:
        """The number of steps in which it makes each kind of change."""
        return STEPS_PER_CHANGE * (len(self.changes) + 1)

    def work(self, steps: int) -> None:
        for _ in range(steps):
            try:
                self._step()
            except HttpError as error:
                self.faults.append(str(error))

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Makes each kind of change before the block, goes on throughout it, and does so again after it."""
        stopped = threading.Event()

        def keep_working() -> None:
            while not stopped.wait(0.02):
                self.work(1)

        self.work(self.round)
        thread = threading.Thread(target=keep_working, daemon=True)
        thread.start()
        try:
            yield
            goal = self.steps + self.round
            wait_until("the client's next round", lambda: self.steps >= goal or not thread.is_alive(), 300)
            if not thread.is_alive():
                raise LabError("the client has crashed")
        finally:
            stopped.set()
            thread.join(30)

    def verdict(self) -> list[str]:
        """Every wrong answer so far, and every difference between the cluster and the record."""
        try:
            self._check_everything(settle=True)
            for name, index in self.indexes.items():
                self._ask("POST", f"/{name}/_refresh")
                hits = self._ask("GET", f"/{name}/_search?size=10000&_source=false&allow_partial_search_results=false")["hits"]["hits"]
                self._compare(f"a search of {name}", sorted(hit["_id"] for hit in hits),
                              sorted(key for key, [state] in index.documents.items() if state))
        except HttpError as error:
            self.faults.append(str(error))
        return self.faults
