"""Describes the effects of a run's faults for its summary."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

from splitbrain.actors.errors import PASSED_ON, SERVICE_ERROR_KINDS, meaning_of
from splitbrain.actors.flow import failure
from splitbrain.actors.real.events import (
    FailedBlocksLost,
    PowerLost,
    ProcessExited,
    ServerNotReady,
    ShellStarted,
    UnsyncedNames,
)
from splitbrain.actors.service_engine import FlowFailed
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.measure.metrics import Recovery, recoveries
from splitbrain.experiments.measure.metrics.phases import labelled_faults
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.error_replies import FailedCall, errors_replied, uncaught
from splitbrain.experiments.measure.recording.fault_hits import Hit, hits
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.span import measured
from splitbrain.experiments.results.overview.formatting import seconds
from splitbrain.experiments.results.overview.users import users_of
from splitbrain.experiments.results.store.summary import (
    NEVER_SENT,
    OTHER_ERRORS,
    CommandRecord,
    Effects,
    FaultEffect,
    StepRecord,
    notes_on,
)
from splitbrain.experiments.run.drain_remarks import drain_remarks
from splitbrain.experiments.run.timeline import timeline_of
from splitbrain.experiments.text.plurals import counted

KEPT = 20  # maximum number of faults, and of remarks of each kind
FLOWS_KEPT = 10
ERRORS_KEPT = 3


def effects_of(plan: Plan, recording: Recording) -> Effects:
    """The effect of each fault, and what became of each step."""
    of_shells = tuple(_of_shells(recording))
    whole, recording = recording, before_final_wait(recording)
    reasons = _reasons(recording)
    hit, recovered = list(hits(recording)), recoveries(recording, SharedCounts(recording))
    patience = _recovery_note(plan, recovered, hit)
    steps = _steps(plan, whole, hit)
    of_faults = (*filter(None, [patience]), *notes_on(steps)[:KEPT])
    of_faults += tuple(islice(drain_remarks(recording), KEPT))
    rows = zip(recording.faults[:KEPT], recovered, hit, strict=False)
    labels = {fault.number: label for label, fault in labelled_faults(recording.faults).items()}
    return Effects(
        injected=len(recording.faults),
        faults=tuple(
            FaultEffect(
                fault=fault.fault,
                detail=fault.detail,
                injected_ns=fault.injected_ns,
                healed_ns=fault.healed_ns,
                recovery_ns=recovery.recovery_ns,
                open=recovery.open,
                asked=recovery.asked,
                messages=each.messages,
                operations=each.operations,
                label=labels.get(fault.number, ""),
            )
            for fault, recovery, each in rows
        ),
        remarks=(
            *of_faults,
            *of_shells,
            *_of_disks(plan, recording),
            *_uncaught(plan, recording),
            *_failed_flows(recording),
        ),
        errors=_most_common(errors_replied(recording), ERRORS_KEPT),
        timeline=timeline_of(recording, hit),
        users=users_of(table_of(recording)),
        reasons=_most_common(reasons, KEPT),
        refused=sum(count for error, count in reasons.items() if _is_refusal(error)),
        missed=sum(each.nothing for each in hit),
        recovery_note=patience,
        steps=steps,
        commands=_commands(plan, whole),
    )


def _recovery_note(plan: Plan, recovered: Sequence[Recovery], hits: Sequence[Hit]) -> str:
    if not hits:
        return ""
    from splitbrain.experiments.results.overview.caveats import of_recoveries  # lazy: only for runs with faults

    return of_recoveries(workloads_of(plan), recovered, hits)


def _steps(plan: Plan, recording: Recording, hits: Sequence[Hit]) -> tuple[StepRecord, ...]:
    if not plan.chaos:
        return ()
    from splitbrain.experiments.results.judge.step_records import step_records  # lazy: only for runs with faults

    return step_records(plan, recording, hits)


def _commands(plan: Plan, recording: Recording) -> tuple[CommandRecord, ...]:
    if not plan.chaos:
        return ()
    from splitbrain.experiments.results.overview.command_records import command_records  # lazy: as above

    return command_records(plan, recording)


def _reasons(run: Recording) -> Counter[str]:
    """The errors of the requests that were due in the measured time."""
    begin_ns, end_ns = measured(run)
    if isinstance(run.history, LongHistory):
        query = "SELECT error, count(*) FROM history WHERE intended_ns >= ? AND intended_ns < ? GROUP BY 1"
        counts = Counter(dict(run.history.ask(query, begin_ns, end_ns)))
    else:
        counts = Counter(one.error for one in run.history if one.error and begin_ns <= one.intended_ns < end_ns)
    counts[NEVER_SENT] = sum(begin_ns <= one.intended_ns < end_ns for one in run.abandoned)
    return Counter({error: counts[error] for error in sorted(filter(None, +counts))})


def _is_refusal(error: str) -> bool:
    return meaning_of(error) == SERVICE_ERROR_KINDS["refused"] and error not in PASSED_ON


def _most_common(errors: Counter[str], kept: int) -> dict[str, int]:
    """Counts of the most common errors; all others are summed up in one entry."""
    first = dict(errors.most_common(kept))
    rest = errors.total() - sum(first.values())
    return first | ({OTHER_ERRORS: rest} if rest else {})


def _uncaught(plan: Plan, recording: Recording) -> Iterator[str]:
    """A line on each function that answered `call-failed`."""
    class_names = {part.name: part.system.name.rpartition(":")[2] for part in plan.parts if ":" in part.system.name}
    counts = uncaught(recording)
    for (service, function, calls), count in counts.most_common(ERRORS_KEPT):
        name = f"{class_names[service]}.on_{function}" if service in class_names else f"{function} of {service}"
        errors = " or ".join(map(_raised, calls[:ERRORS_KEPT])) + (" or another" if calls[ERRORS_KEPT:] else "")
        yield f"{name} did not catch {errors or 'a failed call'}, {_times(count)}, and responded with call-failed"
    if rest := sum(count for _, count in counts.most_common()[ERRORS_KEPT:]):
        yield f"other failed calls were not caught {_times(rest)}"


def _raised(call: FailedCall) -> str:
    """The exception as the function's code sees it."""
    raised = failure(call.error, None)
    return f"{type(raised).__name__}({raised.error!r}) from {call.service}.{call.function}"


def _times(count: int) -> str:
    return "once" if count == 1 else f"{count:,} times"


def _of_disks(plan: Plan, recording: Recording) -> Iterator[str]:
    """What the faults that stopped real servers did to their unsynced writes."""
    if not has_real_servers(plan):
        return
    from splitbrain.experiments.measure.recording.outside_writes import (  # lazy: for servers
        outside_remarks,
        outside_writes,
    )

    outside = outside_writes(recording)
    yield from islice(outside_remarks(recording, has_failed_image=_has_failed_image(plan, recording)), KEPT)
    built_in = {fault.fault for fault in recording.faults if fault.fault in FAULTS} - {"power_loss"}
    if crashes := sorted(name for name in built_in if "restart" in (FAULTS[name].effects or ())):
        yield f"{' and '.join(crashes)} kept the servers' unsynced writes; to lose them, use power_loss"
    yield from islice(_losses(recording, outside), KEPT)


def _has_failed_image(plan: Plan, recording: Recording) -> bool:
    """Whether the run never began, and a server from an image has exited."""
    exited = {recording.topology.service_of(seen.node) for seen in of_kinds(recording.events, ProcessExited)}
    if not any(part.name in exited and part.system.settings.get("image") for part in plan.parts):
        return False
    from splitbrain.experiments.results.judge.failed_starts import failed_start  # lazy: for servers

    return bool(failed_start(recording))


def _losses(recording: Recording, outside: Mapping[int, str]) -> Iterator[str]:
    """A line on each loss of power, and on each restart that lost blocks."""
    from splitbrain.experiments.measure.recording.power_cuts import power_cut_ns  # lazy: for servers

    lost: dict[str, list[str]] = {}  # by server, from the events before its `PowerLost`
    forgiven: dict[str, str] = {}
    for observed in of_kinds(recording.events, FailedBlocksLost, UnsyncedNames, PowerLost):
        event, server, time = observed.event, recording.topology.name(observed.node), seconds(observed.time_ns)
        if isinstance(event, FailedBlocksLost):
            blocks = f"{event.lost_bytes:,} bytes of {event.files} whose sync had failed"
            if event.is_restart:
                yield f"restart at {time}: {server} lost {blocks}"
            else:
                lost[server] = [blocks]
        elif isinstance(event, UnsyncedNames):
            names = f"{counted(event.count, 'unsynced name')} ({event.names})"
            if event.is_undone:
                lost.setdefault(server, []).append(names)
            else:
                forgiven[server] = f"; forgiven without `dirsync: false`: {names}"
        elif isinstance(event, PowerLost):
            unsynced = [f"{event.lost_bytes:,} unsynced bytes of {event.files}"] if event.files else []
            losses = ", and ".join(unsynced + lost.pop(server, [])) or "nothing in its folder"
            kept = f", and kept all of {event.kept}" if event.kept else ""
            kept += f"; the fault did not reach {outside[observed.node]}" if observed.node in outside else ""
            time = seconds(power_cut_ns(recording, observed.node, observed.time_ns))
            yield f"power_loss at {time}: {server} lost {losses}{kept}{forgiven.pop(server, '')}"


def _of_shells(recording: Recording) -> Iterator[str]:
    """The outcomes of commands and of damage to files, and the servers that these excuse from being ready."""
    if not any(of_kinds(recording.events, ShellStarted)):
        return
    from splitbrain.experiments.measure.recording.shell_runs import (  # lazy: few runs have any
        excused_failures,
        shell_runs,
    )

    yield from (command.text for command in shell_runs(recording)[:KEPT])
    for seen in [seen for seen in excused_failures(recording) if isinstance(seen.event, ServerNotReady)][:KEPT]:
        name = recording.topology.name(seen.node)
        yield f"{name} was not ready at {seconds(seen.time_ns)}, which command or bit_rot allows; see logs/{name}.log"


def _failed_flows(recording: Recording) -> Iterator[str]:
    """A line on each kind of flow that failed without being awaited, as happens to background loops."""
    counts: Counter[tuple[str, str, str]] = Counter()
    for observed in of_kinds(recording.events, FlowFailed):
        if isinstance(observed.event, FlowFailed):
            counts[recording.topology.service_of(observed.node), observed.event.flow, observed.event.error] += 1
    for (service, flow, error), count in counts.most_common(FLOWS_KEPT):
        yield f"spawned in {service}, failed, and nobody awaited it: {flow}, {_times(count)}: {error}"
    if len(counts) > FLOWS_KEPT:
        yield f"and {len(counts) - FLOWS_KEPT} more kinds of flows failed so"
