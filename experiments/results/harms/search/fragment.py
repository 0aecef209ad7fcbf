"""A *fragment* is what the search finds: some users and a time of harm. Joined and measured, it becomes a `Harm`."""

from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.evidence.evidence import Indexes, UserSet
from splitbrain.experiments.results.harms.search.criteria import Criterion
from splitbrain.experiments.results.store.harms import NO_ROW, Slot


class Fragment(NamedTuple):
    """Some users and the times at which they were harmed."""

    criterion: Criterion
    users: UserSet
    spans: tuple[Span, ...]  # in order of time; only a joined fragment has several
    harmed: Indexes  # its harmed requests, as indexes into `Evidence.requests`
    felt_ns: int  # when users first noticed it; a request can be due before the fault that harms it
    usual_share: float = 0.0  # of these users' requests, those that meet the criterion without faults
    is_total: bool = False  # these users got no answer at all in its spans
    row: int = NO_ROW  # the row of the table in which it began; NO_ROW until `attribution/` decides
    begins_with_heal: bool = False  # the heal of its row's fault began it, after another row's step

    @property
    def slot(self) -> Slot:
        return self.criterion.slot

    @property
    def span(self) -> Span:
        """From its beginning to its end."""
        return Span(self.spans[0].begin_ns, self.spans[-1].end_ns)

    @property
    def is_pause(self) -> bool:
        """Whether it is a time without answers whose requests are counted in other fragments."""
        return self.is_total and not len(self.harmed)

    def excludes(self, criterion: Criterion, users: UserSet) -> bool:
        """Whether a harm of this criterion and these users can't share the fragment's time, since it is the same harm.

        A total outage excludes slowness too: it includes the slow answers that end it.
        """
        is_alike = criterion.slot == self.slot or (self.is_total and criterion.slot == "slow")
        return is_alike and not users.isdisjoint(self.users)
