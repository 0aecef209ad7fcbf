"""A run's table of users, and its strips: one for each set of users who fared alike."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.harms.cells.user_names import users_title
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.runs import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import Shares, shares_of
from splitbrain.experiments.results.impact.run_impact import impact_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.source import Source, once_per_source
from splitbrain.experiments.results.store.users import load_table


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


@once_per_source
def users_of(source: Source) -> Table:
    """The table of a run's users."""
    return load_table(source.stored)


@once_per_source
def strips_in(source: Source) -> Strips:
    """The strips of a run's users."""
    return strips_of(source.stored, (pool.groups for pool in users_of(source).pools))


def strips_of(run: StoredRun, pools: Iterable[Collection[tuple[str, str, str]]]) -> Strips:
    """There are none if the run can't be read.

    Args:
        pools: the groups of each pool in the table of users. Pools count refused and stale requests as served, so the
            users of such a harm are set apart.
    """
    if (evidence := stored_evidence(run.path)) is None:
        return Strips(None, Impact(), {})
    summary = run.summary
    shown = {index: evidence.facts.users[index] for index in evidence.measured_groups()}
    impact = summary.impact if summary and summary.impact else impact_of(run.plan, evidence)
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
