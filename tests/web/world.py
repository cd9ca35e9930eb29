"""The fleet that the stand-in shows: what data/*.json say, and what is made here because it moves or is large."""

import json
import re
import time
from collections import Counter
from pathlib import Path

import fleet
from moving import Moving
from protos import Protos, stamp

DATA = Path(__file__).with_name("data")
PROTOS = Protos()
READS = re.compile(r"/(Get|List|Watch|Stream|Check|Plan)")
ENDED = ("SUCCEEDED", "FAILED", "ABORTED", "ROLLED_BACK")


class Refused(Exception):
    """An answer that is an error: the status of HTTP, and gRPC's word and sentence."""

    def __init__(self, status: int, code: str, message: str, detail: dict | None = None):
        super().__init__(message)
        self.status = status
        self.body: dict = {"code": code, "message": message}
        if detail:
            self.body["detail"] = PROTOS.complete("ErrorDetail", detail)


def dated(value, now: float):
    """`value` with a time in the place of each "@-43": 43 seconds ago."""
    if isinstance(value, dict):
        return {key: dated(item, now) for key, item in value.items()}
    if isinstance(value, list):
        return [dated(item, now) for item in value]
    if isinstance(value, str) and value.startswith("@"):
        return stamp(now + float(value[1:]))
    return value


def page_of(field: str, items: list[dict], request: dict) -> dict:
    """One page of a list. The first page also has all older open items."""
    start = int(request.get("page_token") or 0)
    end = start + (request.get("page_size") or 50)
    older_open = [] if start else [item for item in items[end:] if "ended_at" not in item]
    return {field: items[start:end] + older_open, "next_page_token": str(end) if end < len(items) else ""}


class World:
    """Answers the control API's calls. `empty`: a fleet without anything."""

    def __init__(self, empty: bool = False):
        self.began = time.time()
        self.away = False
        self.rewrite = lambda response: response  # applied to every response
        self.route: dict = {"step": "ROUTE_STEP_PLAN"}
        self.plan_details: dict = {"request": {"cluster": "logs", "to_version": "2.19.1"}}  # of GetPlanResponse
        self.calls: list[tuple[str, dict]] = []  # that were made, for the tests
        names = ("rollouts", "plans", "clusters", "leftovers", "attention")
        self.data = {name: [] if empty else self._read(name) for name in names}
        self.moving = None if empty else Moving("c0ffee42", "metrics", self.began)
        self.large = [] if empty else [fleet.large(self.began)]
        self.hosts = [] if empty else [fleet.host(i, self.began) for i in range(1, 44)]
        self.campaigns = [] if empty else [fleet.campaign(self.began)]
        self.events = [] if empty else [fleet.event(i, self.began) for i in range(3600, 4108)]

    def _read(self, name: str) -> list:
        return dated(json.loads((DATA / f"{name}.json").read_text()), self.began)

    def allowed(self, role: str) -> list[str]:
        """The calls that a role may make."""
        return [call for call in PROTOS.calls if role != "ROLE_VIEWER" or READS.search(call)]

    def call(self, call: str, request: dict) -> dict:
        """The response's message."""
        if self.away:
            raise Refused(503, "UNAVAILABLE", "the controller does not answer")
        asked, answer, _ = PROTOS.calls[call]
        PROTOS.complete(asked, request)
        self.calls.append((call, request))
        handler = getattr(self, "on_" + call.split("/")[1], None)
        if handler is None:
            raise Refused(400, "UNIMPLEMENTED", f"the stand-in has no {call}")
        return PROTOS.complete(answer, self.rewrite(handler(request)))

    def rollouts(self) -> list[dict]:
        """Newest first."""
        moving = [self.moving.rollout()] if self.moving else []
        return moving + self.large + self.data["rollouts"]

    def _one(self, name: str, items: list, key: str, wanted: str) -> dict:
        for item in items:
            if item[key] == wanted or (key == "id" and wanted and item[key].startswith(wanted)):
                return item
        known = ", ".join(item[key] for item in items) or "none"
        raise Refused(404, "NOT_FOUND", f"no {name} is called {wanted}; there are: {known}")

    def _rollout(self, request: dict) -> dict:
        return self._one("rollout", self.rollouts(), "id", request.get("id", ""))

    def _steer(self, request: dict, what: str) -> dict:
        rollout = self._rollout(request)
        if self.moving and rollout["id"] == self.moving.id:
            self.moving.steer(what)
        else:
            rollout["state"] = "ROLLOUT_STATE_ABORTED" if what == "abort" else "ROLLOUT_STATE_ROLLING"
            rollout["pause_cause"] = "PAUSE_CAUSE_UNSPECIFIED"
            rollout["reason"] = ""
            rollout["actions"] = []
            rollout.pop("wait", None)
            rollout["sequence"] += 1
        return {"rollout": self._rollout(request)}

    # The handlers are called like their calls.

    def on_ListRollouts(self, request):
        wanted = request.get("cluster")
        found = [r for r in self.rollouts() if not wanted or r["cluster"] == wanted]
        return page_of("rollouts", [r for r in found if r["state"] in request.get("states", [r["state"]])], request)

    def on_GetAttention(self, request):
        items, clusters, start = self.data["attention"], self.data["clusters"], int(request.get("page_token") or 0)
        return {
            "items": items[start : start + 25],
            "total": len(items),
            "next_page_token": str(start + 25) if len(items) > start + 25 else "",
            "clusters_by_health": Counter(cluster.get("health", "unreachable") for cluster in clusters),
            "clusters_by_version": Counter(cluster.get("version", "unknown") for cluster in clusters),
        }

    def on_DismissAttention(self, request):
        self.data["attention"].remove(self._one("item", self.data["attention"], "subject", request["subject"]))
        return {}

    def on_RollBackRollout(self, _request):
        return self.on_CreatePlan({"cluster": "logs"})

    def on_StartCampaign(self, _request):
        return {"campaign": self.campaigns[0]}

    def on_GetRollout(self, request):
        return {"rollout": self._rollout(request)}

    def on_PauseRollout(self, request):
        return self._steer(request, "pause")

    def on_ResumeRollout(self, request):
        return self._steer(request, "resume")

    def on_ApproveRollout(self, request):
        return self._steer(request, "resume")

    def on_AbortRollout(self, request):
        return self._steer(request, "abort")

    def on_FindRoute(self, _request):
        return self.route

    def on_CreatePlan(self, request):
        self._one("cluster", self.data["clusters"], "name", request["cluster"])
        target = request.get("to_version", "")
        if target.startswith("1."):
            raise Refused(409, "FAILED_PRECONDITION", f"{target} is older than what runs: nodes cannot be downgraded")
        plan = dict(self.data["plans"][0], id="9b21d0c5", cluster=request["cluster"], startable=True)
        plan["to_version"] = target or plan["from_version"]
        plan["kind"] = request.get("kind", "ROLLOUT_KIND_UPGRADE")
        plan["checks"] = [check for check in self.data["plans"][0]["checks"] if check["verdict"] != "VERDICT_BLOCK"]
        self.data["plans"].append(plan)
        return {"plan": plan}

    def on_GetPlan(self, request):
        return {"plan": self._one("plan", self.data["plans"], "id", request["id"]), **self.plan_details}

    def on_StartRollout(self, request):
        plan = self._one("plan", self.data["plans"], "id", request["plan_id"])
        if plan["cluster"] == "audit":
            changes = ["os-2 runs registry/opensearch:2.18.0, not 2.17.1", "h3 is cordoned"]
            detail = {"reason": "ERROR_REASON_PLAN_STALE", "changes": changes}
            raise Refused(409, "FAILED_PRECONDITION", "the plan is stale", detail)
        self.moving = Moving(plan["id"], plan["cluster"], time.time())
        return {"rollout": self.moving.rollout()}

    def on_ListClusters(self, _request):
        def items(name):
            return [item for item in self.data["attention"] if name in item.get("clusters", [])]

        return {"clusters": [dict(one, attention=items(one["name"])) for one in self.data["clusters"]]}

    def on_GetCluster(self, request):
        only_in_rollouts = {r["cluster"] for r in self.data["rollouts"]} - {c["name"] for c in self.data["clusters"]}
        if request["name"] in only_in_rollouts:
            return {"cluster": {"name": request["name"]}}
        return {"cluster": self._one("cluster", self.data["clusters"], "name", request["name"])}

    def on_CheckCluster(self, _request):
        return {"checks": self.data["plans"][0]["checks"]}

    def on_ListChecks(self, _request):
        return {"checks": [{"id": f"P{number}", "waivable": number != 8} for number in range(1, 51)]}

    def on_GetController(self, _request):
        return {"version": "0.1.0", "fleet": "prod", "agent_address": "controller.example:7441", "epoch": 4}

    def on_StreamHosts(self, _request):
        return {"hosts": self.hosts}

    def on_ListHosts(self, _request):
        return {"hosts": self.hosts}

    def on_GetHost(self, request):
        return {"host": self._one("host", self.hosts, "name", request["host"])}

    def on_CordonHost(self, request):
        host = self._one("host", self.hosts, "name", request["host"])
        host["cordoned"] = True
        return {"host": host}

    def on_UncordonHost(self, request):
        host = self._one("host", self.hosts, "name", request["host"])
        host["cordoned"] = False
        return {"host": host}

    def on_TailLog(self, request):
        text = "[02:14:{:02},118][INFO ][o.o.c.s.ClusterApplierService] [os-2] {} of {}"
        count = request.get("lines") or 100
        return {"lines": [text.format(i % 60, i, request["service"]) for i in range(count)]}

    def on_ListLeftovers(self, _request):
        unseen = [{"what": "host h17", "reason": "it is not connected"}] if self.hosts else []
        return {"leftovers": self.data["leftovers"], "unseen": unseen}

    def on_ListCampaigns(self, request):
        return page_of("campaigns", [dict(campaign, clusters=[]) for campaign in self.campaigns], request)

    def on_GetCampaign(self, request):
        return {"campaign": self._one("campaign", self.campaigns, "id", request["id"])}

    def on_AskCampaign(self, request):
        campaign = self._one("campaign", self.campaigns, "id", request["id"])
        word = request["request"].removeprefix("CAMPAIGN_REQUEST_")
        campaign["state"] = "CAMPAIGN_STATE_" + {"PAUSE": "PAUSED", "ABORT": "ABORTED"}.get(word, "WAVE")
        campaign["actions"] = fleet.campaign_actions(campaign["id"], campaign["state"])
        campaign["sequence"] += 1
        return {"campaign": campaign}

    def on_ListEvents(self, request):
        since, size = int(request.get("since_sequence", 0)), int(request.get("page_size", 0)) or 200
        events = [event for event in self.all_events(request.get("rollout_id", "")) if event["sequence"] > since]
        if "before_sequence" in request:
            before, cluster = int(request["before_sequence"]) or float("inf"), request.get("cluster")
            events = [
                event for event in events if event["sequence"] < before and cluster in (None, "", event.get("cluster"))
            ]
            page = events[-size:]
            previous = {"previous_sequence": page[0]["sequence"], "more": True} if len(events) > size else {}
            return {"events": page, "next_sequence": page[-1]["sequence"] if page else since, **previous}
        page = events[:size]
        return {"events": page, "next_sequence": page[-1]["sequence"] if page else since, "more": len(events) > size}

    def all_events(self, rollout: str = "") -> list[dict]:
        """Oldest first."""
        events = self.events + (self.moving.events() if self.moving else [])
        return [event for event in events if not rollout or event.get("rollout_id") == rollout]

    def watch(self, call: str, request: dict):
        """The messages of a call that streams; None each time when there is nothing new. Ends like the call."""
        kind = call.split("/")[1]
        if kind not in ("WatchEvents", "WatchRollout", "WatchCampaign"):
            yield self.call(call, request)
            return
        answer, since, last = PROTOS.calls[call][1], int(request.get("since_sequence", 0)), None
        while True:
            if self.away:
                raise Refused(503, "UNAVAILABLE", "the controller does not answer")
            message, ended = self._newest(kind, request, since)
            if message == last or message == {"events": []}:
                yield None
            else:
                last = message
                since = max([since, *(event["sequence"] for event in message.get("events", []))])
                events = message["events"] if kind == "WatchEvents" else []
                for event in events:
                    yield PROTOS.complete(answer, {"event": event})
                if kind != "WatchEvents":
                    yield PROTOS.complete(answer, self.rewrite(message))
            if ended:
                return

    def _newest(self, kind: str, request: dict, since: int) -> tuple[dict, bool]:
        """What a watch sends next, and whether that is the last of it."""
        rollout_id = request.get("rollout_id", "")
        if kind == "WatchCampaign":
            campaign = self.on_GetCampaign(request)["campaign"]
            return {"campaign": dict(campaign)}, campaign["state"].endswith(("DONE", "ABORTED"))
        rollout = self.on_GetRollout(request)["rollout"] if kind == "WatchRollout" else {}
        events = [one for one in self.all_events(rollout.get("id", rollout_id)) if one["sequence"] > since]
        if kind == "WatchEvents":
            return {"events": events}, False
        return {"rollout": dict(rollout), "events": events}, rollout["state"].endswith(ENDED)
