"""Accounts for acknowledged documents. Only a revert with --discard-writes may lose any: those written since the rollback."""

from collections.abc import Set

from ..shell import LabError
from .advice import Command


class Ledger:
    def __init__(self) -> None:
        self._expected: dict[str, float] = {}  # document ID: when it was acknowledged
        self._rollback_at = float("inf")

    def acknowledge(self, document: str, at: float) -> None:
        self._expected[document] = at

    def confirm(self, command: Command, at: float) -> None:
        """Notes a command that Drover has accepted. A repeated rollback continues the first."""
        if command.verb == "rollback":
            self._rollback_at = min(self._rollback_at, at)
        elif command.verb == "revert":
            if "--discard-writes" in command.words:
                self._expected = {document: written for document, written in self._expected.items() if written < self._rollback_at}
            self._rollback_at = float("inf")

    def settle(self, present: Set[str]) -> None:
        if missing := [document for document in self._expected if document not in present]:
            raise LabError(f"{len(missing)} acknowledged documents are missing: {', '.join(missing[:10])}")
