"""The target of a run command: an experiment file, a resolved plan, or a run whose plan is to be repeated."""

import os
from collections.abc import Iterable, Mapping
from contextlib import suppress
from difflib import get_close_matches
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments.define import plan as plans
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.plan import plain_text
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.plan.scenarios import design_point, is_baseline, scenario_of, setup_of
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.plan.unlisted_checks import with_unlisted_checks
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.define.scenario import MAX_PLACES
from splitbrain.experiments.define.selection import Selection, selected, selects
from splitbrain.experiments.define.spec import InvalidFile, Problem, Spec, load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG, experiment_file
from splitbrain.experiments.define.spec.document import read_tree, tree_of
from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.define.spec.load import check_scenarios_keep_values, source_of, spec_of
from splitbrain.experiments.define.spec.models import MAX_REPEATS
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.define.spec.relative_paths import locate
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.results.opening import find_run, open_run
from splitbrain.experiments.results.store import StoreError, checksums
from splitbrain.experiments.results.store.description import PLAN, is_run_folder
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.results.store.folder import EXPERIMENT
from splitbrain.experiments.results.store.user_code import CODE, use_code
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decode_json, decoded
from splitbrain.experiments.text.near_words import did_you_mean

if TYPE_CHECKING:
    from splitbrain.experiments.run.rerun_notes import Originals

WITHOUT_CALM = (
    "this file is written for hunts, and only `splitbrain hunt` ends a run without new faults; `run` injects them "
    "until the end, so the checks of a correct system may fail or stay unknown"
)


class RunRequest(NamedTuple):
    """The plans that a command runs, and the bytes of the experiment file that they come from."""

    plans: list[Plan]
    source: bytes | None
    warnings: tuple[Problem, ...] = ()  # legal but odd settings in the file
    file: Path | None = None  # the experiment file
    originals: Originals = {}  # the stored runs that the plans repeat
    folders: tuple[Path, ...] = ()  # as in `Spec`

    @property
    def revision_warnings(self) -> list[str]:
        """Why a file's runs may have changed. A stored run or a finding has none: its rerun is compared with it."""
        if self.originals:
            return []
        return [problem.message for problem in self.warnings if problem.name == Warn.OTHER_RUN.label]


class Changes(msgspec.Struct, frozen=True, kw_only=True):
    """Changes to the file by the command line; None leaves the file's value."""

    fabric: str | None = None
    seed: int | None = None
    sets: tuple[str, ...] = ()
    repeat: int | None = None
    duration: str | None = None
    variant: Selection = None
    scenario: Selection = None  # NAME, or NAME@PLACE

    def __post_init__(self) -> None:
        if self.fabric and self.fabric not in FABRIC_TABLE:
            raise BadRequest(f"there is no fabric {self.fabric!r}; there are {', '.join(FABRIC_TABLE)}")


def plans_of(target: str, store: Path, changes: Changes) -> RunRequest:
    """Resolve a target to its plans.

    Raises:
        InvalidFile: it is an experiment file with mistakes.
        BadRequest: it is no plan that can be run, or the changes don't fit it.
        StoreError: it names no run.
    """
    file = experiment_file(Path(target))
    plan = _plan_file(target, store) if file == Path(target) else None
    if plan is None:
        return _from_experiment(file, changes)
    return from_plan(plan, changes)


def plans_of_mapping(experiment: Mapping[str, Any], changes: Changes) -> RunRequest:
    """The plans of an experiment given as a mapping with the keys of a file. Raises as `plans_of`."""
    tree = tree_of(experiment, "<mapping>")
    spec = spec_of(
        tree, Path("<mapping>"), overrides(changes), chosen=changes.variant, fabric=changes.fabric or SIMULATOR
    )
    return RunRequest(_chosen_plans(spec, changes, "the mapping"), None)


def only_plan(found: list[Plan], changes: Changes) -> Plan:
    """The one plan that the seed of some changes chooses. Raises BadRequest if it leaves several."""
    found = [plan for plan in found if plan.seed == changes.seed] or found
    if len(found) == 1:
        return found[0]
    choices = {"variant=": [str(plan.variant) for plan in found], "seed=": [str(plan.seed) for plan in found]}
    choices["scenario="] = [scenario.selector for scenario in map(scenario_of, found) if scenario]
    for path in dict.fromkeys(path for plan in found for path in design_point(plan)):
        choices[f"sets={{{path!r}: ...}}"] = [plain_text(plan.matrix.get(path)) for plan in found]
    distinct = {how: list(dict.fromkeys(values)) for how, values in choices.items()}
    remedies = [f"{how} ({_some(values)})" for how, values in distinct.items() if len(values) > 1]
    runs = f"{found[0].experiment} is {len(found):,} runs, and a simulation is one"
    raise BadRequest(f"{runs}; choose by {' and '.join(remedies) or 'listing each seed and value once'}")


def _some(values: list[str]) -> str:
    return ", ".join(values if len(values) <= 12 else (*values[:11], "..."))


def _plan_file(target: str, store: Path) -> Path | None:
    """The file of the resolved plan that a target names; None if it must be an experiment file."""
    path = Path(target)
    if path.suffix == ".json":
        return None if _is_experiment(path) else path
    if os.path.exists(path) and not is_run_folder(path):
        return None
    try:
        folder = find_run(store, target).path
        checksums.verify(folder, EXPERIMENT)  # the new run gets a copy
        return folder / PLAN
    except DamagedRun:
        raise
    except StoreError as error:
        if path.suffix and not target.startswith("@"):
            return None
        known = [file.stem for file in CATALOG.glob("*.yaml")]
        if near := get_close_matches(path.name, known, n=1):
            raise StoreError(f"{error}; the closest built-in experiment is {near[0]}") from error
        if target.startswith("@"):
            raise
        raise StoreError(f"{error}; `splitbrain list experiments` shows the built-in experiments") from error


def _is_experiment(path: Path) -> bool:
    """Whether a JSON file is an experiment (JSON is valid YAML) rather than a resolved plan."""
    try:
        content = decode_json(decoded(path.read_bytes()).encode(), object)
    except OSError:
        return False
    except ValueError:  # with comments or a trailing comma it is still YAML
        try:
            content = read_tree(path).value
        except InvalidFile:
            return False
    return isinstance(content, dict) and content != {} and not {"experiment", "duration_ns"} & content.keys()


def _from_experiment(path: Path, changes: Changes) -> RunRequest:
    """Validate a file and unfold it."""
    if path.name == EXPERIMENT:
        _use_code_beside(path)
    spec, found = load_changed(path, changes)
    warnings = spec.warnings + _edited(path)
    if any(point.file.hunt.calm for point in spec.points):
        warnings += (Problem(str(path), 0, "hunt.calm", WITHOUT_CALM, Warn.IDLE_SETTING.label),)
    source = source_of(path)
    header = header_of(source.decode(errors="replace"))
    originals = {}
    if header is not None and header.revision != REVISION and not overrides(changes):
        from splitbrain.experiments.run.rerun_notes import Original, run_name  # lazy: only for findings

        originals[run_name(found[0])] = Original(header.revision, header.digest or None)
    return RunRequest(found, source, warnings, path, originals, spec.folders)


def load_changed(path: Path, changes: Changes) -> tuple[Spec, list[Plan]]:
    """An experiment file with the command line's changes, and its plans. Raises InvalidFile or BadRequest."""
    spec = load_spec(path, overrides(changes), chosen=changes.variant, fabric=changes.fabric or SIMULATOR)
    return spec, _chosen_plans(spec, changes, str(path))


def _chosen_plans(spec: Spec, changes: Changes, source: str) -> list[Plan]:
    check_scenarios_keep_values([point for point in spec.points if selects(changes.variant, point.variant)])
    return of_variant(unfold(spec, fabric=changes.fabric or SIMULATOR), changes, source)


def of_variant(plans: list[Plan], changes: Changes, source: str) -> list[Plan]:
    """The plans of the chosen variants and scenarios, in the file's order; all if none is chosen."""
    check_variants(changes.variant, (plan.variant for plan in plans), source)
    plans = [plan for plan in plans if selects(changes.variant, plan.variant)]
    chosen = {index for name in selected(changes.scenario) for index in _of_scenario(plans, name, source)}
    scenarios = [scenario for index in chosen if (scenario := plans[index].scenario)]
    if any(one.is_calm for one in scenarios):
        setups = {one.setup for one in scenarios}
        chosen |= {index for index, plan in enumerate(plans) if is_baseline(plan) and setup_of(plan) in setups}
    return [plans[index] for index in sorted(chosen)] or plans


def check_variants(chosen: Selection, variants: Iterable[str | None], source: str) -> None:
    """Raise BadRequest if `--variant` names one that is not among a file's variants."""
    known = list(dict.fromkeys(filter(None, variants)))
    for name in selected(chosen):
        if name not in known:
            raise BadRequest(f"--variant {name}: {source} has no such variant; {did_you_mean(name, known)}")


def _of_scenario(plans: list[Plan], wanted: str, source: str) -> list[int]:
    """The indexes of a scenario's plans. Raises BadRequest if it has none."""
    cells = [(index, scenario) for index, plan in enumerate(plans) if (scenario := scenario_of(plan))]
    if chosen := [index for index, scenario in cells if wanted in (scenario.name, scenario.selector)]:
        return chosen
    name = wanted.partition("@")[0]
    reasons = [row.why for _, scenario in cells for row in scenario.left_out if row.name in (name, wanted)]
    if reasons:
        problem = f"it is left out: {reasons[0]}"
    elif places := dict.fromkeys(scenario.selector for _, scenario in cells if scenario.name == name):
        is_sampled = any(scenario.places_in_all for _, scenario in cells if scenario.name == name)
        unless = f" under `{MAX_PLACES}`, which --set scenarios.{MAX_PLACES}=null lifts" * is_sampled
        problem = f"there is no such target{unless}; choose from {_some(list(places))}"
    elif names := dict.fromkeys(scenario.name for _, scenario in cells):
        problem = f"{source} has no such scenario; {did_you_mean(name, names)}"
    else:
        problem = f"{source} has no scenarios; --set scenarios=thorough adds the built-in ones"
    raise BadRequest(f"--scenario {wanted}: {problem}")


def overrides(changes: Changes) -> dict[str, str]:
    """The command line's changes, as dotted path -> value as the file would write it."""
    values: dict[str, str] = {}
    for item in changes.sets:
        path, equals, value = item.partition("=")
        if not equals or not path:
            raise BadRequest(f"--set {item}: write it as path=value, such as system.raft.pre_vote=true")
        values[dotted_path(path)] = value
    named: dict[str, Any] = {"seed": changes.seed, "repeat": changes.repeat, "duration": changes.duration}
    values.update((name, str(value)) for name, value in named.items() if value is not None)
    return values


def from_plan(path: Path, changes: Changes) -> RunRequest:
    """Load a resolved plan; only its fabric, seed and number of repeats can be changed."""
    from splitbrain.experiments.results.upgrade.plan import upgraded_plan  # lazy: only for stored plans

    choices = {"--variant": changes.variant, "--scenario": changes.scenario}
    for option, value in {"--set": changes.sets, "--duration": changes.duration, **choices}.items():
        if value:
            raise BadRequest(f"{option} changes an experiment file; {path} is a resolved plan, whose values are fixed")
    from splitbrain.experiments.define.plan.all_settings import for_rerun  # lazy: only for stored plans
    from splitbrain.experiments.run.rerun_notes import Original, run_name  # lazy: likewise

    try:
        plan = plans.decode(data := _plan_bytes(path))
    except OSError as error:
        raise BadRequest(f"{path} can't be read: {error.strerror or error}") from error
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise BadRequest(f"{path} is not a plan: {error}") from error
    _use_code_beside(path)
    plan = upgraded_plan(plan, data)
    revision, plan = plan.revision, for_rerun(plan)
    seeds = seeds_from(plan.seed if changes.seed is None else changes.seed, changes.repeat or 1)
    fabric = kind_of(plan).fabric(changes.fabric or plan.fabric)
    repeated = [msgspec.structs.replace(plan, seed=seed, fabric=fabric) for seed in seeds]
    _check_runnable(repeated[0], path)
    repeated = list(map(with_unlisted_checks, repeated))
    experiment = path.with_name(EXPERIMENT)
    is_own_file = experiment.is_file() and not experiment.is_symlink()  # a link may lead to any file of the reader
    source = experiment.read_bytes() if is_own_file else None
    originals = {run_name(plan): Original(revision, None if why_not_repeatable(plan) else _stored_digest(path))}
    return RunRequest(repeated, source, _edited(path), originals=originals)


def _stored_digest(path: Path) -> str | None:
    """The digest of the run whose plan a file is; None unless that run is complete and undamaged."""
    if path.name == PLAN:
        with suppress(StoreError):
            run = open_run(path.parent)
            return run.stored_summary.digest if run.stored_summary and run.state == "complete" else None
    return None


def seeds_from(first: int, count: int) -> range:
    """The seeds with which a stored plan is repeated. Raises BadRequest if they are too many or too large."""
    from splitbrain.experiments.run import plan_checks  # lazy: only for stored plans

    if count > MAX_REPEATS:
        raise BadRequest(f"--repeat {count:,}: {MAX_REPEATS:,} are allowed")
    if first + count - 1 > plan_checks.MAX_SEED:
        raise BadRequest(f"--seed {first}: seeds end at {plan_checks.MAX_SEED}")
    return range(first, first + count)


def _plan_bytes(path: Path) -> bytes:
    """A plan's JSON. Unless it is a run's, it may be a saved play, whose paths are relative to its folder."""
    data = path.read_bytes()
    if path.name == PLAN:
        return data
    from splitbrain.experiments.define.plan.file_paths import map_plan_paths  # lazy: only for saved plays

    return msgspec.json.encode(map_plan_paths(decode_json(data, object), partial(locate, finding=path)))


def _edited(path: Path) -> tuple[Problem, ...]:
    """A warning if a file in a run's folder fails its checksum. It is no error: the user may have edited it."""
    try:
        if path.name in (PLAN, EXPERIMENT) and is_run_folder(path.parent):
            checksums.verify(path.parent, path.name)
    except StoreError as error:
        changed = error.file if isinstance(error, DamagedRun) else path
        message = "it was edited or damaged since its run, so this may be another run"
        return (Problem(str(changed), 0, "", message, Warn.OTHER_RUN.label),)
    return ()


def _use_code_beside(path: Path) -> None:
    """If a file lies in a run's folder, use that run's copies of the user's files that are gone."""
    if not os.path.isfile(path.with_name(PLAN)):
        return
    try:
        use_code(path.parent)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError) as error:
        raise BadRequest(f"{path.with_name(CODE)}, the copy of a run's own files, can't be read: {error}") from error


def _check_runnable(plan: Plan, path: Path) -> None:
    """Raise BadRequest for an invalid plan, such as one written by hand or by another version."""
    from splitbrain.experiments.run import plan_checks  # lazy: only for stored plans

    problems = list(plan_checks.problems(plan))
    if problems:
        raise BadRequest(f"{path} is a plan that this splitbrain can't run: {'; '.join(problems)}")
