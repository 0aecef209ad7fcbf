"""Limits drawn faults to the strength that the system claims to survive with the run's settings.

For example, a store that forgets deletes after half a second guarantees nothing if a message takes a second. A failure
in such a run would blame correct code.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.actors.fault_model import Bound
from splitbrain.actors.settings import Unit, file_key
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.spec.parts import own_settings
from splitbrain.experiments.spec.quantities import duration_ns
from splitbrain.experiments.spec.setting_text import duration_text, units
from splitbrain.experiments.spec.systems import own_system

BLOCKS = ("sequence", "together", "one_of")


def bounds_of(system: Mapping[str, Any]) -> tuple[Bound, ...]:
    """The limits on fault strength that a document's system declares for its settings."""
    if "use" in system:
        kind, given = own_system(system["use"]), system.get("with")
    else:
        ((name, given),) = system.items()
        kind = SYSTEMS[name]
    return kind.bounds(own_settings(kind.settings_type, given))


def clamped(step: dict[str, Any], bounds: Sequence[Bound]) -> dict[str, Any]:
    """The step, and the steps nested in it, clamped to these bounds."""
    result = {key: [clamped(inner, bounds) for inner in step[key]] if key in BLOCKS else step[key] for key in step}
    for bound in bounds:
        settings, key = result.get(bound.fault), file_key(bound.field)
        if isinstance(settings, dict) and key in settings:
            result[bound.fault] = {**settings, key: _within(settings[key], bound, key)}
    return result


def _within(value: Any, bound: Bound, key: str) -> Any:
    """A fault's setting clamped to the bound, in the file's notation (durations are strings)."""
    if units(FAULTS[bound.fault])[key] is Unit.DURATION:
        return value if duration_ns(value) <= bound.most else duration_text(int(bound.most))
    return max(-int(bound.most), min(int(bound.most), value))
