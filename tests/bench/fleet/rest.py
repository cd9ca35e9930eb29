"""Serves played clusters over HTTP, each at a port of 127.0.0.1, in one thread."""

import asyncio
import json
import time
from urllib.parse import parse_qsl, unquote, urlsplit

from played_cluster import PlayedCluster

# A health question looks again after so many seconds.
LOOKS = 0.1


def seconds(text: str) -> float:
    """Of "5s" or "20000ms"."""
    return float(text[:-2]) / 1000 if text.endswith("ms") else float(text.rstrip("s"))


async def health(cluster: PlayedCluster, query: dict[str, str]) -> tuple[int, dict]:
    """Waits for what is asked for, as long as it may."""
    until = time.monotonic() + seconds(query.get("timeout", "30s"))
    while True:
        seen = cluster.health()
        if cluster.fits(seen, query):
            # A request that waits for events is a task itself.
            return 200, {**seen, "number_of_pending_tasks": int("wait_for_events" in query)}
        if time.monotonic() >= until:
            return 408, {**seen, "timed_out": True}
        await asyncio.sleep(LOOKS)


async def serve(cluster: PlayedCluster, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """One connection to its end."""
    try:
        while request := (await reader.readline()).decode("latin-1").split():
            length = 0
            while (line := await reader.readline()).strip():
                name, _, value = line.decode("latin-1").partition(":")
                length = int(value) if name.lower() == "content-length" else length
            body = json.loads(await reader.readexactly(length) or b"{}")
            target = urlsplit(request[1])
            query = dict(parse_qsl(target.query, keep_blank_values=True))
            if target.path == "/_cluster/health":
                status, answer = await health(cluster, query)
            else:
                status, answer = cluster.answer(request[0], unquote(target.path), query, body)
            text = cluster.encode(target.path, query, status, answer)
            writer.write(
                b"HTTP/1.1 %d -\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % (status, len(text))
            )
            writer.write(text)
            await writer.drain()
    except (ConnectionError, asyncio.IncompleteReadError):
        pass
    finally:
        writer.close()


async def listen(cluster: PlayedCluster) -> tuple[asyncio.Server, int]:
    """The server and its port."""
    server = await asyncio.start_server(lambda reader, writer: serve(cluster, reader, writer), "127.0.0.1", 0)
    return server, server.sockets[0].getsockname()[1]
