"""The faults of a run of servers in virtual time, as a hunt has planned them from earlier runs."""

from typing import Any

import msgspec


class Schedule(msgspec.Struct, frozen=True, kw_only=True):
    """All that a run has apart from the document of `seed`. Runs with the same seed are equal until a step differs."""

    seed: int  # draws the rest of the document, and is the run's seed
    steps: list[dict[str, Any]]  # its `chaos`
    safety_ns: int  # the length of its time with faults
    parent: int | None = None  # the seed of the hunt whose run it continues
    since_ns: int = 0  # until when it repeats that run
