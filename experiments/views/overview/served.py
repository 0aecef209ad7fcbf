"""The share of requests that were served over time, for dashboards.

A pool is the users of one workload who fared alike; see `users.table`.
"""

from collections.abc import Sequence

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Pool, Table
from splitbrain.experiments.results.harms.cells.user_names import users_title
from splitbrain.experiments.results.store.timeline import UserGroup


def served_shares(table: Table, steps: Sequence[Span]) -> dict[str, list[float | None]]:
    """The share that was served in each step, by the title of a pool; None without requests."""
    spans = [Span(begin_ns, min(end_ns, table.span.end_ns)) for begin_ns, end_ns in steps]
    return {pool_title(table, pool): _shares_of(table, pool, spans) for pool in table.pools}


def _shares_of(table: Table, pool: Pool, spans: Sequence[Span]) -> list[float | None]:
    return [table.cell(pool.groups, [span]).served_share if span.begin_ns < span.end_ns else None for span in spans]


def pool_title(table: Table, pool: Pool) -> str:
    return users_title([UserGroup(*group) for group in pool.groups], [UserGroup(*group) for group in table.groups()])
