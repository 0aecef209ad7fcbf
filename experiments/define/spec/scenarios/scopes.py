"""Decides in which scenarios each expectation and claim of a file must hold."""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import TypeAlias

from msgspec.structs import replace

from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ClaimFile, ExperimentFile
from splitbrain.experiments.define.spec.overrides import EXTENDS
from splitbrain.experiments.define.spec.phase_checks import fault_labels
from splitbrain.experiments.define.spec.scenarios.grid import has_schedule
from splitbrain.experiments.define.spec.scenarios.rows import entries_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import PHASES

FaultLabel: TypeAlias = tuple[str, str]
"""A label that selects a fault, with its value. `during` and the like take a step's name, and `fault` takes a kind."""


class Scopes:
    """The names of the scenarios to which each expectation and claim of a file applies."""

    def __init__(self, tree: Tree, cells: Sequence[tuple[ScenarioPlan, ExperimentFile]]) -> None:
        self._faults: dict[str, set[FaultLabel]] = {}
        for scenario, file in cells:
            if not scenario.is_baseline:
                self._faults.setdefault(scenario.name, set()).update(_faults_in(file))
        self._all = set(self._faults)
        self._own = {scenario.name for scenario, _ in cells if scenario.is_own}
        self._is_own_left_out = not self._own and EXTENDS in entries_of(tree) and has_schedule(tree)
        if not self._own and not self._is_own_left_out:
            is_extended = EXTENDS in entries_of(tree)  # then the run without faults is the file as it was written
            self._own = {scenario.name for scenario, _ in cells if is_extended and scenario.is_calm} or self._all
        self._lines = [(line, self._of_line(line)) for line in map(expect.parse, cells[0][1].expect)]

    def _of_line(self, line: expect.Expectation) -> set[str]:
        if line.scenarios:
            return set(line.scenarios)
        is_of_own = line.compares_variants or (expects_failure(line) and not any(_faults_named(line.references)))
        return self._of_own(line.references) if is_of_own else self._with_faults(line.references)

    def _with_faults(self, references: Sequence[expect.Reference]) -> set[str]:
        """The scenarios that have the faults which some metrics name. If none has, they fail in the file's own."""
        named = set(_faults_named(references))
        return {name for name, faults in self._faults.items() if named <= faults} or self._own

    def _of_own(self, references: Sequence[expect.Reference]) -> set[str]:
        """The file's own schedule, unless only other scenarios have the faults which some metrics name."""
        having = self._with_faults(references)
        return set() if self._is_own_left_out else having & self._own or having

    def _of_claim(self, claim: ClaimFile) -> set[str]:
        if claim.metric:
            return self._of_own([expect.reference(claim.metric)])
        line = expect.parse(claim.shown_by)
        return set(line.scenarios) or self._of_own(line.references)

    def narrowed(self, file: ExperimentFile, scenario: ScenarioPlan) -> ExperimentFile:
        """A file with only the expectations and claims of this scenario."""
        lines = [self._with_scope(line, names) for line, names in self._lines if scenario.name in names]
        claims = [claim for claim in file.claim if scenario.name in self._of_claim(claim)]
        return file.model_copy({"expect": lines, "claim": claims})

    def _with_scope(self, line: expect.Expectation, names: set[str]) -> str:
        """A line that stays with the file's own schedule gets `under`, so that each of its results says so."""
        if line.scenarios or names == self._with_faults(line.references):
            return line.text
        return f"{', '.join(line.variants)} under {', '.join(sorted(names))}: {line.unscoped}".lstrip()

    def with_excused_checks(self, scenario: ScenarioPlan, variant: str | None) -> ScenarioPlan:
        """A scenario with the checks that this variant is expected to fail under the file's own schedule."""
        elsewhere = (line.text for line, names in self._lines if not line.scenarios and scenario.name not in names)
        return replace(scenario, may_fail=expect.checkers_named(elsewhere, variant))


def _faults_in(file: ExperimentFile) -> Iterator[FaultLabel]:
    """A block's name counts too. It has no phases, so a line that names it is unknown there, and not left out."""
    for name, kind in fault_labels(file):
        yield from product(PHASES, [name])
        yield "fault", kind
    yield from product(PHASES, (step.name for _, step in every_step(schedule_of(file)) if step.name))


def _faults_named(references: Sequence[expect.Reference]) -> Iterator[FaultLabel]:
    for reference in references:
        for label, value in MetricName.parse(reference.labels).labels:
            if label in (*PHASES, "fault"):
                yield label, value.partition("#")[0]
