"""`run`, `hunt`, `load_run` and `load_runs`. Each imports what it needs, so that no call pays for the others."""

from __future__ import annotations

import math
import warnings
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from numbers import Integral
from pathlib import Path
from typing import TYPE_CHECKING, Any

from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.results import Run, Runs

if TYPE_CHECKING:
    from splitbrain.experiments.run.request import RunRequest
    from splitbrain.experiments.tools.search.hunt.hunting import HuntResult


def run(
    experiment: str | Path | Mapping[str, Any] | Run,
    *,
    fabric: str | None = None,
    seed: int | None = None,
    repeat: int | None = None,
    duration: str | None = None,
    variant: str | None = None,
    sets: Mapping[str, str] | None = None,
    store: str | Path = "runs",
    address: str | None = None,
    current_code: bool = False,
    scenario: str | None = None,
    jobs: int | None = None,
) -> Runs:
    """Run an experiment, check its runs and store them. A violation raises no exception; test the result's `ok`.

    Any thread may call it. Calls of the library take turns, and runs use one core while your program has other threads.
    The experiment's local modules are removed from `sys.modules` afterwards; import one before the call to use the
    same classes as the run. Ray may leave RAY_AUTH_MODE and RAY_AUTH_TOKEN set.

    Args:
        experiment: a file, a `Run` or its `plan.json`, the name of a stored run or group or of a built-in experiment
            such as `leader-election`, or a mapping with the keys of a file.
        fabric: "sim" or "ray". This, `seed`, `repeat` and `duration` ("30s") replace the experiment's values.
        variant: run only this variant.
        sets: dotted path -> value as the file would write it, such as {"cluster.nodes": "5"}.
        store: the folder that holds the runs.
        address: the address of a running Ray cluster; without it, the Ray fabric starts a local Ray.
        current_code: for a stored run: execute your Python files as they are now, not the copies that it kept.
        scenario: run only this scenario, given as NAME or NAME@TARGET.
        jobs: runs at a time; by default one per core, and up to two on Ray.

    Raises:
        InvalidFile: a mistake in the experiment, or an exception in one of your Python files.
        BadRequest: a wrong argument.
        StoreError: the store can't be read or written.
        FabricError: the fabric failed; the run's folder is kept.
        KeyboardInterrupt: after the interrupted run's folder was closed.
    """
    from splitbrain.experiments.run.kept_code import requested_runs
    from splitbrain.experiments.run.request import Changes, plans_of_mapping

    if jobs is not None and not (isinstance(jobs, Integral) and jobs >= 1):
        raise BadRequest(f"jobs={jobs!r}: write a whole number, 1 or more")
    assigned = tuple(f"{path}={value}" for path, value in (sets or {}).items())
    changes = Changes(
        fabric=fabric, seed=seed, sets=assigned, repeat=repeat, duration=duration, variant=variant, scenario=scenario
    )
    if isinstance(experiment, Run):
        experiment = experiment.stored.path
    if isinstance(experiment, Mapping):
        with UserImports():
            return _run_all(plans_of_mapping(experiment, changes), Path(store), address, jobs)
    with UserImports(), ExitStack() as stack:
        request = requested_runs(str(experiment), Path(store), changes, stack=stack, current=current_code)
        return _run_all(request, Path(store), address, jobs)


def _run_all(wanted: RunRequest, store: Path, address: str | None, jobs: int | None) -> Runs:
    """Run all plans that were asked for; the first that fails or is interrupted raises."""
    from splitbrain.cluster.fabric import FabricError, unwatched
    from splitbrain.experiments.define.spec import InvalidFile
    from splitbrain.experiments.results.judge.group import judgement_of
    from splitbrain.experiments.results.opening import open_run
    from splitbrain.experiments.results.store.folder import trusted
    from splitbrain.experiments.run.batch import Batch, run_batch
    from splitbrain.experiments.run.beginning import begin_group, is_table
    from splitbrain.experiments.run.rerun_notes import notes_on_reruns

    with begin_group(wanted, store) as begun:
        group, ended, _ = begun
        missing = [index for index in range(len(wanted.plans)) if index not in ended]
        batch = Batch(
            plans=[wanted.plans[index] for index in missing],
            store=store,
            group=group,
            source=wanted.source,
            folders=wanted.folders,
            address=address,
            workers=jobs,
            group_size=len(wanted.plans),
            may_reuse=is_table(wanted.plans),
            keeps_recordings=False,
        )
        for index, done in run_batch(batch, unwatched):
            if isinstance(done, InvalidFile):
                raise done
            if isinstance(done, Exception):
                raise FabricError(f"a run was lost: {done}")
            if done.summary.failed is not None:
                raise FabricError(done.summary.failed)
            if done.summary.interrupted:
                raise KeyboardInterrupt
            ended[missing[index]] = done
    finished = [ended[index] for index in sorted(ended)]
    reruns = [(done.plan, done.summary.digest) for done in finished]
    for note in (*wanted.revision_warnings, *notes_on_reruns(wanted.originals, reruns)):
        warnings.warn(note, stacklevel=3)
    judgement = judgement_of((done.plan, done.summary) for done in finished)
    runs = [Run(trusted(open_run(done.path))) for done in finished]
    return Runs(runs, batch.group, judgement.ok, tuple(judgement.expected), tuple(judgement.claims))


def hunt(
    experiment: str | Path,
    *,
    runs: int = 1000,
    until_found: bool = False,
    seed: int = 0,
    mutant: str | None = None,
    sets: Mapping[str, str] | None = None,
    jobs: int | None = None,
    budget_s: float | None = None,
    store: str | Path = "runs",
    address: str | None = None,
    shrink_runs: int | None = None,
    variant: str | None = None,
    reruns: int = 3,
    orders: int | None = None,
) -> HuntResult:
    """Search fault schedules and interleavings for runs that violate a property, and shrink the counterexamples.

    Args:
        experiment: a file, or the name of a built-in experiment.
        runs: the maximum number of seeds to try.
        until_found: stop at the first violation.
        seed: the first seed.
        mutant: a faulty variant of the system: a name in `splitbrain list mutants`, or `file.py:ClassName`.
        sets: as for `run`.
        jobs: worker processes; by default one per core.
        budget_s: stop searching after this many seconds.
        store: the folder under which the findings are written, to `found/`.
        address: the address of a Ray cluster whose workers try the seeds.
        shrink_runs: the most runs to spend on shrinking a finding; by default 2,000, and for a program 120.
        variant: search this variant only; by default each seed draws one.
        reruns: how often to run a failing schedule of real servers again.
        orders: how many interleavings to try with each run; by default 12 or more for your own classes, else 1.

    Raises: the errors of `run`. KeyboardInterrupt comes after the findings so far are saved.
    """
    from splitbrain.experiments.define.spec.catalogue import experiment_file
    from splitbrain.experiments.define.spec.fields import MAX_SEED
    from splitbrain.experiments.run.kept_code import folder_of, running_code_of
    from splitbrain.experiments.tools.search.hunt.attempt import Effort
    from splitbrain.experiments.tools.search.hunt.hunting import hunt as search
    from splitbrain.experiments.tools.search.hunt.hunting import read_target

    if isinstance(experiment, Mapping):
        raise BadRequest("hunt takes a file or the name of a built-in experiment; write the mapping to a YAML file")
    _check_range("runs", runs, 1)
    _check_range("seed", seed, 0, MAX_SEED)
    _check_range("shrink_runs", 0 if shrink_runs is None else shrink_runs, 0)
    _check_range("reruns", reruns, 0)
    _check_range("orders", 0 if orders is None else orders, 0)
    sets = {path: str(value) for path, value in (sets or {}).items()}
    effort = Effort(runs, until_found, budget_s=budget_s, jobs=jobs, address=address, reruns=reruns, orders=orders)
    with UserImports(), running_code_of(folder_of(experiment, Path(store))):
        target = read_target(experiment_file(Path(experiment)), sets=sets, mutant=mutant, variant=variant)
        outcome = search(target, effort, Path(store), first=seed, shrink_runs=shrink_runs, told=lambda _: None)
    if outcome.interrupted:
        raise KeyboardInterrupt
    return outcome


def _check_range(name: str, value: object, least: int, most: float = math.inf) -> None:
    if not isinstance(value, Integral) or not least <= int(value) <= most:
        bounds = f"from {least} to {most:,}" if most < math.inf else f"of at least {least}"
        raise BadRequest(f"{name} is {value!r}; it must be a whole number {bounds}")


def load_run(name: str | Path, *, store: str | Path = "runs", trust: bool = False) -> Run:
    """Load a stored run. Reading it executes none of the Python files that it names or holds.

    Args:
        name: a folder, an id, a unique prefix, `@last` or `@last~1`.
        store: the folder that holds the runs.
        trust: execute those files, so that `check` uses your own model, and events are instances of your own classes.

    Raises: StoreError if there is no such run, or it can't be read.
    """
    from splitbrain.experiments.results.opening import find_run
    from splitbrain.experiments.results.store import StoreError
    from splitbrain.experiments.results.store.folder import trusted

    with UserImports():
        try:
            stored = find_run(Path(store), str(name))
        except StoreError:
            if _names_runs(Path(store), str(name)):
                raise StoreError(f"'{name}' names a group of runs; open it with load_runs('{name}')") from None
            raise
        return Run(trusted(stored) if trust else stored)


def _names_runs(store: Path, name: str) -> bool:
    from splitbrain.experiments.results.opening import find_runs
    from splitbrain.experiments.results.store import StoreError

    try:
        return bool(find_runs(store, name))
    except StoreError:
        return False


def load_runs(
    name: str | Path | Sequence[str | Path] | None = None,
    *names: str | Path,
    store: str | Path = "runs",
    experiment: str | None = None,
    variant: str | Sequence[str] = (),
    fabric: str | None = None,
    group: str | None = None,
    state: str | None = None,
    tag: str | Sequence[str] = (),
    ok: bool | None = None,
    since: str | None = None,
    where: str | None = None,
) -> Runs:
    """Load stored runs, as `run` returned them. Reading them executes none of the Python files that they name or hold.

    A group from which runs are missing is not `ok`. Its `expect` and `claims` are empty, as are those of a single run
    that is loaded out of a group.

    Several names, or filters, give a selection: its `group` is empty, and `compare` and `to_frame` split it into its
    designs. With filters, it has no `expect` or `claims`. Without a name or a filter, it has all runs of the store.

    Args:
        name: as for `splitbrain show`: an experiment (its last group; with filters, all), `NAME~1`, the id of a group
            or a sweep, `@last-group`, a tag (all its runs), or a name that `load_run` takes. Or a list of such names.
        names: further names.
        store: the folder that holds the runs.
        experiment: load only the runs of this experiment. This, `variant`, `fabric`, `group`, `state`, `tag` and `ok`
            are the filters of `splitbrain list`.
        since: only runs since then, such as "7d" or "2026-11-25".
        where: only runs that fit this condition, as for `--where`: "cluster.fsync>=5ms AND availability < 99%".

    Raises:
        BadRequest: a filter is wrong, or no run matches.
        StoreError: a name matches nothing or is ambiguous, or a run can't be read.
    """
    from splitbrain.experiments.results.opening import select_runs
    from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter
    from splitbrain.filtered_runs import FilteredRuns

    given = [*_as_list(name), *_as_list(names)]
    if name is not None and not given:
        raise BadRequest("the list of names is empty; to load all runs, leave it out")
    filters = RunFilter(
        experiment=experiment,
        variant=tuple(_as_list(variant)),
        fabric=fabric,
        group=group,
        state=state,
        tags=tuple(_as_list(tag)),
        ok=ok,
        since=since,
        where=where,
    )
    if given and filters == NO_FILTER:
        parts = [_load_named(text, Path(store)) for text in dict.fromkeys(given)]
        return parts[0] if len(given) == 1 else _selection(parts)
    with UserImports():
        found = [select_runs(Path(store), filters, text) for text in given] or [select_runs(Path(store), filters)]
    runs = [Run(stored) for of_name in found for stored in of_name]
    selection = _selection([Runs(runs, "", all(run.ok for run in runs), ())])
    return selection._replace(runs=FilteredRuns(selection.runs, Path(store), given, filters))


def _as_list(names: object) -> list[str]:
    if names is None:
        return []
    return list(map(str, names)) if isinstance(names, list | tuple | set) else [str(names)]


def _selection(parts: Sequence[Runs]) -> Runs:
    """The runs of all parts, each once."""
    runs = {run.stored.path: run for part in parts for run in part.runs}
    expect = tuple(line for part in parts for line in part.expect)
    claims = tuple(claim for part in parts for claim in part.claims)
    return Runs(list(runs.values()), "", all(part.ok for part in parts), expect, claims)


def _load_named(name: str, store: Path) -> Runs:
    from splitbrain.experiments.results.judge.group import judgement_of
    from splitbrain.experiments.results.opening import find_runs
    from splitbrain.experiments.results.store.lost import lost_runs, names_group
    from splitbrain.experiments.results.store.marks import read_marks

    with UserImports():
        found = find_runs(store, name)
        first = found[0]
        if len(found) == 1 and first.origin.group_size != 1 and not names_group(name, first):
            return Runs([Run(first)], first.origin.run, Run(first).ok, ())
        complete = [stored for stored in found if stored.state == "complete"]
        is_whole = bool(complete) and not lost_runs(found, name)
        kept = complete if is_whole else found  # a resumed group still holds the unfinished runs that it has repeated
        groups = list(dict.fromkeys(stored.origin.group for stored in kept))
        kept.sort(key=lambda stored: (groups.index(stored.origin.group), stored.plan.place))
        ended = [(stored.plan, stored.stored_summary) for stored in kept if stored.stored_summary]
        judged = judgement_of(ended, is_whole=is_whole)
        group = name if name in read_marks(first.path).tags else first.origin.group
        return Runs(list(map(Run, kept)), group, judged.ok, tuple(judged.expected), tuple(judged.claims))
