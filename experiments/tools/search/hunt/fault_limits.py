"""Limits drawn faults to the strength that the system claims to survive with the run's settings.

For example, a store that forgets deletes after half a second guarantees nothing if a message takes a second. A failure
in such a run would blame correct code.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.settings import Unit, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.chaos.user_fault import fault_named
from splitbrain.cluster.models.distributions import at_most, longest_ns
from splitbrain.cluster.user_class import short_name
from splitbrain.experiments.define.spec.distributions import random_duration_ns
from splitbrain.experiments.define.spec.parts import own_settings
from splitbrain.experiments.define.spec.setting_text import units, written_time
from splitbrain.experiments.define.spec.systems import own_system

BLOCKS = ("sequence", "together", "one_of")


def bounds_of(system: Mapping[str, Any]) -> tuple[Bound, ...]:
    """The limits on fault strength that a document's system declares for its settings."""
    if "use" in system:
        kind, given = own_system(system["use"]), system.get("with")
    else:
        ((name, given),) = system.items()
        kind = SYSTEMS[name]
    return Tolerance(kind, own_settings(kind.settings_type, given)).bounds()


def clamped(step: dict[str, Any], bounds: Sequence[Bound]) -> dict[str, Any]:
    """The step, and the steps nested in it, clamped to these bounds."""
    result = {key: [clamped(inner, bounds) for inner in step[key]] if key in BLOCKS else step[key] for key in step}
    for bound in bounds:
        fault, block = bound.fault, bound.fault
        if short_name(step.get("fault", "")) == bound.fault:
            fault, block = step["fault"], "with"
        settings, key = result.get(block), file_key(bound.field)
        if isinstance(settings, dict) and key in settings:
            result[block] = {**settings, key: _within(settings[key], bound.most, units(fault_named(fault))[key])}
    return result


def _within(value: Any, most: float, unit: Unit | None) -> Any:
    """A fault's setting clamped to a bound, in the file's notation (durations and shares are strings)."""
    if unit in (Unit.DURATION, Unit.RANDOM_DURATION):
        time = random_duration_ns(value)
        return value if longest_ns(time) <= most else written_time(at_most(time, int(most)))
    if unit is Unit.SHARE:
        return value if float(value.strip().removesuffix("%")) <= 100 * most else f"{100 * most:g}%"
    return max(-int(most), min(int(most), value))
