"""Gives each *pause* its row of the table. A pause is a long time without answers that spans several fragments."""

from collections.abc import Sequence

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.attribution.felt_times import with_felt_time_corrected
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.spans import length_ns
from splitbrain.experiments.results.harms.search.fragment import Fragment

BEFORE_STEP_NS = 10_000_000_000  # earlier pauses count if they came within this time before a step
LONGER_PAUSE = 2  # a time without answers repeats an earlier pause only if it is at most so many times as long


def pauses_with_rows(evidence: Evidence, pauses: Sequence[Fragment], fragments: Sequence[Fragment]) -> list[Fragment]:
    """The pauses, each with its final row.

    A pause comes with the row of the fragment in which it began. If that row has had no such time without answers,
    the pause is a new harm, and goes to the row of the latest step before users felt it.

    For example, a third of the requests fail under step A, and after step B none is answered for 3 s. The pause is B's,
    unless it overlaps a total outage of A, A had several pauses of 1.5 s or more, or it follows a heal.
    """
    outages = [fragment for fragment in fragments if fragment.is_total]
    attributed = []
    for pause in pauses:
        pause = with_felt_time_corrected(evidence, pause)
        turn = evidence.facts.turns.at(pause.felt_ns)
        follows_heal = pause.begins_with_heal or turn.is_of_heal
        overlaps_outage_of_row = any(outage.row == pause.row and pause.span.cut(*outage.span) for outage in outages)
        if follows_heal or overlaps_outage_of_row or repeats_earlier_pauses(evidence, pause):
            attributed.append(pause)
        else:
            attributed.append(pause._replace(row=turn.row))
    return attributed


def repeats_earlier_pauses(evidence: Evidence, outage: Fragment) -> bool:
    """Whether an outage's users had several pauses of about its length before the latest step, as in a collapse."""
    facts, requests = evidence
    step_ns = facts.turns.at(outage.felt_ns).span.begin_ns
    before_step = requests.where(requests.of(outage.users, Span(step_ns - BEFORE_STEP_NS, step_ns)))
    is_answered_before_step = (before_step.answered > 0) & (before_step.ended_ns <= step_ns)
    pauses_ns = np.diff(np.sort(before_step.ended_ns[is_answered_before_step]))
    is_about_as_long = LONGER_PAUSE * pauses_ns >= length_ns(outage.spans)
    return int(is_about_as_long.sum()) > 1  # a single pause is only a failover
