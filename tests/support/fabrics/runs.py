"""Runs on any fabric, as tests look at them: what came back, what was journalled, which processes live."""

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.cluster.fabric import FabricResult, Setup
from splitbrain.cluster.journal import Entry, Traffic
from splitbrain.cluster.journal_reader import read_journal


class Ended(NamedTuple):
    """A run that is over."""

    result: FabricResult
    entries: list[Entry]  # of all hosts, in order of time
    folder: Path

    @property
    def lag_ns(self) -> int:
        """How late a handler in a hundred ran, on the host where they were latest; 0 on the simulator."""
        return max((entry.item.lag_p99_ns for entry in self.of(Traffic)), default=0)

    def of(self, kind: type, node: int | None = None) -> list[Any]:
        """The entries of one kind, of one node if one is given."""
        return [e for e in self.entries if isinstance(e.item, kind) and node in (None, e.node)]


RunOn = Callable[..., Ended]


def entries_of(setup: Setup, folder: Path) -> list[Entry]:
    """All that a run has journalled, in order of time."""
    events = tuple(dict.fromkeys(event for spec in setup.actors for event in spec.kind.events))
    journals = sorted((folder / "journal").glob("*.msgpack"))
    entries = [entry for journal in journals for entry in read_journal(journal, events)]
    return sorted(entries, key=lambda entry: entry.time_ns)


def is_alive(pid: int) -> bool:
    """Whether a process of this number runs; one that only waits to be reaped does not."""
    if sys.platform != "linux":
        state = subprocess.run(["ps", "-o", "state=", "-p", str(pid)], capture_output=True, text=True).stdout
        return state.strip()[:1] not in ("", "Z")
    try:
        state = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state != "Z"
