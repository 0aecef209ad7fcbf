"""The share of requests that were served over time, for dashboards, and the titles of the users.

A pool is the users of one workload who fared alike; see `users.table`.
"""

from collections.abc import Sequence

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Pool, Table
from splitbrain.experiments.results.harms.cells.user_names import users_text
from splitbrain.experiments.results.store.timeline import UserGroup


def served_shares(table: Table, steps: Sequence[Span]) -> dict[str, list[float | None]]:
    """The share that was served in each step, by the title of a pool; None without requests."""
    spans = [Span(begin_ns, min(end_ns, table.span.end_ns)) for begin_ns, end_ns in steps]
    return {pool_title(table, pool): _shares_of(table, pool, spans) for pool in table.pools}


def _shares_of(table: Table, pool: Pool, spans: Sequence[Span]) -> list[float | None]:
    return [table.cell(pool.groups, [span]).served_share if span.begin_ns < span.end_ns else None for span in spans]


def pool_title(table: Table, pool: Pool) -> str:
    return users_title([UserGroup(*group) for group in pool.groups], [UserGroup(*group) for group in table.groups()])


def users_title(some: Sequence[UserGroup], everyone: Sequence[UserGroup]) -> str:
    """Names users of one workload by what sets them apart from the others: `writes in eu-west-1`, `greedy`."""
    workload = some[0].workload
    peers = [group for group in everyone if group.workload == workload]
    has_other_workloads = len(peers) < len(everyone)
    texts = (workload if has_other_workloads else "", users_text(some, peers))
    return ": ".join(text for text in texts if text) or "all users"
