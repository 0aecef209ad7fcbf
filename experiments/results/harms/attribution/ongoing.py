"""Finds the harms that go on during the turns of later rows, so that those rows' cells can mention them.

A harm is counted only in the row in which it began. A row's *turn* lasts from its step until the next step.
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
from splitbrain.experiments.results.harms.search.stretches import CLEAR, GAP_NS
from splitbrain.experiments.results.store.harms import Ongoing, Topic

MILDER = 0.5  # a harm has become milder if its level is below this share of the earlier one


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
    has_failures = fragment.slot != "slow" and (evidence.requests.due_ns[fragment.harmed] >= turn.span.begin_ns).any()
    return bool(has_failures) or turn.span.cut(*fragment.span) >= 2 * SLACK_NS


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
        if earlier is None or later is None or later.begin_ns > earlier.end_ns + GAP_NS:
            continue  # a harm that has outlasted its fault needs no other
        if span.cut(earlier.end_ns, later.end_ns) >= GAP_NS:
            yield clipped(span, Span(earlier.end_ns, later.end_ns))


def _is_over(overlaps: Sequence[_Overlap], fragments: Sequence[Fragment]) -> bool:
    """Whether the harm is one span from the step on, after which requests fared well for the rest of the turn."""
    turn_span = overlaps[0].turn.span
    span, *later_spans = union(overlap.span for overlap in overlaps)
    begins_with_step = span.begin_ns <= turn_span.begin_ns + GAP_NS
    rest = Span(span.end_ns + GAP_NS, turn_span.end_ns)
    if later_spans or not begins_with_step or length_ns([rest]) < GAP_NS:
        return False
    slots = {overlaps[0].fragment.slot, "failed", "refused", "slow"}
    return not any(rest.cut(*fragment.span) for fragment in fragments if fragment.slot in slots)


def _is_milder(evidence: Evidence, overlaps: Sequence[_Overlap], fragments: Sequence[Fragment]) -> bool:
    """Whether far fewer requests are harmed than in the last fragment before the step, or they are far less slow."""
    first = overlaps[0].fragment
    step_ns = overlaps[0].turn.span.begin_ns
    alike = [other for other in fragments if other.row == first.row and other.slot == first.slot]
    earlier = [other for other in alike if other.felt_ns < step_ns]
    if not earlier or len(earlier[-1].harmed) < 2 * CLEAR:  # too few requests to show a level
        return False
    return _level(evidence, [overlap.fragment for overlap in overlaps]) < MILDER * _level(evidence, earlier[-1:])


def _level(evidence: Evidence, fragments: Sequence[Fragment]) -> float:
    """How bad some fragments are: their harmed requests per ns, or, if those are slow, their mean latency in ns."""
    harmed = evidence.requests.where(np.concatenate([fragment.harmed for fragment in fragments]))
    if fragments[0].slot == "slow":
        return float(np.average(harmed.waits_ns, weights=harmed.sizes)) if len(harmed.sizes) else np.inf
    return float(harmed.sizes.sum() / length_ns(union(fragment.span for fragment in fragments)))
