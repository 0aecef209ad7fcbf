"""The command that finds the breaking points of a file, which `splitbrain run` suggests when a design holds."""

import shlex
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from splitbrain.experiments.define.plan import Plan, point_name
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.selection import as_options
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.define.spec.fault_lengths import longest_fault
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.define.spec.points import combinations
from splitbrain.experiments.results.decision.objectives import objectives_of
from splitbrain.experiments.results.judge.group import judgement_of
from splitbrain.experiments.results.store import Summary


def tip_command(plans: Sequence[Plan], file: str, sets: Mapping[str, str]) -> str:
    """The command that varies the length of a file's longest fault; empty if `tip` would refuse the file.

    Args:
        plans: those that the file gave.
        file: an experiment file, as the user named it.
        sets: the values of the command line, by their dotted paths.
    """
    if any(plan.scenario or not is_repeatable(plan) for plan in plans) or not any(map(objectives_of, plans)):
        return ""
    try:
        designs = list(combinations(read_extended(experiment_file(Path(file))), sets))
    except InvalidFile:  # it was edited or removed during the runs
        return ""
    variants = {plan.variant for plan in plans}
    if any(design.variant not in variants and (design.displacing or design.not_given) for design in designs):
        return ""  # `tip` validates all variants, and these values may suit only those that ran
    path = longest_fault(design.tree for design in designs if design.variant in variants)
    if path is None or any(path.startswith(f"{axis}.") for design in designs for axis in design.matrix):
        return ""  # a matrix of whole steps would replace the size
    words = ["splitbrain", "tip", file, "--by", "expect", "--trigger", path]
    if any(design.variant not in variants for design in designs):
        words += as_options("--variant", tuple(sorted(filter(None, variants))))
    for setting, text in sets.items():
        words += ["--set", f"{setting}={text}"]
    return shlex.join(words)


def some_design_holds(runs: Iterable[tuple[Plan, Summary]]) -> bool:
    """Whether a design that has a limit on a metric would be ok if it ran by itself."""
    by_design: dict[str, list[tuple[Plan, Summary]]] = {}
    for plan, summary in runs:
        if any(line.references for line in objectives_of(plan)):
            by_design.setdefault(point_name(plan), []).append((plan, summary))
    return any(judgement_of(of_design).ok for of_design in by_design.values())
