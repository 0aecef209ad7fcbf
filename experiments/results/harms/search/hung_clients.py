"""Finds the throughput that a closed loop lost outside its other harms, as when clients hang on after an outage.

In a *closed loop*, clients wait for each answer before they send again. Say that an outage lasts from 5 to 6 s, and its
requests time out only at 8 s. No request is harmed from 6 to 8 s, but the clients that hang send nothing then.
"""

from collections.abc import Iterator, Sequence

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.baseline import Baseline
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence
from splitbrain.experiments.results.harms.evidence.spans import clipped, length_ns, without
from splitbrain.experiments.results.harms.search.criteria import Criterion, Marked, slow_from_ns
from splitbrain.experiments.results.harms.search.fragment import Fragment
from splitbrain.experiments.results.harms.search.shortfalls import Shortfalls

LEAST_NS = 2 * SLACK_NS  # a shorter time says nothing, since the edges of a harm are not exact


def lost_throughput(evidence: Evidence, baseline: Baseline, fragments: Sequence[Fragment]) -> Iterator[Fragment]:
    """A slow fragment for each time in which clients still waited for the requests of another fragment.

    The new fragments have no requests, since those are already counted in the given ones.
    """
    closed = [
        fragment for fragment in fragments if evidence.facts.is_closed(fragment.users) and fragment.slot != "stale"
    ]
    if not closed:
        return
    requests = evidence.requests
    shortfalls = Shortfalls(evidence, baseline.usual)
    is_hung = requests.waits_ns >= slow_from_ns(baseline.waits.p99_ns)[requests.users]
    criterion = Criterion("slow", lambda _: Marked(np.where(is_hung, requests.sizes, 0), requests.sizes))
    known = list(closed)  # the time of these needs no further fragment
    for fragment in closed:
        indexes = np.union1d(fragment.harmed, requests.of(fragment.users, fragment.span))
        hung = requests.where(indexes[is_hung[indexes]])
        if not len(hung.sizes):
            continue
        waiting = clipped(Span(int(hung.due_ns[0]), int(hung.ended_ns.max())), evidence.facts.span)
        covered = (other.spans[0] for other in known if fragment.users <= other.users)
        for span in shortfalls.within(fragment.users, without(waiting, covered)):
            if length_ns([span]) < LEAST_NS:
                continue
            felt_ns = span.begin_ns + SLACK_NS
            turn = evidence.facts.turns.at(felt_ns)
            # A client may hang since before the step of the fragment's row. That time belongs to the earlier step.
            is_of_earlier_turn = turn.span.end_ns <= fragment.felt_ns
            row = turn.row if is_of_earlier_turn else fragment.row
            shortfall = Fragment(criterion, fragment.users, spans=(span,), harmed=indexes[:0], felt_ns=felt_ns, row=row)
            known.append(shortfall)
            yield shortfall
