"""Which consistency models the histories of several systems satisfy, and which they rule out.

A history that satisfies a model proves nothing about other histories. One that violates it rules it out for its system.
"""

from collections.abc import Iterable, Mapping, Sequence

from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, MAIN_LEVELS, certain, weaker
from splitbrain.experiments.measure.checkers.verdict import Verdict

LINEARIZABLE = "linearizable"
"""Checked for each key separately."""
IMPLIED = {"strict-serializable": (LINEARIZABLE,)}
MODELS = (*reversed(MAIN_LEVELS), LINEARIZABLE)
"""From the strongest to the weakest; the last one is about single objects."""

Kept = dict[str, bool | None]
"""Model -> True if all histories satisfy it, False if one violates it, None if unknown."""


def models_kept(verdicts: Iterable[Mapping[str, Verdict]]) -> Kept:
    """The result for each model over several runs of one system; empty if no checker judges transaction levels."""
    runs = [_of_run(of_run) for of_run in verdicts]
    if not any(runs):
        return {}
    results: Kept = {}
    for model in MODELS:
        outcomes = [run.get(model) for run in runs]
        results[model] = False if False in outcomes else None if None in outcomes else True
    return results


def _of_run(verdicts: Mapping[str, Verdict]) -> Kept:
    """The results of one run. A transaction checker's evidence covers all levels, whichever one it judges."""
    ladders = [verdict for verdict in verdicts.values() if "keeps" in verdict.evidence and "breaks" in verdict.evidence]
    if not ladders:
        return {}
    kept = certain([level for ladder in ladders for level in _levels_kept(ladder)])
    broken = {level for ladder in ladders for level in ladder.evidence["breaks"]}
    results: Kept = dict.fromkeys(MODELS)
    results |= dict.fromkeys(kept, True)
    results |= dict.fromkeys((level for level in LEVELS if not broken.isdisjoint({level, *weaker(level)})), False)
    if LINEARIZABLE in verdicts:
        valid = verdicts[LINEARIZABLE].valid
        results[LINEARIZABLE] = None if valid == "unknown" else valid
    return results


def _levels_kept(verdict: Verdict) -> Sequence[str]:
    """The strongest levels that a verdict shows to hold in the whole run."""
    if verdict.valid == "unknown":
        return ()
    if "service" in verdict.evidence:  # the evidence is about one of several, and only the verdict about all
        level = verdict.evidence.get("consistency", "")
        return [level] if verdict.valid and level in LEVELS else ()
    return list(verdict.evidence["keeps"])


def implications() -> Sequence[tuple[str, str]]:
    """The direct implications between models, without the transitive ones."""
    edges = []
    for model in MODELS[:-1]:
        below = weaker(model).intersection(MODELS)
        nearest = [implied for implied in below if not any(implied in weaker(other) for other in below)]
        edges += [(model, implied) for implied in MODELS if implied in nearest or implied in IMPLIED.get(model, ())]
    return edges


def rows_of(systems: Mapping[str, Iterable[Mapping[str, Verdict]]]) -> list[tuple[str, list[bool | None]]]:
    """A row per model with each system's result; none unless there are several and all are judged by levels."""
    judged = [kept for kept in map(models_kept, systems.values()) if kept]
    if len(judged) < max(2, len(systems)):
        return []
    return [(model, [kept[model] for kept in judged]) for model in MODELS]
