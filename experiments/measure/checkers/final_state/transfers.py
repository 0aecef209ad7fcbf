"""Transfers between accounts at several services are atomic, either in every read or in the end."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from operator import add
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.actors.request_formats import FIRST_BALANCE
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_state.delays import held_up_in, is_held_up, too_soon
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.pending_work import SETTLE, Span, settle_times_in

READS, MOVES = ("read",), ("transfer",)
MOST_OUTCOMES = 100_000  # the most possible balances to enumerate for one customer's unanswered transfers
UNREAD = "nobody read the accounts"
TOO_SOON = "every last read overlaps a transfer; give the workload a settle time, in which it only reads"

Accounts: TypeAlias = tuple[str, ...]
"""The accounts of a customer, in order."""


class Read(NamedTuple):
    """A successful read of accounts."""

    place: int  # its index in the history
    operation: Operation
    balances: Mapping[str, int]

    def __str__(self) -> str:
        shown = ", ".join(f"{account} {balance}" for account, balance in self.balances.items())
        return f"{named(self.operation, self.place)} shows {shown}"

    @property
    def is_partial(self) -> bool:
        """Whether it shows part of a transfer, that is, its total differs from the initial total."""
        return sum(self.balances.values()) != FIRST_BALANCE * len(self.balances)

    def finding(self, what: str = "") -> dict[str, Any]:
        """This read as a case of an anomaly."""
        return {"operation": self.place, "what": f"{self}{what}", "about": {"keys": tuple(map(str, self.balances))}}


def transfers_whole(history: Sequence[Operation]) -> Verdict:
    """No read shows a part of a transfer: the accounts that it names have the total that they had at first.

    Sound, if transfers are made only between accounts that are read together. Not complete: a read that misses whole
    transfers has the right total.
    """
    refuse_unknown(history, (READS, MOVES), "transfers-whole")
    reads = reads_of(history)
    partial = [read.finding(", so it sees only part of a transfer") for read in reads if read.is_partial]
    return verdict_of(
        {"partial-read": partial},
        history=history,
        checked=len(reads),
        method="the total of every read",
        unknown="" if reads else UNREAD,
    )


def transfers_kept(
    history: Sequence[Operation],
    heals_ns: Sequence[int] = (),
    *,
    held_up: Sequence[Span] = (),
    settle: SettleTimes = SETTLE,
) -> Verdict:
    """The last read of a customer's accounts has each transfer that was acknowledged, once, and none that has failed.

    A transfer without a response may have been executed, but only as a whole. No account is ever below 0. A last read
    does not count if a transfer of that customer was under way, or was given up less than a second before. Sound,
    unless an abandoned transfer takes longer to end although nothing delays it.

    Corner cases:

    Unknown if a last read shows a part of an abandoned transfer, during a fault or a retry between services or soon
    after.

    Args:
        heals_ns: the ends of faults whose beginnings are not known.
        held_up: the times of faults, and of calls between services that got no answer.
        settle: how long work may continue after a span in `held_up`.
    """
    refuse_unknown(history, (READS, MOVES), "transfers-kept")
    reads = reads_of(history)
    last: dict[Accounts, Read] = {}
    for read in sorted(reads, key=lambda read: read.operation.invoke_ns):
        last[tuple(sorted(read.balances))] = read
    transfers: dict[Accounts, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.function in MOVES and (accounts := tuple(sorted(changes_of(operation)))) in last:
            transfers[accounts].append(operation)
    quiet = {
        accounts: read
        for accounts, read in last.items()
        if not any(_may_overlap(operation, read) for operation in transfers[accounts])
    }
    possible = {accounts: outcomes(accounts, transfers[accounts], read) for accounts, read in quiet.items()}
    spans = [*held_up, *(Span(at_ns, at_ns) for at_ns in heals_ns)]
    unexplained, unfinished = [], []
    for accounts, read in quiet.items():
        allowed, shown = possible[accounts], tuple(read.balances[account] for account in accounts)
        if allowed is None or shown in allowed:
            continue
        if _has_parts_of(allowed, shown) and is_held_up(read.operation, spans, settle.after_fault_ns):
            unfinished.append(read.finding(", a part of a transfer that got no response"))
        else:
            unexplained.append(read.finding(", which no combination of whole transfers explains"))
    below = [read.finding() for read in reads if min(read.balances.values()) < 0]
    unknown = "" if quiet else TOO_SOON if reads else UNREAD
    suspected = None
    if None in possible.values():
        unknown = "too many transfers got no response"
    elif unfinished:
        suspected = violation_of("unexplained", unfinished[0], history)
        unknown = too_soon(suspected.text, settle.after_fault_ns)
    return verdict_of(
        {"unexplained": unexplained, "below-zero": below},
        history=history,
        suspected=suspected,
        checked=len(quiet) - len(unfinished),
        method="all outcomes of the transfers",
        unknown=unknown,
    )


def _has_parts_of(possible: set[tuple[int, ...]], shown: tuple[int, ...]) -> bool:
    """Whether each balance is possible by itself. If so, unfinished transfers may explain an impossible combination."""
    return all(balance in column for balance, column in zip(shown, zip(*possible, strict=True), strict=True))


def _may_overlap(transfer: Operation, read: Read) -> bool:
    """Whether a read may show a transfer half done, or before a part of it is undone."""
    end_ns = transfer.invoke_ns if transfer.return_ns is None else transfer.return_ns
    if transfer.outcome == "info":
        end_ns += SETTLE.after_write_ns
    return transfer.invoke_ns < (read.operation.return_ns or 0) and read.operation.invoke_ns < end_ns


def reads_of(history: Iterable[Operation]) -> list[Read]:
    """The reads that returned accounts. A system without accounts returns something else."""
    return [
        Read(index, operation, _mapping(operation.result))
        for index, operation in enumerate(history)
        if operation.function in READS and operation.outcome == "ok" and _has_accounts(operation.result)
    ]


def changes_of(transfer: Operation) -> Mapping[str, int]:
    """Account -> the change of its balance."""
    return _mapping(transfer.value)


def outcomes(accounts: Accounts, moves: Iterable[Operation], read: Read) -> set[tuple[int, ...]] | None:
    """All balances that a last read may show; None if they are too many."""
    certain = (FIRST_BALANCE,) * len(accounts)
    indefinite = []
    for transfer in moves:
        if transfer.outcome != "fail" and transfer.invoke_ns <= read.operation.invoke_ns:
            changes = tuple(map(changes_of(transfer).__getitem__, accounts))
            if transfer.outcome == "ok":
                certain = tuple(map(add, certain, changes))
            else:
                indefinite.append(changes)
    possible = {certain}
    for changes in indefinite:  # last, because each may double the set
        possible |= {tuple(map(add, balances, changes)) for balances in possible}
        if len(possible) > MOST_OUTCOMES:
            return None
    return possible


def _has_accounts(result: Any) -> bool:
    pairs = result if isinstance(result, list | tuple) else ()
    return bool(pairs) and all(isinstance(pair, list | tuple) and len(pair) == 2 for pair in pairs)


def _mapping(pairs: Any) -> Mapping[str, int]:
    return dict(pairs)


TRANSFERS_WHOLE = Checker(
    "transfers-whole",
    transfers_whole,
    lambda run: transfers_whole(run.history),
    models=("transfers",),
    bytes_an_operation=400,
    properties=("no part of a transfer is seen",),
    any_order=True,
)
TRANSFERS_KEPT = Checker(
    "transfers-kept",
    transfers_kept,
    lambda run: transfers_kept(run.history, held_up=held_up_in(run), settle=settle_times_in(run)),
    models=("transfers",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    properties=("transfers happen as a whole",),
)
