"""A balance is the sum of its account's movements, whichever way it is read."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.request_formats import CENTS
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.verdict import Verdict

MOVES, PAST = "move", "past"
FUNCTIONS = ((MOVES,), ("balance",), (PAST,), ("look",))


class AccountState(NamedTuple):
    """The state of an account as one operation's result reports it."""

    place: int  # index in the history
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
    """All responses about an account fit one sequence of movements, in which each movement occurs once.

    Each version has one balance, whichever operation reports it: the movement itself, a read of a snapshot and the
    later events, a query for a past moment, or a read model. That balance is the previous one plus the movement. No
    account is below 0, and no refused movement is included.

    Sound, also for read models, which may lag. Complete for each movement where responses report both the version
    before it and the version after it.
    """
    refuse_unknown(history, FUNCTIONS, "ledger")
    answers: dict[str, list[AccountState]] = defaultdict(list)
    open_moves: dict[str, list[Any]] = defaultdict(list)  # the amounts of movements of unknown outcome
    for index, operation in enumerate(history):
        if operation.outcome == "ok":
            answers[operation.key].append(_reported_state(index, operation))
        elif operation.outcome == "info" and operation.function == MOVES:
            open_moves[operation.key].append(operation.value)
    anomalies: dict[str, list[Any]] = defaultdict(list)
    for account, of_account in answers.items():
        amounts = open_moves[account]
        for kind, case in chain(judged(of_account, len(amounts)), _unacknowledged(of_account, amounts)):
            anomalies[kind].append(case)
    checked = sum(map(len, answers.values()))
    return verdict_of(
        anomalies,
        history=history,
        checked=checked,
        method="the balance at each version",
        unknown="" if checked else "no operation got a response",
    )


def _reported_state(index: int, operation: Operation) -> AccountState:
    """Raises BadOperation if the result has another shape."""
    result: Any = operation.result
    try:
        return AccountState(index, operation, *result[:3])
    except TypeError, KeyError:
        message = f"ledger expects the result [version, cents, time], not {result!r}"
        raise BadOperation(message, place=index) from None


def judged(told: Sequence[AccountState], open_moves: int) -> Iterator[tuple[str, dict[str, Any]]]:
    """The anomalies of one account, as (kind, case)."""
    by_version: dict[int, tuple[int, int]] = {0: (0, 0)}  # version -> (cents, time)
    for answer in told:
        if by_version.setdefault(answer.version, answer[3:]) != answer[3:]:
            cents, at_ns = by_version[answer.version]
            other = cents if cents != answer.cents else f"the timestamp {at_ns} instead of {answer.at_ns}"
            yield "two-balances", answer.case(f", but another response reports {other}")
        if answer.cents < 0:
            yield "below-zero", answer.case("")
    moves = {answer.version: answer for answer in told if answer.operation.function == MOVES}
    for answer in told:
        if answer.operation.function == MOVES:
            value: Any = answer.operation.value
            before, _ = by_version.get(answer.version - 1, (None, 0))
            if moves[answer.version] is not answer:
                twin = moves[answer.version]
                yield "doubled", answer.case(f", as {named(twin.operation, twin.place)} does", twin.place)
            if before is not None and answer.cents != before + value * CENTS:
                yield "wrong-sum", answer.case(f", but the previous balance was {before} and it moved {value * CENTS}")
    yield from too_early(told, moves)
    yield from missed(told, moves)
    unexplained = max(by_version) - len(moves)
    if unexplained > open_moves:
        account = told[0].operation.key
        what = f"{account} has {unexplained} unacknowledged movements, but only {open_moves} have an unknown outcome"
        yield "phantom", {"what": what, "about": {"operations": (max(told, key=lambda answer: answer.version).place,)}}


def _unacknowledged(answers: Sequence[AccountState], amounts: Sequence[int]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Versions that neither an acknowledged movement nor one of unknown outcome can have created."""
    first = {answer.version: answer for answer in reversed(answers)}
    cents = {0: 0} | {version: answer.cents for version, answer in first.items()}
    acknowledged = {answer.version for answer in answers if answer.operation.function == MOVES}
    unused = Counter(amount * CENTS for amount in amounts)
    for version in sorted(first.keys() - acknowledged):
        if version - 1 in cents:
            change = cents[version] - cents[version - 1]
            unused[change] -= 1
            if unused[change] < 0:
                yield "phantom", first[version].case(f", but no movement of {change} cents can have led there")


def too_early(told: Sequence[AccountState], moves: dict[int, AccountState]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Answers that report a movement's version before that movement began, so another movement had that version."""
    earliest: AccountState | None = None  # the earliest answer with this version or a later one
    rest = sorted(told, key=lambda answer: answer.version)
    for version in sorted(moves, reverse=True):
        while rest and rest[-1].version >= version:
            answer = rest.pop()
            if earliest is None or (answer.operation.return_ns or 0) < (earliest.operation.return_ns or 0):
                earliest = answer
        move = moves[version]
        if earliest is not None and (earliest.operation.return_ns or 0) < move.operation.invoke_ns:
            yield (
                "reordered",
                earliest.case(f", before {named(move.operation, move.place)} created version {version}", move.place),
            )


def missed(told: Sequence[AccountState], moves: dict[int, AccountState]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Answers about a past moment that include a later movement, or miss an earlier, acknowledged one."""
    versions = sorted(moves)
    for answer in told:
        if answer.operation.function != PAST:
            continue
        result: Any = answer.operation.result
        until_ns = result[3]
        if answer.version and answer.at_ns > until_ns:
            yield "past-exceeded", answer.case(", which did not exist yet at the time that it asked about")
        for index in range(bisect_right(versions, answer.version), len(versions)):
            later = moves[versions[index]]
            if later.at_ns > until_ns:
                break
            if (later.operation.return_ns or 0) < answer.operation.invoke_ns:
                yield (
                    "past-missed",
                    answer.case(f", but version {later.version} existed at the time that it asked about"),
                )
                break


LEDGER = Checker(
    "ledger",
    ledger,
    lambda run: ledger(run.history),
    models=("ledger",),
    bytes_an_operation=1_000,
    finds=("lost-update", "wrong-total", "foreign-value", "writes-reordered"),
    properties=("one balance at each version",),
    any_order=True,
)
