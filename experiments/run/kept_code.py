"""Loads the user's Python files from the copies in a stored run, and announces each before executing it."""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import msgspec

from splitbrain.cluster.user_class import Source, announcing, text_in
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.user_code import CODE, OwnCode, kept_code
from splitbrain.experiments.run.request import Changes, RunRequest, plans_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr


def folder_of(target: str | Path, store: Path) -> Path | None:
    """The folder of the run that a target names, or whose plan or experiment file it is; None if there is none."""
    path = experiment_file(Path(target))
    if os.path.isfile(path):
        is_of_run = path.name == EXPERIMENT or path.suffix == ".json"
        return path.parent if is_of_run and os.path.isfile(path.with_name(PLAN)) else None
    with suppress(StoreError):
        return find_run(store, str(target)).path
    return None


def requested_runs(target: str, store: Path, changes: Changes, *, stack: ExitStack, current: bool) -> RunRequest:
    """The plans of a file, a stored run or a stored group. The code that it kept is loaded until `stack` closes.

    Raises: as `plans_of`.
    """
    if not os.path.isfile(experiment_file(Path(target))):
        from splitbrain.experiments.run import stored_group  # lazy: a file is no group

        if folders := stored_group.folders_of_group(target, store):
            stack.enter_context(running_code_of(*folders, current=current))
            return stored_group.plans_of_group(folders, changes)
    stack.enter_context(running_code_of(folder_of(target, store), current=current))
    return plans_of(target, store, changes)


def to_stderr(line: str) -> None:
    """Print a line that may hold text from a run's folder."""
    print_to_stderr(line)


@contextmanager
def running_code_of(
    folder: Path | None,
    *others: Path,
    current: bool = False,
    say: Callable[[str], None] = to_stderr,
    with_commands: bool = True,
) -> Iterator[None]:
    """A context in which the user's classes are loaded from a run's copies, not from the current files.

    Args:
        folder: the run's folder; None makes this a no-op.
        others: the folders of the other runs of its group, whose variants may have other files.
        current: take the files as they are now, and a copy only for one that is gone.
        say: called with a line for each file before it is executed.
        with_commands: whether the run's shell commands will be executed too, and so get their lines.

    Raises: BadRequest if the copies can't be read.
    """
    if folder is None:
        yield
        return
    from splitbrain.cluster.user_modules import in_place_of_files, is_imported_from  # lazy: only for stored runs
    from splitbrain.experiments.run.program_hashes import changed_files  # lazy: only for stored plans

    folders = (folder, *others)
    code = _together([read_code(run_folder) for run_folder in folders])
    for source in dict.fromkeys((*code.files, *code.modules.values())):
        say(f"executing {source.path}: {_which(source, current=current)}")
    lines: list[str] = []
    for run_folder in folders:
        lines += changed_files(run_folder)
        if with_commands:
            lines += _commands(run_folder)
    for line in dict.fromkeys(lines):
        say(line)
    named = {source.path for source in code.files}

    def announce(path: str) -> None:
        if path not in named:
            named.add(path)
            say(f"executing {path}: the file as it is now; the run kept no copy")

    def chosen(source: Source) -> Source:
        now = text_in(source.path) if current else None
        return source if now is None else Source(source.path, now)

    modules = {name: chosen(source) for name, source in code.modules.items()}
    if all(is_imported_from(name, source) for name, source in modules.items()):
        modules = {}  # so the classes that the caller has imported remain those of the run
    with announcing(announce), in_place_of_files([chosen(source) for source in code.files], modules):
        yield


def _commands(folder: Path) -> Iterator[str]:
    """A line for each shell command of the run's faults, and each `bootstrap`, which built-in servers have too."""
    from splitbrain.chaos.schedule import every_step  # lazy: only for stored plans
    from splitbrain.experiments.define.plan.plan import decode  # lazy: only for stored plans

    with suppress(OSError, msgspec.DecodeError, UnicodeDecodeError):  # reported when the plan is loaded
        plan = decode((folder / PLAN).read_bytes())
        for part in plan.parts:
            if isinstance(bootstrap := part.system.settings.get("bootstrap"), str):
                yield f"executing the bootstrap command: {bootstrap!r}"
        steps = [step for step in every_step(plan.chaos) if step.fault == "command"]
        commands = (step.settings.get(key) for step in steps for key in ("run", "at_heal"))
        yield from dict.fromkeys(f"executing the command of a fault: {command!r}" for command in commands if command)


def read_code(folder: Path) -> OwnCode:
    """A run's copies of the user's files, if any, without executing them. Raises BadRequest, DamagedRun."""
    try:
        return kept_code(folder) or OwnCode((), {})
    except (OSError, msgspec.DecodeError, UnicodeDecodeError) as error:
        raise BadRequest(f"{folder / CODE}, the copy of a run's own files, can't be read: {error}") from error


def _together(codes: Sequence[OwnCode]) -> OwnCode:
    """The code of the runs of a group. Raises BadRequest if they have different versions of a file."""
    files: dict[Source, None] = {}
    modules: dict[str, Source] = {}
    texts: dict[str, str] = {}
    for code in codes:
        kept_texts = {source.path: source.text for source in (*code.files, *code.modules.values())}
        for path, text in kept_texts.items():
            if texts.setdefault(path, text) != text:
                raise BadRequest(f"the runs of this group have different versions of {path}; name one of the runs")
        files |= dict.fromkeys(code.files)
        modules |= code.modules
    return OwnCode(tuple(files), modules)


def _which(source: Source, *, current: bool) -> str:
    """Describe which version of a file is executed, and how to get the other one."""
    now = text_in(source.path)
    if now is None:
        return "the copy that the run kept; there is no such file here"
    if now == source.text:
        return "the copy that the run kept, which equals the file"
    if current:
        return "the file as it is now, which has changed since the run; without --current-code its copy is executed"
    return "the copy that the run kept; the file has changed since, and --current-code executes it as it is now"
