"""The key `order` of a file: its errors, its steps as a plan has them, and steps as a file writes them."""

from collections.abc import Iterator
from typing import Any, get_args

import msgspec

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.unchanging import with_tuples
from splitbrain.chaos.tolerance import declares_any_timing
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.journal import WITH_MESSAGES
from splitbrain.cluster.order_steps import Action, OrderStep
from splitbrain.cluster.system_kinds import SystemKind
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.models import ExperimentFile, OrderStepFile
from splitbrain.experiments.define.spec.name_checks import functions_of
from splitbrain.experiments.define.spec.parts import (
    NamedWorkload,
    kind_in,
    pools_of,
    systems_of,
    topology_with_clients,
)
from splitbrain.experiments.define.spec.problem import Finding
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.text.near_words import did_you_mean

ACTIONS: tuple[Action, ...] = get_args(Action)
NEXT_CALL = "next"
FIRST_CLIENT = "c1"
OF_MESSAGES = {"from": True, "to": True, "nth": False}
FURTHER_KEYS = {
    "deliver": OF_MESSAGES,
    "drop": OF_MESSAGES,
    "timer": {"node": True},
    "cut": {"to": True},
    "heal": {"to": True},
    "request": {"to": True, "from": False, "key": False, "value": False},
}
"""Action -> the keys that go with it -> whether they are required."""


def check_order(file: ExperimentFile) -> Iterator[Finding]:
    """Errors in a file's order. The systems and workloads must be valid."""
    if file.order is None and file.order_after is not None:
        yield ("order_after",), "there is no `order` to follow; add it, or leave `order_after` out"
    if file.order is None or (topology := topology_with_clients(file)) is None:
        return
    if (reason := why_no_order(SIMULATOR, kind_in(file))) is not None:
        yield ("order",), reason
    if file.order_after is not None and file.record in WITH_MESSAGES:
        yield ("record",), "`order` changes recorded arrival times; leave record out, `splitbrain ui` shows messages"
    if file.order_after is None and file.cluster.model_dump()["transport"] == "tcp":
        yield (
            ("order",),
            ("an interleaving (`order`) decides when each message arrives, so it can't go with transport: tcp"),
        )
    for key in ("chaos", "crash_points", "warm_up") if file.order_after is None else ("crash_points",):
        if getattr(file, key):
            yield (key,), f"`order` lists every event of the run; leave out either {key} or `order`"
    ids, workloads = _ids(topology), _workloads_of_clients(file)
    for number, step in enumerate(file.order):
        errors = list(_step_errors(step, ids, topology.server_count))
        if not errors and step.request is not None:
            request = _planned(step, ids)
            errors += _request_errors(request, file, topology, workloads[request.sender - topology.server_count])
        yield from ((("order", number, *key), text) for key, text in errors)


def check_any_timing(file: ExperimentFile) -> Iterator[Finding]:
    """An error if `safe_with_any_timing` is declared for a system that depends on time. The systems must be valid."""
    for system in systems_of(file).values():
        by_class = file.safe_with_any_timing is None and declares_any_timing(system.kind)
        if (file.safe_with_any_timing or by_class) and (reason := system.tolerance().why_timing_matters()):
            if by_class:
                remedy = "remove one of the two declarations, or write safe_with_any_timing: false in this file"
                yield system.path[:-1], f"its class declares safe_with_any_timing, but {reason}; {remedy}"
            else:
                yield ("safe_with_any_timing",), f"{reason}, so it depends on time; leave safe_with_any_timing out"
            return


def check_order_fabric(file: ExperimentFile, fabric: str) -> Iterator[Finding]:
    """An error if a valid file's order can't be followed on this fabric."""
    if file.order is not None and (reason := why_no_order(fabric, kind_in(file))) is not None:
        yield ("order",), reason


def why_no_order(fabric: str, kind: SystemKind) -> str | None:
    """Why a run of this kind of system on this fabric can't follow an order; None if it can."""
    if (reason := kind.why_not("step", "an order", "this file")) is not None:
        return f"{reason}; leave `order` out, or choose a system in virtual time"
    if kind.has_containers:
        return (
            "an interleaving (`order`) names single messages, and real servers exchange packets; write faults under "
            "`chaos` instead"
        )
    if fabric != SIMULATOR:
        return (
            f"only the simulator can follow an interleaving, not {FABRIC_TABLE[fabric].title}; use --fabric {SIMULATOR}"
        )
    return None


def _request_errors(
    step: OrderStep, file: ExperimentFile, topology: Topology, workload: NamedWorkload
) -> Iterator[Finding]:
    service = topology.service_of(step.sender)
    if topology.service_of(step.node) != service:
        yield ("to",), f"{topology.name(step.sender)} calls only {service}; name one of its servers, or another client"
    system = systems_of(file).get(service)
    if system is None or not step.name:
        return
    is_program = issubclass(system.kind, ProcessActor)
    if step.name == "txn" and workload.kind.functions == ("txn",) and not is_program:
        yield ("request",), f"the workload draws its transactions; write request: {NEXT_CALL}"
        return
    functions = workload.kind.functions if is_program else functions_of(system)
    if functions and step.name not in functions:
        yield ("request",), f"there is no function {step.name!r}; {did_you_mean(step.name, (*functions, NEXT_CALL))}"


def _step_errors(step: OrderStepFile, ids: dict[str, NodeId], servers: int) -> Iterator[Finding]:
    given = {key: value for key, value in step.model_dump(exclude_none=True).items() if key != "nth" or value != 1}
    given = {key: value for key, value in given.items() if key != "key" or value}
    actions = [action for action in ACTIONS if action in given]
    if len(actions) != 1:
        yield (), f"name exactly one of {', '.join(ACTIONS)}"
        return
    action, further = actions[0], FURTHER_KEYS.get(actions[0], {})
    yield from (((key,), f"{key} does not go with {action}") for key in given if key not in (action, *further))
    yield from (((), f"{action} needs the key {key!r}") for key in further if further[key] and key not in given)
    for key in ("from", "to", "node", "crash", "start", "stall", "sync", "cut", "heal"):
        must_be_client = action == "request" and key == "from"
        must_be_server = (key in ACTIONS and not further) or (action == "request" and key == "to")
        if key in given and given[key] not in ids:
            yield (key,), f"there is no node {given[key]!r}; {did_you_mean(given[key], ids)}"
        elif key in given and (must_be_client or must_be_server) and (ids[given[key]] < servers) != must_be_server:
            yield (key,), f"name a {'server' if must_be_server else 'client node'} here"
    if action == "request" and given[action] in ("", NEXT_CALL):
        yield from (((key,), f"name a function to give a {key}") for key in ("key", "value") if key in given)
    try:
        msgspec.convert(step.value, Value)
    except msgspec.ValidationError:
        yield ("value",), "a value is a number, a string, or a list of values"


def order_of(file: ExperimentFile) -> tuple[OrderStep, ...] | None:
    """The steps of a valid file's order; None if it has none."""
    if file.order is None or (topology := topology_with_clients(file)) is None:
        return None
    ids = _ids(topology)
    return tuple(_planned(step, ids) for step in file.order)


def _planned(step: OrderStepFile, ids: dict[str, NodeId]) -> OrderStep:
    action = next(action for action in ACTIONS if getattr(step, action) is not None)
    word = getattr(step, action)
    match action:
        case "deliver" | "drop":
            return OrderStep(action, ids[step.to or ""], ids[step.from_ or ""], word, step.nth)
        case "timer":
            return OrderStep(action, ids[step.node or ""], name=word)
        case "request":
            server, client = ids[step.to or ""], ids[step.from_ or FIRST_CLIENT]
            function = "" if word == NEXT_CALL else word
            return OrderStep(action, server, client, function, key=step.key_, value=with_tuples(step.value))
        case "cut" | "heal":
            return OrderStep(action, ids[word], ids[step.to or ""])
        case "wait":
            return OrderStep(action, time_ns=word)
    return OrderStep(action, ids[word])


def written(step: OrderStep, topology: Topology) -> dict[str, Any]:
    """A step as a file writes it, without the keys that have their default."""
    name = topology.name
    match step.action:
        case "deliver" | "drop":
            link = {step.action: step.name, "from": name(step.sender), "to": name(step.node)}
            return link | ({"nth": step.nth} if step.nth > 1 else {})
        case "timer":
            return {"timer": step.name, "node": name(step.node)}
        case "request":
            call = {"request": step.name or NEXT_CALL, "key": step.key or None, "value": _with_lists(step.value)}
            client = None if name(step.sender) == FIRST_CLIENT else name(step.sender)
            keys = call | {"from": client, "to": name(step.node)}
            return {key: value for key, value in keys.items() if value is not None}
        case "cut" | "heal":
            return {step.action: name(step.node), "to": name(step.sender)}
        case "wait":
            return {"wait": duration_text(step.time_ns)}
    return {step.action: name(step.node)}


def _with_lists(value: Any) -> Any:
    return list(map(_with_lists, value)) if isinstance(value, tuple | list) else value


def _workloads_of_clients(file: ExperimentFile) -> list[NamedWorkload]:
    """The workload of each client node."""
    return [workload for workload, _ in pools_of(file)]


def _ids(topology: Topology) -> dict[str, NodeId]:
    return {topology.name(node): node for node in range(len(topology.regions))}
