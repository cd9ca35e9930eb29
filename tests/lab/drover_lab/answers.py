"""What a client notices between two answers to one search. It is written independently of Drover's comparison."""

import math
from collections.abc import Iterator

# They differ within one version.
VOLATILE = {"took", "terminated_early", "profile", "_scroll_id", "pit_id"}
SCORES = {"_score", "max_score"}
# The keys below these are data, so a further one is a change.
DATA = {"_source", "fields", "highlight"}
NAMED = {"buckets", "key", "after_key", "values", "inner_hits"}
COUNTS = {"doc_count", "sum_other_doc_count", "doc_count_error_upper_bound"}
ESTIMATES = {"percentiles", "cardinality"}
ESTIMATE, ROUNDING = 0.05, 1e-9


def first_change(search: dict | None, before: dict, after: dict) -> str | None:
    """The path of the first difference with both values, or None."""
    old, new = ({key: value for key, value in one.items() if key not in VOLATILE} for one in (before, after))
    if "error" in new and "error" not in old:
        return f"error: {new['error']}"
    return next(_changes(old, new, (), search or {}, 0), None)


def _changes(old, new, path: tuple, request: dict, error: int) -> Iterator[str]:
    """`request` is the part of the search that asked for this part of the answer, and `error` the stated error of its counts."""
    place = ".".join(map(str, path))
    if isinstance(old, dict) and isinstance(new, dict):
        is_data = not DATA.isdisjoint(path)
        if is_data or (path and path[-1] in NAMED):
            yield from (f"{place}.{key}: is new" for key in new if key not in old)
        if "sum_other_doc_count" in old:
            error = max(0, *(one.get("doc_count_error_upper_bound", 0) for one in (old, new)))
        for key, value in old.items():
            if key not in new:
                yield f"{place}.{key}: is gone".lstrip(".")
            elif is_data or not _is_score(key, path, request):
                part = request if is_data else _part(request, key, path)
                yield from _changes(value, new[key], (*path, key), part, error if part is request else 0)
    elif isinstance(old, list) and isinstance(new, list):
        scores = _score_positions(request) if path[-1] == "sort" and DATA.isdisjoint(path) else ()
        for position, pair in enumerate(zip(old, new, strict=False)):
            if position not in scores:
                yield from _changes(*pair, (*path, position), request, error)
        if len(old) != len(new):
            yield f"{place}: {len(old)} entries, then {len(new)}"
    elif not _is_equal(old, new, path, request, error):
        yield f"{place}: {old!r:.80}, then {new!r:.80}"


def _part(request: dict, key: str, path: tuple) -> dict:
    """The definition of the aggregation or inner hits that `key` names; otherwise the request itself."""
    if path and path[-1] == "inner_hits":
        return next((one for one in _inner_hits(request) if one["name"] == key), {})
    part = (request.get("aggs") or request.get("aggregations") or {}).get(key.rpartition("#")[2], request)
    return part.get("top_hits", part)


def _inner_hits(request) -> Iterator[dict]:
    if isinstance(request, dict) and "inner_hits" in request:
        yield {"name": request.get("path"), **request["inner_hits"]}
    for value in request.values() if isinstance(request, dict) else request if isinstance(request, list) else ():
        yield from _inner_hits(value)


def _is_score(key: str, path: tuple, request: dict) -> bool:
    return key in SCORES or (key == "value" and request.get("max", {}).get("script") == "_score")


def _score_positions(request: dict) -> list[int]:
    return [position for position, one in enumerate(request.get("sort", ())) if "_score" in (one if isinstance(one, dict) else [one])]


def _is_equal(old, new, path: tuple, request: dict, error: int) -> bool:
    if not all(type(one) in (int, float) for one in (old, new)):
        return type(old) is type(new) and old == new
    if path[0] != "aggregations" or "hits" in path:
        return old == new
    if not ESTIMATES.isdisjoint(request) and path[-1] != "key":
        return math.isclose(old, new, rel_tol=ESTIMATE)
    if path[-1] in COUNTS:
        return abs(old - new) <= error
    # The last digits of a sum depend on the order of its terms. A minimum or maximum is a stored value.
    is_rounded = isinstance(old, float) and path[-1] != "key" and {"min", "max"}.isdisjoint([*request, path[-1]])
    return math.isclose(old, new, rel_tol=ROUNDING) if is_rounded else old == new
