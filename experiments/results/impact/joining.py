"""Joins the parts of one harm, and gives it its row.

A harm belongs to the step under which it began. It *goes on* if its users have it at a like level as the next period
begins. The parts of one row that have the same users and a like level are one harm, which may have several spans.
A part's *level* is its share of harmed requests; for slow ones also their mean wait, and a closed loop's throughput.
"""

from collections.abc import Hashable, Iterable, Sequence
from typing import NamedTuple

from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.spans import length_ns, without
from splitbrain.experiments.results.harms.cells.words import are_apart
from splitbrain.experiments.results.harms.evidence.evidence import Facts
from splitbrain.experiments.results.impact.part import Part
from splitbrain.experiments.results.periods.marks import differ
from splitbrain.experiments.results.periods.run import RunPeriod
from splitbrain.experiments.results.store.harms import NO_ROW

LONGEST_BREAK_NS = 500 * MS  # after a longer time without a harmed request, a harm does not go on


class Joined(NamedTuple):
    """The parts of one harm, in order of time."""

    row: int
    parts: list[Part]


def joined(facts: Facts, parts: Iterable[Part], *, has_rows: bool) -> list[Joined]:
    harms: list[Joined] = []
    for part in sorted(parts, key=lambda part: part.span):
        alike = [harm for harm in harms if _are_alike(harm.parts[-1], part)]
        row = _row_of(facts, part, alike) if has_rows else NO_ROW
        if same := [harm for harm in alike if harm.row == row and harm.parts[-1].users == part.users]:
            same[-1].parts.append(part)
        else:
            harms.append(Joined(row, [part]))
    return harms


def _row_of(facts: Facts, part: Part, alike: Sequence[Joined]) -> int:
    """A part's row: that of the harm which goes on in it for most of its users, or else that of the step in force."""
    if not part.is_total:  # an outage is one part, however many periods it lasts
        recent = [harm for harm in alike if _break_ns(harm.parts[-1], part) <= LONGEST_BREAK_NS]
        users = {group for harm in recent for group in harm.parts[-1].users}
        if 2 * len(users & part.users) > len(part.users):
            return recent[-1].row
    return facts.turns.row_in_force(part.felt_ns)


def _break_ns(earlier: Part, later: Part) -> int:
    """The time between two parts, without that in which their users got no answer."""
    run = later.marked.period.run
    first_ns = int(later.marked.harmed.due_ns.min(initial=later.span.begin_ns))
    between = Span(earlier.span.end_ns, max(earlier.span.end_ns, first_ns))
    outages = [piece.span for piece in RunPeriod(run, [between]).pieces if piece.group in later.users]
    return length_ns(without(between, outages))


def _are_alike(earlier: Part, later: Part) -> bool:
    """Whether they share users, and are of one kind and at a like level."""
    if _kind(earlier) != _kind(later) or earlier.users.isdisjoint(later.users):
        return False
    if later.is_total or not later.marked.counts.any():
        return True
    if later.slot == "slow":
        mean_waits_ns = [earlier.marked.harmed.mean_wait_ns, later.marked.harmed.mean_wait_ns]
        if are_apart(mean_waits_ns) or are_apart([_rate_ops_s(earlier), _rate_ops_s(later)]):
            return False
    return not differ([earlier.marked.tally, later.marked.tally])


def _kind(part: Part) -> Hashable:
    """The parts in which a closed loop only waits have no marked request, and are a kind of their own."""
    return part.slot, part.is_total, part.marked.counts.any()


def _rate_ops_s(part: Part) -> float:
    """The throughput per group of a closed loop. An open loop sets its own rate, so its parts all get the same."""
    if not part.marked.period.run.is_closed(min(part.users)):
        return 1
    return part.marked.tally.total / len(part.users) * SECOND / max(1, part.span.length_ns)
