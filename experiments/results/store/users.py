"""The table of what the users of a stored run saw. Comparisons load hundreds, so only what it needs is read."""

from msgspec.structs import replace

from splitbrain.actors.history import Abandoned
from splitbrain.cluster.journal import FaultHealed, FaultInjected, FinalPhaseEntered, HostClock
from splitbrain.experiments.define.plan.actors import topology_of, with_plan
from splitbrain.experiments.measure.metrics.user_table import table_of, table_with
from splitbrain.experiments.measure.recording import Recording, record
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.recorded import as_damage, in_current_format, recording_of
from splitbrain.experiments.results.store.verified import verify_record

EVENTS = (Abandoned, FaultInjected, FaultHealed, FinalPhaseEntered, HostClock)
MOST_DECODED = 8_000  # operations; for more, querying a few columns is faster, although that opens a database


def load_table(run: StoredRun) -> Table:
    """The table of a run. Raises StoreError if the run can't be read."""
    recording = recording_of_users(run)
    return table_with(recording, {}) if _is_fresh(run) else table_of(recording)


def recording_of_users(run: StoredRun) -> Recording:
    """As much of a run's recording as its table needs. Raises StoreError if the run can't be read."""
    is_fresh = _is_fresh(run)
    needs_calls = len(run.plan.parts) > 1 and not is_fresh  # they show which services share their keys
    if needs_calls or not tables.written(run.path):
        return before_final_wait(recording_of(run))
    in_file = is_fresh and _metrics(run).get("operations", 0) > MOST_DECODED
    return before_final_wait(_of_clients(run, in_file=in_file))


def _is_fresh(run: StoredRun) -> bool:
    """Whether no read was stale. Only metrics that include downtime have counted those of every workload."""
    metrics = _metrics(run)
    return metrics.get("stale_reads_share", 0 if "downtime_ms" in metrics else None) == 0


def _metrics(run: StoredRun) -> dict[str, float]:
    return run.stored_summary.metrics if run.stored_summary else {}


def _of_clients(run: StoredRun, *, in_file: bool) -> Recording:
    """A run's recording without the events of its servers. With `in_file`, its history is not read yet."""
    plan, folder = run.plan, run.path
    verify_record(run)
    with as_damage(folder):
        entries, end_ns = tables.read_events(folder, EVENTS, only=EVENTS), tables.end_ns_of(folder)
        recording = record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, entries, told_until_ns=end_ns)
        # `only` counts the operations.
        history = LongHistory(folder / tables.HISTORY, 0).only("true") if in_file else tables.read_history(folder)
        return in_current_format(with_plan(replace(recording, history=history), plan), run)
