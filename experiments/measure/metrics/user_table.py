"""Builds a run's table of users from its recording. The metrics of users and the run's evidence share it."""

from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING

from splitbrain.experiments.measure.metrics.columns import resolution_ns
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.replicas import stale_gets
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.metrics.shared_counts import unsent_by_function
from splitbrain.experiments.measure.metrics.stale_reads import Arrival, arrival_of, proven_stale_arrivals
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import measured
from splitbrain.experiments.measure.users.constants import SENDS
from splitbrain.experiments.measure.users.windows import fault_spans

if TYPE_CHECKING:  # they import numpy
    from splitbrain.experiments.measure.users.requests import Group, Requests
    from splitbrain.experiments.measure.users.table import Table


@once_per_history
def table_of(run: Recording) -> Table:
    """The table of what a run's users saw."""
    stale = proven_stale_arrivals(run)
    with suppress(NoValue):
        stale.update(arrival_of(finding.read, resolution_ns(run)) for finding in stale_gets(run))
    return table_with(run, stale)


def table_with(run: Recording, stale: Mapping[Arrival, int]) -> Table:
    """The table of a run whose stale reads are known. It reads no event, key or value."""
    from splitbrain.experiments.measure.users.requests import (  # lazy: they import numpy
        closed_loops_of,
        requests_by_group,
    )
    from splitbrain.experiments.measure.users.table import Table

    span, step_ns, requests = measured(run), resolution_ns(run), {}
    if span.begin_ns < span.end_ns:
        requests = requests_by_group(run, step_ns, unsent=unsent_by_function(run), stale=stale)
    return Table(span, list(fault_spans(run)), requests, closed_loops_of(run), step_ns)


def with_deliveries(table: Table, run: Recording) -> dict[Group, Requests]:
    """A table's requests, and one for each acknowledged message, which is answered when a consumer gets the message.

    Args:
        run: with its final phase, in which consumers may still get messages. A service's view has no deliveries.
    """
    if run.whole or not table.requests or SENDS.keys().isdisjoint(run.models.values()):
        return dict(table.requests)
    from splitbrain.experiments.measure.metrics.deliveries import deliveries_in  # lazy: few runs have messages

    return {**table.requests, **(deliveries_in(run) or {})}
