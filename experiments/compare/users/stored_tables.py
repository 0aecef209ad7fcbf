"""Reads a run's table of users, if possible from its *evidence*: a compact file with the times and results of requests.

That is many times faster than reading the run's history. There are two kinds of table:

                 a refused request   deliveries   used by       read by
    recorded     is answered         left out     the report    `recorded_table`, `table_in_evidence`
    classified   is not answered     included     comparisons   `classified_table`, `tables_without_lag`

Both `recorded_table` and `classified_table` fall back on the history, which gives a recorded table. The other two
readers skip a run whose evidence they can't use.
"""

from collections.abc import Callable, Iterable

import numpy as np

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.requests import OK, UNKNOWN, Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.stored import read_evidence, stored_evidence
from splitbrain.experiments.results.impact.machine_lag import without_lag
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.harms import LOAD_CHANGE
from splitbrain.experiments.results.store.lag import Lag, has_lag, lag_of
from splitbrain.experiments.results.store.other_releases import release_of, this_release
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.text.plurals import counted


def table_in_evidence(run: StoredRun) -> Table | None:
    """The recorded table; None unless this release left evidence that has all of it.

    The `outcomes` of its requests are only OK for an answer, and otherwise UNKNOWN.
    """
    evidence = read_evidence(run.path) if release_of(run) == this_release() else None
    if evidence is None or not evidence.facts.has_whole_table:
        return None
    facts = evidence.facts
    requests = {}
    for index, users in enumerate(facts.users):
        if users.function != DELIVERY:
            requests[Group(*users)] = _recorded_requests(evidence, index)
    return Table(facts.span, _faults(evidence), requests, facts.closed_loops, facts.step_ns)


def recorded_table(run: StoredRun) -> Table:
    """The recorded table, which agrees with the run's metrics. Raises StoreError."""
    return table_in_evidence(run) or load_table(run)


def classified_table(run: StoredRun) -> Table:
    """The classified table of a run of any release. Missing evidence is made anew. Raises StoreError."""
    evidence = stored_evidence(run.path)
    if evidence is None:  # the history may still be readable, or else its error says what is wrong
        return load_table(run)
    return _classified(evidence)


def tables_without_lag(runs: Iterable[StoredRun]) -> dict[str, Table]:
    """By run id, the classified table as it could have been at best, if the machine's lag has delayed the run."""
    tables = {}
    for run in runs:
        if run.summary and has_lag(run.summary) and (evidence := stored_evidence(run.path)):
            tables[run.origin.run] = _classified(without_lag(_with_lag_of_each_request(evidence, lag_of(run.summary))))
    return tables


def _with_lag_of_each_request(evidence: Evidence, lag: Lag) -> Evidence:
    """The evidence with a lag for each request.

    If their own lags are not known, each gets the most that lag has added to any time in the run (`lag.margin_ms`).
    If that is 20 ms, a request that took 50 ms gets a lag of 20 ms, and one that took 5 ms gets 5 ms.
    """
    if lag.is_by_request:
        return evidence
    lag_ns = np.minimum(evidence.requests.waits_ns, lag.margin_ms * 1e6).astype(np.int64)
    return evidence._replace(requests=evidence.requests._replace(lag_ns=lag_ns))


def _classified(evidence: Evidence) -> Table:
    """The table in which `classify` decides which requests are answered, stale and refused."""
    facts = evidence.facts
    classes = classify(evidence)
    requests, refused = {}, {}
    for index in np.unique(evidence.requests.users).tolist():
        group = Group(*facts.users[index])
        is_of_group = evidence.requests.users == index
        recorded = _recorded_requests(evidence, index)
        answered = classes.answered[is_of_group] > 0
        stale = classes.stale[is_of_group].astype(np.int32)
        requests[group] = recorded._replace(answered=answered, served=recorded.served & answered, stale=stale)
        if classes.refused[is_of_group].any():
            refused[group] = classes.refused[is_of_group] > 0
    return Table(facts.span, _faults(evidence), requests, facts.closed_loops, facts.step_ns, refused)


def tables_of(
    runs: Iterable[StoredRun], read: Callable[[StoredRun], Table] = recorded_table
) -> tuple[dict[str, Table], list[str]]:
    """The table of users by the id of each run whose requests can be judged, and a note if some can't be read."""
    tables, errors = {}, []
    for run in runs:
        if run.summary and run.path.exists():
            try:
                tables[run.origin.run] = read(run)
            except StoreError as error:
                errors.append(error)
    if not errors:
        return tables, []
    return tables, [f"the users of {counted(len(errors), 'run')} are not compared: {errors[0]}"]


def _faults(evidence: Evidence) -> list[FaultSpan]:
    """Evidence lists changes of the load among its faults, but a table does not."""
    return [fault for fault in evidence.facts.faults if fault.step != LOAD_CHANGE]


def _recorded_requests(evidence: Evidence, index: int) -> Requests:
    """The requests of the group that has this index in `evidence.facts.users`."""
    requests = evidence.requests.where(evidence.requests.users == index)
    answered = requests.answered > 0
    return Requests(
        due_ns=requests.due_ns,
        ended_ns=requests.ended_ns,
        sizes=requests.sizes.astype(np.int32),
        answered=answered,
        served=answered & (requests.late == 0),
        stale=requests.stale.astype(np.int32),
        outcomes=np.where(answered, OK, UNKNOWN).astype(np.int8),
        errors=np.array(evidence.facts.errors, object)[requests.errors],
    )
