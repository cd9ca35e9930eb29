"""Searches in the shapes that benchmarks and applications send, for the data of workload_data.py.

A search is a path and a body, or None. Its answer does not depend on when it is sent: `now` is rounded, or far from every document.
"""

ALL = {"match_all": {}}
TIME = "@timestamp"


def on(index, *searches):
    """Each search is a body, or the end of a path and a body."""
    pairs = (one if isinstance(one, tuple) else ("_search", one) for one in searches)
    return [(f"/{index}/{end}", body) for end, body in pairs]


def find(query, **more):
    return {"query": query, **more}


def summary(query=None, **aggregations):
    return {"size": 0, **({"query": query} if query else {}), "aggs": aggregations}


def agg(kind, field, below=None, **options):
    return {kind: {"field": field, **options}, **({"aggs": below} if below else {})}


def term(field, value):
    return {"term": {field: value}}


def match(field, text, **options):
    return {"match": {field: {"query": text, **options}}}


def between(field, **bounds):
    return {"range": {field: bounds}}


def boolean(**clauses):
    return {"bool": clauses}


def inside(path, query, **options):
    return {"nested": {"path": path, "query": query, **options}}


def lucene(text, **options):
    return {"query_string": {"query": text, **options}}


def composite(size, after=None, **sources):
    return {"composite": {"size": size, "sources": [{name: one} for name, one in sources.items()], **({"after": after} if after else {})}}


SECOND_DAY = between(TIME, gte="2024-03-02T00:00:00Z", lt="2024-03-03T00:00:00Z")
HTTP_LOGS = on(
    "http-*",
    find(ALL),
    find(term("request.raw", "GET /images/page0.html HTTP/1.1")),
    find(SECOND_DAY),
    find(boolean(must=[SECOND_DAY, match("status", "400")])),
    find(ALL, sort=[{TIME: "desc"}]),
    find(ALL, sort=[{TIME: "asc"}], search_after=[1709380000000]),
    find(SECOND_DAY, sort=[{"size": "desc"}, {TIME: "asc"}]),
    find(term("clientip", "10.1.0.0/27"), sort=["clientip", TIME]),
    summary(hours=agg("date_histogram", TIME, calendar_interval="hour")),
    summary(pairs={"multi_terms": {"terms": [{"field": "status"}, {"field": "geo.country"}]}}),
    summary(nets=agg("ip_range", "clientip", ranges=[{"mask": "10.0.0.0/16"}, {"from": "10.1.0.0"}])),
    summary(indexes=agg("terms", "_index", {"last": agg("max", TIME)})),
    ("_search?scroll=1m", find(term("status", 404), size=100, sort=["_doc"])),
    ("_search?q=status:500&size=3&sort=size:desc", None),
    ("_count", None),
) + on(
    "weblogs",
    ("_count", find(between(TIME, gte="now-50y/d", lte="now"))),
    find(between(TIME, gte="now-15m")),
    find(between(TIME, lt="now-1d/d"), sort=[{TIME: "desc"}], size=5),
    ("_search?pre_filter_shard_size=1", find(SECOND_DAY, size=3)),
    ("_search?filter_path=hits.total,hits.hits._source.size", find(term("status", 304), sort=[{"size": "asc"}])),
    ("_search?search_type=dfs_query_then_fetch", find(match("message", "connection error"))),
    find(ALL, collapse={"field": "geo.country"}, sort=[{"size": "desc"}]),
    summary(age=agg("date_range", TIME, ranges=[{"to": "now-50y/y"}, {"from": "now-50y/y"}])),
) + on(
    "http-2024-03-01,http-2024-03-03",
    summary(sizes=agg("extended_stats", "size")),
    find(boolean(must_not=[term("status", 200)]), size=15, sort=[TIME], **{"from": 30}),
)

TAXIS = on(
    "taxis",
    find(between("total", gte=5, lt=15)),
    find(ALL, sort=[{"tip": {"order": "desc", "missing": "_last"}}, "pickup"]),
    find(ALL, sort=[{"passengers": "asc"}]),
    find(between("pickup", gte="2024-04-20 00:00:00", lte="now"), sort=["pickup"]),
    find(between("paid_at", gte="now-50y", lte=1709500000)),
    find(boolean(must_not={"exists": {"field": "tip"}}), _source=["total", "payment"]),
    find({"geo_bounding_box": {"place": {"top_left": [-74.0, 40.78], "bottom_right": [-73.96, 40.74]}}}),
    summary(between("distance", gte=0, lt=20), miles=agg("histogram", "distance", {"paid": agg("stats", "total")}, interval=1)),
    summary(between("pickup", gte="05/03/2024", lte="21/03/2024", format="dd/MM/yyyy"),
            days=agg("date_histogram", "pickup", calendar_interval="day")),
    summary(auto=agg("auto_date_histogram", "pickup", buckets=20)),
    summary(weeks=agg("date_histogram", "pickup", calendar_interval="week", time_zone="America/New_York", format="yyyy-MM-dd")),
    summary(fares=agg("percentiles", "total", percents=[25, 50, 75, 95])),
    summary(fares=agg("percentiles", "total", hdr={"number_of_significant_value_digits": 3}, keyed=False)),
    summary(mean={"weighted_avg": {"value": {"field": "total"}, "weight": {"field": "passengers"}}}, no_tip=agg("missing", "tip")),
    summary(bands=agg("range", "total", {"tips": agg("avg", "tip")}, keyed=True, ranges=[{"to": 8}, {"from": 8, "to": 20}, {"from": 20}])),
    summary(weeks=agg("date_histogram", "pickup", fixed_interval="7d", below={
        "paid": agg("sum", "total"), "so_far": {"cumulative_sum": {"buckets_path": "paid"}},
        "change": {"derivative": {"buckets_path": "paid"}}}), best={"max_bucket": {"buckets_path": "weeks>paid"}}),
)

WEATHER = on(
    "weather",
    find(between("span", gte=10, lte=12, relation="contains")),
    find(between("span", gte=0, lte=9, relation="within"), sort=["date", "tmin"]),
    find(boolean(should=[between("tmax", gt=30), term("station.country", "JP")])),
    find(boolean(filter=[term("station.country", "NO"), between("tmin", lt=0)]), track_total_hits=False),
    summary(stations=agg("terms", "station.id", {"low": agg("min", "tmin"), "high": agg("max", "tmax")}, size=50)),
    summary(stations=agg("terms", "station.id", {"mean": agg("avg", "tmax")}, size=5, order={"mean": "desc"})),
    summary(years=agg("date_histogram", "date", {"lands": agg("terms", "station.country")}, calendar_interval="year")),
    summary(lands=agg("terms", "station.country", {"hottest": {"top_hits": {"size": 2, "sort": [{"tmax": "desc"}]}}})),
    summary(pages=composite(20, land=agg("terms", "station.country"), month=agg("date_histogram", "date", calendar_interval="month"))),
    summary(pages=composite(10, {"id": "ST010", "t": 5}, id=agg("terms", "station.id"), t=agg("histogram", "tmax", interval=5))),
    summary(between("tmax", gte=20), odd=agg("significant_terms", "station.id", size=5)),
    summary(heights=agg("terms", "station.elevation", {"n": agg("value_count", "tmin")}, order={"_key": "desc"})),
)

BY_U1 = term("answers.user", "u1")
NESTED = on(
    "questions",
    find(term("tag", "gene")),
    find(boolean(must=[match("tag", "cell"), inside("answers", between("answers.date", lte="2024-05-01"))])),
    find(inside("answers", BY_U1, inner_hits={"size": 3}), size=2, _source=["title"]),
    find(inside("answers", match("answers.text", "protein therapy"), score_mode="max",
                inner_hits={"size": 1, "highlight": {"fields": {"answers.text": {}}}})),
    find(inside("answers", ALL, inner_hits={"name": "best", "size": 2, "sort": [{"answers.votes": "desc"}], "_source": False,
                                            "docvalue_fields": ["answers.votes"]})),
    find(term("tag", "protein"), sort=[{"answers.date": {"order": "desc", "mode": "max", "nested": {"path": "answers"}}}]),
    find(ALL, sort=[{"answers.votes": {"order": "desc", "mode": "sum", "nested": {"path": "answers", "filter": BY_U1}}}]),
    find(boolean(must_not=inside("answers", ALL))),
    find(match("title", "gene"), collapse={"field": "user", "inner_hits": {"name": "newest", "size": 2, "sort": [{"created": "desc"}]}}),
    summary(answers={"nested": {"path": "answers"}, "aggs": {"months": agg("date_histogram", "answers.date", calendar_interval="month")}}),
    summary(answers={"nested": {"path": "answers"}, "aggs": {"users": agg("terms", "answers.user", size=3, below={
        "back": {"reverse_nested": {}, "aggs": {"tags": agg("terms", "tag", size=3)}}})}}),
    summary(both={"adjacency_matrix": {"filters": {tag: term("tag", tag) for tag in ("cell", "gene", "study")}}}),
)

BIG5 = on(
    "events-app",
    find(term("process", "cron")),
    find(ALL, sort=[{TIME: "desc"}], track_total_hits=False),
    find(match("process", "kernel"), sort=[{TIME: "asc"}]),
    find(ALL, sort=[{"stream": "asc"}, {TIME: "desc"}]),
    find(between("metrics.size", gte=20, lte=200)),
    find(lucene("message: timeout AND (kettle OR lamp)")),
    find(boolean(must=[lucene("message: error login")], filter=[SECOND_DAY]), sort=[{TIME: "asc"}]),
    find(term("labels.team", "acme"), size=5),
    summary(streams=agg("terms", "stream", size=500)),
    summary(many=agg("cardinality", "stream"), few=agg("cardinality", "region")),
    summary(rare=agg("rare_terms", "stream", max_doc_count=1)),
    summary(SECOND_DAY, pages=composite(10, p=agg("terms", "process", order="desc"), r=agg("terms", "region", order="asc"))),
    summary(SECOND_DAY, streams=agg("terms", "region", {"odd": agg("significant_terms", "process")})),
    summary(sizes=agg("range", "metrics.size", ranges=[{"to": 100}, {"from": 100, "to": 2000}, {"from": 2000}], below={
        "times": agg("auto_date_histogram", TIME, {"low": agg("min", "metrics.tmin")}, buckets=6)})),
    ("_count", find(match("message", "connection"))),
)

PMC = on(
    "articles",
    find(match("body", "insulin")),
    find({"match_phrase": {"body": {"query": "cell protein", "slop": 1}}}, _source=False),
    find({"match_phrase_prefix": {"title": "the pro"}}, _source=["title"]),
    find({"multi_match": {"query": "immune therapy", "fields": ["title^3", "body"], "tie_breaker": 0.3}}, _source=False),
    find({"multi_match": {"query": "gene virus", "fields": ["title", "journal"], "type": "cross_fields"}}, _source=False),
    find({"simple_query_string": {"query": '"of the" +tumor -virus', "fields": ["body"]}}, _source=False),
    find(match("body", "protien", fuzziness="AUTO"), _source=False),
    find({"more_like_this": {"fields": ["body"], "like": "tumor enzyme pathway dose", "min_term_freq": 1}}, _source=False),
    find({"span_near": {"clauses": [{"span_term": {"body": word}} for word in ("gene", "study")], "slop": 3}}, _source=False),
    find({"intervals": {"body": {"match": {"query": "patient blood", "max_gaps": 4, "ordered": True}}}}, _source=False),
    *(find(match("body", "mutation"), size=3, _source=False, highlight={"type": kind, "fragment_size": 50, "fields": {"body": {}}})
      for kind in ("unified", "plain", "fvh")),
    find(match("title", "receptor"), size=2, _source=False, fields=["journal", {"field": "date", "format": "yyyy"}],
         highlight={"fields": {"title": {}}}),
    find(match("body", "neuron"), size=3, _source=False, sort=["_score", {"date": "desc"}]),
    find(match("body", "enzyme"), _source=False, sort=[{"journal.raw": "asc"}, {"_score": "desc"}], track_scores=True),
    find(match("body", "risk"), _source=False, rescore={"window_size": 20, "query": {"rescore_query": match("title", "cell")}}),
    find(match("title", "signal"), profile=True, size=3),
    {"size": 0, "suggest": {"word": {"text": "protien recepter", "term": {"field": "body"}},
                            "phrase": {"text": "imune respons", "phrase": {"field": "body", "size": 2, "max_errors": 2}}}},
    summary(match("title", "tissue"), sample={"sampler": {"shard_size": 50}, "aggs": {"words": agg("significant_text", "title")}}),
    summary(match("body", "trial"), journals=agg("terms", "journal.raw", {"best": {"top_hits": {"size": 1, "_source": ["pmid"]}}})),
)

CENTER = {"lat": 48, "lon": 10}
GEONAMES = on(
    "places",
    find({"prefix": {"name.raw": "Sankt"}}),
    find({"regexp": {"name": "ber(lin|to).*"}}),
    find({"terms": {"country": ["KE", "NO"]}}, sort=[{"population": "desc"}], version=True, seq_no_primary_term=False),
    find({"ids": {"values": ["5", "450", "899"]}}),
    find({"geo_distance": {"distance": "200km", "location": CENTER}}, sort=[{"_geo_distance": {"location": CENTER, "unit": "km"}}]),
    find({"function_score": {"field_value_factor": {"field": "population", "modifier": "log2p"}}}),
    find({"function_score": {"query": match("name", "port"), "gauss": {"location": {"origin": CENTER, "scale": "300km"}}}}),
    find({"boosting": {"positive": match("name", "new"), "negative": term("country", "DE"), "negative_boost": 0.2}}),
    find(boolean(should=[term("capital", {"value": True, "_name": "capital"}), between("population", gte=200000, _name="large")])),
    ("_search?typed_keys=true", {"_source": False, "suggest": {
        "names": {"prefix": "san", "completion": {"field": "suggest", "size": 3}},
        "spelling": {"text": "berlim", "term": {"field": "name", "size": 2}}}}),
    {"_source": ["name"], "suggest": {"names": {"prefix": "prot", "completion": {"field": "suggest", "fuzzy": {"fuzziness": 1}}}}},
    summary(lands=agg("terms", "country", {"people": agg("sum", "population"), "middle": agg("geo_centroid", "location")})),
    summary(rings=agg("geo_distance", "location", origin=CENTER, unit="km", ranges=[{"to": 300}, {"from": 300}])),
)

NUMBERS = on(
    "numbers",
    find(ALL),
    find(between("n", gte=100, lt=900)),
    find(between("x", gt=990.5)),
    find(between("at", gte="2024-03-05", lt="2024-03-28")),
    find(ALL, sort=[{"n": "asc"}]),
    find(ALL, sort=[{"n": "desc"}]),
    find(ALL, sort=[{"x": "desc"}, {"at": "asc"}]),
    find(between("at", gte="2024-03-03"), sort=[{"at": "desc"}], size=50),
    find(between("n", gte=10), sort=[{"n": "asc"}], search_after=[500]),
    find(between("n", lt=700), track_total_hits=True, size=0),
    find(between("n", lt=800), track_total_hits=100, size=1),
    find(between("n", gte=5), terminate_after=50, size=3),
    ("_search?rest_total_hits_as_int=true", find(between("x", gte=250), size=2)),
    ("_search?scroll=1m", find(between("n", gte=300), size=1000)),
    ("_count", find(between("x", lt=666))),
    summary(values=agg("cardinality", "x"), spread=agg("percentiles", "x", percents=[25, 50, 90]), total=agg("sum", "x")),
    summary(top=agg("terms", "n", size=5)),
    summary(between("at", gte="2024-03-04", lt="2024-03-09"),
            days=agg("date_histogram", "at", {"sum": agg("sum", "n")}, calendar_interval="day")),
)


def dashboards(query=ALL, filters=(), **more):
    window = between(TIME, gte="2024-03-01T12:00:00.000Z", lte="2024-03-03T18:00:00.000Z", format="strict_date_optional_time")
    return {"size": 0, "stored_fields": ["*"], "script_fields": {}, "docvalue_fields": [{"field": TIME, "format": "date_time"}],
            "_source": {"excludes": []}, "query": boolean(must=[], filter=[query, *filters, window], should=[], must_not=[]), **more}


def discover(query=ALL, filters=()):
    marks = {"pre_tags": ["@opensearch-dashboards-highlighted-field@"], "post_tags": ["@/opensearch-dashboards-highlighted-field@"]}
    return dashboards(query, filters, size=500, version=True, sort=[{TIME: {"order": "desc", "unmapped_type": "boolean"}}],
                      aggs={"2": agg("date_histogram", TIME, fixed_interval="1h", time_zone="Europe/Berlin", min_doc_count=1)},
                      highlight={**marks, "fields": {"*": {}}, "fragment_size": 2147483647})


PANEL = "_search?ignore_unavailable=true&track_total_hits=true&timeout=30000ms&preference=1709251200000"
DASHBOARDS = on("http-*", *((PANEL, body) for body in (
    discover(),
    discover({"multi_match": {"type": "best_fields", "query": "timeout", "lenient": True}}),
    discover(lucene("status:[400 TO 499] AND request:french", analyze_wildcard=True, time_zone="Europe/Berlin")),
    discover(filters=[{"match_phrase": {"geo.country": "JP"}}, {"exists": {"field": "size"}}]),
    dashboards(aggs={"2": agg("terms", "request.raw", size=5, order={"_count": "desc"})}),
    dashboards(aggs={"2": agg("terms", "clientip", {"1": agg("sum", "size")}, size=5, order={"1": "desc"})}),
    dashboards(aggs={"2": agg("date_histogram", TIME, {"3": agg("terms", "status", size=3)}, fixed_interval="12h")}),
    dashboards(aggs={"1": agg("cardinality", "clientip")}),
    dashboards(aggs={"2": {"filters": {"filters": {"good": lucene("status:200"), "bad": lucene("status:>=400")}}}}),
    dashboards(aggs={"1": {"top_hits": {"docvalue_fields": ["size"], "_source": "size", "size": 1, "sort": [{TIME: "desc"}]}}}),
))) + on(
    "events-*",
    (PANEL, discover(match("message", "disk"))),
    {"terminate_after": 100000, **summary(suggestions=agg("terms", "region", include="zone-1.*", execution_hint="map", shard_size=10))},
) + on(
    "weblogs",
    ("_search?typed_keys=true", summary(pages=agg("terms", "request.raw", size=2, shard_size=3, show_term_doc_count_error=True, below={
        "sizes": agg("percentiles", "size", percents=[50, 75]), "clients": agg("cardinality", "clientip"),
        "last": {"top_hits": {"size": 1, "_source": ["status"], "sort": [{TIME: "desc"}]}}}))),
)


def graylog(text, **more):
    window = between("timestamp", **{"from": "2024-03-01 02:00:00.000", "to": "2024-03-01 20:00:00.000"}, include_lower=True,
                     include_upper=False)
    query = lucene(text, default_field="message", allow_leading_wildcard=False) if text else ALL
    return ("_search?typed_keys=true&ignore_unavailable=true&allow_no_indices=true&expand_wildcards=open",
            {"from": 0, "size": 0, "track_total_hits": 2147483647,
             "query": boolean(must=[query], filter=[window, {"terms": {"streams": ["default"]}}]), **more})


NEWEST = [{"timestamp": {"order": "desc"}}, {"gl2_message_id": {"order": "desc", "unmapped_type": "keyword"}}]
GRAYLOG = on(
    "graylog_*",
    graylog("", size=150, sort=NEWEST),
    graylog("error AND level:<5", size=150, sort=NEWEST, highlight={"require_field_match": False, "number_of_fragments": 0,
                                                                    "fields": {"*": {}}}),
    graylog("source:web-1* AND NOT _exists_:facility", size=20, sort=NEWEST),
    graylog('"login failed"', aggs={"agg-1": agg("auto_date_histogram", "timestamp", buckets=25, format="date_time")}),
    graylog("", aggs={"agg-1": agg("terms", "facility", {"mean": agg("avg", "took_ms")}, missing="(Empty Value)", size=15),
                      "timestamp-min": agg("min", "timestamp"), "timestamp-max": agg("max", "timestamp")}),
    graylog("connection", aggs={"slow": agg("percentiles", "took_ms", percents=[90]), "sources": agg("cardinality", "source")}),
) + on(
    "graylog_deflector",
    summary(range={"filter": {"exists": {"field": "timestamp"}},
                   "aggs": {"first": agg("min", "timestamp"), "streams": agg("terms", "streams", size=1000)}}),
    ("_count", find(between("timestamp", gte="2024-03-01 12:00:00.000", lte="now"))),
)


def magento(*should, filters=(), sort=({"_score": {"order": "desc"}},), **more):
    query = boolean(must=[{"terms": {"visibility": ["3", "4"]}}, *filters], should=list(should), minimum_should_match=min(len(should), 1))
    return {"from": 0, "size": 12, "stored_fields": "_none_", "docvalue_fields": ["_id"], "sort": list(sort), "query": query,
            "track_total_hits": True, **more}


FACETS = {"price_bucket": agg("extended_stats", "price_0_1"), "category_bucket": agg("terms", "category_ids", size=500),
          "color_bucket": agg("terms", "color", size=500)}
MAGENTO = on(
    "magento_product_1",
    magento(filters=[term("category_ids", 4)], sort=[{"position": {"order": "asc"}}], aggregations=FACETS),
    magento(filters=[between("price_0_1", gte=20, lte=60)], sort=[{"price_0_1": {"order": "desc"}}], size=3),
    magento(filters=[term("color", "teal")], sort=[{"name.raw": {"order": "asc"}}]),
    magento(match("name", "copper kettle", boost=6), match("description", "copper kettle", boost=2), aggregations=FACETS),
    magento({"match_phrase_prefix": {"name": {"query": "grey la", "boost": 2}}}, match("sku", "grey la", boost=7)),
    magento(filters=[term("category_ids", 2)], size=0, aggregations={"prices": agg("histogram", "price_0_1", interval=50)}),
    find(match("name", "lamp"), post_filter=term("brand", "holm"),
         aggs={"brands": agg("terms", "brand"), "shop": {"global": {}, "aggs": {"mean": agg("avg", "price_0_1")}}}),
)


def traces(*more):
    query = boolean(must=[between("startTimeMillis", gte=1709251200000, lte=1709424000000), *more])
    return summary(query, traceIDs=agg("terms", "traceID", {"startTime": agg("max", "startTime")}, size=20, order=[{"startTime": "desc"}]))


def tagged(key, value):
    return boolean(should=[inside(path, boolean(must=[match(f"{path}.key", key), {"regexp": {f"{path}.value": value}}]))
                           for path in ("tags", "process.tags")])


JAEGER = on("jaeger-span-read", *(("_search?ignore_unavailable=true&rest_total_hits_as_int=true", body) for body in (
    traces(match("process.serviceName", "frontend")),
    traces(match("process.serviceName", "cart"), match("operationName", "POST")),
    traces(tagged("error", "true")),
    traces(tagged("http.status_code", "[45].*"), tagged("host", "h2"), between("duration", gte=5000, lte=90000)),
    summary(distinct_services=agg("terms", "process.serviceName", size=10000)),
))) + on(
    "jaeger-span-2024-03-01,jaeger-span-2024-03-02,jaeger-span-2024-03-03",
    ("_search?ignore_unavailable=true&rest_total_hits_as_int=true",
     find(term("traceID", f"1{18:015x}"), size=10000, sort=[{"startTime": "asc"}], search_after=[0], terminate_after=10000)),
)

# In 3.x, text scores are lower by a constant factor, a term of a keyword scores 1, and `~` in a regular expression has changed.
KETTLE_OR_BRAND = [match("name", "kettle"), term("brand", "holm")]
CHANGING = on(
    "magento_product_1",
    find(match("name", "kettle"), min_score=0.9),
    ("_count?min_score=0.9", find(match("name", "kettle"))),
    find(boolean(should=[term("color", {"value": "grey", "boost": 1.5}), term("brand", "okada")]), size=20),
    magento(*KETTLE_OR_BRAND, filters=[term("color", "teal")]),
    find({"wildcard": {"code": "M*"}}),
    find({"wildcard": {"code": "*11*"}}),
    find({"wildcard": {"name.raw": {"value": "*LAMP*", "case_insensitive": True}}}, highlight={"fields": {"name.raw": {}}}),
    find(between("position", gt=3, gte=30)),
    find(ALL, sort=[{"_index": "asc"}]),
    summary({"dis_max": {"queries": KETTLE_OR_BRAND}}, best={"top_hits": {"size": 1, "_source": ["name"]}}),
    find(match("name", "pan"), min_score=1.2, size=0, aggs={"brands": agg("terms", "brand")}),
) + on(
    "questions",
    find(boolean(filter=inside("answers", boolean(should=[match("answers.text", "cell"), term("answers.user", "u0")]),
                               inner_hits={"size": 1})), size=100, _source=False, sort=["created"]),
) + on(
    "weblogs",
    summary(pages=agg("terms", "request.raw", {"other": {"filter": lucene("geo.country:/D~X/")}}, size=3, shard_size=3)),
    ("_search?rest_total_hits_as_int=true", find(match("message", "connection"), min_score=0.5, size=0)),
    find(boolean(must=match("message", "accepted"), filter=between(TIME, gte="2024-03-01", lte="now")), min_score=0.7, size=1),
)

SEARCHES = HTTP_LOGS + TAXIS + WEATHER + NESTED + BIG5 + PMC + GEONAMES + NUMBERS + DASHBOARDS + GRAYLOG + MAGENTO + JAEGER + CHANGING

# These need Painless.
SCRIPTED = on(
    "places",
    find({"script_score": {"query": ALL, "script": {"source": "Math.log(2 + doc['population'].value)"}}}),
    find({"function_score": {"query": match("name", "old"), "script_score": {"script": "_score * doc['population'].value"}}}),
    find(boolean(filter={"script": {"script": {"source": "doc['population'].value % params.n == 0", "params": {"n": 7}}}})),
    find(ALL, sort=[{"_script": {"type": "number", "order": "desc", "script": "doc['name.raw'].value.length()"}}, "population"]),
    summary(initials={"terms": {"script": "doc['name.raw'].value.substring(0, 1)"}}),
) + on(
    "taxis",
    find(ALL, sort=["pickup"], script_fields={"per_mile": {"script": "doc['total'].value / doc['distance'].value"}}),
    summary(riders={"scripted_metric": {
        "init_script": "state.n = 0L", "map_script": "state.n += doc['passengers'].value", "combine_script": "return state.n",
        "reduce_script": "long n = 0; for (one in states) { n += one } return n"}}),
    summary(kinds=agg("terms", "payment", {
        "paid": agg("sum", "total"), "tips": agg("sum", "tip"),
        "share": {"bucket_script": {"buckets_path": {"p": "paid", "t": "tips"}, "script": "params.t / params.p"}},
        "large": {"bucket_selector": {"buckets_path": {"n": "_count"}, "script": "params.n > 300"}}})),
) + on(
    "weblogs",
    dashboards(size=20, sort=[{TIME: "desc"}], script_fields={"hour": {"script": "doc['@timestamp'].value.getHour()"}}),
    summary(hours=agg("date_histogram", TIME, fixed_interval="6h", below={
        "smooth": {"moving_fn": {"buckets_path": "_count", "window": 3, "script": "MovingFunctions.unweightedAvg(values)"}}})),
) + on(
    "articles",
    summary(match("body", "virus"), journals=agg("terms", "journal.raw", {"best": {"max": {"script": "_score"}}}, order={"best": "desc"})),
)
