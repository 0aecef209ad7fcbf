"""Finds faults that can't hurt a design. A run that has one did not test it."""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from splitbrain.actors.node import Actor
from splitbrain.cluster.system_kinds import EMULATED, system_kind

NEUTRAL = {"share": 0, "time_ns": 0, "by_ns": 0, "ppm": 0, "factor": 1}
"""A fault's setting -> the value with which it changes nothing."""
LIMITING_FAULTS = frozenset(("slow_cpu", "bandwidth", "bounded_inbox", "less_memory"))
LIMITING_SETTINGS = ("workers", "connections", "cores")
SERVICES = "splitbrain.actors.services."


class Design(NamedTuple):
    """What decides whether a fault can hurt."""

    has_rate: bool  # whether a workload is an open loop
    has_costs: bool  # whether the CPU, disk or network of a server takes time for each message or byte
    systems: Iterable[tuple[type[Actor], Mapping[str, Any]]]  # each with its settings
    faults: Iterable[str]  # the names of those in its schedule


class Harmless(NamedTuple):
    """Why a fault can't hurt."""

    why: str
    remedy: str


def why_harmless(name: str, settings: Mapping[str, Any], design: Design) -> Harmless | None:
    """Why a built-in fault with these settings can't hurt; None if it may."""
    for field, value in NEUTRAL.items():
        if settings.get(field) == value:
            return Harmless(f"with {value} the step changes nothing", "write a larger value, or allow_empty: true")
    if name == "surge" and not design.has_rate:
        return Harmless("no workload has a rate to multiply", "give it one, as rate: 100/s")
    if name == "surge" and settings["factor"] > 1 and not _has_capacity(design):
        return Harmless("no capacity is set for the servers", "set one, as cluster.cpu: {message: 100us}")
    return None


def _has_capacity(design: Design) -> bool:
    is_limited = design.has_costs or not LIMITING_FAULTS.isdisjoint(design.faults)
    return is_limited or any(_limits_itself(kind, settings) for kind, settings in design.systems)


def _limits_itself(kind: type[Actor], settings: Mapping[str, Any]) -> bool:
    """Real processes and built-in services, such as locks, may have limits that no file shows."""
    modules = {base.__module__ for base in kind.__mro__ if issubclass(base, Actor)} - {f"{SERVICES}replicated"}
    return (
        system_kind(kind, settings.get("clock")) is not EMULATED
        or any(module.startswith(SERVICES) for module in modules)
        or any(map(settings.get, LIMITING_SETTINGS))
    )
