"""A balance is the sum of its account's movements, whichever way it is read."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.request_formats import CENTS
from splitbrain.experiments.checkers.anomalies import named, verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict

MOVES, PAST = "move", "past"
FUNCTIONS = ((MOVES,), ("balance",), (PAST,), ("look",))


class Told(NamedTuple):
    """The state of an account that one answer reports."""

    place: int  # in the history
    operation: Operation
    version: int
    cents: int
    at_ns: int

    def __str__(self) -> str:
        return f"{named(self.operation, self.place)} reports {self.cents} cents at version {self.version}"

    def case(self, more: str, *others: int) -> dict[str, Any]:
        """This answer as a case of an anomaly; `others` are the indexes of the operations that it contradicts."""
        return {"operation": self.place, "what": f"{self}{more}", "about": {"operations": (*others, self.place)}}


def ledger(history: Sequence[Operation]) -> Verdict:
    """All answers about an account fit one sequence of movements, in which each movement occurs once.

    Each version has one balance, whichever operation reports it: the movement itself, a read of a snapshot and the
    later events, a query for a past moment, or a read model. That balance is the previous one plus the movement. No
    account is below 0, and no refused movement is included.

    Sound, also for read models, which may lag. Complete for each movement where answers report both the version before
    it and the version after it.
    """
    refuse_unknown(history, FUNCTIONS, "ledger")
    answers: dict[str, list[Told]] = defaultdict(list)
    open_moves: dict[str, list[Any]] = defaultdict(list)  # the amounts of movements of unknown outcome
    for place, one in enumerate(history):
        if one.outcome == "ok":
            result: Any = one.result
            answers[one.key].append(Told(place, one, *result[:3]))
        elif one.outcome == "info" and one.function == MOVES:
            open_moves[one.key].append(one.value)
    found: dict[str, list[Any]] = defaultdict(list)
    for account, of_account in answers.items():
        amounts = open_moves[account]
        for kind, case in chain(judged(of_account, len(amounts)), _unacknowledged(of_account, amounts)):
            found[kind].append(case)
    checked = sum(map(len, answers.values()))
    return verdict_of(
        found,
        history=history,
        checked=checked,
        method="the balance at each version",
        unknown="" if checked else "no answer",
    )


def judged(told: Sequence[Told], open_moves: int) -> Iterator[tuple[str, dict[str, Any]]]:
    """The anomalies of one account, as (kind, case)."""
    known: dict[int, tuple[int, int]] = {0: (0, 0)}  # version -> (cents, time)
    for one in told:
        if known.setdefault(one.version, one[3:]) != one[3:]:
            cents, at_ns = known[one.version]
            other = cents if cents != one.cents else f"the timestamp {at_ns} instead of {one.at_ns}"
            yield "two-balances", one.case(f", but another answer reports {other}")
        if one.cents < 0:
            yield "below-zero", one.case("")
    moves = {one.version: one for one in told if one.operation.function == MOVES}
    for one in told:
        if one.operation.function == MOVES:
            value: Any = one.operation.value
            before, _ = known.get(one.version - 1, (None, 0))
            if moves[one.version] is not one:
                twin = moves[one.version]
                yield "doubled", one.case(f", as {named(twin.operation, twin.place)} does", twin.place)
            if before is not None and one.cents != before + value * CENTS:
                yield "wrong-sum", one.case(f", but the previous balance was {before} and it moved {value * CENTS}")
    yield from too_early(told, moves)
    yield from missed(told, moves)
    unexplained = max(known) - len(moves)
    if unexplained > open_moves:
        account = told[0].operation.key
        what = f"{account} has {unexplained} unacknowledged movements, but only {open_moves} have an unknown outcome"
        yield "phantom", {"what": what, "about": {"operations": (max(told, key=lambda one: one.version).place,)}}


def _unacknowledged(answers: Sequence[Told], amounts: Sequence[int]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Versions that no acknowledged movement created, and whose change is that of no movement of unknown outcome."""
    first = {one.version: one for one in reversed(answers)}
    cents = {0: 0} | {version: one.cents for version, one in first.items()}
    acknowledged = {one.version for one in answers if one.operation.function == MOVES}
    unused = Counter(amount * CENTS for amount in amounts)
    for version in sorted(first.keys() - acknowledged):
        if version - 1 in cents:
            change = cents[version] - cents[version - 1]
            unused[change] -= 1
            if unused[change] < 0:
                yield "phantom", first[version].case(f", but no movement of {change} cents can have led there")


def too_early(told: Sequence[Told], moves: dict[int, Told]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Answers that report a movement's version before that movement began, so another movement had that version."""
    earliest: Told | None = None  # of the answers with this version or a later one
    rest = sorted(told, key=lambda one: one.version)
    for version in sorted(moves, reverse=True):
        while rest and rest[-1].version >= version:
            one = rest.pop()
            if earliest is None or (one.operation.return_ns or 0) < (earliest.operation.return_ns or 0):
                earliest = one
        move = moves[version]
        if earliest is not None and (earliest.operation.return_ns or 0) < move.operation.invoke_ns:
            yield (
                "reordered",
                earliest.case(f", before {named(move.operation, move.place)} created version {version}", move.place),
            )


def missed(told: Sequence[Told], moves: dict[int, Told]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Answers about a past moment that include a later movement, or miss an earlier, acknowledged one."""
    versions = sorted(moves)
    for one in told:
        if one.operation.function != PAST:
            continue
        result: Any = one.operation.result
        until_ns = result[3]
        if one.version and one.at_ns > until_ns:
            yield "past-exceeded", one.case(", which did not exist yet at the time that it asked about")
        for index in range(bisect_right(versions, one.version), len(versions)):
            later = moves[versions[index]]
            if later.at_ns > until_ns:
                break
            if (later.operation.return_ns or 0) < one.operation.invoke_ns:
                yield "past-missed", one.case(f", but version {later.version} existed at the time that it asked about")
                break


LEDGER = Checker(
    "ledger",
    ledger,
    lambda run: ledger(run.history),
    models=("ledger",),
    bytes_an_operation=1_000,
    finds=("lost-update", "wrong-total", "foreign-value", "writes-reordered"),
    properties=("one balance at each version",),
)
