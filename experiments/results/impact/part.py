"""A *part* of a harm lies in one span of a period, or is one time without answers.

Each failed, refused or stale request is in one part, which `is_usual` if chance explains it.
"""

from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.chance import MANY_TESTS, ONE_TEST, Tally, is_beyond_chance
from splitbrain.experiments.results.impact.slow_limits import Limits, is_slow
from splitbrain.experiments.results.periods.marks import Kind, Marked, Users, counted
from splitbrain.experiments.results.periods.requests import Requests
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod

OF_OUTAGES: tuple[Kind, ...] = ("failed", "slow")  # the requests that a total outage has


class Part(NamedTuple):
    """Some users of one workload, and one span in which they were harmed in one way."""

    slot: Kind
    users: Users
    span: Span
    felt_ns: int  # when they first noticed it
    marked: Marked  # their requests that count in it
    limits_ns: Limits  # may be empty; see `marked_of`
    is_total: bool = False  # they got no answer
    is_usual: bool = False
    usual_share: float = 0.0

    @property
    def spans(self) -> list[Span]:
        """Its span, without the quiet times between its bursts."""
        return [self.span] if self.is_total else self.marked.without_quiet_gaps(self.span)

    @property
    def waited(self) -> Requests:
        """Of a total outage with failures, the slow answers."""
        return marked_of("slow", self.marked.period, self.marked.requests, self.limits_ns).harmed


def workloads_of(run: CountedRun) -> list[Users]:
    return [frozenset(run.facts.groups(users)) for users in run.facts.workloads()]


def marked_of(slot: Kind, period: RunPeriod, requests: Requests, limits_ns: Limits) -> Marked:
    """Marks the requests of one slot. Without limits, the slow answers are those beyond their `late_margin`."""
    if slot != "slow":
        return counted(slot, period, requests)
    answers = requests.answers
    if not limits_ns:
        return Marked(period, answers, answers.late)
    not_stale = answers.due - answers.stale
    return Marked(period, answers, np.where(is_slow(period.run, answers, limits_ns), not_stale, 0))


def compared(part: Part) -> Part:
    """A part with the share that its users usually have, and whether it exceeds that by more than chance."""
    usual = _tally_like(part, part.marked.period.run.usual.requests)
    return part._replace(is_usual=not _is_more(part.marked.tally, usual, MANY_TESTS), usual_share=usual.share)


def beside_calm_run(part: Part) -> Part:
    """A part is usual too if the calm run fared as badly at that time, as when the load rises in both."""
    calm = part.marked.period.run.calm_requests
    if calm is None or part.is_usual:
        return part
    meanwhile = _tally_like(part, calm.during(part.span))
    has_calm_run_suffered = meanwhile.share > part.usual_share
    return part._replace(is_usual=has_calm_run_suffered and not _is_more(part.marked.tally, meanwhile, ONE_TEST))


def _tally_like(part: Part, requests: Requests) -> Tally:
    """How many of another time's requests would be in a part."""
    period = part.marked.period
    return marked_of(part.slot, period, period.of(part.users, requests), part.limits_ns).tally


def _is_more(tally: Tally, other: Tally, standard_errors: float) -> bool:
    """Whether a share exceeds another beyond chance. Any share exceeds one without a single hit."""
    is_higher = tally.share > other.share and is_beyond_chance(tally, other, standard_errors=standard_errors)
    return is_higher or not other.hits
