"""Runs whose actors are watched, so that a metric can be compared with their own state."""

import inspect
from collections.abc import Callable
from functools import wraps
from typing import Any, NamedTuple

import pytest
import yaml
from msgspec.structs import replace

from splitbrain.experiments.measure.metrics import measure_with_reasons
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

MS = 1_000_000


class Measured(NamedTuple):
    metrics: dict[str, Any]
    reasons: dict[str, str]
    run: Recording


def measured(text: str, **keys: Any) -> Measured:
    """Simulate an experiment file. `keys` replace its top-level keys; those that are text are read as YAML."""
    given = {key: yaml.safe_load(value) if isinstance(value, str) else value for key, value in keys.items()}
    plan = plan_of({"name": "watched"} | yaml.safe_load(text) | given)
    ran = run_in_memory(plan, controller_of(plan), with_digest=False, whole=True)
    if ran.failure is not None:
        raise ran.failure
    return Measured(*measure_with_reasons(ran.recording), ran.recording)


def interrupted(run: Recording, at_ms: int) -> Measured:
    """The metrics of a run that ends early, before its faults are healed."""
    short = replace(run, events=[seen for seen in run.events if seen.time_ns < at_ms * MS], end_ns=at_ms * MS)
    return Measured(*measure_with_reasons(short), short)


def _replace(patch: pytest.MonkeyPatch, kind: Any, method: str, new: Callable[..., Any]) -> None:
    patch.setattr(kind, method, new)
    if method.startswith("on_"):  # a service lists its functions when its class is made
        name = method.removeprefix("on_")
        function = kind.functions[name]
        patch.setitem(kind.functions, name, function._make((new, *function[1:])))


def before(patch: pytest.MonkeyPatch, kind: type, method: str, watcher: Callable[..., object]) -> None:
    """Call `watcher(self, *arguments)` before each call of a method."""
    original = getattr(kind, method)

    @wraps(original)
    def watched(*arguments: Any, **named: Any) -> Any:
        watcher(*arguments)
        return original(*arguments, **named)

    @wraps(original)
    async def awaited(*arguments: Any, **named: Any) -> Any:
        return await watched(*arguments, **named)

    _replace(patch, kind, method, awaited if inspect.iscoroutinefunction(original) else watched)


def after(patch: pytest.MonkeyPatch, kind: type, method: str, watcher: Callable[..., object]) -> None:
    """Call `watcher(result, self, *arguments)` each time that a method returns."""
    original = getattr(kind, method)

    @wraps(original)
    def watched(*arguments: Any, **named: Any) -> Any:
        watcher(result := original(*arguments, **named), *arguments)
        return result

    @wraps(original)
    async def awaited(*arguments: Any, **named: Any) -> Any:
        watcher(result := await original(*arguments, **named), *arguments)
        return result

    _replace(patch, kind, method, awaited if inspect.iscoroutinefunction(original) else watched)


def servers(patch: pytest.MonkeyPatch, kind: type) -> dict[int, Any]:
    """Node -> the latest actor of a class that started on it, in the order of these starts."""
    found: dict[int, Any] = {}

    def started(_: None, actor: Any) -> None:
        found.pop(actor.node.id, None)
        found[actor.node.id] = actor

    after(patch, kind, "start", started)
    return found


def now_ms(actor: Any) -> float:
    """The time of the run, unless the actor's clock drifts."""
    return actor.node.monotonic_ns() / MS
