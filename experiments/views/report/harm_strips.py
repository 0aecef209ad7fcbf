"""The strips of a run on a page: one for each set of users who fared alike."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.cells.user_names import users_title
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import Shares, shares_of
from splitbrain.experiments.results.store.harms import Impact


class Strips(NamedTuple):
    """What it takes to draw them at any scale."""

    evidence: Evidence | None
    impact: Impact
    users: dict[str, list[int]]  # by title, indexes into the evidence's users

    def shares(self, begin_ns: int, step_ns: int, steps: int) -> dict[str, Shares]:
        """By the title of each strip."""
        if self.evidence is None:
            return {}
        series = series_in(self.evidence, self.impact, steps, Span(begin_ns, begin_ns + steps * step_ns))
        return {title: shares_of(series, self.impact, groups) for title, groups in self.users.items()}


NO_STRIPS = Strips(None, Impact(), {})  # of a run that can't be read


def strips_of(evidence: Evidence, impact: Impact, pools: Iterable[Collection[tuple[str, str, str]]]) -> Strips:
    """The strips of a run's users.

    Args:
        pools: the groups of each pool in the table of users. Pools count refused and stale requests as served, so the
            users of such a harm are set apart.
    """
    shown = {index: evidence.facts.users[index] for index in evidence.measured_groups()}
    pool_of = {group: index for index, pool in enumerate(pools) for group in pool}
    harms = [harm for harm in (*impact.usual_harms, *impact.harms) if harm.slot in ("refused", "stale")]
    alike: dict[tuple[str, int, bool], list[int]] = {}
    for index, group in shown.items():
        is_apart = any(group in harm.users for harm in harms)
        alike.setdefault((group.workload, pool_of.get(group, len(pool_of)), is_apart), []).append(index)
    users: dict[str, list[int]] = {}
    for _, indexes in sorted(alike.items()):
        users.setdefault(users_title([shown[index] for index in indexes], [*shown.values()]), []).extend(indexes)
    return Strips(evidence, impact, users)
