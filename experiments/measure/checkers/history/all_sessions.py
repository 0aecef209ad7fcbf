"""All session guarantees at once, with causal consistency and PRAM."""

from collections.abc import Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import first_case
from splitbrain.experiments.measure.checkers.checker import VALUES, Checker
from splitbrain.experiments.measure.checkers.history.causal import causal
from splitbrain.experiments.measure.checkers.history.pram import pram
from splitbrain.experiments.measure.checkers.history.sessions import GUARANTEES
from splitbrain.experiments.measure.checkers.verdict import Verdict

ALL = {**GUARANTEES, "causal": causal, "pram": pram}


def all_sessions(history: Sequence[Operation], *, initial: Any = None) -> Verdict:
    """All session guarantees at once: read your writes, monotonic reads and writes, writes follow reads, causal, PRAM.

    Invalid if one of them is violated, with the anomalies of each by its name. Unknown if all are unknown: a key can't
    be checked, or nobody read. A guarantee that no operation could violate leaves the result to the others.

    Corner cases:

    They apply to keys where no value is written twice, the initial one included, and to append-only lists. A read of a
    value that nobody wrote violates `read-your-writes`, `causal` and `pram`, and makes the others unknown. `sequential`
    implies `causal`, which implies the others. Real time plays no part: see `staleness`.
    """
    verdicts = {name: checker(history, initial=initial) for name, checker in ALL.items()}
    broken = [name for name, verdict in verdicts.items() if verdict.valid is False]
    unknown = [name for name, verdict in verdicts.items() if verdict.valid == "unknown"]
    untested = unknown if len(unknown) == len(verdicts) else []
    reasons = [f"{name}: {_reason(name, verdicts[name])}" for name in broken or untested]
    return Verdict(
        valid=False if broken else "unknown" if untested else True,
        checked=max(verdict.checked for verdict in verdicts.values()),
        method="session guarantees one by one",
        reason="; ".join(reasons),
        evidence={
            "keys": max(verdict.evidence["keys"] for verdict in verdicts.values()),
            "anomalies": {name: verdicts[name].evidence["anomalies"] for name in broken},
            "counts": {name: sum(verdicts[name].evidence["counts"].values()) for name in broken},
            "verdicts": {name: verdict.valid for name, verdict in verdicts.items()},
        },
        violations=tuple(
            replace(violation, property=name) for name in broken for violation in verdicts[name].violations
        ),
    )


def _reason(name: str, verdict: Verdict) -> str:
    """The reason of one guarantee's verdict, without the guarantee's own name."""
    cases, counts = verdict.evidence["anomalies"], verdict.evidence["counts"]
    kinds = [violation.property for violation in verdict.violations if violation.in_reason]
    labels = {kind: "" if kind == name else f"{kind.replace('-', ' ')}: " for kind in kinds}
    return "; ".join(label + first_case(cases[kind], counts[kind]) for kind, label in labels.items()) or verdict.reason


SESSIONS = Checker(
    "sessions", all_sessions, models=VALUES, names_servers=True, bytes_an_operation=5_000, any_order=True
)
