"""What the debugger opens: an experiment file or the plan of a stored run, and the code that this would execute."""

import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.cluster.user_class import announcing
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.file_paths import PYTHON_FILE
from splitbrain.experiments.define.plan.programs import with_clock
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.define.spec.document import Tree, read_tree
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.define.spec.relative_paths import files_named
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.run.kept_code import folder_of, running_code_of
from splitbrain.experiments.run.named_runs import single_target
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.run.rerun_notes import Original, run_name
from splitbrain.experiments.text.bad_request import BadRequest

OUTSIDE_KEY = re.compile(r"(.*\.)?(at_heal|bootstrap|capacity|client|command|extends|file|prices|run|setup)")
"""The keys whose text names something to execute or to read, other than a Python file."""
PATH_KEY = re.compile(r"(.*\.)?(latency|model)")
"""The keys whose text is a built-in name or a path."""
VIRTUAL_SERVERS = "real servers with its settings"
"""In place of names for built-in servers, whose variables and configuration can execute anything."""


class Target(NamedTuple):
    """One run to step through."""

    path: Path  # an experiment file or a plan
    plan: Plan
    choices: list[str]  # the titles of all runs of the file
    original: Original  # the run as it was stored or found
    violation: str  # the check that a counterexample was saved for
    is_trusted: bool


def path_of(name: str, store: Path) -> Path:
    """The file or plan that a command line names. Raises StoreError."""
    name = single_target(name, store)
    path = experiment_file(Path(name))
    if not path.is_file() and path.suffix in (".yaml", ".yml"):
        raise BadRequest(f"there is no file {name}")
    return (path if path.is_file() else find_run(store, name).path / PLAN).resolve()


def run_folder(path: Path) -> Path | None:
    """The folder of the stored run that a file belongs to, if there is one."""
    return folder_of(path, path.parent)


def needs_trust(path: Path) -> list[str]:
    """The files and commands that opening a target would read or execute. This only parses it. Raises InvalidFile."""
    if path.suffix == ".json":  # any other file is loaded as an experiment, with keys that a plan would ignore
        with suppress(msgspec.DecodeError, UnicodeDecodeError):
            return _names(_executed(msgspec.to_builtins(plans.decode(path.read_bytes()))))
    return named_in(read_tree(path))


def named_in(tree: Tree) -> list[str]:
    """As `needs_trust`, for an experiment file."""
    return _names((*_executed(tree.plain()), *files_named(tree)))


def _names(found: Iterable[str]) -> list[str]:
    """Each once. Programs have a virtual clock too, so that counts only if nothing else does."""
    names = list(dict.fromkeys(found))
    return [name for name in names if name != VIRTUAL_SERVERS] or names


def _executed(value: Any, key: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        yield from (name for inner, item in value.items() for name in _executed(item, str(inner)))
    elif isinstance(value, list | tuple):
        yield from (name for item in value for name in _executed(item, key))
    elif isinstance(value, str) and (file := PYTHON_FILE.fullmatch(value)):
        yield file[1]
    elif value == "virtual" and key.rpartition(".")[2] == "clock":
        yield VIRTUAL_SERVERS
    elif (
        isinstance(value, str) and value and (OUTSIDE_KEY.fullmatch(key) or ("/" in value and PATH_KEY.fullmatch(key)))
    ):
        yield value


@contextmanager
def opened_target(path: Path, choice: int = 0, *, is_trusted: bool) -> Iterator[Target]:
    """Load a target. Within the context, a stored run's classes come from its copies.

    Raises: InvalidFile, StoreError, or BadRequest, also if it is not trusted and would execute something.
    """
    folder = run_folder(path)
    if folder is not None and path.name == PLAN:
        open_run(folder)  # refuses a damaged run
    if not is_trusted and (names := needs_trust(path)):
        _refuse(names[0])
    with running_code_of(folder) if is_trusted else announcing(_refuse):
        request = plans_of(str(path), path.parent, Changes())
        found = request.plans
        if not 0 <= choice < len(found):
            raise BadRequest(f"{path.name} has no run {choice + 1}; it has {len(found)}")
        plan = _steppable(found[choice])
        header = header_of(path.read_text(errors="replace")) or Header()
        original = request.originals.get(run_name(plan), Original(header.revision, header.digest or None))
        choices = [f"{other.title}, seed {other.seed}" for other in found]
        yield Target(path, plan, choices, original, header.violation, is_trusted)


def _refuse(name: str) -> None:
    raise BadRequest(f"this run would execute or read {name}; allow that with `ui --trust RUN` or `report --steps RUN`")


def _steppable(plan: Plan) -> Plan:
    require(plan, "step", "the debugger", "its report has the logs of its nodes")
    if plan.fabric != SIMULATOR:
        remedy = "`splitbrain run RUN --fabric sim` makes a run of the same plan that you can step through"
        raise BadRequest(f"this ran on {FABRIC_TABLE[plan.fabric].title}, whose steps can't be repeated; {remedy}")
    if (reason := why_not_repeatable(plan)) is not None:
        raise BadRequest(f"the debugger repeats a run to record its steps, and {reason}")
    return with_clock(plan, "virtual")
