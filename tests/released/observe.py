"""Run a scenario: python observe.py < SCENARIO.json

A scenario has `files` (name -> text), which are written to the current folder, and `steps`. A step is a command
without the word `splitbrain`, `python` and an expression, or `preview` and a file. The result, in `observed.json`, is a
list of facts for each step, such as "exit 0" or ".runs[].metrics.availability is a number".
"""

import json
import re
import shlex
import sys
from collections import Counter
from pathlib import Path

import preview
from click.testing import CliRunner

import splitbrain
from splitbrain.experiments.cli import cli
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.load import read_extended, spec_of, with_overrides
from splitbrain.experiments.run.request import Changes, overrides

TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "list", tuple: "list", dict: "mapping"}
STABLE_VALUES = (".ok", ".valid", ".holds", ".identical", ".variant", ".name")
"""Keys whose values don't depend on the exact course of a run."""
ROW_KEYS = ("name", "metric", "phase", "users", "side")
RUN_ID = re.compile(r"[0-9a-f]{8}")


def keys_in(value, path=""):
    """Facts about a JSON value: its keys, their types, and the stable values. A null may get any type later."""
    if RUN_ID.search(path):
        return
    yield f"{path} exists"
    if type(value) in TYPES:
        yield f"{path} is a {TYPES[type(value)]}"
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from keys_in(inner, f"{path}.{key}")
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from keys_in(inner, f"{path}[]")
    elif path.endswith(STABLE_VALUES) and value is not None and not RUN_ID.search(str(value)):
        yield f"{path} = {value}"


def values_in(value, path=""):
    """Facts about the numbers and judgements in a JSON value. A row is named by what it measures, not by its place."""
    if isinstance(value, dict):
        row = ",".join(str(value[key]) for key in ROW_KEYS if key in value)
        for key, inner in value.items():
            yield from values_in(inner, f"{path}({row}).{key}" if row else f"{path}.{key}")
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from values_in(inner, f"{path}[]")
    elif type(value) in (int, float):
        yield f"{path} = {value:.6g}"
    elif path.endswith((".word", ".mark")):
        yield f"{path} = {value}"


def built_in(name):
    """The path of a built-in experiment."""
    return str(CATALOG / f"{name}.yaml")


def planned(name, *sets):
    """Each variant of a built-in experiment with these overrides in its base, and the number of its workloads.

    As `--set` values they would replace those of the variants, and make these equal, which is refused.
    """
    path = Path(built_in(name))
    tree = with_overrides(read_extended(path), overrides(Changes(sets=sets, repeat=1)))
    plans = unfold(spec_of(tree, path, {}), fabric="sim")
    return Counter(f"{plan.variant} with {len(plan.workloads)} workloads" for plan in plans)


def overrides_called(*files, **options):
    """The overrides that runs of these files call. They report by audit events, since a node may share no state."""
    called = {}
    sys.addaudithook(lambda event, names: event == "override" and called.setdefault(names[0]))
    for file in files:
        (run,) = splitbrain.run(file, **options).runs
        assert run.ok, (file, run.verdicts)
    return dict(called)


def command(line):
    words = [*shlex.split(line, comments=True), "--json"]
    return CliRunner().invoke(cli, words, catch_exceptions=False)


def facts_of(step):
    if step.startswith("preview "):
        yield from preview.facts_of(step.removeprefix("preview "))
        return
    if step.startswith("python "):
        document = eval(step.removeprefix("python "))
        yield "returns"
    else:
        result = command(step)
        yield f"exit {result.exit_code}"
        if result.exit_code > 1 and not step.endswith("# refused"):
            print(step, result.stderr, file=sys.stderr)
        document = json.loads(result.stdout)
    yield from keys_in(document)
    if step.endswith("# exact"):
        yield from values_in(document)


def observe(scenario):
    for name, text in scenario["files"].items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
        Path(name).chmod(0o755 if text.startswith("#!") else 0o644)
    observed = {}
    for step in scenario["steps"]:
        try:
            observed[step] = sorted(set(facts_of(step)))
        except Exception as error:  # the other steps still run, and the test names this one
            print(step, repr(error), file=sys.stderr)
            observed[step] = []
    return observed


if __name__ == "__main__":
    Path("observed.json").write_text(json.dumps(observe(json.load(sys.stdin))))
