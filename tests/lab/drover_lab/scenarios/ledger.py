"""Accounts for acknowledged documents: each must exist, or be covered by the loss in a plan that was confirmed."""

import re
from collections.abc import Set
from datetime import datetime

from ..shell import LabError

LOSS = re.compile(r"^(rolls back rollout|reverts rollback) [0-9a-f]{8}[^:]*: (.*?)(?:\n\n|\Z)", re.MULTILINE | re.DOTALL)
SHORT_LOSS = re.compile(r"^(Roll back|Revert the rollback) .*?^  Data +(.*?)\n  \S", re.MULTILINE | re.DOTALL)


class Ledger:
    def __init__(self) -> None:
        self._expected: dict[str, float] = {}  # document ID: when it was acknowledged
        self._retained: dict[str, float] = {}  # lost by the last rollback; a revert brings them back
        self._rollback_at = 0.0
        self._counted = 0
        self._since = float("inf")

    def acknowledge(self, document: str, at: float) -> None:
        self._expected[document] = at

    def confirm(self, output: str, at: float) -> None:
        """Notes the loss that a rollback or revert printed before it started. Any other output allows no loss."""
        if not (plan := LOSS.search(output) or SHORT_LOSS.search(output)):
            return
        loss = " ".join(plan[2].split()).partition(";")[0]
        reverts = plan[1].lower().startswith("revert")
        if reverts:
            self._expected |= self._retained
            self._counted, self._since = 0, float("inf")
        else:
            self._rollback_at = at
        self._retained = {}
        if loss.startswith("no loss"):
            return
        if counted := re.match(r"loses (\d+) ", loss):
            self._counted += int(counted[1])
        elif time := re.search(r"since .*?(\d{4}-\d\d-\d\dT[\d:.]+Z)", loss):
            self._since = min(self._since, datetime.fromisoformat(time[1]).timestamp())
        elif reverts:
            self._since = self._rollback_at
        else:
            raise LabError(f"the plan gives neither a count nor a time for its loss: {loss}")

    def settle(self, present: Set[str]) -> None:
        """Raises LabError if more is missing than the plans since the last call allow."""
        missing = {document: at for document, at in self._expected.items() if document not in present}
        uncovered = [document for document, at in missing.items() if at < self._since]
        if len(uncovered) > self._counted:
            raise LabError(f"{len(uncovered)} acknowledged documents are missing, and the confirmed plans counted {self._counted}: "
                           + ", ".join(uncovered[:10]))
        self._retained |= missing
        self._expected = {document: at for document, at in self._expected.items() if document in present}
        self._counted, self._since = 0, float("inf")
