"""The designs of a file, and the plans that `splitbrain run` makes of them at each size of a trigger."""

import json
import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.selection import selects
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import read_extended, spec_of
from splitbrain.experiments.define.spec.overrides import NOTHING, VARIANTS, value_at
from splitbrain.experiments.define.spec.points import combinations, has_scenarios, with_overrides
from splitbrain.experiments.results.decision.objectives import objectives_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.short_path import near

COMMAND = "tip --by expect"


class Design(NamedTuple):
    """A variant at one point of the matrix."""

    variant: str | None
    matrix: dict[str, Any]  # dotted path -> value as written
    tree: Tree  # the file with both applied
    sets: Mapping[str, str]  # the values of the command line that its variant has a place for

    def has_place_for(self, path: str) -> bool:
        """Whether it has the step or the workload that holds a setting. Its variant may have replaced that."""
        return value_at(self.tree, path.rpartition(".")[0]) is not NOTHING


class DesignFile:
    """An experiment file with the values of the command line."""

    def __init__(
        self, path: Path, sets: Mapping[str, str], *, seeds: int | None = None, variants: Sequence[str] = ()
    ) -> None:
        """Args:
        seeds: how many, from the file's first on; None: those of the file.
        variants: those to search; by default all.

        Raises: InvalidFile; BadRequest if its designs can have no breaking point.
        """
        self.path, self.sets = path, dict(sets)
        self._tree = read_extended(path)
        self.folders = self._tree.folders
        self._plans: dict[str, list[Plan]] = {}
        if has_scenarios(with_overrides(self._tree, sets)):
            raise BadRequest(
                f"{near(path)} has scenarios, and {COMMAND} varies one fault of the file's own `chaos:`; "
                "write the fault that you want to vary there, and leave the scenarios out with --set scenarios=null"
            )
        self.plans = unfold(spec_of(self._tree, path, sets), fabric=SIMULATOR)  # at the file's own sizes
        _require_limits(self.plans, path)
        known = list(dict.fromkeys(plan.variant for plan in self.plans if plan.variant))
        for variant in variants:
            if variant not in known:
                raise BadRequest(f"--variant {variant}: the file has no such variant; {did_you_mean(variant, known)}")
        self._variants = tuple(variants)
        if seeds is not None:
            self.sets |= {"seed": str(self.plans[0].seed), "repeat": str(seeds)}

    def designs(self, without_axis: str | None = None) -> list[Design]:
        """The designs in the file's order. A trigger that is an axis of the matrix takes the place of that axis."""
        points = [point for point in combinations(self._tree, self.sets) if selects(self._variants, point.variant)]
        given: dict[str | None, set[str]] = {}
        for point in points:
            given.setdefault(point.variant, set()).update(point.given)
        designs: dict[str, Design] = {}
        for point in points:
            matrix = {path: value for path, value in point.matrix.items() if path != without_axis}
            sets = {path: text for path, text in self.sets.items() if path in given[point.variant]}
            designs.setdefault(repr((point.variant, matrix)), Design(point.variant, matrix, point.tree, sets))
        return list(designs.values())

    def setting(self, design: Design, path: str, size: str) -> dict[str, str]:
        """The value of the command line that gives a design this size.

        `--set` applies to all variants. If only some of them have a schedule, the path must name the variant.
        """
        in_base = value_at(with_overrides(self._tree, self.sets), path.rpartition(".")[0])
        if design.variant and in_base is NOTHING:
            try:
                self.plans_of(design, {path: size})
            except InvalidFile:
                return {f"{VARIANTS}.{design.variant}.{path}": size}
        return {path: size}

    def plans_of(self, design: Design, sets: Mapping[str, str]) -> list[Plan]:
        """A design's plans with further values, one for each seed. Raises InvalidFile."""
        plans = self._plans_of_variant(design, sets)
        return [plan for plan in plans if plan.matrix == design.matrix]

    def run_command(self, design: Design, sets: Mapping[str, str]) -> str:
        """The command that runs `plans_of`, and if possible no other point of the matrix."""
        of_point = {path: _as_argument(value) for path, value in design.matrix.items()} | dict(sets)
        if design.matrix and self._is_same_alone(design, sets, of_point):
            sets = of_point
        words = ["splitbrain", "run", near(self.path), *(["--variant", design.variant] if design.variant else [])]
        for path, text in _with_last(design.sets, sets).items():
            words += ["--set", f"{path}={text}"]
        return shlex.join(words)

    def _is_same_alone(self, design: Design, sets: Mapping[str, str], of_point: Mapping[str, str]) -> bool:
        """Whether a point has the same workloads by itself. Among others, it gets the same users and keys as they."""
        try:
            alone = self._plans_of_variant(design, of_point)[0]
        except InvalidFile:
            return False
        return msgspec.json.encode(alone.workloads) == msgspec.json.encode(self.plans_of(design, sets)[0].workloads)

    def _plans_of_variant(self, design: Design, sets: Mapping[str, str]) -> list[Plan]:
        """Those of `run --variant`. It allows a value that would make two variants equal."""
        key = repr((design.variant, sets))
        if key not in self._plans:
            spec = spec_of(self._tree, self.path, _with_last(design.sets, sets), chosen=design.variant)
            points = tuple(point for point in spec.points if point.variant == design.variant)
            self._plans[key] = unfold(msgspec.structs.replace(spec, points=points), fabric=SIMULATOR)
        return self._plans[key]


def _with_last(sets: Mapping[str, str], last: Mapping[str, str]) -> dict[str, str]:
    """Values of the command line apply in their order, so those that must stand come last."""
    return {path: text for path, text in sets.items() if path not in last} | dict(last)


def _as_argument(value: Any) -> str:
    """A value as `--set` reads it. A single word needs no quotes."""
    is_word = isinstance(value, str) and value[:1].isalnum() and " " not in value and ":" not in value
    return value if is_word else json.dumps(value)


def _require_limits(plans: list[Plan], path: Path) -> None:
    """Raise BadRequest unless the plans can be simulated and repeated, and have a limit to miss."""
    for plan in plans:
        require(plan, "simulate", "tip", "vary the trigger with `splitbrain sweep`")
        if reason := why_not_repeatable(plan):
            raise BadRequest(f"{COMMAND} needs runs that repeat, but {reason}; vary the size with `splitbrain sweep`")
    if any(map(objectives_of, plans)):
        return
    has_lines = any(plan.expect or plan.group_expect for plan in plans)
    problem = "its `expect:` only compares designs or expects failures" if has_lines else "it has no `expect:`"
    raise BadRequest(
        f"{near(path)} has no limit for {COMMAND} to search by: {problem}; add one, as in expect: [availability >= 99%]"
    )
