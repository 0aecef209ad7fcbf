"""The files that `splitbrain new --from RUN` writes: the experiment of exactly that run, and its code if need be.

A run keeps its file as it was given, but neither that file's folder, nor the files that it names. So several documents
are tried, and one counts only if it gives the run's plan.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

import yaml
from msgspec.structs import replace

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.cluster.models.latency import Profile
from splitbrain.cluster.settings import ONLY_IN_PLANS
from splitbrain.cluster.user_class import Source, announcing, file_ending_in, text_in
from splitbrain.experiments.define.plan import Plan, plain_text
from splitbrain.experiments.define.plan.all_settings import for_rerun
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.plan_trees import trees_of_plan
from splitbrain.experiments.define.plan.stored import to_run
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.spec import InvalidFile, overrides
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.define.spec.document import Tree, tree_of
from splitbrain.experiments.define.spec.dumper import Dumper
from splitbrain.experiments.define.spec.latency import HERE, WRITTEN
from splitbrain.experiments.define.spec.load import read_extended, spec_of, with_overrides
from splitbrain.experiments.define.spec.paper_defaults import with_paper_defaults
from splitbrain.experiments.define.spec.relative_paths import map_paths, resolve_paths
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.stored_files import as_stored
from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.store import StoredRun, checksums
from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.run.kept_code import read_code, running_code_of, to_stderr
from splitbrain.experiments.run.program_hashes import changed_files
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.debug.debugger.document import NOT_OF_ONE_RUN, folders_named, run_key
from splitbrain.experiments.tools.debug.debugger.own_code import with_paths
from splitbrain.experiments.tools.debug.debugger.target import needs_trust
from splitbrain.experiments.tools.search.counterexample.finding import made_relative, project_around

WIDTH = 110  # columns


def files_of_run(run: StoredRun, path: Path, *, trust: bool) -> dict[Path, str]:
    """The text of each file to write, the experiment first. Only `trust` lets it execute the run's Python files.

    Raises: BadRequest if it would have to, or no file gives the run's plan; StoreError if the run is damaged.
    """
    repeat = f"`splitbrain run {run.origin.run}` repeats it"
    if not (run.path / EXPERIMENT).is_file():
        raise BadRequest(f"run {run.origin.run} was not made from a file; {repeat}")
    checksums.verify(run.path, EXPERIMENT)
    with running_code_of(run.path, with_commands=False) if trust else _without_code(run):
        document = _document(run, path)
    if document is None:
        problem = f"a file that run {run.origin.run} extends or names has changed, or is not here"
        raise BadRequest(f"{problem}; try this in the folder of its experiment file. Without a file, {repeat}")
    copies = _copies(run, path.absolute().with_name(f"{path.stem}-code"))
    document = made_relative(document, path.parent, project_around(path.parent))
    places = {source.path: os.path.relpath(copy, path.parent) for copy, source in copies.items()}
    document = with_paths(document, lambda file: places.get(os.path.abspath(path.parent.resolve() / file)))
    texts = {Path(os.path.relpath(copy)): source.text for copy, source in copies.items()}
    return {path: _text(run, document)} | texts


@contextmanager
def _without_code(run: StoredRun) -> Iterator[None]:
    """A context that refuses to execute any Python file, also one that only the run's experiment file names."""

    def refuse(file: str) -> NoReturn:
        problem = f"to write the file of run {run.origin.run}, {one_line(file)} has to be executed"
        raise BadRequest(f"{problem}; add --trust if you trust the run's author")

    if sources := _kept_sources(run):
        refuse(sources[0].path)
    for line in changed_files(run.path):
        to_stderr(line)
    with announcing(refuse):
        yield


def _kept_sources(run: StoredRun) -> list[Source]:
    """The run's copies of the user's Python files. Raises BadRequest if they can't be read."""
    code = read_code(run.path)
    return [*code.files, *code.modules.values()]


def run_options(plan: Plan) -> str:
    """What `splitbrain run` needs beside the file."""
    return "" if plan.fabric == SIMULATOR else f" --fabric {plan.fabric}"


def _text(run: StoredRun, document: dict[str, Any]) -> str:
    comment = one_line(f"From run {run.origin.run}: {run.plan.title}")
    if run.plan.revision != REVISION:
        comment += ". The emulator and its defaults have changed since, so this file may give another run"
    elif run.summary and run.summary.digest:
        comment += one_line(f", digest {run.summary.digest}")
    lines = [f"# {comment}\n"]
    for key, value in document.items():
        style = None if isinstance(value, dict | list) else False  # None: innermost mappings are on one line
        options: dict[str, Any] = {"sort_keys": False, "width": WIDTH, "allow_unicode": True}
        lines.append(yaml.dump({key: value}, Dumper=Dumper, default_flow_style=style, **options))
    return "".join(lines)


def _document(run: StoredRun, path: Path) -> dict[str, Any] | None:
    """The document that gives a run's plan, with absolute paths. One that needs no correction is preferred.

    No file may be able to give the plan of another revision. Such a run then gets its file with today's defaults.
    """
    plan = to_run(for_rerun(run.plan))
    plan = replace(plan, cluster=replace(plan.cluster, **ONLY_IN_PLANS))
    wanted = _key(plan)
    near = []
    for tree in _trees(run, plan, path):
        if (found := _plan_of(tree, plan.fabric)) is None:
            continue
        if _key(found) == wanted:
            return dict(tree.plain())
        near.append((tree, found))
    for tree, found in near:
        with suppress(InvalidFile):
            corrected = _with_settings_of(plan, tree, found)
            if (found := _plan_of(corrected, plan.fabric)) and _key(found) == wanted:
                return dict(corrected.plain())
    if near and run.plan.revision != REVISION:
        return dict(near[0][0].plain())
    return None


def _trees(run: StoredRun, plan: Plan, path: Path) -> Iterator[Tree]:
    """The trees that may give a plan: first with the file of round trips that it names, then with its content."""
    kept = partial(file_ending_in, paths=needs_trust(run.path / PLAN))  # finds a file that only the run has kept
    folders = (*folders_named(plan, run.path / PLAN), Path.cwd(), path.parent, run.path.parent.parent, CATALOG)
    own = {"name": path.stem}
    left_out = (*own, *NOT_OF_ONE_RUN)
    for folder in dict.fromkeys(folder.resolve() for folder in folders):
        with suppress(InvalidFile):
            written = read_extended(run.path / EXPERIMENT, folder=folder)
            written = map_paths(written, lambda file: (kept(file) or file) if file.endswith(".py") else file)
            for file in (written, *_with_round_trips(written, plan)):
                for tree in trees_of_plan(file, plan):
                    document = overrides.without(resolve_paths(tree, Path()), left_out).plain()
                    document = with_paper_defaults(with_paths(document, kept))
                    document = own | document | {"seed": plan.seed} | _expectations(plan)
                    tree = tree_of(document, path.name)
                    if run.plan.revision < REVISION:
                        tree = as_stored(tree)
                    yield from (tree, *_with_round_trips(tree, plan))


def _with_round_trips(tree: Tree, plan: Plan) -> Iterator[Tree]:
    """The tree with the plan's round trips written out, if they were read from a file."""
    profile = plan.cluster.latency
    if not isinstance(profile, Profile) or profile.name != WRITTEN or profile.source == HERE:
        return
    rows = {}
    for region in profile.regions:
        inside_ms = {region: profile.inside_rtt_ms[region]} if region in profile.inside_rtt_ms else {}
        row_ms = inside_ms | profile.rtt_ms[region]
        rows[region] = {target: duration_text(round(rtt_ms * 1e6)) for target, rtt_ms in row_ms.items()}
    over = {"cluster": {"latency": {overrides.REPLACE: rows}}}
    yield overrides.merged(tree, tree_of(over, tree.mark.file))


def _expectations(plan: Plan) -> dict[str, list[str]]:
    """The key `expect` with the lines that the run was judged by, without their variants and scenarios."""
    lines = [expect.parse(text).unscoped for text in plan.expect]
    return {"expect": list(dict.fromkeys(lines))} if lines else {}


def _with_settings_of(plan: Plan, tree: Tree, found: Plan) -> Tree:
    """A tree with the settings in which a plan differs from its own, as after an edit of the file that it extends."""
    present = flat_parameters_of(found)
    sets = {}
    for path, value in flat_parameters_of(plan).items():
        if path not in ("experiment", "variant", "check") and plain_text(present.get(path)) != plain_text(value):
            sets[path] = plain_text(list(value) if isinstance(value, tuple) else value)
    if any(path.startswith("cluster.regions.") for path in sets):
        sets.pop("cluster.nodes", None)  # it is their sum, and would replace them
    return with_overrides(tree, sets)


def _plan_of(tree: Tree, fabric: str) -> Plan | None:
    """None for an invalid tree."""
    try:
        return unfold(spec_of(tree, Path(tree.mark.file), {}, fabric=fabric), fabric=fabric)[0]
    except InvalidFile:
        return None


def _key(plan: Plan) -> tuple[object, ...]:
    """What decides a run's digest. It doesn't matter where round trips were written."""
    if isinstance(profile := plan.cluster.latency, Profile):
        plan = replace(plan, cluster=replace(plan.cluster, latency=replace(profile, source="", description="")))
    return run_key(plan), plan.final, plan.steady_state, plan.stop_when, plan.record


def _copies(run: StoredRun, folder: Path) -> dict[Path, Source]:
    """The run's copies of the user's Python files by their new paths; none if all files are as they were."""
    sources = _kept_sources(run)
    if all(text_in(source.path) == source.text for source in sources):
        return {}
    root = os.path.commonpath([os.path.dirname(os.path.abspath(source.path)) for source in sources])
    return {folder / os.path.relpath(source.path, root): source for source in sources}
