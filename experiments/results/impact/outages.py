"""Turns the times without answers that a run's cells state into harms.

An outage is one harm through all periods that it lasts. Only the first step divides it, since its time before that is
no harm of a fault. The outages that began in one period are one harm too, if they have the same users.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.results.impact.stated import Stated, harm_in, with_requests
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.latencies import SLOW_MEDIANS
from splitbrain.experiments.results.periods.marks import Users
from splitbrain.experiments.results.periods.requests import Requests, concatenated
from splitbrain.experiments.results.periods.run import Piece, RunPeriod
from splitbrain.experiments.results.periods.unanswered import lasts_to_end


class _Outage(NamedTuple):
    """One outage of one group."""

    period: RunPeriod  # the first whose cell states it
    last: Piece
    span: Span  # as in `longest_outage_ms`, unless the first step divides it


def outages_stated_in(periods: Sequence[RunPeriod]) -> Iterator[Stated]:
    """`periods` are either the one before the first step, or all others in the order of their first beginnings."""
    if not any(period.stated_pieces for period in periods):
        return
    waiting = concatenated(period.requests.where(period.is_in(period.stated_pieces)) for period in periods)
    waiting = waiting.at(waiting.outages.argsort(kind="stable"))
    for (period, users), outages in _by_period_and_users(_outages_in(periods)).items():
        numbers = [outage.last.number for outage in outages]
        firsts, stops = waiting.outages.searchsorted(numbers), waiting.outages.searchsorted(numbers, "right")
        requests = waiting.at(np.concatenate(list(map(np.arange, firsts, stops, strict=True))))
        yield _stated(period, users, outages, requests)


def _outages_in(periods: Sequence[RunPeriod]) -> list[_Outage]:
    """In order of time."""
    extent = Span(periods[0].extent.begin_ns, max(period.extent.end_ns for period in periods))
    pieces = [(period, piece) for period in periods for piece in period.stated_pieces]
    by_number: dict[int, _Outage] = {}
    for period, piece in sorted(pieces, key=lambda in_period: in_period[1].span):
        first_period = by_number[piece.number].period if piece.number in by_number else period
        by_number[piece.number] = _Outage(first_period, piece, _own_span(piece.whole, extent))
    return list(by_number.values())


def _own_span(outage: Span, extent: Span) -> Span:
    """An outage, without a part beyond the extent of some periods if that is long enough for another cell to state."""
    is_stated_before = extent.begin_ns - outage.begin_ns >= TOGETHER_NS
    is_stated_after = outage.end_ns - extent.end_ns >= TOGETHER_NS
    begin_ns = extent.begin_ns if is_stated_before else outage.begin_ns
    return Span(begin_ns, extent.end_ns if is_stated_after else outage.end_ns)


def _by_period_and_users(outages: Sequence[_Outage]) -> dict[tuple[RunPeriod, Users], list[_Outage]]:
    """The users of an outage are the groups of one workload that had it in the same span. Deliveries stay apart."""
    shared: dict[tuple[Span, str, bool], list[_Outage]] = {}
    for outage in outages:
        group = outage.last.group
        shared.setdefault((outage.span, group.workload, group.function == DELIVERY), []).append(outage)
    joined: dict[tuple[RunPeriod, Users], list[_Outage]] = {}
    for together in shared.values():
        users = frozenset(outage.last.group for outage in together)
        joined.setdefault((together[0].period, users), []).extend(together)
    return joined


def _stated(period: RunPeriod, users: Users, outages: Sequence[_Outage], requests: Requests) -> Stated:
    """It is of the kind `slow` if none of the requests that waited in it failed."""
    failed, waited = requests.where(requests.failed > 0), requests.responses
    spans = sorted({outage.span for outage in outages})
    has_failed = len(failed.due) > 0
    harmed = failed if has_failed else waited
    harm = with_requests(harm_in(period, "failed" if has_failed else "slow", users, spans), period, harmed)
    harm = replace(
        harm,
        share=1.0 if harm.is_of_closed_loop else harm.count / max(1, int(requests.due.sum())),
        is_total=True,
        waited=int(waited.due.sum()) if has_failed else 0,
        lasts_to_end=lasts_to_end(period, outages[-1].last),
    )
    answers = requests.answers
    if has_failed:  # then the answer that ends the outage may have come as fast as ever
        answers = answers.where(answers.waits_ns >= SLOW_MEDIANS * period.run.usual_p50s_ns(answers))
    return Stated(harm, period, harmed, slow_answers=answers)
