"""Checks of a file whose nodes are programs, or whose workloads are for programs."""

from collections.abc import Iterator

from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import placed, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.program_command import why_not_executable
from splitbrain.experiments.measure.workloads import WORKLOADS


def check_programs(file: ExperimentFile) -> Iterator[Finding]:
    """All errors that only a file with programs or their workloads can have."""
    programs = [system for system in systems_of(file).values() if issubclass(system.kind, ProcessActor)]
    called: set[str] = set()
    for workload in workloads_of(file):
        is_for_programs = issubclass(workload.kind, ProgramWorkload)
        if is_for_programs and not programs:
            yield workload.path, f"{workload.name} is for programs: system: {{program: {{command: ./node}}}}"
        elif programs and not is_for_programs:
            able = ", ".join(name for name, kind in WORKLOADS.items() if issubclass(kind, ProgramWorkload))
            yield workload.path, f"a program can't run {workload.name}; the workloads for programs are {able}"
        elif programs and workload.settings.retry.attempts > 1:
            yield (*workload.path, "retry"), "a program would apply a repeated request twice; leave retry out"
        elif programs and (shared := sorted(called.intersection(workload.kind.functions))):
            why = "a program can't distinguish them, so each would see the other's values"
            yield workload.path, f"two workloads call {shared[0]}, and {why}; use only one"
        called.update(workload.kind.functions)
    for program in programs:
        if file.services is not None:
            yield program.path, "a program can't be a service, since it calls only its own nodes; use `system:`"
        elif not program.settings.problems():
            command, env = (getattr(program.settings, name) for name in ("command", "env"))
            if (reason := why_not_executable(command, env.get("PATH"))) is not None:
                yield (*program.path, "command"), reason
    if programs and file.record == "inputs":
        yield ("record",), "programs can't be replayed from their inputs; use record: messages"
    if programs and file.crash_points:
        yield ("crash_points",), "a program has no emulated disk, so there is no write to crash at"


def odd_clients(file: ExperimentFile) -> Iterator[tuple[Path, str]]:
    """A warning for each workload of a program that has fewer clients than there are servers."""
    for workload in workloads_of(file):
        if issubclass(workload.kind, ProgramWorkload) and not workload.is_sized:
            servers = sum(map(len, placed(file).values()))
            if (clients := workload.settings.clients) < servers:
                yield (*workload.path, "clients"), f"{few_clients(clients, servers)}; use {servers} or more"


def few_clients(clients: int, servers: int) -> str:
    """What follows from fewer clients than servers."""
    return f"each client stays with one server, so operations go to only {clients} of the {servers} servers"
