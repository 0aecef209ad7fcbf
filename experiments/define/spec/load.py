"""Loads an experiment file: parses it, applies `extends`, overrides and variants, and reports all errors at once."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache
from itertools import islice, starmap
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.define.scenario import OWN, ScenarioPlan, is_under_chaos
from splitbrain.experiments.define.selection import Selection, selects
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.checks import check_file
from splitbrain.experiments.define.spec.client_dirs import with_client_dirs
from splitbrain.experiments.define.spec.command_line import designs_of, refusal
from splitbrain.experiments.define.spec.document import Tree, text_of, tree_of
from splitbrain.experiments.define.spec.fault_support import check_support
from splitbrain.experiments.define.spec.file_model import MAX_MISTAKES, Unreadable
from splitbrain.experiments.define.spec.idle_settings import idle_settings
from splitbrain.experiments.define.spec.kinds import Mistake
from splitbrain.experiments.define.spec.limits import check_limits
from splitbrain.experiments.define.spec.misleading_setups import misleading_setups
from splitbrain.experiments.define.spec.models import ExperimentFile, file_model
from splitbrain.experiments.define.spec.order import check_order_fabric
from splitbrain.experiments.define.spec.own_functions import colliding_metrics
from splitbrain.experiments.define.spec.points import (
    BUILT_IN,
    Combination,
    Swept,
    has_scenarios,
    variant_names,
)
from splitbrain.experiments.define.spec.points import with_overrides as with_overrides
from splitbrain.experiments.define.spec.problem import Finding, InvalidFile, Problem, dotted_path, path_text
from splitbrain.experiments.define.spec.products import Like, origin_of, problem_at, resolved
from splitbrain.experiments.define.spec.real_checks import fabric_for
from splitbrain.experiments.define.spec.relative_paths import file_in, resolve_paths
from splitbrain.experiments.define.spec.short_forms import expanded
from splitbrain.experiments.define.spec.stored_files import read_experiment, revision_warnings
from splitbrain.experiments.define.spec.typing_slips import split_at_comma
from splitbrain.experiments.define.spec.warning_checks import named_warnings, warnings_for_code
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.measure import expect

MAX_EXTENDED = 8  # the longest chain of `extends`
MAX_HINTED = 20  # points with different errors
MAX_RUNS = 100_000
MAX_PROBLEMS = MAX_MISTAKES
MISPLACED = f"{overrides.REPLACE} must be the only key of a mapping in variants, matrix, --set or a file with extends"


class Point(msgspec.Struct, frozen=True, kw_only=True):
    """One configuration of the experiment: a variant at one point of the matrix."""

    variant: str | None
    matrix: dict[str, Any]  # dotted path -> value as written
    params: dict[str, Any]  # every value that overrides the file's base
    file: Any  # the ExperimentFile with all overrides applied
    scenario: ScenarioPlan | None = None
    swept: Swept = ()
    set_by_scenario: tuple[str, ...] = ()  # the paths of the command-line values that its scenario replaces
    likes: tuple[Like, ...] = ()  # the products that `file` has settings from


class Spec(msgspec.Struct, frozen=True, kw_only=True):
    """A valid experiment file."""

    path: Path
    points: tuple[Point, ...]
    folders: tuple[Path, ...] = ()  # the file's own, and then those of the files that it extends; a mapping has none
    warnings: tuple[Problem, ...] = ()  # settings that are legal but suspicious
    idle: tuple[Problem, ...] = ()  # the warnings about settings that have no effect
    merges: tuple[Problem, ...] = ()  # those about overrides that keep more than they list, or remove nothing
    of_code: tuple[Problem, ...] = ()  # those about the user's classes


def load_spec(
    path: Path, sets: Mapping[str, str] | None = None, *, chosen: Selection = None, fabric: str = SIMULATOR
) -> Spec:
    """Read and validate a file.

    Args:
        sets: dotted path -> value as the file would write it, overriding the file.
        chosen: the variants that are to run; only they must differ, and have the settings of `sets`.
        fabric: where it will run, which determines the supported faults and some limits.

    Raises: InvalidFile with all errors and their lines.
    """
    return spec_of(read_extended(path), path, sets or {}, chosen=chosen, fabric=fabric)


def spec_of(
    tree: Tree,
    path: Path,
    sets: Mapping[str, str],
    *,
    chosen: Selection = None,
    fabric: str = SIMULATOR,
    sweep: Sequence[Swept] = ((),),
) -> Spec:
    """Validate the tree of a file. Raises InvalidFile.

    Args:
        sweep: points that multiply the file's designs as those of a matrix do. Their values apply as `sets` do.
    """
    sets = {dotted_path(setting): text for setting, text in sets.items()}
    written, tree = tree, with_overrides(tree, sets | dict(sweep[0]))
    try:
        grid = grid_of(written, sets, chosen, fabric, sweep=sweep)
        points, trees = _valid_points(tree, grid, path.parent, sets=sets, fabric=fabric)
    except InvalidFile as error:
        from splitbrain.experiments.define.spec.hints.trial import once_unfolded  # lazy: only for invalid files

        raise once_unfolded(tree, lambda meant: spec_of(meant, path, {}, fabric=fabric)) or error from None
    running = [merged for point, merged in zip(points, trees, strict=True) if selects(chosen, point.variant)]
    merges = tuple(dict.fromkeys(warning for merged in running for warning in overrides.merge_warnings(merged)))
    warnings = [*revision_warnings(tree), *merges]
    narrowed = _within_scenarios(tree, points) if has_scenarios(tree) else points
    warnings += _oddities(points, narrowed, trees, fabric=fabric)
    files, likes = [point.file for point in points], [point.likes for point in points]
    setups = misleading_setups(files, likes)
    warnings += [problem_at(trees[index], likes[index], *oddity) for index, oddity in setups]
    idle = tuple(_idle(points, trees))
    of_code = tuple(dict.fromkeys(_of_code(points, trees)))
    built_in = set(map(str, BUILT_IN.values()))
    warnings = [*dict.fromkeys(each for each in warnings if each.file not in built_in), *idle, *of_code]
    return Spec(
        path=path,
        points=tuple(narrowed),
        folders=tree.folders,
        warnings=tuple(warnings),
        idle=idle,
        merges=merges,
        of_code=of_code,
    )


def _within_scenarios(tree: Tree, points: Sequence[Point]) -> list[Point]:
    """The points, each with only the expectations and claims of its scenario."""
    from splitbrain.experiments.define.spec.scenarios.scopes import Scopes  # lazy: only with scenarios

    scopes = Scopes(tree, [(point.scenario, point.file) for point in points if point.scenario])
    return [
        msgspec.structs.replace(
            point,
            file=scopes.narrowed(point.file, point.scenario),
            scenario=scopes.with_excused_checks(point.scenario, point.variant),
        )
        for point in points
        if point.scenario
    ]


def _oddities(
    points: Sequence[Point], narrowed: Sequence[Point], trees: Sequence[Tree], *, fabric: str
) -> Iterator[Problem]:
    """The warnings of each point. A line of the file gets those of only one scenario."""
    first: dict[tuple[str, int, str], str | None] = {}
    for whole, point, tree in zip(points, narrowed, trees, strict=True):
        scenario = point.scenario.selector if point.scenario else None
        for path, message, name in named_warnings(whole.file, point.variant, fabric):
            if path[:1] == ("expect",) and path[1:] and whole.file.expect[path[1]] not in point.file.expect:
                continue
            if name == Warn.IDLE_SETTING.label and origin_of(path, point.likes):
                continue
            problem = problem_at(tree, point.likes, path, message, name)
            if first.setdefault((problem.file, problem.line, problem.path), scenario) == scenario:
                yield problem


def _of_code(points: Sequence[Point], trees: Sequence[Tree]) -> Iterator[Problem]:
    for point, tree in zip(points, trees, strict=True):
        yield from (tree.problem(*named) for named in Warn.OWN_CLASS.of(warnings_for_code(point.file)))


def _valid_points(
    tree: Tree, grid: Iterable[Combination], folder: Path, *, sets: Mapping[str, str], fabric: str
) -> tuple[list[Point], list[Tree]]:
    """A file's points, and the tree of each. Raises InvalidFile with the errors of all."""
    variants = variant_names(tree)
    points: list[Point] = []
    trees: list[Tree] = []
    problems: list[Problem] = []
    assigned = cache(overrides.assigned)
    validated = _validator(variants, fabric)
    for point in grid:
        # Overrides may add services, which need their folders too.
        file, errors = validated(with_client_dirs(point.tree, folder), (*sets, *point.matrix))
        if file is not None:
            points.append(
                Point(
                    variant=point.variant,
                    matrix=point.matrix,
                    params={**point.given, **point.params},
                    file=file,
                    scenario=point.scenario,
                    swept=point.swept,
                    set_by_scenario=tuple(_set_by_scenario(point, assigned)),
                    likes=resolved(point.tree.plain()).likes,
                )
            )
            trees.append(point.tree)
            continue
        problems += _explained(errors, list(overrides.merge_warnings(point.tree)))
        if len(problems) > MAX_PROBLEMS:
            break  # the same few errors would repeat at every point of a matrix
    if not problems:
        problems += (*_too_many(tree, points), *_lacking_scenarios(tree, points[0].file))
    if len(problems) >= MAX_PROBLEMS:
        problems.append(tree.problem((), f"there are more than {MAX_PROBLEMS:,} mistakes; here are the first ones"))
    if problems:
        raise InvalidFile(problems)
    return points, trees


def _set_by_scenario(point: Combination, assigned: Callable[[str, str], Tree]) -> Iterator[str]:
    if point.design is None:
        return
    for path, text in point.given.items():
        if is_under_chaos(path):  # the file's schedule is a scenario beside the others
            continue
        over = assigned(path, text)
        if overrides.survives(over, point.design) and not overrides.survives(over, point.tree):
            yield path


def check_scenarios_keep_values(points: Sequence[Point]) -> None:
    """Raise InvalidFile if the scenarios replace a value of the command line in all these points.

    It is no part of `spec_of`, since searches leave the scenarios out.
    """
    for path, text in {path: point.params[path] for point in points for path in point.set_by_scenario}.items():
        if all(path in point.set_by_scenario for point in points if path in point.params):
            message = "no run would get this value: the scenarios set it; leave it out, or them with scenarios=null"
            raise InvalidFile([refusal(path, text, message)])


def _lacking_scenarios(tree: Tree, file: ExperimentFile) -> Iterator[Problem]:
    """Errors for expectations that name a scenario in a file without that key."""
    if overrides.SCENARIOS in tree.keys:
        return
    for number, text in enumerate(file.expect):
        if set(expect.parse(text).scenarios) - {OWN}:
            yield tree.problem(("expect", number), "`under` names a scenario, and the file has none; add scenarios")


def grid_of(
    written: Tree, sets: Mapping[str, str], chosen: Selection, fabric: str, *, sweep: Sequence[Swept] = ((),)
) -> Iterator[Combination]:
    """Each variant at each point of the sweep and the matrix, under each scenario. Raises InvalidFile."""
    tree = with_overrides(written, {**sets, **dict(sweep[0])})
    designs = list(designs_of(written, sets, chosen, sweep))
    if len(designs) > 1:
        from splitbrain.experiments.define.spec.alike_workloads import with_alike_workloads  # lazy: for comparisons

        designs = with_alike_workloads(designs)
    if not has_scenarios(tree):
        return iter(designs)
    from splitbrain.experiments.define.spec.scenarios.grid import under_scenarios  # lazy: only with scenarios

    validated = _validator(variant_names(tree), fabric)
    return under_scenarios(tree, designs, fabric, lambda each: validated(each, (*sets, *designs[0].matrix))[1])


def _explained(errors: Iterable[Problem], merges: Sequence[Problem]) -> Iterator[Problem]:
    """Errors, each with the warning on the merge that has made its value, if there is one."""
    for error in errors:
        if overrides.REPLACE in error.path or overrides.REPLACE in error.message:
            yield msgspec.structs.replace(error, message=MISPLACED)
        else:
            causes = (merge.message for merge in merges if f"{error.path}.".startswith(f"{merge.path}."))
            yield msgspec.structs.replace(error, message="; ".join((error.message, *causes)))


def _idle(points: list[Point], trees: list[Tree]) -> Iterator[Problem]:
    """A warning for each setting without effect, at the first line that sets it."""
    for path, message in idle_settings([point.file for point in points], [point.likes for point in points]).items():
        dotted = ".".join(map(str, path))
        written = [(tree, path) for tree in trees if _has(tree, path)]
        written += [(tree, varied) for tree in trees if _has(tree, varied := ("hunt", "vary", dotted))]
        tree, where = written[0] if written else (trees[0], path)
        yield msgspec.structs.replace(tree.problem(where, message, Warn.IDLE_SETTING.label), path=path_text(path))


def _has(tree: Tree, path: tuple[str | int, ...]) -> bool:
    """Whether a tree has a value at this path."""
    if not path:
        return True
    inner: Any = dict(enumerate(tree.value)) if isinstance(tree.value, list) else tree.value
    return isinstance(inner, dict) and path[0] in inner and _has(inner[path[0]], path[1:])


def _as_written(tree: Tree, path: tuple[str | int, ...]) -> tuple[str | int, ...]:
    """Map a path back to how the file writes it: a service may write multi-raft as `groups` beside `raft`."""
    if path[:1] != ("services",) or path[2:3] != ("multi-raft",) or not _has(tree, (*path[:2], "groups")):
        return path
    return (*path[:2], "groups") if path[3:] == ("groups",) else (*path[:2], "raft", *path[3:])


def validate(
    tree: Tree, variants: tuple[str, ...], fabric: str = SIMULATOR
) -> tuple[ExperimentFile | None, list[Problem]]:
    """Validate a tree. Returns the parsed file, or None if it has errors, and the errors."""
    file, mistakes = _read(tree, variants, fabric)
    return file, _problems(tree, [(mistake.path, mistake.message) for mistake in mistakes])


def _split_values(tree: Tree, mistakes: Sequence[Mistake]) -> list[Finding]:
    """An error for each invalid value that is only a part of what was typed. Other errors may follow from those."""
    paths: dict[str, tuple[str | int, ...]] = {}
    for mistake in mistakes:
        if typed := tree.at(mistake.path).as_typed:
            paths.setdefault(typed, mistake.path)
    return [(path, split_at_comma(typed)) for typed, path in paths.items()]


def _validator(
    variants: tuple[str, ...], fabric: str
) -> Callable[[Tree, Sequence[str]], tuple[ExperimentFile | None, list[Problem]]]:
    """As `validate`, with the lines to write. Points that have the same errors share the search for those."""
    hinted: dict[tuple[Problem, ...], list[Problem]] = {}

    def validated(tree: Tree, overridden: Sequence[str]) -> tuple[ExperimentFile | None, list[Problem]]:
        file, mistakes = _read(tree, variants, fabric)
        if split := _split_values(tree, mistakes):
            return None, _problems(tree, split)
        errors = _problems(tree, [(mistake.path, mistake.message) for mistake in mistakes])
        if errors and tuple(errors) not in hinted and len(hinted) < MAX_HINTED:
            from splitbrain.experiments.define.spec.hints.trial import with_hints  # lazy: only for invalid files

            with suppress(InvalidFile):  # overrides may have nested the file too deep
                found = with_hints(
                    tree.plain(), lambda plain: _read(expanded(tree_of(plain, "")), variants, fabric)[1], overridden
                )
                hinted[tuple(errors)] = _problems(tree, list(found))
        return file, hinted.get(tuple(errors)) or errors

    return validated


def _read(tree: Tree, variants: tuple[str, ...], fabric: str) -> tuple[ExperimentFile | None, list[Mistake]]:
    try:
        file = file_model().model_validate(tree.plain())
    except Unreadable as error:
        from splitbrain.experiments.define.spec.further_errors import check_remainder  # lazy: only for invalid files

        unreadable = {mistake.path: mistake for mistake in error.mistakes}
        rest = starmap(Mistake, check_remainder(tree.plain(), list(unreadable), variants))
        return None, [*unreadable.values(), *islice(rest, max(0, MAX_PROBLEMS - len(unreadable)))][:MAX_PROBLEMS]
    errors = list(islice(check_file(file, variants), MAX_PROBLEMS))
    if not tree.at(("name",)).is_stored:  # earlier releases let a file take more names
        errors = errors or list(islice(colliding_metrics(file), MAX_PROBLEMS))
    if not errors and tree.has_blanks():
        from splitbrain.experiments.define.spec.blank_keys import blank_errors  # lazy: few files have any

        errors = list(islice(blank_errors(tree), MAX_PROBLEMS))
    if not errors and (file.expect or file.claim or file.size or file.hunt.sometimes):
        from splitbrain.experiments.define.spec.units import unfitting_units  # lazy: only with limits

        errors = [(path, message) for path, message in unfitting_units(file) if not tree.at(path).is_stored]
    fabric = fabric if errors else fabric_for(file, fabric)
    errors = errors or list(check_order_fabric(file, fabric))
    errors = errors or list(islice(check_support(file, fabric), MAX_PROBLEMS))
    errors = errors or list(islice(check_limits(file, fabric), MAX_PROBLEMS))
    return (None if errors else file), list(starmap(Mistake, errors))


def _problems(tree: Tree, errors: Sequence[Finding]) -> list[Problem]:
    likes = resolved(tree.plain()).likes if errors else ()
    return [problem_at(tree, likes, _as_written(tree, path), message) for path, message in errors]


def read_extended(path: Path, above: tuple[Path, ...] = (), *, folder: Path | None = None) -> Tree:
    """A file's tree, merged over the tree of the file that it extends, if any. Raises InvalidFile.

    Args:
        folder: where the files that it names are, if it is a copy from there.
    """
    folder = folder or path.parent
    written = read_experiment(path)
    own = written.sources[0]._replace(folder=folder.resolve())
    tree = resolve_paths(written, folder)
    tree = expanded(tree, is_override=overrides.EXTENDS in tree.keys)
    assert isinstance(tree.value, dict)
    extends = tree.value.get("extends")
    if extends is None:
        return replace(with_client_dirs(tree, folder), sources=(own,))
    chain = (*above, path.resolve())
    if not isinstance(extends.value, str):
        raise InvalidFile([tree.problem(("extends",), "write the file that this one builds on: extends: other.yaml")])
    base = file_in(folder, extends.value)
    if base is None:
        message = f"there is no file {str(folder / extends.value)!r}"
        raise InvalidFile([tree.problem(("extends",), message)])
    if base.resolve() in chain or len(chain) >= MAX_EXTENDED:
        cycle = " -> ".join(file.name for file in (*chain, base))
        raise InvalidFile([tree.problem(("extends",), f"files extend one another in a cycle: {cycle}")])
    base_tree = read_extended(base, chain)
    inherited = overrides.without(base_tree, ("description",))  # it may state results, which this file may refute
    tree = overrides.merged(inherited, overrides.without(tree, ("extends",)))
    return replace(with_client_dirs(tree, folder), sources=(own, *base_tree.sources))


def source_of(path: Path) -> bytes:
    """A valid file as its runs keep it: as given, but with the steps of the schedules that it names."""
    source = path.read_bytes()
    if b"chaos" not in source or not re.search(rb"(?im)^[^#\n]*\.ya?ml", source):
        return source
    from splitbrain.experiments.define.spec.schedule_files import with_schedules  # lazy: few files name one

    return with_schedules(text_of(path), path.parent).encode()


def _too_many(tree: Tree, points: list[Point]) -> list[Problem]:
    seeds = [max(len(point.file.seed), point.file.repeat) for point in points]
    if sum(seeds) > MAX_RUNS:
        return [tree.problem(("repeat",), f"that makes {sum(seeds):,} runs; {MAX_RUNS:,} are allowed")]
    return []
