#!/usr/bin/env python3
"""A Drover hook that silences a node's alerts in Alertmanager.

  run:  [/usr/share/drover/hooks/silence.py, add, --url, "http://am.example:9093", --match, "node={node}"]
  undo: [/usr/share/drover/hooks/silence.py, expire, --url, "http://am.example:9093"]

A silence also expires by itself, because a host that is down runs no hook.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

REQUEST_TIMEOUT = 15.0
AUTHOR = "drover"


class HookError(Exception):
    """A problem to print."""


def variable(name: str) -> str:
    if f"DROVER_{name.upper()}" not in os.environ:
        raise HookError(f"DROVER_{name.upper()} is not set")
    return os.environ[f"DROVER_{name.upper()}"]


def call(options: argparse.Namespace, method: str, path: str, body: dict[str, Any] | None = None) -> bytes:
    url = f"{options.url.rstrip('/')}/api/v2/{path}"
    try:
        request = urllib.request.Request(url, json.dumps(body).encode() if body else None,
                                         {"Content-Type": "application/json"}, method=method)
        if options.token_file:
            token = Path(options.token_file).read_text(encoding="utf-8").split()
            request.add_unredirected_header("Authorization", "Bearer " + "".join(token))
        with urllib.request.urlopen(request, timeout=REQUEST_TIMEOUT) as answer:
            return bytes(answer.read())
    except urllib.error.HTTPError as error:
        raise HookError(f"{method} {url}: {error.code} {error.read(300).decode(errors='replace')}") from error
    except (OSError, ValueError) as error:
        raise HookError(f"{method} {url}: {error}") from error


def matcher(text: str) -> dict[str, Any]:
    parts = re.fullmatch(r"(\w+)=(~?)(.+)", text)
    if not parts:
        raise HookError(f"--match is {text!r}; expected LABEL=VALUE or LABEL=~REGEX")
    is_regex = bool(parts.group(2))
    value = re.sub(r"\{([a-z]+)\}", lambda name: variable(name.group(1)).replace(".", r"\." if is_regex else "."),
                   parts.group(3))
    return {"name": parts.group(1), "value": value, "isRegex": is_regex, "isEqual": True}


def minutes_from_now(minutes: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 60 * minutes))


def comment() -> str:
    return f"Drover restarts {variable('service')} of {variable('cluster')} on {variable('host')} ({variable('key')})"


def add(options: argparse.Namespace) -> None:
    if not options.match:
        raise HookError("add needs at least one --match")
    call(options, "POST", "silences", {"matchers": [matcher(text) for text in options.match], "createdBy": AUTHOR,
                                       "comment": comment(), "startsAt": minutes_from_now(0),
                                       "endsAt": minutes_from_now(options.minutes)})


def expire(options: argparse.Namespace) -> None:
    """At once if the node is down. Otherwise its alerts get time to resolve."""
    lingers = options.linger > 0 and os.environ.get("DROVER_SERVING") == "yes"
    for silence in json.loads(call(options, "GET", "silences")):
        if (silence["createdBy"], silence["comment"]) != (AUTHOR, comment()) or silence["status"]["state"] == "expired":
            continue
        if lingers:
            ends_at = min(silence["endsAt"], minutes_from_now(options.linger))
            kept = {key: silence[key] for key in ("id", "matchers", "createdBy", "comment", "startsAt")}
            call(options, "POST", "silences", {**kept, "endsAt": ends_at})
        else:
            call(options, "DELETE", f"silence/{silence['id']}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["add", "expire"])
    parser.add_argument("--url", required=True, help="of Alertmanager")
    parser.add_argument("--token-file", help="a file with a bearer token")
    parser.add_argument("--match", action="append", metavar="LABEL=VALUE|LABEL=~REGEX",
                        help="for add; the value may have {node}, {host}, {service}, {project} or {cluster}")
    parser.add_argument("--minutes", type=float, default=60, help="for add: when the silence expires by itself; default: 60")
    parser.add_argument("--linger", type=float, default=2, metavar="MINUTES",
                        help="for expire: how long it still lasts if the node serves; default: 2")
    options = parser.parse_args()
    try:
        (add if options.command == "add" else expire)(options)
    except HookError as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
