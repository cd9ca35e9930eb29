"""The parts of the made-up fleet that are many: hosts, events, a large rollout, a campaign over 200 clusters."""

from protos import stamp


def host(i: int, now: float) -> dict:
    away = {17: 720, 30: 190000}.get(i)
    host: dict = {
        "id": f"host-{i:04}", "name": f"h{i}", "connected": away is None, "last_seen": stamp(now - (away or 1)),
        "agent_version": "0.1.0", "engine_version": "27.5.1", "compose_versions": ["docker compose 2.26.1"],
        "disk_free_bytes": 18_000_000_000 * (1 + i % 9), "disk_total_bytes": 200_000_000_000, "clock_offset": "0.200s",
        "certificate_ends": stamp(now + 71 * 86400), "cordoned": i == 30,
        "policy_summary": ["projects below /srv/search", "images of registry/opensearch", "all verbs, stops up to 5 min"],
    }  # fmt: skip
    if away is None:
        host["connected_since"] = stamp(now - 86400 * 3)
        service = {"name": "opensearch", "image": "registry/opensearch:2.17.1", "container_state": "running"}
        host["projects"] = [{"name": "search", "working_dir": "/srv/search", "services": [service]}]
    if i == 41:
        host["engine_error"] = "cannot connect to the Docker daemon: connection refused"
    if i == 20:
        host["projects"][0]["name"] = "<img src=x onerror=alert(3)>"
    return host


def event(i: int, now: float) -> dict:
    ago = (4107 - i) * 17 + 240
    kinds = [
        ("member.step", "os-2 is up again", "os-2", "h2", "search-prod", "7f3c9a1e"),
        ("host.lost", "h17 does not answer any more", "", "h17", "", ""),
        ("rollout.state", "waits for os-1 in the cluster", "os-1", "h1", "search-prod", "7f3c9a1e"),
        ("host.connected", "h30 is connected again", "", "h30", "", ""),
        ("operation.progress", "pulls registry/opensearch:2.19.1: 62 %", "eu-2", "h12", "orders-eu", "5e11ab90"),
    ]
    kind, text, member, host, cluster, rollout = kinds[i % len(kinds)]
    if i == 4107:
        kind, text, member, host = "rollout.state", "paused: os-2: its container ended at boot, exit code 78", "", ""
        cluster, rollout = "search-prod", "7f3c9a1e"
    return {"sequence": i, "time": stamp(now - ago), "kind": kind, "text": text, "member": member, "host": host,
            "cluster": cluster, "rollout_id": rollout}  # fmt: skip


def large(now: float) -> dict:
    """Of 40 members, 7 at work."""
    members: list[dict] = []
    for i in range(1, 41):
        state = "DONE" if i < 31 else "UP" if i == 31 else "PENDING"
        member: dict = {"member": {"name": f"os-{i}", "host": f"h{i % 43 + 1}", "project": "logs", "service": "opensearch"},
                  "roles": ["data"], "from_image": "registry/opensearch:2.17.1", "batch": i,
                  "to_image": "registry/opensearch:2.19.1", "state": f"MEMBER_STATE_{state}"}  # fmt: skip
        columns = ["PREFETCH", "STOP", "UP", "JOIN", "RECOVER"][: 5 if i < 31 else 4 if i == 31 else 1]
        member["cells"] = [
            {"column": f"COLUMN_{column}", "state": "CELL_STATE_DONE", "started_at": stamp(now - 3000 + i * 90 + k * 20),
             "ended_at": stamp(now - 2990 + i * 90 + k * 20)} for k, column in enumerate(columns)
        ]  # fmt: skip
        members.append(member)
    members[30]["cells"][3] = {"column": "COLUMN_JOIN", "state": "CELL_STATE_RUNNING", "started_at": stamp(now - 43)}
    members[30]["wait"] = {"reason": "os-31 in the cluster", "since": stamp(now - 43), "until": stamp(now + 557),
                           "ends_when": "GET _nodes on h1 lists os-31 with version 2.19.1"}  # fmt: skip
    return {"id": "a0b1c2d3", "cluster": "logs-us", "kind": "ROLLOUT_KIND_UPGRADE", "strategy": "STRATEGY_ROLLING",
            "from_version": "2.17.1", "to_version": "2.19.1", "state": "ROLLOUT_STATE_ROLLING", "batch": 31, "batches": 40,
            "members": members, "cluster_health": "yellow", "changed_settings": "allocation primaries (ours)",
            "started_by": "alice", "created_at": stamp(now - 3100), "started_at": stamp(now - 3080),
            "expected_left": "3600s", "sequence": 4100, "backup": "nightly-0412, by ada: a copy of the volumes",
            "actions": [{"kind": "ACTION_KIND_PAUSE", "text": "Stops before the next member.",
                         "command": "drover rollout pause a0b1c2d3", "call": "RolloutService/PauseRollout"}]}  # fmt: skip


def campaign_actions(campaign: str, state: str) -> list[dict]:
    texts = {
        "PAUSE": "No further cluster begins; those that have stopped no member wait, the others go to their end.",
        "RESUME": "Goes on with wave 3; what has failed so far counts no more.",
        "ABORT": "No further cluster begins; those that roll go to their end, then the campaign ends.",
    }
    stands = state.removeprefix("CAMPAIGN_STATE_") in ("PAUSED", "STOPPED", "ASKING")
    kinds = [] if state.endswith("ABORTED") else ["RESUME", "ABORT"] if stands else ["PAUSE", "ABORT"]
    return [
        {"kind": f"ACTION_KIND_{kind}", "text": texts[kind], "call": "CampaignService/AskCampaign",
         "command": f"drover rollout {kind.lower()} {campaign}"} for kind in kinds
    ]  # fmt: skip


def campaign(now: float) -> dict:
    standing = {**{i: "DONE" for i in range(61)}, 17: "FAILED", 39: "UNREACHABLE", 52: "BLOCKED",
                **{i: "ROLLING" for i in range(61, 66)}, 66: "BUSY", 67: "ASKING", 68: "ASKING"}  # fmt: skip
    reasons = {
        "FAILED": "os-2: its container ended at boot, exit code 78, restarted 3 times",
        "UNREACHABLE": "https://10.4.0.39:9200: connection refused",
        "BLOCKED": "P17: 3 shards have no copy that is started",
        "BUSY": "another rollout of it has not ended",
    }
    clusters: list[dict] = []
    counts: dict[str, int] = {}
    for i in range(200):
        word = standing.get(i, "WAITING")
        counts[word.lower()] = counts.get(word.lower(), 0) + 1
        cluster: dict = {"name": f"shop-{i + 1:03}", "wave": 1 if i < 1 else 2 if i < 21 else 3 if i < 101 else 4,
                   "standing": f"CLUSTER_STANDING_{word}", "from_version": "2.17.1", "reason": reasons.get(word, ""),
                   "since": stamp(now - 3600 + i * 40)}  # fmt: skip
        if word in ("ROLLING", "FAILED"):
            cluster |= {"batch": 2, "batches": 3, "rollout_id": f"5a0{i:05x}"}
        if word == "ROLLING":
            cluster["now"] = "waits for os-2 in the cluster"
        kinds = {"ASKING": "APPROVE SKIP", "DONE": "", "ROLLING": ""}.get(word, "SKIP").split()
        cluster["actions"] = [
            {"kind": f"ACTION_KIND_{kind}", "member": cluster["name"], "text": "Affects only this cluster.",
             "call": "CampaignService/AskCampaign"} for kind in kinds
        ]  # fmt: skip
        cluster["denied_by"] = "CHG0043" if i == 68 else ""
        clusters.append(cluster)
    return {
        "id": "e4c10b77", "kind": "ROLLOUT_KIND_UPGRADE", "selector": "env=prod", "to_version": "2.19.4",
        "state": "CAMPAIGN_STATE_WAVE", "wave": 3, "counts": counts, "most_failed": 2, "most_unreachable": 10,
        "waves": [{"name": "1", "soak": "3600s", "clusters": 1, "ended": 1, "soak_state": "SOAK_STATE_PASSED"},
                  {"name": "10%", "soak": "3600s", "clusters": 20, "ended": 20, "soak_state": "SOAK_STATE_SKIPPED"},
                  {"name": "40%", "soak": "3600s", "clusters": 80, "ended": 40}, {"name": "rest", "ask": True, "clusters": 99}],
        "clusters": clusters, "created_at": stamp(now - 21000), "started_at": stamp(now - 20990), "started_by": "alice",
        "sequence": 4100, "expected_left": "14400s", "canaries": ["shop-001"],
        "actions": campaign_actions("e4c10b77", "CAMPAIGN_STATE_WAVE"),
    }  # fmt: skip
