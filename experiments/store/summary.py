"""`summary.json`: how a run ended, in the words of the command's contract."""

from typing import Any, Literal

import msgspec

from splitbrain.experiments.checkers.verdict import Verdict

FORMAT = 1
CONTRACT = (
    "run",
    "dir",
    "experiment",
    "variant",
    "fabric",
    "seed",
    "params",
    "digest",
    "verdicts",
    "expect",
    "metrics",
    "messages",
    "wall_s",
    "virtual_s",
)
"""What `--json` prints of a run, in this order."""


class Expected(msgspec.Struct, frozen=True, kw_only=True):
    """An expectation, whether it held, and the value that it was judged by."""

    text: str
    holds: bool | Literal["unknown"]
    value: Any = None
    reason: str | msgspec.UnsetType = msgspec.UNSET  # why it is unknown, if the assumptions of a metric don't hold


class GroupExpected(Expected, frozen=True, kw_only=True):
    """An expectation that several runs were judged by together: those of these variants, or all."""

    variants: tuple[str, ...] = ()


class FaultEffect(msgspec.Struct, frozen=True, kw_only=True):
    """An injected fault and its effect."""

    fault: str
    detail: str  # the nodes or links that it hit
    injected_ns: int
    healed_ns: int | None  # None: not before the end
    recovery_ns: int  # see `experiments/metrics/recovery.py`, for the next two as well
    open: bool
    asked: bool
    messages: int  # that it dropped, delayed, duplicated or corrupted
    operations: int  # that timed out or ended with an error meanwhile


class Effects(msgspec.Struct, frozen=True, kw_only=True):
    """What the faults of a run did."""

    injected: int = 0
    faults: tuple[FaultEffect, ...] = ()  # the first of them
    remarks: tuple[str, ...] = ()
    # Error -> the operations after the warm-up that got it as their reply, and count against availability.
    errors: dict[str, int] | None = None  # None: an earlier release ran it


class Summary(msgspec.Struct, frozen=True, kw_only=True):
    """How a run ended."""

    format: int = FORMAT
    run: str
    dir: str
    experiment: str
    variant: str | None
    fabric: str
    seed: int
    params: dict[str, Any]
    digest: str | None  # None on Ray
    verdicts: dict[str, Verdict] = {}
    expect: tuple[Expected, ...] = ()
    metrics: dict[str, float] = {}
    no_value: dict[str, str] = {}  # metrics whose assumptions don't hold in the run, each with the reason
    messages: int = 0
    wall_s: float = 0.0
    virtual_s: float | None = None
    ok: bool = False
    interrupted: bool = False
    failed: str | None = None  # why the fabric failed
    notes: tuple[str, ...] = ()
    too_small: bool = False  # the machine could not keep up, so the performance figures mean nothing
    start_s: float | None = None  # until all nodes ran, on Ray
    memory_mb: float | None = None  # of the hosts' processes at the end, on Ray
    effects: Effects | None = None  # None: nothing readable was recorded, or an earlier release ran it

    def contract(self) -> dict[str, Any]:
        """The JSON object of one run that `--json` prints; it has `notes` and `no_value` if there are any."""
        plain = msgspec.to_builtins(self)
        return {name: plain[name] for name in (*CONTRACT, *(name for name in ("notes", "no_value") if plain[name]))}
