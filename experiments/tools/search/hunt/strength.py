"""Draws a fault's strength and targets: the file's values are scaled, and its targets are often replaced.

Times and shares are scaled, whole numbers are not, and drifts only get smaller: a file's drift may be a system's limit.
"""

import math
from collections.abc import Mapping
from functools import cache
from random import Random
from typing import Any, get_args

import msgspec

from splitbrain.actors.settings import MS, Settings, Unit
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.roles import ServiceRoles, meant_by_role
from splitbrain.chaos.user_fault import fault_named
from splitbrain.experiments.define.spec.distributions import distribution
from splitbrain.experiments.define.spec.parts import WrongSettings, own_settings
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text, units, written_time

WEAKEST, STRONGEST = 0.1, 8.0  # factors on the value in the file
MOST_SHARE = 0.9
DIRECTIONS = ("both", "both", "in", "out")
ANYBODY = ("random", "random minority")
ROLES = (*ANYBODY, "leader", "leader", "follower")
"""Targets that may be replaced by one another; all other targets are kept."""

FOCUSED = 0.35
ONE_LINK = 0.4
"""Probability that a link fault affects only the links to one peer, or a few."""


def aims_of(
    rng: Random, servers: tuple[str, ...], *, elects: bool, services: tuple[ServiceRoles, ...] = ()
) -> tuple[str, ...]:
    """The targets for a run's faults: any server, or often the same one or two servers throughout."""
    if len(servers) < 3:  # too few for a minority
        return ANYBODY[:1]
    if rng.random() < FOCUSED:
        return tuple(rng.sample(servers, rng.choice((1, 2))))
    if elects and len(meant := meant_by_role(services)) > 1:
        service = rng.choice(meant)
        return tuple(aim if aim in ANYBODY else f"{aim} of {service.name}" for aim in ROLES)
    return ROLES if elects else ANYBODY


def drawn(fault: str, settings: Mapping[str, Any], rng: Random, *, aims: tuple[str, ...]) -> dict[str, Any]:
    """Settings of a fault, drawn around those that the file gives.

    Args:
        aims: targets that may replace the file's target, if that is in ROLES.
    """
    kind, result = fault_named(fault), dict(settings)
    key_units = units(kind)
    for key, value in settings.items():
        if (fault, key) == ("command", "timeout"):  # a limit, and no strength
            continue
        unit = key_units.get(key)
        if unit is Unit.RANDOM_DURATION and isinstance(value, dict):
            result[key] = written_time(distribution(value).scaled(_factor(rng)))
        elif unit in (Unit.DURATION, Unit.RANDOM_DURATION):
            result[key] = duration_text(max(MS // 10, rounded(round(duration_ns(value) * _factor(rng)))))
        elif unit is Unit.SHARE:
            share = min(MOST_SHARE, float(value.strip().removesuffix("%")) / 100 * _factor(rng))
            result[key] = f"{max(share * 100, 0.1):.1f}%"
        elif key == "ppm":
            result[key] = round(value * rng.choice((1, 1, 0.5, -0.5, -1, -1)))
        elif unit is Unit.TARGET and value in ROLES and not kind.is_momentary:
            result[key] = rng.choice(aims)
        elif (
            unit in (Unit.TARGET_PAIR, Unit.TARGET_GROUPS) and len(value) == 2 and all(side in ROLES for side in value)
        ):
            first = rng.choice(aims)
            result[key] = [first, _peer_target(first, aims, rng)]
    has_groups = any(key_units.get(key) is Unit.TARGET_GROUPS and len(settings[key] or ()) > 2 for key in settings)
    if has_direction(kind) and "direction" not in settings and not has_groups:
        result["direction"] = rng.choice(DIRECTIONS)
    if issubclass(kind, LinkFault) and "peers" not in settings and rng.random() < ONE_LINK:
        result["peers"] = _peer_target(result["nodes"], aims, rng)
    if fault in FAULTS or accepts(kind, result):
        return result
    return dict(settings)


def accepts(kind: type[Settings], settings: Mapping[str, Any]) -> bool:
    """Whether drawn settings are valid for a user's fault, which may have any limits."""
    try:
        return not own_settings(kind, settings).problems()
    except WrongSettings:
        return False


def _peer_target(first: str, aims: tuple[str, ...], rng: Random) -> str:
    """A target for the other end of a link. It differs from `first`, unless that selects random servers."""
    return rng.choice([aim for aim in (*aims, ANYBODY[0]) if aim in ANYBODY or aim != first])


@cache
def has_direction(kind: type[Settings]) -> bool:
    """Whether a link fault can be restricted to outgoing or to incoming messages."""
    fields = (field for field in msgspec.structs.fields(kind) if field.name == "direction")
    return any(set(DIRECTIONS) <= set(get_args(field.type)) for field in fields)


def rounded(time_ns: int) -> int:
    """A time rounded down for readability: to milliseconds, or to tenths of them below 20 ms."""
    step = MS if time_ns >= 20 * MS else MS // 10
    return max(0, time_ns) // step * step


def _factor(rng: Random) -> float:
    return math.exp(rng.uniform(math.log(WEAKEST), math.log(STRONGEST)))
