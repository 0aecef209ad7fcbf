"""What is explored: one configuration of a file, with bounds that fit its systems' fault model."""

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from splitbrain.actors.client import ClientSettings
from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS
from splitbrain.actors.workload import Call, draw_call
from splitbrain.chaos.fault import Effect
from splitbrain.cluster.fabric import SharedState
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.interrupts import watched
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.command_line import check_values
from splitbrain.experiments.define.spec.final_phase import final_of
from splitbrain.experiments.define.spec.load import Spec, read_extended, spec_of, with_overrides
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.order import order_of
from splitbrain.experiments.define.spec.overrides import without
from splitbrain.experiments.define.spec.own_invariants import checks_on_simulator
from splitbrain.experiments.define.spec.parts import kind_in
from splitbrain.experiments.define.spec.points import combinations, variant_names
from splitbrain.experiments.define.spec.products import pasted
from splitbrain.experiments.define.spec.systems import CheckedTolerance, user_code_error
from splitbrain.experiments.define.spec.warning_table import about_system
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.search.explore.prefix import Prefix, prefix_of
from splitbrain.experiments.tools.search.orders.checks import entry_of, holds_in_any_order, why_not_in_orders
from splitbrain.experiments.tools.search.orders.counterexample import TIMED_KEYS, ordered
from splitbrain.experiments.tools.search.orders.fault_model import clock_rule
from splitbrain.experiments.tools.search.orders.run import LONGEST_NS, Subject

SAMPLED_CALLS = 500
TCP_KEYS = ("transport", "tcp_timeout", "tcp_reconnect_every")
EFFECTS: dict[str, Effect] = {"duplicates": "duplicate", "losses": "loss"}
"""A field of Bounds -> the effect of its steps."""


class Bounds(msgspec.Struct, frozen=True, kw_only=True):
    """The most steps of each kind in one order."""

    requests: int = 2
    crashes: int = 0
    losses: int = 0  # they matter only for ordered links, and for a final phase, in which all other messages arrive
    duplicates: int = 0
    timers: int = 1
    depth: int | None = None  # all steps together
    stalls: int = 1  # of disks; see `Space.do_stalls_matter`


class Choice(NamedTuple):
    """A request that a client node may make."""

    client: NodeId
    call: Call | None  # None: the one that the client draws next


class Target(NamedTuple):
    """A system with the choices that its orders have."""

    document: dict[str, Any]  # with an empty order
    subject: Subject
    bounds: Bounds
    has_exact_time: bool  # whether each step takes time, as on the simulator
    calls: list[list[Choice]]  # for the first request, the second and so on
    crashing: tuple[NodeId, ...]  # the servers that may crash
    longest_ns: int  # the clock stays at or below this
    notes: tuple[str, ...]  # where it differs from the file, or from the bounds that were asked for
    is_limited: bool = False  # whether a system does not claim to survive every delay and loss
    is_in_order: bool = False  # whether links behave as TCP connections
    prefix: Prefix = Prefix()  # the bounds count from its end
    shared: tuple[SharedState, ...] = ()  # the state in classes and modules that is known to change
    follows_invariants: bool = False  # whether what they change in actors becomes part of the state, which takes time


def read_target(
    path: Path,
    bounds: Bounds,
    *,
    sets: Mapping[str, str],
    variant: str | None = None,
    has_final: bool = False,
    has_exact_time: bool = False,
    is_in_order: bool = False,
    after: int | Literal["all"] | None = None,
) -> Target:
    """Read a file for exploring.

    Args:
        has_final: whether the file's final phase follows each order.
        has_exact_time: whether each step takes time, so that far fewer states are equal.
        is_in_order: whether links behave as TCP connections, even without `transport: tcp`.
        after: how many steps of the file's order come before the search.

    Raises: InvalidFile; BadRequest if it has several configurations, or can't be explored.
    """
    document, spec = _configuration(path, sets, variant, has_order=after is not None)
    file = spec.points[0].file
    if (reason := kind_in(file).why_not("read_state", "explore", "this file")) is not None:
        raise BadRequest(f"{path}: {reason}; use `splitbrain hunt`")
    if file.cluster.model_dump()["transport"] == "tcp":  # the steps of an order stand in for the transport
        is_in_order = True
        document["cluster"] = {key: value for key, value in document["cluster"].items() if key not in TCP_KEYS}
    if has_final and final_of(file) is None:
        raise BadRequest(f"--final: {path} has no final phase; add the key `final`")
    if has_final:
        document["final"] = document.get("final") or {}
    else:
        document.pop("final", None)
    options = checks_on_simulator(file)
    checks = {name: holds_in_any_order(name, given, has_final=has_final) for name, given in options.items()}
    notes = [_why_unchecked(name, options[name]) for name in checks if not checks[name]]
    if not any(checks.values()):
        why = f" ({'; '.join(notes)})" if notes else ""
        raise BadRequest(f"{path} has no check to explore{why}; add one such as invariants or linearizable")
    document = ordered(document, [entry_of(name, given) for name, given in options.items() if checks[name]])
    notes += (warning.message for warning in about_system(spec.warnings))
    if bounds.losses and not has_final and not is_in_order:
        notes.append("--losses matters only with --final or --in-order; else any number of messages may never arrive")
        bounds = replace(bounds, losses=0)
    if bounds.duplicates and is_in_order:
        notes.append("--duplicates is lowered to 0: a link that is in order delivers no message twice")
        bounds = replace(bounds, duplicates=0)
    subject = Subject(plan_of(document))
    prefix = Prefix()
    if after is not None:
        with watched():
            prefix = prefix_of(subject, _first_steps(path, file, after), is_in_order=is_in_order)
    pools = _first_pools(subject)
    bounds = bounds if pools else replace(bounds, requests=0)
    notes += (
        f"{subject.topology.name(client)} has {counted(len(pool.processes), 'client')}: if all are busy, a request "
        "makes the oldest open one time out; raise the workload's `clients`"
        for client, pool in pools.items()
        if len(pool.processes) < bounds.requests
    )
    numbers = _fresh_numbers(prefix.calls, bounds.requests)
    calls = [list(_choices(pools, subject.plan.seed, number, earlier=prefix.calls)) for number in numbers]
    target = Target(document, subject, bounds, has_exact_time, calls, (), LONGEST_NS // 4, tuple(notes))
    return _within_model(target._replace(is_in_order=is_in_order, prefix=prefix))


def _first_steps(path: Path, file: ExperimentFile, count: int | Literal["all"]) -> Sequence[OrderStep]:
    """The first steps of a file's order. Raises BadRequest."""
    if (steps := order_of(file)) is None:
        raise BadRequest(f"--after: {path} has no `order`; name a finding that has one, or write one")
    if file.order_after is not None:
        raise BadRequest(f"--after: the order of {path} follows a timed run; name a file without `order_after`")
    if count == "all":
        return steps
    if count > len(steps):
        raise BadRequest(f"--after {count}: the order has only {counted(len(steps), 'step')}; use --after all")
    return steps[:count]


def _why_unchecked(check: str, options: dict[str, Any]) -> str:
    if "use" in options:
        return f"{check} is not checked: if no delay can fail it, say so with any_order: true"
    if holds_in_any_order(check, has_final=True):
        return f"{check} is checked only with --final"
    return f"{check} is not checked: {why_not_in_orders(check)}"


def _configuration(
    path: Path, sets: Mapping[str, str], variant: str | None, *, has_order: bool
) -> tuple[dict[str, Any], Spec]:
    """The document and the spec of the chosen configuration. The keys that an order replaces need not be valid."""
    written = read_extended(path)
    known = variant_names(with_overrides(written, sets))
    if variant is not None and variant not in known:
        raise BadRequest(f"--variant {variant}: {path} has no such variant; {did_you_mean(variant, known)}")
    if variant is None and len(known) > 1:
        raise BadRequest(f"{path} has {len(known)} variants; choose one with --variant: {', '.join(known)}")
    cells = [cell for cell in combinations(written, sets) if variant in (None, cell.variant)]
    check_values(cells, sets)
    if len(cells) > 1:
        raise BadRequest(f"{path} has {len(cells)} configurations, and one is explored at a time; take out its matrix")
    tree = without(cells[0].tree, (*TIMED_KEYS, "size"))
    if not has_order:
        tree = without(tree, ("order", "order_after"))
    spec = spec_of(tree, path, {})
    return pasted(tree.plain()) | {"seed": spec.points[0].file.seed[0]}, spec


def _first_pools(subject: Subject) -> dict[NodeId, ClientSettings]:
    """The first client node of each workload."""
    pools: dict[NodeId, ClientSettings] = {}
    for client in subject.topology.clients:
        settings = subject.setup.actors[client].settings
        assert isinstance(settings, ClientSettings)
        if all(settings.name != other.name for other in pools.values()):
            pools[client] = settings
    return pools


def _fresh_numbers(earlier: Sequence[Call], count: int) -> range:
    """The numbers of further requests. Workloads make unique values of them, so they exceed all in earlier values."""
    used = (int(digits) for call in earlier for digits in re.findall(r"[0-9]{1,18}", repr(call.value)))
    first = max((len(earlier), *used)) + 1
    return range(first, first + count)


def _choices(
    pools: Mapping[NodeId, ClientSettings], seed: int, number: int, *, earlier: Sequence[Call]
) -> Iterator[Choice]:
    """The choices for a request: each function of each workload, on one key so that the requests conflict.

    That is the key which the earlier calls have used last, or else the lowest.
    """
    recency = {call.key: index for index, call in enumerate(earlier, 1)}
    for client, pool in pools.items():
        if pool.workload.is_manual:
            raise BadRequest(
                f"explore draws its requests, and {pool.name} has none to draw; use a workload such as calls"
            )
        if pool.workload.functions == ("txn",):  # an order can't spell out a transaction
            yield Choice(client, None)
            continue
        rng = stream(seed, "explore", pool.name, number)
        try:
            drawn = [draw_call(pool.workload, rng, number, {}) for _ in range(SAMPLED_CALLS)]
        except Exception as error:
            raise user_code_error(error, "") or error from None
        for function in sorted({call.function for call in drawn}):
            alike = (call for call in drawn if call.function == function)
            yield Choice(client, min(alike, key=lambda call: (-recency.get(call.key, 0), call.key)))


def _within_model(target: Target) -> Target:
    """The target without the faults that one of its systems does not claim to survive."""
    setup, bounds, longest_ns, notes = target.subject.setup, target.bounds, target.longest_ns, list(target.notes)
    crashing: list[NodeId] = []
    for servers in setup.topology.services.values():
        spec = setup.actors[servers[0]]
        tolerance = CheckedTolerance(spec.kind, spec.settings)
        if (reason := tolerance.why_no_orders()) is not None and not target.is_in_order:
            raise BadRequest(f"{reason}, and explore reorders messages; use `splitbrain hunt`, or --in-order")
        if (reason := tolerance.why_not("restart")) is None:
            crashing += servers
        elif bounds.crashes:
            notes.append(f"{reason}, so its servers don't crash")
        if (most := tolerance.most_down()) is not None and most < bounds.crashes:
            bounds = replace(bounds, crashes=most)
            notes.append(f"--crashes is lowered to {most}: {spec.kind.__name__} does not claim to survive more")
        for option, effect in EFFECTS.items():
            if getattr(bounds, option) and (reason := tolerance.why_not(effect)) is not None:
                bounds = replace(bounds, **{option: 0})
                notes.append(f"--{option} is lowered to 0: {reason}")
        if (limit := tolerance.delay_limit()) is not None and limit.most_ns < longest_ns:
            notes.append(f"in the interleavings {clock_rule(limit)}: {limit.reason}")
            if limit.most_ns > 0:
                longest_ns = limit.most_ns
            else:  # timers that are due without a wait still fire
                bounds, longest_ns = replace(bounds, timers=0), min(longest_ns, MS)  # the steps themselves take time
        if limit is not None or tolerance.why_not("loss") is not None:
            target = target._replace(is_limited=True)
    if target.prefix.end_ns >= longest_ns:
        raise BadRequest("--after: these steps take longer than the system lets a message be late; take fewer")
    bounds = bounds if crashing else replace(bounds, crashes=0)
    return target._replace(bounds=bounds, crashing=tuple(crashing), longest_ns=longest_ns, notes=tuple(notes))
