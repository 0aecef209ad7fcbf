"""Fits scenarios to designs: fills in places and times, and leaves out what a design can't run."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import reduce
from typing import NamedTuple

from splitbrain.experiments.define.scenario import LeftOut, title_at
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.define.spec.kinds import Mistake, Words
from splitbrain.experiments.define.spec.models import ExperimentFile, file_model
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.scenarios.choice import CHOOSE, choice_paths
from splitbrain.experiments.define.spec.scenarios.left_out import reasons
from splitbrain.experiments.define.spec.scenarios.places import PLACES, Places
from splitbrain.experiments.define.spec.scenarios.rows import Row
from splitbrain.experiments.define.spec.scenarios.times import Times, has_tcp, times_of
from splitbrain.experiments.define.spec.setting_text import duration_text

KEY = "places"
SIZES = ("warm_up", "duration")  # the keys that a row with places sets
RESENT = "resent"  # the key of a row with places whose lost packets are sent again


class Setup(NamedTuple):
    """What a row changes in a design. Its calm run needs the same change."""

    name: str  # such as over-tcp
    over: Tree


class Case(NamedTuple):
    """A scenario at one place of one design."""

    row: Row
    place: str  # "" if the row has no places
    over: Tree  # the overrides of the design's tree
    setup: Setup | None = None  # it is part of the overrides
    priority: int = 0  # that of its place
    places_in_all: int = 0  # as in `ScenarioPlan`


def cases_of(
    rows: Sequence[Row], designs: Sequence[Tree], fabric: str, wait_ns: int | None = None
) -> list[list[Case | LeftOut]]:
    """For each valid design, its cases in the order of the rows, and those that it can't run. Raises InvalidFile.

    A row without `places` is run as it is written. `wait_ns` replaces the longest wait that the designs declare.
    """
    placed = [(row, _places_of(row)) for row in rows]
    if not any(places for _, places in placed):
        return [[Case(row, "", row.tree) for row in rows] for _ in designs]
    files = [file_model().model_validate(design.plain()) for design in designs]
    usual, over_tcp = (_texts(times_of(files, wait_ns, over_tcp=over_tcp)) for over_tcp in (False, True))
    timed = [
        (row, places, over_tcp if any(_needs_tcp(row, file) for file in files) else usual) for row, places in placed
    ]
    return [
        [case for row, places, times in timed for case in _cases(row, places, file, times, fabric)] for file in files
    ]


def at_few_places(designs: Sequence[Sequence[Case | LeftOut]], limit: int) -> list[list[Case | LeftOut]]:
    """The cases of each design, with each row at `limit` of its places."""
    from splitbrain.experiments.define.spec.scenarios.sample import sampled_places  # lazy: few files limit their places

    places: dict[str, list[dict[str, int]]] = defaultdict(lambda: [{} for _ in designs])
    for index, cases in enumerate(designs):
        for case in cases:
            if isinstance(case, Case):
                places[case.row.name][index][case.place] = case.priority
    chosen = {row: sampled_places(by_design, limit) for row, by_design in places.items()}

    def kept(index: int) -> Iterator[Case | LeftOut]:
        for case in designs[index]:
            if isinstance(case, LeftOut) or places[case.row.name][index].keys() <= chosen[case.row.name]:
                yield case
            elif case.place in chosen[case.row.name]:
                yield case._replace(places_in_all=len(places[case.row.name][index]))

    return [list(kept(index)) for index in range(len(designs))]


def _setup(row: Row, design: ExperimentFile) -> Setup | None:
    """The transport and the routing that a row's keys `resent` and `choose` ask for."""
    assert isinstance(row.tree.value, dict)
    mark, changes = row.tree.mark, {}
    if _needs_tcp(row, design):
        changes["over-tcp"] = [overrides.at_path("cluster.transport", Tree(mark, "tcp"), mark)]
    if (choice := row.tree.value.get(CHOOSE)) and choice.value is not None:
        changes[str(choice.plain())] = [overrides.at_path(path, choice, choice.mark) for path in choice_paths(design)]
    trees = [tree for own in changes.values() for tree in own]
    return Setup("-".join(changes), reduce(overrides.combined, trees)) if trees else None


def _texts(times: Times) -> dict[str, str]:
    return {f"${name}": duration_text(time_ns) for name, time_ns in times._asdict().items()}


def _lacks_tcp(row: Row, design: ExperimentFile) -> bool:
    """Whether a row asks that lost packets are sent again, and the design does not do so."""
    written = row.tree.plain()
    if not isinstance(is_resent := written.get(RESENT, False), bool):
        raise InvalidFile(
            [Problem(*row.tree.mark_of((RESENT,)), f"scenarios.{row.name}.{RESENT}", "write true or false")]
        )
    has_transport = isinstance(cluster := written.get("cluster"), dict) and "transport" in cluster
    return is_resent and not has_transport and not has_tcp(design)


def _needs_tcp(row: Row, design: ExperimentFile) -> bool:
    """A design that asks for datagrams keeps them."""
    return _lacks_tcp(row, design) and "transport" not in design.cluster.model_fields_set


def _places_of(row: Row) -> Places | None:
    if (written := row.tree.plain().get(KEY)) is None:
        return None
    wrong: list[Mistake] = []
    Words(tuple(PLACES)).read(written, (), wrong)
    if wrong:
        raise InvalidFile([Problem(*row.tree.mark_of((KEY,)), f"scenarios.{row.name}.{KEY}", wrong[0].message)])
    return PLACES[written]


def _cases(
    row: Row, places: Places | None, design: ExperimentFile, times: Mapping[str, str], fabric: str
) -> Iterator[Case | LeftOut]:
    if places is None:
        yield Case(row, "", row.tree)
        return
    row = row._replace(title=re.sub(r"\$\w+", lambda name: times.get(name[0], name[0]), row.title))
    written = overrides.without(row.tree, (KEY, RESENT, CHOOSE))
    if setup := _setup(row, design):
        written = overrides.combined(written, setup.over)
    if _lacks_tcp(row, design) and not _needs_tcp(row, design):
        row = row._replace(title=f"{row.title}, not resent")
    assert isinstance(written.value, dict)
    sizes = {key: Tree(written.mark, f"${key}") for key in SIZES}
    if design.hunt.calm:  # it was chosen for the file's own duration, and may exceed this one
        sizes["hunt"] = overrides.at_path("calm", Tree(written.mark, "$length"), written.mark)
    sized = replace(written, value=sizes | written.value)
    every, refused = list(places.of(design)), {}
    for place in every:
        over = _filled(sized, {**times, "$place": place.target} | ({"$peer": place.peer} if place.peer else {}))
        if (why := _why_left_out(design, over, fabric)) is None:
            yield Case(row, place.name, over, setup, place.priority)
        else:
            refused[place.name] = why
    if len(refused) < len(every):
        yield from (LeftOut(f"{row.name}@{name}", title_at(row.title, name), why) for name, why in refused.items())
    elif why := "; ".join(dict.fromkeys(refused.values())) or places.why_none:
        yield LeftOut(row.name, row.title, why)


def _filled(tree: Tree, values: Mapping[str, str]) -> Tree:
    """A tree with its placeholders replaced. Only a whole value is one, so a shell command keeps its variables."""
    if isinstance(tree.value, dict):
        return replace(tree, value={key: _filled(inner, values) for key, inner in tree.value.items()})
    if isinstance(tree.value, list):
        return replace(tree, value=[_filled(inner, values) for inner in tree.value])
    return replace(tree, value=values.get(tree.value, tree.value)) if isinstance(tree.value, str) else tree


def _why_left_out(design: ExperimentFile, over: Tree, fabric: str) -> str | None:
    """None also for a malformed schedule, whose errors the validation of its case reports."""
    wrong: list[Mistake] = []
    chaos = fields_of(file_model())["chaos"].kind.read(over.plain().get("chaos", []), (), wrong)
    return None if wrong else next(reasons(design, chaos, fabric), None)
