#!/usr/bin/env python3
"""syslog-ng, rsyslog and Wagtail lose no write in a rollback. Installs them. Usage: real_clients_test.py BIN [TEST...]"""

import contextlib
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from changing_cluster_test import QUICK
from closed_rollback_test import CONFIRMED, EVERY_WRITE, ROLLBACK, main
from drover_lab import real_clients
from drover_lab.real_clients import LogDaemon, Wagtail
from drover_lab.shell import LabError, exclusive, wait_until
from drover_lab.three_nodes import NAME
from health_test import HealthCase
from rehearsal_test import THREE
from single_host_test import NEW


class LongTest(HealthCase):
    def start_clients(self) -> None:
        with exclusive():
            real_clients.install()
        stack = self.enterContext(contextlib.ExitStack())
        self.wagtail = Wagtail(self.spec.client, stack)
        self.clients = [self.wagtail, *(LogDaemon(name, self.spec.client, stack) for name in real_clients.DEBIAN)]

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        """Before the block, throughout it and after it."""
        stopped = threading.Event()

        def keep_writing(client: LogDaemon | Wagtail) -> None:
            while not stopped.wait(0.2):
                client.write()

        self.write(100)
        with ThreadPoolExecutor(len(self.clients)) as pool:
            writers = [pool.submit(keep_writing, client) for client in self.clients]
            try:
                yield
            finally:
                stopped.set()
            for writer in writers:
                writer.result()
        self.write(20)

    def write(self, count: int) -> None:
        for client in self.clients * count:
            client.write()

    def assert_nothing_is_lost(self) -> None:
        with contextlib.suppress(LabError):
            wait_until("the daemons' queues", lambda: not any(client.wrong() for client in self.clients), 90, every=1)
        print({client.name: client.sent for client in self.clients}, file=sys.stderr)
        self.assertEqual({client.name: wrong for client in self.clients if (wrong := client.wrong())}, {})

    def test_from_the_volume_backup_and_from_the_snapshot(self) -> None:
        self.start(NEW, nodes=1, rules=QUICK)
        self.start_clients()
        for tier in ("2", "3"):
            with self.writing():
                self.drover("upgrade", NAME, "--to", THREE, *CONFIRMED)
            self.assert_nothing_is_lost()
            self.wagtail.rebuild()
            with self.writing():
                self.assertIn(EVERY_WRITE, self.drover("rollback", NAME, "--tier", tier, *ROLLBACK))
            self.assertEqual(self.own_version(self.spec.members[0]), NEW)
            self.assert_nothing_is_lost()


if __name__ == "__main__":
    main()
