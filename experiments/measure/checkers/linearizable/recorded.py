"""The linearizability of a run's history, checking each workload against its model."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.linearizable.checker import linearizable
from splitbrain.experiments.measure.checkers.linearizable.models import MODELS, BadOperation, UnusableModel
from splitbrain.experiments.measure.checkers.linearizable.single import APART, numbered_steps
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.workloads import WORKLOADS

MODEL = "kv"  # for a workload whose name is not in the table


def linearizable_run(
    history: Sequence[Operation],
    *,
    clock_bound_ns: int = 0,
    name: Callable[[NodeId], str] | None = None,
    models: Mapping[str, str] | None = None,
) -> Verdict:
    """Every operation must look as if it happened at one moment between its call and its response.

    So no read returns an older value than one that was already confirmed. The workload's model, such as a register,
    defines the valid responses. Workloads with the same model are checked together. An operation without a response may
    have taken effect at any later time, or never.

    In transactions on lists or registers, each step is checked separately. So every key may be linearizable although
    the transactions are not serializable.

    Keys are checked separately: in O(n log n) if a key has only reads and unique writes (Gibbons and Korach, 1997),
    otherwise by a search (Wing and Gong, 1993; Lowe, 2017). Sound, and complete up to the error of the clocks. The
    problem is NP-complete, so the result is unknown if a search reaches its limits. It is also unknown if no response
    depends on the state, as in a history of writes alone.

    Args:
        models: workload -> model; by default the model that its class declares.

    Returns: unknown as well if a model does not understand the workload's operations.
    """
    try:
        if isinstance(history, LongHistory) and not any(model in APART for model in (models or {}).values()):
            return _of_long(history, clock_bound_ns=clock_bound_ns, name=name, models=models or {})
        return _of_in_memory(history, clock_bound_ns=clock_bound_ns, name=name, models=models or {})
    except (UnusableModel, BadOperation) as error:
        return Verdict(valid="unknown", checked=0, reason=str(error))


def _of_in_memory(
    history: Sequence[Operation],
    *,
    clock_bound_ns: int,
    name: Callable[[NodeId], str] | None,
    models: Mapping[str, str],
) -> Verdict:
    """The verdict on a history in memory."""
    model_by_workload = {operation.workload: model_of(operation.workload, models) for operation in history}
    parts: dict[str, list[Operation]] = {model: [] for model in model_by_workload.values()}
    for operation in history:
        parts[model_by_workload[operation.workload]].append(operation)
    verdicts = {
        model: _of_model(part, model, clock_bound_ns=clock_bound_ns, name=name) for model, part in parts.items()
    }
    if not verdicts:
        return linearizable(history)
    return _together(verdicts) if len(verdicts) > 1 else next(iter(verdicts.values()))


def _of_model(
    history: Sequence[Operation], model: str, *, clock_bound_ns: int, name: Callable[[NodeId], str] | None
) -> Verdict:
    numbers, operations = numbered_steps(history) if model in APART else (None, history)
    model = APART.get(model, model)
    return linearizable(operations, model=model, clock_bound_ns=clock_bound_ns, name=name, numbers=numbers)


def _of_long(
    history: LongHistory, *, clock_bound_ns: int, name: Callable[[NodeId], str] | None, models: Mapping[str, str]
) -> Verdict:
    """The verdict on a long history, in which operations are numbered over all workloads."""
    from splitbrain.experiments.measure.checkers.linearizable.long import (
        linearizable_long,  # lazy: few histories are long
    )

    workloads: dict[str, list[str]] = {}
    for workload, _ in history.ask("SELECT workload, min(place) AS first FROM history GROUP BY 1 ORDER BY first"):
        workloads.setdefault(model_of(workload, models), []).append(workload)
    verdicts = {}
    for model, names in workloads.items():
        part = history.only("list_contains(?, workload)", names) if len(workloads) > 1 else history
        verdicts[model] = linearizable_long(part, model=model, clock_bound_ns=clock_bound_ns, name=name)
    return _together(verdicts) if len(verdicts) > 1 else next(iter(verdicts.values()))


def model_of(workload: str, models: Mapping[str, str]) -> str:
    """The model of a workload, given its name in the experiment."""
    kind = WORKLOADS.get(workload)
    return models.get(workload) or (kind.model if kind is not None else MODEL)


def _together(verdicts: Mapping[str, Verdict]) -> Verdict:
    """Merge the verdicts of several models: invalid if any is, else unknown if any is."""
    broken = [model for model, verdict in verdicts.items() if verdict.valid is False]
    unknown = [model for model, verdict in verdicts.items() if verdict.valid == "unknown"]
    evidence: dict[str, Any] = {"models": {model: verdict.evidence for model, verdict in verdicts.items()}}
    evidence["anomalies"] = [case for model in broken for case in verdicts[model].evidence["anomalies"]]
    return Verdict(
        valid=False if broken else "unknown" if unknown else True,
        checked=sum(verdict.checked for verdict in verdicts.values()),
        method="; ".join(f"{model}: {verdict.method}" for model, verdict in verdicts.items()),
        reason="; ".join(f"{model}: {verdicts[model].reason}" for model in broken or unknown),
        evidence=evidence,
        violations=tuple(violation for model in broken for violation in verdicts[model].violations),
    )


def _of_run(run: Recording) -> Verdict:
    if models := run.untrusted_models:
        reason = f"reading a run does not execute {', '.join(models)}; `splitbrain check --trust` does"
        return Verdict(valid="unknown", checked=0, reason=reason)
    return linearizable_run(run.history, clock_bound_ns=run.clock_bound_ns, name=run.topology.name, models=run.models)


def _clears(run: Recording) -> bool:
    from splitbrain.experiments.measure.checkers.linearizable.short import (
        has_linearization,  # lazy: only orders need it
    )

    return has_linearization(run)


LINEARIZABLE = Checker(
    "linearizable",
    linearizable_run,
    _of_run,
    models=(*MODELS, *APART),
    finds=(
        "stale-read",
        "lost-write",
        "lost-update",
        "non-monotonic-read",
        "own-write-missed",
        "foreign-value",
    ),
    properties=(
        "linearizability",
        "exactly once",
        "every command ends once",
        "leader completeness",
        "state machine safety",
        "commit safety",
        "configurations overlap",
    ),
    bytes_an_operation=0,
    clears=_clears,
    any_order=True,
    detects_at_once=True,
)
