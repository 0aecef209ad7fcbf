"""Checks that real servers and programs start, and end only when a fault kills them."""

import signal
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import chain

from splitbrain.actors.programs.lines import ProgramFailed, ProgramReady
from splitbrain.actors.real.events import ProcessExited, ServerNotReady, StopAllowed
from splitbrain.cluster.journal import CalmReached, NodeStarted, RestartAwaited
from splitbrain.cluster.processes.logs import crash_cause
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.internal.echoes import missing_echoes
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.outside_writes import unreached_files
from splitbrain.experiments.measure.recording.restarted_exits import restarted_exits
from splitbrain.experiments.measure.recording.shell_runs import excused_failures
from splitbrain.experiments.text.printable import printable

KEEP_RUNNING = "servers keep running"  # the one value of its violation is the cause of the crash
COMMAND_CHARACTERS = 40
FOREGROUND = " If it runs as a daemon or in the background, configure it to stay in the foreground."
LATE_STOP = " If a `command` has stopped or removed it, raise that fault's `stop_within`."


def servers_up(run: Recording) -> Verdict:
    """Every real server becomes ready, and none of its commands exits unless a fault kills it.

    This check is always on for real servers and programs. A server must be ready within `ready_within` before the run,
    and within `restart_within` after a restart, not counting time with faults. Programs must also follow the protocol,
    and cause no message storm.

    Corner cases:

    After a restart it must be ready at the run's end, or else within `restart_within` of the restart or of the time at
    which the recovery phase began, whichever is later. The run waits that long, and a server without `restart` must not
    exit meanwhile. The recovery phase begins once the last fault has ended and no step starts a server any more; a
    rollout counts only by its starts. Exempt are removed servers, those with files that `bit_rot` has damaged, and
    those that a `command` may have stopped.

    A server with `restart` may exit, but further restarts give it no more time to become ready. It also fails the check
    if it was restarted in the recovery phase and exited again with a status other than 0. It still passes if a later
    start ends with status 0, or becomes ready and lasts twice as long as any that failed.

    Under the workload `echo`, programs must respond to each request that no fault has affected.

    Returns: invalid with the server and the end of its log; unknown for an emulated system, if the run ends
        before a program has answered `init`, and if `power_loss` or `wipe` hits a server that wrote outside its folder.
    """
    if run.system_events is not None and not SERVERS_UP.is_told(run.system_events):
        return Verdict(valid="unknown", checked=0, reason="the system has no real servers")
    violations = first_in_reason(_violations(run))
    starts = sum(start.node in run.topology.servers for start in of_kinds(run.events, NodeStarted))
    if not violations and (doubt := next(chain(_doubts_of_programs(run), unreached_files(run)), None)):
        return Verdict(valid="unknown", checked=starts, reason=doubt)
    reason = violations[0].text if violations else ""
    return Verdict(valid=not violations, checked=starts, reason=reason, violations=violations)


def cause_in(violations: Sequence[Violation]) -> str:
    """The cause of the crash that a verdict of this check reports; "" if it reports none."""
    return "".join(violations[0].values) if violations and violations[0].property == KEEP_RUNNING else ""


def _violations(run: Recording) -> Iterator[Violation]:
    yield from _program_failures(run, is_proven=True)
    yield from missing_echoes(run)
    whole = run.whole or run
    has_begun = any(start.node in whole.topology.clients for start in of_kinds(whole.events, NodeStarted))
    excused, allowances = excused_failures(run), list(of_kinds(run.events, StopAllowed))
    awaited_ns = {seen.node: seen.time_ns for seen in of_kinds(run.events, RestartAwaited)}
    calm_ns, healed_ns = _calm_since_ns(run), _last_heal_ns(run)
    for server in restarted_exits(run).values():
        # Before the run, repeated exits fail a server with any status.
        has_failed_start = not has_begun and not server.is_ready and server.restart_ns is not None
        keeps_exiting = has_failed_start or server.keeps_exiting(calm_ns, run.end_ns)
        excused += (seen for seen in server.exits if not (keeps_exiting and seen == server.exits[-1]))
    for observed in of_kinds(run.events, ProcessExited, ServerNotReady):
        if observed in excused:
            continue
        name, event = run.topology.name(observed.node), observed.event
        if isinstance(event, ProcessExited):
            when = f"at {observed.time_ns / 1e9:.1f} s" if has_begun else "before the run"
            if observed.time_ns == awaited_ns.get(observed.node):
                when = "during the wait for restarts"
            broken, text = KEEP_RUNNING, _exit_text(event, when)
        elif isinstance(event, ServerNotReady) and (
            not event.is_restart or observed.node in awaited_ns or observed.time_ns - healed_ns >= event.limit_ns
        ):
            broken, text = "servers become ready", _not_ready_text(event)
        else:
            continue
        if any(one.node == observed.node and one.time_ns < observed.time_ns for one in allowances):
            text += LATE_STOP
        log = _output_text(name, event)
        causes = (printable(crash_cause(event.log, event.status)),) if isinstance(event, ProcessExited) else ()
        text = printable(f"{name} {text} {log}")
        yield Violation(property=broken, text=text, values=causes, nodes=(name,), time_ns=observed.time_ns)


def _output_text(name: str, event: ProcessExited | ServerNotReady) -> str:
    """An event has only the output since the server's last start. In a crash loop, the cause is further up."""
    if event.log:
        return f"logs/{name}.log ends with:\n{event.log}"
    if isinstance(event, ServerNotReady) and event.is_restart:
        return f"It has written no output since its last start; logs/{name}.log has any from before."
    return "It has written no output."


def _calm_since_ns(run: Recording) -> int:
    """The run's `Director.calm_since_ns`. In a record that lacks it, a whole rollout counts as a fault."""
    recorded = (seen.event for seen in of_kinds(run.events, CalmReached))
    return next((event.since_ns for event in recorded if isinstance(event, CalmReached)), _last_heal_ns(run))


def _last_heal_ns(run: Recording) -> int:
    return max((run.fault_end_ns(fault) for fault in run.faults if not fault.traits.is_momentary), default=0)


def _program_failures(run: Recording, *, is_proven: bool) -> Iterator[Violation]:
    for observed in of_kinds(run.events, ProgramFailed):
        if isinstance(event := observed.event, ProgramFailed) and event.is_proven == is_proven:
            name = run.topology.name(event.server)
            log = f" Its standard error ends with:\n{event.last_errors}" if event.last_errors else ""
            text = printable(f"at {observed.time_ns / 1e9:.3f} s, {name} {event.what}.{log}")
            yield Violation(property="programs follow the protocol", text=text, nodes=(name,), time_ns=observed.time_ns)


def _doubts_of_programs(run: Recording) -> Iterator[str]:
    """What has kept programs from being tested, though it may happen to a correct one."""
    yield from (stopped.text for stopped in _program_failures(run, is_proven=False))
    if ProgramReady in (run.system_events or ()):
        ready = {observed.node for observed in of_kinds(run.events, ProgramReady)}
        if silent := [server for server in run.topology.servers if server not in ready]:
            yield (
                f"{run.topology.name(silent[0])} had not finished its handshake when the run ended. It must print its "
                "response to init, and flush its output; a program that starts slowly needs a longer run"
            )


def _exit_text(event: ProcessExited, when: str) -> str:
    command = " ".join(event.command.split())
    command = command if len(command) <= COMMAND_CHARACTERS else f"{command[:COMMAND_CHARACTERS]}..."
    how = f"exited with status {event.status}"
    with suppress(ValueError):
        how = f"was killed by {signal.Signals(-event.status).name}"
    return f"ended {when}: `{command}` {how}.{'' if event.status else FOREGROUND}"


def _not_ready_text(event: ServerNotReady) -> str:
    limit = f"{event.limit_ns / 1e9:g} s"
    when = f"after its restart and {limit} without faults (restart_within)" if event.is_restart else None
    probe = f" Its probe raised {event.probe_error}." if event.probe_error else ""
    if event.bootstrap_error:
        return f"was not ready: `bootstrap` {event.bootstrap_error.removesuffix('.')}.{probe}"
    return f"was not ready {when or f'within {limit} (ready_within)'}.{probe}"


SERVERS_UP = Checker(
    "servers-up", servers_up, servers_up, events=(ProcessExited, ProgramFailed), bytes_an_operation=0, any_order=True
)
