"""Checks that each workload calls only functions that its service offers."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from splitbrain.actors.client import client_of
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.service import Service
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import declared_reads
from splitbrain.cluster.topology import ALONE
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.name_checks import KEY_VALUE_STORES, functions_of
from splitbrain.experiments.define.spec.parts import ChosenSystem, NamedWorkload, systems_of, workloads_of
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.real_checks import is_real
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.text.near_words import did_you_mean

THERE_ARE = f"there are {', '.join(WORKLOADS)}, and use: path/to/file.py:ClassName"
SET_STORES = (*KEY_VALUE_STORES, "dynamo", "log-shipping")


def check_workloads(file: ExperimentFile) -> Iterator[Finding]:
    """Check that there is a workload, that names are unique, and that each mix uses only its workload's functions."""
    workloads = workloads_of(file)
    given = Counter(workload.path[:2] for workload in workloads)
    if isinstance(file.workload, list):
        for index in range(len(file.workload)):
            if given["workload", index] != 1:
                yield ("workload", index), f"name exactly one workload; {THERE_ARE}"
    if not workloads and not file.services:  # a service may call others without any client
        yield ("workload",), f"name a workload; {THERE_ARE}"
    names = Counter(workload.called for workload in workloads)
    for workload in workloads:
        if names[workload.called] > 1:
            yield workload.path, f"two workloads are called {workload.called}; give each a name of its own: name: ..."
        functions = workload.kind.functions
        if functions:
            for function in mix_of(workload):
                if function not in functions:
                    message = f"{workload.name} has no function {function!r}; {did_you_mean(function, functions)}"
                    yield (*workload.path, "mix", function), message
        yield from _unknown_reads(workload)


def _unknown_reads(workload: NamedWorkload) -> Iterator[Finding]:
    """A subclass may drop functions, so a class's `read_only_functions` are compared with its own `functions`."""
    key, settings = "read_only_functions", workload.settings
    owner = next(base for base in workload.kind.__mro__ if key in vars(base))
    functions, path = getattr(owner, "functions", ()), workload.path
    if key in workload.kind.__struct_fields__:
        functions, path = workload.kind.functions or tuple(mix_of(workload)), (*path, key)
    if not functions:
        return
    for function in declared_reads(settings):
        if function not in (*functions, "read"):
            yield path, f"{workload.name} has no function {function!r} for {key}; {did_you_mean(function, functions)}"


def check_called(file: ExperimentFile) -> Iterator[Finding]:
    """Check that each workload's service exists and has the functions that the workload calls."""
    systems = systems_of(file)
    for workload in workloads_of(file):
        name = workload.service or next(iter(systems), ALONE)
        if name in systems:
            yield from _understood(name, systems[name], workload)
        else:
            yield (*workload.path[:-1], "service"), f"there is no service {name!r}; {did_you_mean(name, systems)}"


def mix_of(workload: NamedWorkload) -> dict[str, Any]:
    """Function -> its share, of a workload that has a mix."""
    return getattr(workload.settings, "mix", None) or {}


def _understood(service: str, system: ChosenSystem, workload: NamedWorkload) -> Iterator[Finding]:
    if issubclass(system.kind, ProcessActor) or issubclass(workload.kind, ProgramWorkload):
        return  # see `check_programs`
    client = client_of(system.kind)
    if issubclass(workload.kind, SettlingWorkload):
        # Lazy: it imports much of Dynamo.
        from splitbrain.actors.protocols.dynamo.client import ContextClient, ContextWorkload

        if issubclass(workload.kind, ContextWorkload) and not issubclass(client, ContextClient):
            able = ", ".join(name for name, kind in SYSTEMS.items() if issubclass(client_of(kind), ContextClient))
            yield workload.path, f"{workload.name} is for stores that give contexts: {able}"
            return
    offered = functions_of(system) or ()
    called = [function for function, share in mix_of(workload).items() if share] or workload.kind.functions
    if (not offered or system.name in KEY_VALUE_STORES) and "txn" in called and not is_real(system):
        compatible = (None, workload.kind.model)  # under other models a transaction means something else
        running = {name: kind for name, kind in SYSTEMS.items() if "txn" in getattr(kind, "functions", ())}
        able = ", ".join(name for name, kind in running.items() if kind.calls_model in compatible)
        yield workload.path, f"{workload.name} is for stores that run transactions: {able}"
        return
    if system.name in SET_STORES and "add" in called and workload.kind.model != "linearizable-set":
        remedy = "use the workload set, or one whose model is linearizable-set"
        yield workload.path, f"{system.name} has `add` only for sets; {remedy}"
    if offered:
        yield from _not_offered(service, system, workload, called=called, offered=offered)


def _not_offered(
    service: str, system: ChosenSystem, workload: NamedWorkload, *, called: Sequence[str], offered: Collection[str]
) -> Iterator[Finding]:
    """An error for each function that a workload calls and its system lacks."""
    is_service = issubclass(system.kind, Service)
    for function in called:
        is_misspelt = workload.kind.functions and function not in workload.kind.functions  # see `check_workloads`
        if function not in offered and not is_misspelt:
            owner = service if is_service or system.path[2:] == ("server",) else short_name(system.name)
            message = f"{owner} has no function {function!r}; it has {', '.join(offered)}"
            if own := is_real(system) and getattr(system.settings, "client", None):
                addition = f"it to {short_name(own)}.functions" if isinstance(own, str) else "its request to `client`"
                message += f"; change the workload, or add {addition}"
            elif system.name in SET_STORES and set(called).isdisjoint(offered):
                message += "; use the workload register or set"
            yield workload.path, message
