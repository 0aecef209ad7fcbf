"""Finds the gaps, as in `untested.py`, that only runs of real servers have: those of their disks and their logs."""

from splitbrain.actors.real.events import FailedBlocksLost, FsyncFaultMissed, Logged, PowerLost, UnsyncedNames
from splitbrain.chaos.conditions import is_about_logs
from splitbrain.cluster.journal import DiskFailed
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.disk_calls import unaffected_nodes
from splitbrain.experiments.results.judge.log_search import LogSearch
from splitbrain.experiments.text.plurals import counted

NAMES_KEPT = "no power_loss exposed the missing sync of a folder (set `dirsync: false`)"
BLOCKS_KEPT = "no power_loss followed the failed syncs of {}"
BLOCKS_UNSEEN = "no check noticed the blocks that {} lost by continuing after a failed sync"


def disk_gaps(run: Recording) -> dict[str, dict[str, bool]]:
    """The mistakes with syncs that the disks had no chance to show."""
    gaps = {NAMES_KEPT: {"": True}} if _forgiven_names(run) else {}
    # A server that exited has hidden nothing. A recording may say only by the last event that no sync failed.
    settled = of_kinds(run.events, PowerLost, DiskFailed, FsyncFaultMissed)
    settled_ns = {observed.node: observed.time_ns for observed in settled}
    unaffected = unaffected_nodes(run)
    for fault in run.faults:
        if fault.fault != "failed_fsync":
            continue
        for node in fault.nodes:
            is_kept = node not in unaffected.get(fault.number, ()) and settled_ns.get(node, -1) < fault.planned_ns
            gaps.setdefault(BLOCKS_KEPT, {})[run.topology.name(node)] = is_kept
    exited = {observed.node for observed in of_kinds(run.events, DiskFailed)}
    for node in sorted({observed.node for observed in of_kinds(run.events, FailedBlocksLost)} - exited):
        gaps.setdefault(BLOCKS_UNSEEN, {})[run.topology.name(node)] = True
    return gaps


def with_count(clause: str, run: Recording) -> str:
    """A clause as it reads for a single run. Gaps have no counts, so that those of several runs can be joined."""
    if clause != NAMES_KEPT:
        return clause
    return clause.replace("(", f"({counted(_forgiven_names(run), 'name')} kept; ")


def _forgiven_names(run: Recording) -> int:
    events = (observed.event for observed in of_kinds(run.events, UnsyncedNames))
    return sum(event.count for event in events if isinstance(event, UnsyncedNames) and not event.is_undone)


def log_gaps(plan: Plan, run: Recording) -> dict[str, dict[str, bool]]:
    """A gap for each `when: node logs ...`. It is true if the step waited in vain, as after a typo in the line."""
    conditions = [step.when for step in plan.chaos if step.when and is_about_logs(step.when)]
    search = LogSearch(conditions)
    if conditions:
        for observed in of_kinds(run.events, Logged):
            if isinstance(observed.event, Logged) and 0 <= observed.time_ns <= run.duration_ns:
                search.add(observed.node, observed.event.line)
    met = search.met(run.topology)
    return {f"no line matched `{_escaped(condition)}`": {"": condition not in met} for condition in conditions}


def _escaped(text: str) -> str:
    """A clause is a format string, and a log line may have braces."""
    return text.replace("{", "{{").replace("}", "}}")
