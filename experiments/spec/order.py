"""The key `order` of a file: its errors, its steps as a plan has them, and steps as a file writes them."""

from collections.abc import Iterator
from typing import Any, get_args

import msgspec

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.unchanging import with_tuples
from splitbrain.cluster.order_steps import Action, OrderStep
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.near_words import did_you_mean
from splitbrain.experiments.spec.models import ExperimentFile, OrderStepFile
from splitbrain.experiments.spec.parts import regions_of, systems_of, topology_of, workloads_of
from splitbrain.experiments.spec.problem import Finding
from splitbrain.experiments.spec.real_checks import is_real
from splitbrain.experiments.spec.setting_text import duration_text

ACTIONS: tuple[Action, ...] = get_args(Action)
NEXT_CALL = "next"
FIRST_CLIENT = "c1"
OF_MESSAGES = {"from": True, "to": True, "nth": False}
FURTHER_KEYS = {
    "deliver": OF_MESSAGES,
    "drop": OF_MESSAGES,
    "timer": {"node": True},
    "request": {"to": True, "from": False, "key": False, "value": False},
}
"""Action -> the keys that go with it -> whether they are required."""


def check_order(file: ExperimentFile) -> Iterator[Finding]:
    """Errors in a file's order. The systems and workloads must be valid."""
    if file.order is None or (ids := _ids(file)) is None:
        return
    if any(map(is_real, systems_of(file).values())):
        yield ("order",), "only the simulator can follow an order, and these servers are real"
    if file.cluster.model_dump()["transport"] == "tcp":
        yield ("order",), "an order decides when each message arrives, so it can't go with transport: tcp"
    for key in ("chaos", "crash_points", "warm_up"):
        if getattr(file, key):
            yield (key,), f"an order has all steps of its run; leave {key} out, or order"
    for number, step in enumerate(file.order):
        yield from ((("order", number, *key), text) for key, text in _step_errors(step, ids, len(regions_of(file))))


def _step_errors(step: OrderStepFile, ids: dict[str, NodeId], servers: int) -> Iterator[tuple[tuple[str, ...], str]]:
    given = {key: value for key, value in step.model_dump(exclude_none=True).items() if key != "nth" or value != 1}
    given = {key: value for key, value in given.items() if key != "key" or value}
    actions = [action for action in ACTIONS if action in given]
    if len(actions) != 1:
        yield (), f"name exactly one of {', '.join(ACTIONS)}"
        return
    action, further = actions[0], FURTHER_KEYS.get(actions[0], {})
    yield from (((key,), f"{key} does not go with {action}") for key in given if key not in (action, *further))
    yield from (((), f"{action} needs the key {key!r}") for key in further if further[key] and key not in given)
    for key in ("from", "to", "node", "crash", "start", "stall", "sync"):
        must_be_client = action == "request" and key == "from"
        must_be_server = key in ACTIONS or (action == "request" and key == "to")
        if key in given and given[key] not in ids:
            yield (key,), f"there is no node {given[key]!r}; {did_you_mean(given[key], ids)}"
        elif key in given and (must_be_client or must_be_server) and (ids[given[key]] < servers) != must_be_server:
            yield (key,), f"name a {'server' if must_be_server else 'client node'} here"
    try:
        msgspec.convert(step.value, Value)
    except msgspec.ValidationError:
        yield ("value",), "a value is a number, a text, or a list of values"


def order_of(file: ExperimentFile) -> tuple[OrderStep, ...] | None:
    """The steps of a valid file's order; None if it has none."""
    if file.order is None or (ids := _ids(file)) is None:
        return None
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
        case "wait":
            return {"wait": duration_text(step.time_ns)}
    return {step.action: name(step.node)}


def _with_lists(value: Any) -> Any:
    return list(map(_with_lists, value)) if isinstance(value, tuple | list) else value


def _ids(file: ExperimentFile) -> dict[str, NodeId] | None:
    """The id of each server and client node, by its name; None if the servers' placement is invalid."""
    if (topology := topology_of(file)) is None:
        return None
    regions = len(set(regions_of(file)))
    clients = sum(min(regions, workload.settings.clients) for workload in workloads_of(file))
    return {topology.name(node): node for node in range(topology.server_count + clients)}
