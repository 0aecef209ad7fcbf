"""Errors and warnings about the final phase of a file."""

from collections.abc import Iterator
from itertools import islice

from splitbrain.actors.workload import Call
from splitbrain.cluster.user_class import user_frame
from splitbrain.experiments.define.spec.final_phase import asks_for_final, has_final
from splitbrain.experiments.define.spec.limits import MAX_FINAL_READS
from splitbrain.experiments.define.spec.models import ExperimentFile, FinalFile
from splitbrain.experiments.define.spec.name_checks import functions_of
from splitbrain.experiments.define.spec.parts import NamedWorkload, placed, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.systems import short_name


def check_final(file: ExperimentFile) -> Iterator[Finding]:
    """Errors in the final phase's times and in the workloads' final calls. The systems must be valid."""
    if not has_final(file):
        return
    final = file.final or FinalFile()
    for key, time_ns in (("wait", final.wait), ("timeout", final.timeout)):
        if time_ns is not None and time_ns <= 0:
            yield ("final", key), "it must be above 0s"
    for workload in workloads_of(file):
        if not workload.settings.problems():
            yield from ((workload.path, message) for message in _wrong_calls(file, workload))


def _wrong_calls(file: ExperimentFile, workload: NamedWorkload) -> Iterator[str]:
    systems, name = systems_of(file), short_name(workload.name)
    service = workload.service or next(iter(systems))
    if service not in systems:
        return  # reported elsewhere
    servers = len(placed(file)[service])
    most = MAX_FINAL_READS // max(1, servers)
    try:
        calls = list(islice(workload.settings.final_calls(), most + 1))
    except Exception as error:
        frame = user_frame(error)
        where = f" ({frame.filename}:{frame.lineno})" if frame else ""
        yield f"{name}.final_calls must return calls, but fails with {type(error).__name__}: {error}{where}"
        return
    if wrong := [call for call in calls if not isinstance(call, Call) or not isinstance(call.key, str)]:
        yield f"{name}.final_calls gives {wrong[0]!r}; give Call(function, key, value), with a string as the key"
    elif len(calls) > most:
        made = f"{name} has more than {most:,} final calls, each for {servers:,} servers"
        yield f"{made}; the limit is {MAX_FINAL_READS:,} final reads, so use fewer keys"
    elif offered := functions_of(systems[service]):
        for function in dict.fromkeys(call.function for call in calls if call.function not in offered):
            yield f"the final calls of {name} use {function!r}, which the system lacks; it has {', '.join(offered)}"


def odd_final(file: ExperimentFile) -> Iterator[Finding]:
    """The warnings for a valid file."""
    if not asks_for_final(file):  # a phase that a check of isolation adds is only for its own workload
        return
    for workload in workloads_of(file):
        if not any(islice(workload.settings.final_calls(), 1)):
            yield (
                workload.path,
                f"{short_name(workload.name)} has no final calls, so none of its keys gets a final read",
            )
