"""The exact client as the owner of a secured cluster: it also changes users, roles, settings and saved objects, and holds leases.

Its record says what each login, a former one too, must get for each index.
"""

import dataclasses
import itertools
import time
from collections.abc import Callable

from .oracle_client import PATIENCE, PRODUCTS, RECORDS, SHOP, OracleClient
from .rest import Access, Cluster, HttpError
from .shell import LabError

API = "/_plugins/_security/api"
LEASES, OBJECTS = "leases", ".kibana"
READ = (SHOP, RECORDS, PRODUCTS)
ALLOWED, UNKNOWN, FORBIDDEN, CONFLICT, OUT_OF_SERVICE = 200, 401, 403, 409, 500


class AccessClient(OracleClient):
    def __init__(self, cluster: Cluster, access: Access, seed: int = 1) -> None:
        self.access, self.endpoints = access, cluster.endpoints
        self.passwords: dict[str, str] = {}
        self.former_logins: list[tuple[str, str]] = []
        self.readable: dict[str, tuple[str, ...]] = {}  # by user, who has a role of that name
        self.settings: dict[str, str] = {}
        self.saved: dict[str, str] = {}
        self.outdated: list[str] = []  # the conditions of writes
        super().__init__(cluster, seed)
        self.owner_changes: tuple[Callable[[], None], ...] = (
            self._add_user, self._hold_lease, self._narrow_role, self._change_password, self._change_setting, self._save_object,
            self._add_user, self._delete_user)
        self._insist("PUT", f"/{LEASES}", {"settings": {"auto_expand_replicas": "0-1"}}, done="resource_already_exists")
        self._insist("PUT", f"/{OBJECTS}_1", {"settings": {"auto_expand_replicas": "0-1"}, "aliases": {OBJECTS: {}}},
                     done="resource_already_exists")
        self._add_user()

    def _new_password(self) -> str:
        return f"Lab-{self.random.getrandbits(64):x}-7!"

    def _put_role(self, user: str, indexes: tuple[str, ...]) -> None:
        permissions = [{"index_patterns": [f"{name}*" for name in indexes], "allowed_actions": ["read"]}]
        self._insist("PUT", f"{API}/roles/{user}", {"index_permissions": permissions})
        self.readable[user] = indexes

    def _add_user(self) -> None:
        user, password = f"user{next(self.numbers)}", self._new_password()
        self._insist("PUT", f"{API}/internalusers/{user}", {"password": password})
        self._put_role(user, READ)
        self._insist("PUT", f"{API}/rolesmapping/{user}", {"users": [user]})
        self.passwords[user] = password

    def _delete_user(self) -> None:
        user = next(iter(self.passwords))
        self._insist("DELETE", f"{API}/internalusers/{user}", done="not found")
        self.former_logins.append((user, self.passwords.pop(user)))

    def _change_password(self) -> None:
        user, password = list(self.passwords)[-2], self._new_password()
        self._insist("PUT", f"{API}/internalusers/{user}", {"password": password})
        self.former_logins.append((user, self.passwords[user]))
        self.passwords[user] = password

    def _narrow_role(self) -> None:
        for user in self.passwords:
            self._put_role(user, self.readable[user][1:] or self.readable[user])

    def _change_setting(self) -> None:
        """Sets one of two, and removes the other."""
        names = ["script.max_size_in_bytes", "search.max_buckets"]
        name, other = reversed(names) if names[0] in self.settings else names
        value = str(70_000 + next(self.numbers))
        self._insist("PUT", "/_cluster/settings", {"persistent": {name: value, other: None}})
        self.settings = {name: value}

    def _save_object(self) -> None:
        key = f"dashboard:{next(self.numbers)}"
        source = {"type": "dashboard", "dashboard": {"title": key}, "migrationVersion": {"dashboard": "7.9.3"},
                  "updated_at": "2027-01-01T00:00:00Z"}
        self._insist("PUT", f"/{OBJECTS}/_doc/{key}?refresh", source)
        for earlier in list(self.saved)[:-1]:
            self._insist("DELETE", f"/{OBJECTS}/_doc/{earlier}?refresh", done="not_found")
            del self.saved[earlier]
        self.saved[key] = key

    def _hold_lease(self) -> None:
        """Reads a lease, which another client takes afterwards."""
        self._insist("PUT", f"/{LEASES}/_doc/job", {"owner": "first"})
        held = self._ask("GET", f"/{LEASES}/_doc/job")
        self._insist("PUT", f"/{LEASES}/_doc/job", {"owner": "second"})
        self.outdated.append(f"if_seq_no={held['_seq_no']}&if_primary_term={held['_primary_term']}")

    def _status(self, user: str, password: str, method: str, path: str, body: dict | None = None) -> int:
        nodes = Cluster(self.endpoints, dataclasses.replace(self.access, user=user, password=password)).each()
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            try:
                self.random.choice(nodes).call(method, path, body)
            except HttpError as error:
                if error.status < OUT_OF_SERVICE:
                    return error.status
            except LabError:
                pass
            else:
                return ALLOWED
            time.sleep(0.05)
        raise LabError(f"{method} {path}: no answer for {user} within {PATIENCE} s")

    def _check_everything(self, *, settle: bool = False) -> None:
        super()._check_everything(settle=settle)
        for (user, password), index in itertools.product(self.passwords.items(), READ):
            self._compare(f"the answer for {user} from {index}", self._status(user, password, "GET", f"/{index}/_count"),
                          ALLOWED if index in self.readable[user] else FORBIDDEN)
        for user, password in self.former_logins:
            self._compare(f"the answer for a former login of {user}", self._status(user, password, "GET", f"/{SHOP}/_count"), UNKNOWN)
        for condition in self.outdated:
            status = self._status(self.access.user, self.access.password, "PUT", f"/{LEASES}/_doc/job?{condition}", {"owner": "late"})
            self._compare(f"a write with the outdated {condition}", status, CONFLICT)
        found = self._ask("GET", "/_cluster/settings?flat_settings=true")["persistent"]
        self._compare("the settings", {name: value for name, value in found.items() if ".max_" in name}, self.settings)
        hits = self._ask("GET", f"/{OBJECTS}/_search?q=type:dashboard&allow_partial_search_results=false")["hits"]["hits"]
        self._compare("the saved objects", {hit["_id"]: hit["_source"]["dashboard"]["title"] for hit in hits}, self.saved)

    def _step(self) -> None:
        super()._step()
        every = self.round // len(self.owner_changes)
        if self.steps % every == 0:
            self.owner_changes[(self.steps // every - 1) % len(self.owner_changes)]()
