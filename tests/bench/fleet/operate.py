"""A fleet that is played, with its real controller, in a folder of its own."""

import argparse
import asyncio
import contextlib
import signal
import socket
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from bench_fleet import PLAYERS, Fleet, allow_files
from bench_roll import BIN

from played_cluster import PlayedCluster
from rest import listen

USES = {
    "logs": "platform",
    "metrics": "platform",
    "traces": "platform",
    "orders": "shop",
    "catalog": "shop",
    "recommendations": "shop",
    "billing": "finance",
    "audit": "finance",
    "mail": "office",
    "search": "web",
}
ZONES = ("eu-west", "eu-north", "us-east", "ap-south")
# Clusters with a fault, by their number.
SILENT, BREAKS, EXCLUDES, NEWER, OLD = 3, 5, 8, 11, 14
FAULTS = {
    SILENT: "does not answer",
    BREAKS: "one member ends at boot with the next version, once",
    EXCLUDES: "has a voting exclusion that somebody left: a check refuses it",
    NEWER: "runs 3.1.0",
    OLD: "runs 1.3.20",
}
VERSIONS = {NEWER: "3.1.0", OLD: "1.3.20"}
AFTER_A_CRASH = 5


@dataclass
class Planned:
    """One cluster: what it is called, what runs, where its members are."""

    number: int
    hosts: int

    @property
    def name(self) -> str:
        """Such as billing-eu-west-2."""
        use = list(USES)[self.number % len(USES)]
        turn = self.number // len(USES)
        return f"{use}-{ZONES[turn % len(ZONES)]}-{turn // len(ZONES) + 1}"

    @property
    def version(self) -> str:
        """Most run the same."""
        return VERSIONS.get(self.number, "2.18.0" if self.number % 9 == 4 else "2.17.1")

    @property
    def labels(self) -> str:
        """As in a cluster file."""
        ring = "canary" if self.number % 50 == 1 else "early" if self.number % 10 == 5 else "main"
        team = USES[self.name.split("-", maxsplit=1)[0]]
        zone = ZONES[self.number // len(USES) % len(ZONES)]
        return f"{{ring: {ring}, team: {team}, zone: {zone}}}"

    def host(self, member: int) -> int:
        """The number of a member's host. Clusters share hosts, those of one use hardly."""
        return (7 * self.number + self.number // len(USES) + member * (self.hosts // 3)) % self.hosts

    def file(self, port: int) -> str:
        """Its cluster file."""
        members = "".join(
            f"  - {{host: docker-{self.host(n):05}, project: {self.name}, service: opensearch}}\n" for n in range(3)
        )
        return (
            f"name: {self.name}\nlabels: {self.labels}\nendpoints: [http://127.0.0.1:{port}]\n"
            f"snapshot: {{repository: backups}}\nrules: {{join_timeout: 1m, min_healthy_time: 0s}}\nmembers:\n{members}"
        )

    def lines(self) -> str:
        """Its members, as drover_bench_fleet reads them."""
        fault = {(BREAKS, 1): " breaks"}
        return "".join(
            f"{self.host(n)} {self.name} {self.name}-{n + 1} {self.version}{fault.get((self.number, n), '')}\n"
            for n in range(3)
        )


class Stage:
    """All that runs."""

    def __init__(self, folder: Path, clusters: int, hosts: int) -> None:
        self.folder = folder
        self.fleet = Fleet(folder, hosts)
        self.planned = [Planned(number, hosts) for number in range(clusters)]
        self.played: dict[str, PlayedCluster] = {}
        self.servers: list[asyncio.Server] = []
        self.players: asyncio.subprocess.Process | None = None
        # Nobody else gets its port, and whoever dials it is refused.
        self.silent = socket.socket()
        self.silent.bind(("127.0.0.1", 0))

    async def open_clusters(self) -> None:
        """Listens for each, and writes the cluster files."""
        (self.folder / "clusters").mkdir()
        for planned in self.planned:
            excluded = "a-node-of-last-year" if planned.number == EXCLUDES else ""
            cluster = PlayedCluster(planned.name, planned.number, planned.version, excluded)
            self.played[planned.name] = cluster
            if planned.number == SILENT:
                port = self.silent.getsockname()[1]
            else:
                server, port = await listen(cluster)
                self.servers.append(server)
            (self.folder / "clusters" / f"{planned.name}.yaml").write_text(planned.file(port), encoding="utf-8")

    async def play_hosts(self) -> None:
        """Starts them, and waits until all have begun to dial."""
        members = self.folder / "members"
        members.write_text("".join(planned.lines() for planned in self.planned), encoding="utf-8")
        with open(self.folder / "players.log", "w", encoding="utf-8") as log:
            self.players = await asyncio.create_subprocess_exec(
                PLAYERS,
                "work",
                self.fleet.identities,
                self.fleet.address,
                members,
                self.folder / "hosts.d",
                stdout=subprocess.PIPE,
                stderr=log,
            )
        assert self.players.stdout is not None
        if await self.players.stdout.readline() != b"ready\n":
            raise SystemExit(
                f"play: the hosts did not start: {(self.folder / 'players.log').read_text(encoding='utf-8')}"
            )

    async def follow(self) -> None:
        """The clusters follow what happens on their hosts."""
        assert self.players is not None and self.players.stdout is not None
        while line := (await self.players.stdout.readline()).decode():
            words = line.split()
            self.played[words[1]].follow(words)
        raise SystemExit("play: the hosts have ended")

    async def keep_controller(self) -> None:
        """Starts it again a while after its end, as systemd does."""
        while self.fleet.controller is not None:
            if self.fleet.controller.poll() is not None:
                print(
                    f"the controller has ended ({self.fleet.controller.returncode}); it starts again in {AFTER_A_CRASH} s"
                )
                await asyncio.sleep(AFTER_A_CRASH)
                await asyncio.to_thread(self.fleet.start)
                print(f"the controller is back: pid {self.fleet.controller.pid}")
            await asyncio.sleep(0.2)

    def apply(self) -> None:
        """Makes all clusters known."""
        files = sorted(str(file) for file in (self.folder / "clusters").iterdir())
        self.fleet.drover("cluster", "apply", *files)

    async def end_hosts(self) -> None:
        """In the loop that has started them."""
        if self.players is not None and self.players.returncode is None:
            self.players.kill()
            await self.players.wait()

    def greet(self) -> None:
        """What an operator needs to begin."""
        assert self.fleet.controller is not None
        print(
            f"{len(self.planned)} clusters on {self.fleet.hosts} hosts; the controller is pid {self.fleet.controller.pid}\n"
        )
        print(f"  export DROVER_ADDRESS=unix://{self.fleet.socket} PATH={BIN}:$PATH\n")
        for planned in self.planned:
            if planned.number in FAULTS:
                print(f"  {planned.name:<26} {FAULTS[planned.number]}")
        print("\nCtrl-C ends it and removes its folder", flush=True)


async def play(stage: Stage) -> None:
    """Until it is ended."""
    try:
        await asyncio.to_thread(stage.fleet.enrol)
        await stage.open_clusters()
        await asyncio.to_thread(stage.fleet.start)
        await stage.play_hosts()
        await asyncio.to_thread(stage.apply)
        stage.greet()
        await asyncio.gather(stage.follow(), stage.keep_controller())
    finally:
        await stage.end_hosts()


def main() -> int:
    """Brings it up and stays."""
    parser = argparse.ArgumentParser(prog="tests/bench/fleet/play", description="Plays a fleet for an operator.")
    parser.add_argument("--clusters", type=int, default=200)
    parser.add_argument("--hosts", type=int, default=60)
    arguments = parser.parse_args()
    if arguments.hosts < 3 or arguments.clusters < 1:
        parser.error("a cluster needs three hosts")
    allow_files(arguments.hosts + 3 * arguments.clusters)
    # Also where it runs in the background, or its terminal goes.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="drover-play-") as folder:
        stage = Stage(Path(folder), arguments.clusters, arguments.hosts)
        with contextlib.suppress(KeyboardInterrupt):
            try:
                asyncio.run(play(stage))
            finally:
                stage.fleet.stop()
    return 0
