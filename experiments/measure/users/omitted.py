"""The requests that a closed loop omits while its clients wait, which is known as coordinated omission.

A client that waits 10 s for one request, and usually 10 ms, has omitted 999. Without them, a percentile of all requests
would hardly show an outage.
"""

from collections.abc import Iterable
from math import ceil

import numpy as np

from splitbrain.experiments.measure.users.requests import Group, Requests, merged
from splitbrain.experiments.measure.users.table import Table

MOST_ROWS = 100_000  # of a group; with more omitted requests, a row stands for several in succession


def omitted_requests(table: Table) -> dict[Group, Requests]:
    """For each group that has any, the requests that its clients would have sent at their usual pace.

    Only a request that is not served on time omits others. They end when it does, and with its result.
    """
    omitted = {}
    for group, requests in table.requests.items():
        if group.workload not in table.closed_loops or requests.served.all():
            continue
        of_region, of_workload = table.groups(group.region, group.workload), table.groups(workload=group.workload)
        if pace_ns := _mean_wait_ns(table, of_region) or _mean_wait_ns(table, of_workload):
            omitted[group] = _due_meanwhile(requests.where(~requests.served), pace_ns, table.span.end_ns)
    return omitted


def _mean_wait_ns(table: Table, groups: Iterable[Group]) -> int:
    """Of the requests that were served on time; 0 if there are none."""
    requests = merged([table.requests[group] for group in groups])
    on_time = requests.where(requests.served & requests.answered)
    return int((on_time.ended_ns - on_time.due_ns) @ on_time.sizes) // max(1, int(on_time.sizes.sum()))


def _due_meanwhile(awaited: Requests, pace_ns: int, until_ns: int) -> Requests:
    """A request for each `pace_ns` that one of these was open, up to the time at which clients stopped sending."""
    counts = (awaited.ended_ns.clip(max=until_ns) - awaited.due_ns - 1).clip(0) // pace_ns
    per_row = max(1, ceil(counts.sum() / MOST_ROWS))
    row_counts = -(-counts // per_row)  # rounded up
    origins = np.repeat(np.arange(len(counts)), row_counts)
    earlier = (np.arange(len(origins)) - np.repeat(row_counts.cumsum() - row_counts, row_counts)) * per_row
    rows = awaited.where(origins)
    rows = rows._replace(
        due_ns=rows.due_ns + (earlier + 1) * pace_ns,
        sizes=(rows.sizes * np.minimum(per_row, counts[origins] - earlier)).astype(np.int32),
        stale=np.zeros_like(rows.stale),
    )
    return rows.where(rows.due_ns.argsort(kind="stable"))
