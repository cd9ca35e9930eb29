"""Small, seeded data sets for the searches of workloads.py. All dates are in 2024 or earlier."""

import json
import random
from datetime import UTC, datetime

from .rest import Cluster
from .shell import LabError, wait_until

START = int(datetime(2024, 3, 1, tzinfo=UTC).timestamp())
DAY = 86400
WORDS = ("the of and cell protein patient gene study signal tissue growth blood immune response therapy receptor membrane dose trial "
         "virus enzyme tumor neuron sample method risk infection pathway mutation insulin").split()
MESSAGES = ("connection accepted from client", "request completed without error", "connection timeout while reading upstream",
            "disk usage above threshold", "user login failed", "cache miss for session", "worker restarted after error")
COLORS = ("grey", "black", "white", "teal", "red", "copper")
THINGS = ("kettle", "pan", "lamp", "chair", "towel", "jar", "table", "basket")
BRANDS = ("holm", "brandt", "nordvik", "acme", "okada")
SERVICES = ("frontend", "cart", "payment", "search", "mail")
COUNTRIES = ("DE", "US", "FR", "JP", "BR", "IN", "NO", "KE")
TEXT_AND_RAW = {"type": "text", "fields": {"raw": {"type": "keyword"}}}


def skewed(rng, values):
    """Earlier values are more frequent."""
    return rng.choices(values, [1 / (rank + 1) for rank in range(len(values))])[0]


def sentence(rng, least, most):
    return " ".join(skewed(rng, WORDS) for _ in range(rng.randint(least, most)))


def moment(seconds, form="%Y-%m-%dT%H:%M:%SZ"):
    return datetime.fromtimestamp(seconds, UTC).strftime(form)


def point(rng, latitude, longitude, spread):
    return {"lat": round(rng.gauss(latitude, spread), 4), "lon": round(rng.gauss(longitude, spread), 4)}


def fields(**kinds):
    """A mapping; a string is the name of a type."""
    return {"properties": {name: {"type": kind} if isinstance(kind, str) else kind for name, kind in kinds.items()}}


def nested(**kinds):
    return {"type": "nested", **fields(**kinds)}


def http_log(rng, day):
    return {"@timestamp": moment(START + day * DAY + rng.randrange(DAY)), "clientip": f"10.{rng.randrange(3)}.0.{rng.randrange(90)}",
            "request": f"GET /{skewed(rng, ('images', 'english', 'french', 'news'))}/page{skewed(rng, range(120))}.html HTTP/1.1",
            "status": skewed(rng, (200, 304, 404, 500, 400)), "size": int(rng.lognormvariate(8, 1)), "message": skewed(rng, MESSAGES),
            "geo": {"country": skewed(rng, COUNTRIES)}}


def ride(rng, _):
    began, distance = START + rng.randrange(60 * DAY), round(rng.lognormvariate(1, 0.7), 2)
    return {"pickup": moment(began, "%Y-%m-%d %H:%M:%S"), "paid_at": began + 900, "distance": distance,
            "total": round(3 + 2.5 * distance + rng.random(), 2), "passengers": skewed(rng, range(1, 7)), "vendor": rng.choice("12"),
            "payment": skewed(rng, ("card", "cash", "free")), "place": point(rng, 40.75, -73.98, 0.04),
            **({"tip": round(rng.uniform(0, 6), 2)} if rng.random() < 0.6 else {})}


def weather(rng, _):
    station, low = rng.randrange(40), round(rng.gauss(6, 8), 1)
    high = round(low + rng.uniform(1, 14), 1)
    return {"date": moment(START - rng.randrange(700) * DAY), "tmin": low, "tmax": high, "span": {"gte": low, "lte": high},
            "station": {"id": f"ST{station:03}", "country": COUNTRIES[station % 8], "elevation": station * 37}}


def question(rng, _):
    return {"title": sentence(rng, 3, 9), "tag": sorted({skewed(rng, WORDS[3:]) for _ in range(3)}), "user": f"u{rng.randrange(60)}",
            "created": moment(START + rng.randrange(90 * DAY)),
            "answers": [{"user": f"u{skewed(rng, range(40))}", "date": moment(START + rng.randrange(200 * DAY)),
                         "votes": rng.randrange(50), "text": sentence(rng, 2, 8)} for _ in range(rng.randrange(5))]}


def event(rng, _):
    return {"@timestamp": moment(START + rng.randrange(3 * DAY)), "message": f"{skewed(rng, MESSAGES)} {skewed(rng, THINGS)}",
            "process": skewed(rng, ("kernel", "sshd", "cron", "systemd", "journal")), "region": f"zone-{skewed(rng, range(12))}",
            "stream": f"stream-{rng.randrange(300)}", "metrics": {"size": rng.randrange(1, 5000), "tmin": rng.randrange(1, 100)},
            "labels": {"team": rng.choice(BRANDS), "tier": rng.choice(("gold", "free"))}}


def article(rng, number):
    return {"title": sentence(rng, 3, 8), "body": ". ".join(sentence(rng, 5, 14) for _ in range(rng.randint(2, 7))), "pmid": number,
            "journal": f"Journal of {skewed(rng, WORDS[3:13])}", "date": moment(START - rng.randrange(3000) * DAY)}


def place(rng, _):
    name = rng.choice(("San", "Sankt", "New", "Old", "Bad", "Port")) + " " + "".join(
        rng.choices(("ber", "lin", "ha", "ven", "mar", "to", "ko"), k=rng.randint(2, 3))).title()
    population = int(rng.lognormvariate(8, 2))
    return {"name": name, "suggest": {"input": name, "weight": population}, "country": skewed(rng, COUNTRIES), "population": population,
            "class": skewed(rng, "PHTSA"), "location": point(rng, 48, 10, 5), "capital": rng.random() < 0.05}


def graylog_message(rng, number):
    return {"timestamp": moment(START + rng.randrange(DAY), "%Y-%m-%d %H:%M:%S.000"), "message": skewed(rng, MESSAGES),
            "source": f"web-{skewed(rng, range(25))}", "level": skewed(rng, (6, 4, 3, 7)), "streams": [skewed(rng, ("default", "audit"))],
            "gl2_message_id": f"M{number:06}", "took_ms": rng.randrange(1, 900),
            **({"facility": rng.choice(SERVICES)} if number % 3 else {})}


def product(rng, number):
    color, thing, brand = skewed(rng, COLORS), skewed(rng, THINGS), skewed(rng, BRANDS)
    code = f"{rng.choice('KMT')}-{1000 + number}"
    return {"name": f"{color} {thing}" + rng.choice(("", " with lid", " set of two", " for the small kitchen")), "sku": code, "code": code,
            "description": f"A {thing} by {brand} that goes with a {rng.choice(COLORS)} {rng.choice(THINGS)}", "color": color,
            "brand": brand, "category_ids": sorted({2, rng.randrange(3, 9)}), "visibility": skewed(rng, (4, 2, 3)),
            "price_0_1": round(rng.uniform(3, 240), 2), "position": rng.randrange(40)}


def span(rng, day):
    began = (START + day * DAY) * 1000 + rng.randrange(DAY * 1000)
    return {"traceID": f"{day}{rng.randrange(200):015x}", "spanID": f"{rng.getrandbits(64):016x}", "startTime": began * 1000,
            "startTimeMillis": began, "duration": int(rng.lognormvariate(9, 1)), "operationName": skewed(rng, ("GET", "POST", "query")),
            "process": {"serviceName": skewed(rng, SERVICES), "tags": [{"key": "host", "value": f"h{rng.randrange(4)}"}]},
            "tags": [{"key": "http.status_code", "value": skewed(rng, ("200", "404", "500"))},
                     {"key": "error", "value": "true" if rng.random() < 0.2 else "false"}]}


def numbers(rng, _):
    return {"n": rng.randrange(1000), "x": round(rng.random() * 1000, 3), "at": (START + rng.randrange(30 * DAY)) * 1000}


TAGS = nested(key="keyword", value="keyword")
HTTP_LOG = fields(**{"@timestamp": "date"}, clientip="ip", request=TEXT_AND_RAW, status="integer", size="integer", message="text",
                  geo=fields(country="keyword"))
SPAN = fields(traceID="keyword", spanID="keyword", startTime="long", startTimeMillis={"type": "date", "format": "epoch_millis"},
              duration="long", operationName="keyword", process=fields(serviceName="keyword", tags=TAGS), tags=TAGS)
EVENT = fields(**{"@timestamp": "date"}, message="text", process="keyword", region="keyword", stream="keyword", labels="flat_object",
               metrics=fields(size="long", tmin="long"))
# Name: shards, segments in each, documents, the maker of one, and the mapping.
INDEXES = {
    "taxis": (1, 2, 1500, ride, fields(
        pickup={"type": "date", "format": "yyyy-MM-dd HH:mm:ss"}, paid_at={"type": "date", "format": "epoch_second"}, distance="double",
        total="double", tip="half_float", passengers="byte", vendor="keyword", payment="keyword", place="geo_point")),
    "weather": (2, 1, 1200, weather, fields(date="date", tmin="float", tmax="float", span="double_range",
                                            station=fields(id="keyword", country="keyword", elevation="integer"))),
    "questions": (1, 1, 400, question, fields(title="text", tag="keyword", user="keyword", created="date",
                                              answers=nested(user="keyword", date="date", votes="integer", text="text"))),
    "articles": (2, 1, 300, article, fields(title="text", body={"type": "text", "term_vector": "with_positions_offsets"}, pmid="integer",
                                            journal=TEXT_AND_RAW, date="date")),
    "places": (1, 3, 900, place, fields(name=TEXT_AND_RAW, suggest="completion", country="keyword", population="long",
                                        location="geo_point", capital="boolean", **{"class": "keyword"})),
    "graylog_0": (2, 1, 900, graylog_message, fields(
        timestamp={"type": "date", "format": "uuuu-MM-dd HH:mm:ss.SSS"}, message="text", source="keyword", level="long", streams="keyword",
        gl2_message_id="keyword", took_ms="long", facility="keyword")),
    "magento_product_1_v1": (1, 1, 400, product, fields(
        name=TEXT_AND_RAW, sku="keyword", code="wildcard", description="text", color="keyword", brand="keyword", category_ids="integer",
        visibility="integer", price_0_1="double", position="integer")),
    # One segment that is large enough for the shortcuts of sorts and ranges, and for totals above 10,000.
    "numbers": (1, 1, 30000, numbers, fields(n="integer", x="double", at="date")),
}
ALIASES = {"graylog_0": "graylog_deflector", "magento_product_1_v1": "magento_product_1"}
# Prefix: alias, days, shards, documents of a day, the maker of one, and the mapping.
DAILY = {"http-": ("weblogs", 4, 2, 500, http_log, HTTP_LOG), "jaeger-span-": ("jaeger-span-read", 2, 3, 500, span, SPAN)}
STREAM = "events-app"


def _settings(shards):
    """Without periodic refreshes, the segments do not depend on the speed of the machine."""
    return {"number_of_shards": shards, "number_of_replicas": 0, "refresh_interval": -1}


def _write(client, name, documents, first=0):
    for offset in range(0, len(documents), 5000):
        lines = (json.dumps(line) for number, document in enumerate(documents[offset:offset + 5000], first + offset)
                 for line in ({"create": {"_id": str(number)}}, document))
        answer = client.call("POST", f"/{name}/_bulk?filter_path=errors,items.*.error", ("\n".join(lines) + "\n").encode(), 300)
        if answer["errors"]:
            raise LabError(f"{name} rejects a document: {answer['items'][0]}")
    client.call("POST", f"/{name}/_refresh")


def _create(client, name, shards, mapping, alias):
    client.call("PUT", f"/{name}", {"settings": _settings(shards), "mappings": mapping, "aliases": {alias: {}} if alias else {}})


def load(client: Cluster) -> None:
    """Creates and fills all indexes."""
    for name, (shards, segments, count, make, mapping) in INDEXES.items():
        rng = random.Random(name)
        _create(client, name, shards, mapping, ALIASES.get(name))
        size = count // segments
        for first in range(0, count, size):
            _write(client, name, [make(rng, number) for number in range(first, first + size)], first)
    for prefix, (alias, days, shards, count, make, mapping) in DAILY.items():
        for day in range(days):
            name = prefix + moment(START + day * DAY, "%Y-%m-%d")
            rng = random.Random(name)
            _create(client, name, shards, mapping, alias)
            _write(client, name, [make(rng, day) for _ in range(count)], day * count)
    client.call("PUT", "/_index_template/events",
                {"index_patterns": ["events-*"], "data_stream": {}, "template": {"settings": _settings(1), "mappings": EVENT}})
    rng = random.Random(STREAM)
    _write(client, STREAM, [event(rng, number) for number in range(800)])
    client.call("POST", f"/{STREAM}/_rollover")
    _write(client, STREAM, [event(rng, number) for number in range(800)], 800)
    settle(client)


def settle(client: Cluster) -> None:
    """Returns when everything is committed and no merge runs. A merge could change the order of hits that tie."""
    names = ",".join([*INDEXES, *(f"{prefix}*" for prefix in DAILY), STREAM])
    client.call("POST", f"/{names}/_flush")
    wait_until("the end of all merges",
               lambda: client.call("GET", f"/{names}/_stats/merge")["_all"]["total"]["merges"]["current"] == 0, 120, every=0.5)
    client.call("POST", f"/{names}/_refresh")
    client.call("POST", f"/{names}/_flush")
