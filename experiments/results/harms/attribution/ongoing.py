"""Finds the harms that go on during the turns of later rows, so that those rows' cells can mention them.

A harm is counted only in the row in which it began. A row's *turn* lasts from its step until the next step.

For example, step A makes requests fail from 5 to 14 s, and step B comes at 10 s. All failures count in A's row. B's row
gets an `Ongoing`, which says that A's harm went on for 4 s.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence, UserSet
from splitbrain.experiments.results.harms.evidence.spans import clipped, length_ns, union
from splitbrain.experiments.results.harms.evidence.turns import RowTurns, Turn
from splitbrain.experiments.results.harms.measure.sums import AS_LONG
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.harms.search.stretches import GAP_NS
from splitbrain.experiments.results.store.harms import Ongoing, Topic

MILDER = 0.5  # a harm has become milder if its `_level` is below this share of the earlier one
LEAST_FOR_LEVEL = 10  # fewer harmed requests show no level
LEAST_OVERLAP_NS = 2 * SLACK_NS  # a shorter time in a turn means nothing, since the edges of a harm are not exact
LEAST_PROLONGED_NS = GAP_NS  # a later fault prolongs a harm only if that outlasts its own fault by so long
LEAST_WELL_NS = GAP_NS  # a harm is over only if users were then seen to fare well for so long


class _Overlap(NamedTuple):
    """A fragment in the turn of another row."""

    fragment: Fragment
    turn: Turn

    @property
    def span(self) -> Span:
        return clipped(self.fragment.span, self.turn.span)


def ongoing_harms(evidence: Evidence, fragments: Sequence[Fragment]) -> Iterator[Ongoing]:
    """An `Ongoing` for each row and topic that has any. Each of the fragments has one span, and its row."""
    turns = evidence.facts.turns
    by_cell: dict[tuple[int, Topic], list[_Overlap]] = defaultdict(list)
    for fragment in fragments:
        for turn in turns.during(Span(fragment.felt_ns, fragment.span.end_ns)):
            if _goes_on_in(evidence, fragment, turn):
                by_cell[turn.row, _topic(fragment)].append(_Overlap(fragment, turn))
    for (row, topic), overlaps in by_cell.items():
        yield Ongoing(
            row=row,
            from_rows=tuple(sorted({overlap.fragment.row for overlap in overlaps})),
            topic=topic,
            users=evidence.facts.groups(_longest_users(overlaps)),
            length_ms=length_ns(union(overlap.span for overlap in overlaps)) / 1e6,
            prolonged_ms=length_ns(union(_prolonged(turns, overlaps))) / 1e6,
            is_milder=topic != "outage" and _is_milder(evidence, overlaps, fragments),
            is_over=_is_over(overlaps, fragments),
        )


def _goes_on_in(evidence: Evidence, fragment: Fragment, turn: Turn) -> bool:
    """Whether a fragment that overlaps a turn is worth a mention in that turn's row."""
    if turn.row == fragment.row or turn.is_of_heal:
        return False
    if fragment.begins_with_heal and turn.span.begin_ns <= fragment.felt_ns:
        return False  # it began only in this turn, with the heal of its own row
    if turn.span.cut(*fragment.span) >= LEAST_OVERLAP_NS:
        return True
    # However brief the overlap is, a failed, refused or stale request in the turn must not go unmentioned.
    is_due_since_step = evidence.requests.due_ns[fragment.harmed] >= turn.span.begin_ns
    return fragment.slot != "slow" and bool(is_due_since_step.any())


def _longest_users(overlaps: Sequence[_Overlap]) -> UserSet:
    """The users for whom the harm goes on about as long as for any."""
    spans: dict[int, list[Span]] = defaultdict(list)
    for overlap in overlaps:
        for group in overlap.fragment.users:
            spans[group].append(overlap.span)
    longest_ns = max(map(length_ns, spans.values()))
    return frozenset(group for group in spans if length_ns(spans[group]) >= AS_LONG * longest_ns)


def _topic(fragment: Fragment) -> Topic:
    return "outage" if fragment.is_total else fragment.slot


def _prolonged(turns: RowTurns, overlaps: Sequence[_Overlap]) -> Iterator[Span]:
    """The times in which the faults that began a harm were healed, and those of the later row were in force."""
    for overlap in overlaps:
        span = overlap.span
        earlier = turns.last_in_force(overlap.fragment.row, span.begin_ns)
        later = turns.last_in_force(overlap.turn.row, span.begin_ns + SLACK_NS)
        if earlier is None or later is None:
            continue
        if later.begin_ns > earlier.end_ns + GAP_NS:
            continue  # the harm had outlasted its own fault already, so the later one is not what keeps it going
        if span.cut(earlier.end_ns, later.end_ns) >= LEAST_PROLONGED_NS:
            yield clipped(span, Span(earlier.end_ns, later.end_ns))


def _is_over(overlaps: Sequence[_Overlap], fragments: Sequence[Fragment]) -> bool:
    """Whether the harm is one span from the step on, after which requests fared well for the rest of the turn."""
    turn_span = overlaps[0].turn.span
    span, *later_spans = union(overlap.span for overlap in overlaps)
    begins_with_step = span.begin_ns <= turn_span.begin_ns + GAP_NS
    rest = Span(span.end_ns + GAP_NS, turn_span.end_ns)  # a shorter recovery would not end the harm
    if later_spans or not begins_with_step or length_ns([rest]) < LEAST_WELL_NS:
        return False
    # Any later harm counts, except that stale reads say nothing about the end of another kind.
    slots = {overlaps[0].fragment.slot, "failed", "refused", "slow"}
    return not any(rest.cut(*fragment.span) for fragment in fragments if fragment.slot in slots)


def _is_milder(evidence: Evidence, overlaps: Sequence[_Overlap], fragments: Sequence[Fragment]) -> bool:
    """Whether far fewer requests are harmed than in the last fragment before the step, or they are far less slow."""
    first = overlaps[0].fragment
    step_ns = overlaps[0].turn.span.begin_ns
    alike = [other for other in fragments if other.row == first.row and other.slot == first.slot]
    earlier = [other for other in alike if other.felt_ns < step_ns]
    if not earlier or len(earlier[-1].harmed) < LEAST_FOR_LEVEL:
        return False
    return _level(evidence, [overlap.fragment for overlap in overlaps]) < MILDER * _level(evidence, earlier[-1:])


def _level(evidence: Evidence, fragments: Sequence[Fragment]) -> float:
    """How bad some fragments are: their harmed requests per ns, or, if those are slow, their mean latency in ns."""
    harmed = evidence.requests.where(np.concatenate([fragment.harmed for fragment in fragments]))
    if fragments[0].slot == "slow":
        return float(np.average(harmed.waits_ns, weights=harmed.sizes)) if len(harmed.sizes) else np.inf
    return float(harmed.sizes.sum() / length_ns(union(fragment.span for fragment in fragments)))
