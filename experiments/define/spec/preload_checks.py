"""Errors and warnings about the setting `preload` of a file's workloads."""

from collections.abc import Iterator

from splitbrain.actors.workload import preload_of
from splitbrain.experiments.define.spec.limits import MAX_FINAL_READS
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.name_checks import functions_of
from splitbrain.experiments.define.spec.parts import NamedWorkload, placed, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.define.spec.workload_checks import mix_of


def check_preload(file: ExperimentFile) -> Iterator[Finding]:
    """Check that there is time to write the keys, and that the system can write and read them. It must be valid."""
    for workload in _preloading(file):
        if not file.warm_up and not _begins_with_order(file):
            remedy = "add `warm_up: 5s` to the file, and begin the faults after it"
            yield (*workload.path, "preload"), f"these keys are written during the warm-up, and there is none; {remedy}"
        yield from (((*workload.path, "preload"), message) for message in _misfits(file, workload))


def odd_preload(file: ExperimentFile) -> Iterator[Finding]:
    """The warnings for a valid file."""
    if _begins_with_order(file):
        for workload in _preloading(file):
            yield (*workload.path, "preload"), "this has no effect, since `order` lists all requests of the run"
    else:
        yield from _deletes_of_nothing(file)


def _deletes_of_nothing(file: ExperimentFile) -> Iterator[Finding]:
    """Find deletes in a keyspace whose only data is preloaded. They go to the other keys, which stay empty."""
    for workload in _preloading(file):
        called: set[str] = set()
        for other in workloads_of(file):
            if other.effective_keyspace == workload.effective_keyspace:
                called.update([function for function, share in mix_of(other).items() if share] or other.kind.functions)
        functions = workload.kind._preload_functions
        if functions is not None and "delete" in called and functions.write not in called:
            problem = "no delete goes to a preloaded key, and nothing writes the other keys"
            remedy = "to delete old data, write it with `phases` in another workload of the same `keyspace`"
            yield (*workload.path, "preload"), f"{problem}; {remedy}"


def _preloading(file: ExperimentFile) -> list[NamedWorkload]:
    return [workload for workload in workloads_of(file) if preload_of(workload.settings) > 0]


def _begins_with_order(file: ExperimentFile) -> bool:
    return file.order is not None and file.order_after is None


def _misfits(file: ExperimentFile, workload: NamedWorkload) -> Iterator[str]:
    systems = systems_of(file)
    service = workload.service or next(iter(systems))
    if service not in systems:
        return  # reported elsewhere
    offered = functions_of(systems[service])
    for function in workload.kind._preload_functions or ():
        if offered and function not in offered:
            lack = f"this needs the function {function!r}, which {short_name(systems[service].name)} lacks"
            yield f"{lack}; add that, or use a workload with the functions that it has: {', '.join(offered)}"
    servers = max(1, len(placed(file)[service]))
    if preload_of(workload.settings) * servers > MAX_FINAL_READS:
        limit = f"the limit is {MAX_FINAL_READS:,} final reads, so write {MAX_FINAL_READS // servers:,} or less"
        yield f"each key gets a final read at each of {servers:,} servers; {limit}"
