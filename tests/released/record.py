"""Record how a release behaves: python tests/released/record.py tests/released/COMMIT [SCENARIO...]

Run it with the release's own splitbrain. It writes `behaviour.json.xz`, which has each scenario's files and steps and
the facts that `observe.py` found. Read it with `xzless`. If scenarios are named, it keeps the others as they are.
"""

import inspect
import json
import lzma
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

from splitbrain import nodes
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.views.reference.api import members, public_definitions

HERE = Path(__file__).resolve().parent
STARTERS = ("", "--services", "--actor", "--tests", "--program python", "--server")
SUBCLASSED = ("Client", "Raft", "Dynamo")
# The lambda has the release's parameters, so a call with others fails as it would in a user's override.
OVERRIDE = """
    def {method}(self, *args, **kwargs):
        (lambda {parameters}: sys.audit("override", "{kind}.{method}"))(self, *args, **kwargs)
        return super().{method}(*args, **kwargs)
"""


def written(file):
    """A scenario from `scenarios/`."""
    scenario = yaml.safe_load(file.read_text())
    return {"files": scenario.get("files", {}), "steps": scenario["steps"].splitlines()}


def starter(option):
    """The files that `new` writes. Those that start processes are only validated, which works on any machine."""
    with TemporaryDirectory() as folder:
        words = [sys.executable, "-m", "splitbrain", "new", "first", *option.split()]
        subprocess.run(words, cwd=folder, capture_output=True, check=False)
        paths = sorted(path for path in Path(folder).rglob("*") if path.is_file())
        files = {str(path.relative_to(folder)): path.read_text() for path in paths}
    commands = ["validate"] if option.startswith(("--program", "--server")) else ["validate", "run"]
    steps = [f"{command} {name}" for name in files if name.endswith(".yaml") for command in commands]
    return {"files": files, "steps": [*steps, f"new second {option}"] if files else []}


def assignments(value, path):
    """An override for each setting in a part of an experiment file, with the value that it has there."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from assignments(inner, f"{path}.{key}")
    else:
        yield f"{path}={json.dumps(value)}"


def catalog():
    """A copy of each built-in experiment, and overrides of all the settings that it has."""
    files, steps = {file.name: file.read_text() for file in sorted(CATALOG.glob("*.py"))}, []
    for file in sorted(CATALOG.glob("*.yaml")):
        document = yaml.safe_load(file.read_text())
        parts = [key for key in ("cluster", "system", "services", "workload", "params") if key in document]
        sets = [line for key in parts if isinstance(document[key], dict) for line in assignments(document[key], key)]
        files[file.name] = "".join(line for line in file.read_text().splitlines(keepends=True) if line[0] != "#")
        steps += [f"validate {file.name}", f"python planned({file.stem!r}, *{sets})"]
    return {"files": files, "steps": steps}


def parameters_of(function):
    plain = [
        one.replace(annotation=one.empty, default=one.empty if one.default is one.empty else None)
        for one in inspect.signature(function).parameters.values()
    ]
    return str(inspect.Signature(plain))[1:-1]


def subclasses():
    """The source of subclasses that override each method that the API reference lists."""
    listed = {(kind.name, member.name) for kind in public_definitions(nodes.__name__) for member in members(kind)}
    source = "import sys\n"
    for kind in SUBCLASSED:
        base = getattr(nodes, kind)
        source += f"\nfrom splitbrain.nodes import {kind}\n\nclass My{kind}({kind}):\n"
        if kind != "Client":
            source += "    client_type = MyClient\n"
        for method in sorted(set(dir(base)) - {"changed_parts"}):  # overriding it turns `check` off
            is_listed = any((owner.__name__, method) in listed for owner in base.__mro__)
            if is_listed and method[0] != "_" and inspect.isfunction(function := inspect.getattr_static(base, method)):
                source += OVERRIDE.format(kind=kind, method=method, parameters=parameters_of(function))
    return source


def scenario_named(name):
    if name.startswith("new"):
        return starter(name.removeprefix("new").strip())
    if name == "catalog":
        return catalog()
    scenario = written(HERE / "scenarios" / f"{name}.yaml")
    if name.startswith("subclass"):
        scenario["files"]["mine.py"] = subclasses()
    return scenario


def facts_of(scenario):
    """The facts of the steps that the release accepts, and of those that it is meant to refuse."""
    with TemporaryDirectory() as folder:
        subprocess.run(
            [sys.executable, HERE / "observe.py"], input=json.dumps(scenario), cwd=folder, text=True, check=True
        )
        observed = json.loads(Path(folder, "observed.json").read_text())
    return {
        step: facts
        for step, facts in observed.items()
        if facts and ("exit 2" not in facts or step.endswith("# refused"))
    }


def record(release, names):
    file = release / "behaviour.json.xz"
    recorded = json.loads(lzma.decompress(file.read_bytes())) if names and file.exists() else {}
    generated = ["catalog", *(f"new {option}".strip() for option in STARTERS)]
    for name in names or [*sorted(path.stem for path in HERE.glob("scenarios/*.yaml")), *generated]:
        scenario = scenario_named(name)
        if scenario["steps"] and (facts := facts_of(scenario)):
            recorded[name] = scenario | {"facts": facts}
            print(f"{name}: {len(facts)} of {len(scenario['steps'])} steps", flush=True)
            file.write_bytes(lzma.compress(json.dumps(recorded, indent=1).encode()))


if __name__ == "__main__":
    record(Path(sys.argv[1]).resolve(), sys.argv[2:])
