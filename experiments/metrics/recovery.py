"""How long it took until the system served its clients again, fault by fault."""

from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from operator import itemgetter
from typing import NamedTuple

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics import outages
from splitbrain.experiments.metrics.columns import NEVER
from splitbrain.experiments.metrics.outages import Served, Span, measured
from splitbrain.experiments.metrics.shared_counts import SharedCounts
from splitbrain.experiments.recording import FaultRecord, Recording, Unsent
from splitbrain.experiments.recording.intervals import Intervals

STAY_NS = 5_000_000_000
"""An outage counts for a fault until operations have gone well for this long after the fault was healed."""


class Recovery(msgspec.Struct, frozen=True, kw_only=True):
    """How long it took from a fault's injection until operations went well again, and stayed so."""

    number: int
    fault: str
    nodes: tuple[NodeId, ...]
    injected_ns: int
    recovery_ns: int
    open: bool  # no recovery before clients stopped asking; recovery_ns is the time until then
    asked: bool = True  # False: no operation was meant to start afterwards, so the recovery is unknown
    amid: bool = False  # it ends with trouble that counts for an earlier fault of another kind


class Downtime(NamedTuple):
    """A time in which the clients of a node got few answers or none."""

    begin_ns: int
    end_ns: int
    open: bool  # it was not over when clients stopped asking


def recoveries(recording: Recording, shared: SharedCounts | None = None) -> list[Recovery]:
    """One row a fault, in order of injection.

    Operations go well again with the first answer to one that began after the injection. They did not stay so if
    trouble came while the fault lasted, or within STAY_NS, in whatever region: then they go well again when that is
    over. Trouble that begins after the next fault counts for that one; `_Order` has the exception. A long time in which
    clients sent nothing does not count: a crash harms no client until the next operation.

    Args:
        shared: the counts of the recording, if there are any already.
    """
    if not recording.faults:
        return []
    shared = shared or SharedCounts(recording)
    return recoveries_of(recording, shared.served(None, None), shared.answers())


def recoveries_of(recording: Recording, clients: Served, answers: Iterable[tuple[int, int | None]]) -> list[Recovery]:
    """Like `recoveries`, but from `Served` and the answers instead of the history.

    Args:
        answers: (invoke, return) of each operation that was answered, in order of invocation.
    """
    span = Span(0, measured(recording).end_ns)
    moments = sorted({fault.injected_ns for fault in recording.faults})
    if not moments:
        return []
    returns = first_returns(answers, moments)
    order = _Order(recording.faults)
    troubles = Intervals(sorted(_troubles(clients, span, recording.abandoned)), itemgetter(0, 1))
    last_ns = _last_meant_ns(clients, span, recording.abandoned)
    unasked = list(_outside(clients.unasked(span), clients.outages(span)))
    rows = []
    first: dict[Downtime, FaultRecord] = {}  # the first fault that each trouble counts for
    for fault in recording.faults:
        at_ns = fault.injected_ns
        its = [one for one in troubles.overlapping(at_ns + 1, order.next_ns(fault)) if order.counts_for(one, fault)]
        well_ns = _well_ns(fault, returns[at_ns], its, span.end_ns)
        until_ns = span.end_ns if well_ns is None else well_ns
        last = [one for one in its if (one.open if well_ns is None else one.end_ns == well_ns)]
        earlier = [(one, first.setdefault(one, fault)) for one in last]
        rows.append(
            Recovery(
                number=fault.number,
                fault=fault.fault,
                nodes=fault.nodes,
                injected_ns=at_ns,
                recovery_ns=max(0, until_ns - at_ns - _within(unasked, Span(at_ns, until_ns))),
                open=well_ns is None,
                asked=well_ns is not None or bool(its) or (last_ns is not None and last_ns >= at_ns),
                amid=any(_is_of_earlier(one, other, fault) for one, other in earlier),
            )
        )
    return rows


def _last_meant_ns(clients: Served, span: Span, unsent: Sequence[Unsent]) -> int | None:
    """When the last operation before the end was meant to start, sent or not; None if there was none."""
    meant_ns = (clients.last_begun_ns(span), *(one.intended_ns for one in unsent))
    return max((at_ns for at_ns in meant_ns if at_ns is not None and at_ns < span.end_ns), default=None)


def _outside(stretches: Iterable[Span], those: Iterable[outages.Outage]) -> Iterator[Span]:
    """The intervals outside all outages: an outage goes on between two unanswered operations. All are in order."""
    coming, until_ns = deque(those), 0
    for one in stretches:
        while coming and coming[0].begin_ns <= one.begin_ns:
            until_ns = max(until_ns, coming.popleft().end_ns)
        if until_ns < one.end_ns:
            yield one


def _within(stretches: Sequence[Span], span: Span) -> int:
    """How much of a span lies inside these intervals, which are in order and do not overlap."""
    first = bisect_right(stretches, span.begin_ns, key=itemgetter(1))
    inside = stretches[first : bisect_left(stretches, span.end_ns, key=itemgetter(0))]
    return sum(span.cut(*one) for one in inside)


class _Order:
    """Decides which faults a trouble counts for, by the order of their injections.

    A fault that delays nothing, such as a jump of a clock, rarely causes trouble. It takes a trouble from a fault of
    another sort only if the trouble begins within a second of it, and not within a second of that one's start or end.
    """

    def __init__(self, faults: Sequence[FaultRecord]) -> None:
        self._all_ns = [*sorted(one.injected_ns for one in faults), NEVER]
        self._delaying_ns = [*sorted(one.injected_ns for one in faults if one.traits.delays_work), NEVER]

    def next_ns(self, fault: FaultRecord) -> int:
        """No trouble that begins after this time counts for the fault."""
        return _first_after(self._delaying_ns if fault.traits.delays_work else self._all_ns, fault.injected_ns)

    def counts_for(self, trouble: Downtime, fault: FaultRecord) -> bool:
        """Whether no later fault takes the trouble from this one."""
        at_ns, begin_ns = fault.injected_ns, trouble.begin_ns
        if _is_before(trouble, at_ns, _first_after(self._all_ns, at_ns)):
            return True
        if not fault.traits.delays_work or not _is_before(trouble, at_ns, _first_after(self._delaying_ns, at_ns)):
            return False
        is_near = any(abs(begin_ns - own_ns) < outages.LONG_NS for own_ns in (at_ns, fault.healed_ns or at_ns))
        return is_near or _first_after(self._all_ns, begin_ns - outages.LONG_NS) > begin_ns


def _first_after(moments_ns: Sequence[int], at_ns: int) -> int:
    return moments_ns[bisect_right(moments_ns, at_ns)]


def _is_of_earlier(trouble: Downtime, earlier: FaultRecord, fault: FaultRecord) -> bool:
    """Whether a trouble that counts for two faults is due to the earlier one, which is of another kind."""
    if not fault.traits.delays_work and earlier.traits.delays_work:
        return True
    return earlier.fault != fault.fault and _is_before(trouble, earlier.injected_ns, fault.injected_ns)


def _is_before(trouble: Downtime, at_ns: int, next_ns: int) -> bool:
    """Whether it began well before the next fault: a wait that had only just begun may be the next fault's effect.

    That is a second before, or nearer to this fault than to the next.
    """
    before_ns = next_ns - trouble.begin_ns
    return trouble.end_ns <= next_ns or before_ns >= outages.LONG_NS or before_ns > abs(trouble.begin_ns - at_ns)


def _well_ns(fault: FaultRecord, first_ns: int | None, troubles: Sequence[Downtime], stop_ns: int) -> int | None:
    """The time from which operations went well for good; None if that was not before clients stopped asking.

    Args:
        first_ns: the first return of an operation that began after the injection.
        troubles: those that the fault may have caused, in order.
    """
    if first_ns is None or first_ns > stop_ns:
        return None
    well_ns, healed_ns = first_ns, NEVER if fault.healed_ns is None else fault.healed_ns
    for trouble in troubles:
        if trouble.begin_ns < max(well_ns, healed_ns) + STAY_NS:
            if trouble.open:
                return None
            well_ns = max(well_ns, trouble.end_ns)
    return well_ns


def _troubles(clients: Served, span: Span, unsent: Sequence[Unsent]) -> Iterator[Downtime]:
    """Long outages, and times in which half or more of the operations got no answer.

    An unsent operation shows that no client was free for it until it was given up, so the trouble lasts as long.
    """
    for outage in clients.outages(span):
        yield Downtime(outage.begin_ns, outage.end_ns, outage.end_ns >= span.end_ns)
    ordered = sorted((one.node, one.intended_ns, one.given_up_ns) for one in unsent)
    for node, begin_ns, last_ns in clients.failing(span, unsent):
        its = ordered[bisect_left(ordered, (node, begin_ns, 0)) : bisect_right(ordered, (node, last_ns, NEVER))]
        end_ns = max([last_ns, *(given_up_ns for _, _, given_up_ns in its)])
        yield Downtime(begin_ns, end_ns, span.end_ns - end_ns < outages.LONG_NS)


def first_returns(oks: Iterable[tuple[int, int | None]], moments: Iterable[int]) -> dict[int, int | None]:
    """For each moment the first return of an operation that was invoked then or later; None if there is none.

    Args:
        oks: (invoke, return) in order of invocation.
    """
    first: dict[int, int | None] = dict.fromkeys(sorted(moments))
    waiting, open_ = deque(first), deque[int]()  # moments to come, and those whose first return may still follow
    for invoke_ns, return_ns in oks:
        while waiting and waiting[0] <= invoke_ns:
            open_.append(waiting.popleft())
        while open_ and (known := first[open_[0]]) is not None and known <= invoke_ns:
            open_.popleft()
        if not waiting and not open_:
            break
        for moment in open_:
            known = first[moment]
            if return_ns is not None and (known is None or return_ns < known):
                first[moment] = return_ns
    return first
