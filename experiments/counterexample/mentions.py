"""Parses the operations, keys, entries and terms that a checker's reason mentions. Checkers use only a few forms."""

import re
from typing import NamedTuple

from splitbrain.actors.history import Operation

INDEX = re.compile(r"\bindex (\d+)")
KEY = re.compile(r"^(\S+): |\bkey (\S+?)[,;: ]|\b(?:of|to) (\S+?)(?=,| by\b| is\b| any\b)")
PROCESS = re.compile(r"\bprocess (\d+)|\bc\d+/(\d+)\b")
TERM = re.compile(r"\b(?:leader of|elected in|led in|replaced by \S+ in) term (\d+)")
COMMAND = re.compile(r"\bcommand (\d+)/(\d+)")
PLACE = re.compile(r"\boperation (\d+) \([^()]*? by (?:process |[^\s/]+/)(\d+)\b(?!\), never)")
"""An operation and its process, but not the enqueue of a lost value: a story must not end there."""
MESSAGE = re.compile(r"\bmessage (\d+)")
ELECTION = re.compile(r"\belect|\bvot(?:e|es|ed)\b|Vote\(|\bbecame leader\b")
VOTE_TERM = re.compile(r"Vote\(term=(\d+)")  # of the message whose handler violated an invariant
TRANSACTION = re.compile(r"\btxn (\d+)")
SPAN = re.compile(r"\b(\d+\.\d+)(?:-|\.\.)[\d.]* (m?s)\b")  # of an operation, from its invoke on


class Mentions(NamedTuple):
    """Everything that a reason mentions."""

    indices: frozenset[int]  # of entries
    terms: frozenset[int]  # terms whose leaders are mentioned
    keys: frozenset[str]  # may include words that are not keys
    processes: frozenset[int]
    commands: frozenset[tuple[int, int]]  # (process, serial)
    starts_ns: tuple[tuple[int, int], ...]  # (start of an operation, largest rounding error)
    places: frozenset[tuple[int, int]] = frozenset()  # (an operation's number in the history, its process)
    transactions: frozenset[int] = frozenset()  # their numbers in the history
    message: int | None = None  # the first one, of a workload that sends messages
    elections: frozenset[int] | None = None  # their terms; empty if it names none; None if it is not about elections

    def names(self, operation: Operation, serial: int, place: int | None = None) -> bool:
        """Whether the reason mentions this operation.

        Args:
            serial: its number within its process, from 1.
            place: its number in the history, from 0.
        """
        if (operation.process, serial) in self.commands or (place, operation.process) in self.places:
            return True
        if operation.function == "txn" and place in self.transactions:
            return True
        began_then = any(abs(operation.invoke_ns - time_ns) <= off_ns for time_ns, off_ns in self.starts_ns)
        return began_then and operation.process in self.processes


def mentions(reason: str) -> Mentions:
    """Parse a checker's reason."""
    commands = frozenset((int(process), int(serial)) for process, serial in COMMAND.findall(reason))
    processes = {int(process or other) for process, other in PROCESS.findall(reason)}
    terms, message = frozenset(map(int, TERM.findall(reason))), MESSAGE.search(reason)
    return Mentions(
        indices=frozenset(map(int, INDEX.findall(reason))),
        terms=terms,
        keys=frozenset(key for found in KEY.findall(reason) for key in found if key),
        processes=frozenset(processes | {process for process, _ in commands}),
        commands=commands,
        starts_ns=tuple(_start(began, 1e6 if unit == "ms" else 1e9) for began, unit in SPAN.findall(reason)),
        places=frozenset((int(place), int(process)) for place, process in PLACE.findall(reason)),
        transactions=frozenset(map(int, TRANSACTION.findall(reason))),
        message=int(message[1]) if message else None,
        elections=terms.union(map(int, VOTE_TERM.findall(reason))) if ELECTION.search(reason) else None,
    )


def _start(began: str, unit_ns: float) -> tuple[int, int]:
    return round(float(began) * unit_ns), round(0.51 * unit_ns / 10 ** len(began.partition(".")[2]))
