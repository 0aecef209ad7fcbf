"""The user's own checks and metrics in a file, and the counters and gauges in the code of its systems."""

import ast
import inspect
import sys
from collections.abc import Iterable, Iterator
from functools import cache

from splitbrain.actors.meters import is_metric_name
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.models import ExperimentFile, function_name, own_place
from splitbrain.experiments.define.spec.parts import systems_of
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.own_names import MetricNames
from splitbrain.experiments.measure.recording.recording import MeterKind

EXTRA_VERDICTS = ("schedule", "clients")  # which the judge may add
RECORDED_BY: dict[str, MeterKind] = {"count": "counter", "gauge": "gauge"}


def metrics_in(file: ExperimentFile) -> dict[str, str]:
    """The file's own metrics: name -> `path/to/file.py:function`."""
    return {function_name(place): place for place in file.metrics}


def meters_in(file: ExperimentFile) -> dict[str, MeterKind]:
    """The counters and gauges of the file's systems. Their code is read, so one that is never reached is known too."""
    return dict(_meters(file))


def check_own(file: ExperimentFile) -> Iterator[Finding]:
    """Check that the file's own functions can be called, and that no two things have one name."""
    checks = [(("check", number), place) for number, line in enumerate(file.check) if (place := own_place(line))]
    yield from _functions(checks, dict.fromkeys((*CHECKERS, *EXTRA_VERDICTS), "a built-in check"))
    metrics = [(("metrics", number), place) for number, place in enumerate(file.metrics)]
    yield from _functions(metrics, {})


def colliding_metrics(file: ExperimentFile) -> Iterator[Finding]:
    """Check that the names of the file's own metrics differ from ours and from each other, in any letter case."""
    names = MetricNames(METRICS)
    for name, kind in _meters(file):
        if error := names.take(name, kind):
            yield ("system" if file.services is None else "services",), error
    for number, place in enumerate(file.metrics):
        if error := names.take(function_name(place), "function"):
            yield ("metrics", number), error


def _functions(places: Iterable[tuple[Path, str]], taken: dict[str, str]) -> Iterator[Finding]:
    for path, place in places:
        from splitbrain.experiments.measure.checkers.own.functions import (
            load_function,  # imported here: few files have any
        )

        name = function_name(place)
        try:
            function = load_function(place)
        except NoSuchClass as error:
            yield path, str(error)
            continue
        if not is_metric_name(name):
            yield path, f"an expectation can't name {name}; use a letter, then letters, digits and _"
        elif name in taken:
            yield path, f"{name} is already {taken[name]}; rename the function"
        elif path[0] == "metrics" and inspect.isgeneratorfunction(function):
            yield path, f"{name} yields, but a metric returns one number"
        taken[name] = "in this list"


def _meters(file: ExperimentFile) -> Iterator[tuple[str, MeterKind]]:
    modules = (base.__module__ for system in systems_of(file).values() for base in system.kind.__mro__[:-1])
    own = (name for name in dict.fromkeys(modules) if not name.startswith("splitbrain."))
    return iter(dict.fromkeys(meter for name in own for meter in _meters_of_text(_text_of(name))))


def _text_of(module_name: str) -> str:
    """The source of a loaded module; "" if there is none."""
    try:
        module = sys.modules[module_name]
        return module.__source__.text if hasattr(module, "__source__") else inspect.getsource(module)
    except KeyError, OSError, TypeError:
        return ""


@cache
def _meters_of_text(text: str) -> list[tuple[str, MeterKind]]:
    """The names in calls such as `self.node.count("refunds")`."""
    meters = []
    for call in ast.walk(ast.parse(text)):
        match call:
            case ast.Call(
                func=ast.Attribute(ast.Attribute(attr="node") | ast.Name("node"), "count" | "gauge" as method),
                args=[ast.Constant(str(name)), *_],
            ) if is_metric_name(name):
                meters.append((name, RECORDED_BY[method]))
    return meters
