"""Names for schedules that have none: the values of a matrix over `chaos`."""

import json
import re
import zlib
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.define.scenario import ScenarioPlan

TIMES = ("at", "for", "every", "until", "start", "end", "jitter")


def scenario_for(schedule: Any) -> ScenarioPlan:
    """The scenario of a schedule as a file writes it. Two schedules may get the same title, but not the same name."""
    steps = schedule if isinstance(schedule, list) else [schedule]
    title = ", ".join(" ".join(_words(step)) for step in steps) if schedule else "no fault"
    checksum = zlib.crc32(json.dumps(schedule, sort_keys=True).encode())
    return ScenarioPlan(
        name=f"{re.split(r'[^A-Za-z_]', title)[0]}-{checksum >> 8:06x}", title=title, is_calm=not schedule
    )


def _words(step: Any) -> Iterator[str]:
    if not isinstance(step, dict):
        yield from _values(step)
        return
    for key, value in step.items():
        if key not in TIMES:
            yield key
            yield from _values(value)


def _values(value: Any) -> Iterator[str]:
    if isinstance(value, dict | list):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from _values(inner)
    elif value is not None:
        yield str(value)
