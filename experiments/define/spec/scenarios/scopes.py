"""Decides in which scenarios each expectation and claim of a file must hold."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.overrides import EXTENDS
from splitbrain.experiments.define.spec.phase_checks import fault_labels
from splitbrain.experiments.define.spec.scenarios.grid import has_schedule
from splitbrain.experiments.define.spec.scenarios.rows import entries_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import PHASES


class Scopes:
    """The names of the scenarios to which each expectation and claim of a file applies."""

    def __init__(self, tree: Tree, cells: Sequence[tuple[ScenarioPlan, ExperimentFile]]) -> None:
        self._faults: dict[str, set[str]] = {}
        for scenario, file in cells:
            if not scenario.is_baseline:
                self._faults.setdefault(scenario.name, set()).update(*fault_labels(file))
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
        return self._with_faults(line.references, self._own if expects_failure(line) else self._all)

    def _with_faults(self, references: Sequence[expect.Reference], otherwise: set[str]) -> set[str]:
        """The scenarios that have the faults which some metrics name. If none has, they fail in the file's own."""
        named = set(_faults_named(references))
        if not named:
            return otherwise
        having = {name for name, faults in self._faults.items() if named <= faults}
        return set() if self._is_own_left_out else having & self._own or having or self._own

    def narrowed(self, file: ExperimentFile, scenario: ScenarioPlan) -> ExperimentFile:
        """A file with only the expectations and claims of this scenario."""
        lines = [line.text for line, names in self._lines if scenario.name in names]
        claims = [
            claim
            for claim in file.claim
            if claim.shown_by in lines
            or (claim.metric and scenario.name in self._with_faults([expect.reference(claim.metric)], self._own))
        ]
        return file.model_copy({"expect": lines, "claim": claims})

    def with_excused_checks(self, scenario: ScenarioPlan, variant: str | None) -> ScenarioPlan:
        """A scenario with the checks that this variant is expected to fail under the file's own schedule."""
        elsewhere = (line.text for line, names in self._lines if not line.scenarios and scenario.name not in names)
        return replace(scenario, may_fail=expect.checkers_named(elsewhere, variant))


def _faults_named(references: Sequence[expect.Reference]) -> Iterator[str]:
    for reference in references:
        for label, value in MetricName.parse(reference.labels).labels:
            if label in (*PHASES, "fault"):
                yield value.partition("#")[0]
