"""Reads a run's table of users from its file of evidence, which is many times faster than reading its history."""

from collections.abc import Callable, Iterable

import numpy as np

from splitbrain.experiments.measure.users.requests import OK, UNKNOWN, Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.file import read_evidence
from splitbrain.experiments.results.harms.runs import stored_evidence
from splitbrain.experiments.results.harms.search.machine_lag import without_lag
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.harms import DELIVERY, LOAD_CHANGE
from splitbrain.experiments.results.store.lag import Lag, has_lag, lag_of
from splitbrain.experiments.results.store.other_releases import release_of, this_release
from splitbrain.experiments.results.store.users import load_table
from splitbrain.experiments.text.plurals import counted


def table_in_evidence(run: StoredRun) -> Table | None:
    """None unless this release left evidence that has the whole table. Its `outcomes` only tell what was answered."""
    evidence = read_evidence(run.path) if release_of(run) == this_release() else None
    if evidence is None or not evidence.facts.has_whole_table:
        return None
    facts = evidence.facts
    requests = {}
    for index, users in enumerate(facts.users):
        if users.function != DELIVERY:
            requests[Group(*users)] = _requests(evidence, index)
    faults = [fault for fault in facts.faults if fault.step != LOAD_CHANGE]
    return Table(facts.span, faults, requests, facts.closed_loops, facts.step_ns)


def recorded_table(run: StoredRun) -> Table:
    """The table behind a run's metrics, in which a refusal is an answer. Raises StoreError."""
    return table_in_evidence(run) or load_table(run)


def classified_table(run: StoredRun) -> Table:
    """The table that comparisons judge: requests and deliveries, in the classes of `classify`. Raises StoreError."""
    evidence = stored_evidence(run.path)
    if evidence is None:  # the history may still be readable, or else its error says what is wrong
        return load_table(run)
    return _classified(evidence)


def tables_without_lag(runs: Iterable[StoredRun]) -> dict[str, Table]:
    """By id, what `classified_table` could have been at best, for the runs that the machine's lag has delayed."""
    tables = {}
    for run in runs:
        if run.summary and has_lag(run.summary) and (evidence := stored_evidence(run.path)):
            tables[run.origin.run] = _classified(without_lag(_with_margin(evidence, lag_of(run.summary))))
    return tables


def _with_margin(evidence: Evidence, lag: Lag) -> Evidence:
    """The evidence in which every request has the run's margin as its lag, unless their own lags are known."""
    if lag.is_by_request:
        return evidence
    lag_ns = np.minimum(evidence.requests.waits_ns, lag.margin_ms * 1e6).astype(np.int64)
    return evidence._replace(requests=evidence.requests._replace(lag_ns=lag_ns))


def _classified(evidence: Evidence) -> Table:
    facts = evidence.facts
    classes = classify(evidence)
    requests, refused = {}, {}
    for index in np.unique(evidence.requests.users).tolist():
        group = Group(*facts.users[index])
        is_of_group = evidence.requests.users == index
        recorded = _requests(evidence, index)
        answered = classes.answered[is_of_group] > 0
        stale = classes.stale[is_of_group].astype(np.int32)
        requests[group] = recorded._replace(answered=answered, served=recorded.served & answered, stale=stale)
        if classes.refused[is_of_group].any():
            refused[group] = classes.refused[is_of_group] > 0
    faults = [fault for fault in facts.faults if fault.step != LOAD_CHANGE]
    return Table(facts.span, faults, requests, facts.closed_loops, facts.step_ns, refused)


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
    return tables, [f"the users of {counted(len(errors), 'run')} are not judged: {errors[0]}"]


def _requests(evidence: Evidence, index: int) -> Requests:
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
