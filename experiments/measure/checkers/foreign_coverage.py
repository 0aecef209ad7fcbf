"""What a history from a file has tested. `coverage.py` has the rule."""

from collections.abc import Sequence

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.columns import NIL, OK, Columns, Values
from splitbrain.experiments.measure.checkers.coverage import (
    NO_SUCCESS,
    SHORT,
    UNCOVERED,
    Coverage,
    as_untested,
    unless_covered,
)
from splitbrain.experiments.measure.checkers.effects import EFFECTS, Effects
from splitbrain.experiments.measure.checkers.foreign import INVARIANTS, OF_KEYS, with_normalised_functions
from splitbrain.experiments.measure.checkers.verdict import Verdict

SHOWN_FIELDS = 3


def unless_tested(verdict: Verdict, history: Columns, model: str, unknown_fields: Sequence[str]) -> Verdict:
    """Turn a valid verdict into unknown if the history has no values, or nothing in it could have failed."""
    if verdict.valid is not True:
        return verdict
    needs_values = any(effects.reads for effects in _effects_of(model))
    if needs_values and not _has_values(history.value) and not _has_values(history.result):
        names = " or ".join(f"`{name}`" for name in unknown_fields[:SHOWN_FIELDS])
        remedy = f"if they are in {names}, rename it to `value`" if names else "they belong in the field `value`"
        return as_untested(verdict, f"the operations have no values, so nothing was tested; {remedy}", UNCOVERED)
    part = _coverage(history, model)
    return verdict if part is None or len(history) < SHORT else unless_covered(verdict, history, [part])


def untested(history: Columns, model: str) -> list[str]:
    """The clauses on what a valid history has not tested."""
    part = _coverage(history, model)
    if part is None:
        return []
    if gap := part.first_gap():
        return [str(gap)]
    names = with_normalised_functions(history).functions
    succeeded = {names[code] for code in np.unique(history.function[history.outcome == OK]).tolist()}
    failed = [name for name in dict.fromkeys(names) if name not in succeeded and part.has([name])]
    unseen = [str(gap) for gap in part.other_gaps(succeeded) if gap.is_true]
    return [NO_SUCCESS.format(" or ".join(failed)), *unseen] if failed else unseen


def _effects_of(model: str) -> list[Effects]:
    """The effects of the models that a name for `--model` may stand for."""
    models = CHECKERS[model].models if model in INVARIANTS else ("kv", "rw-register") if model == OF_KEYS else (model,)
    return [EFFECTS[name] for name in models if name in EFFECTS]


def _coverage(history: Columns, model: str) -> Coverage | None:
    """None if the history has a function whose effects are not known, since that may be the one that reads."""
    history = with_normalised_functions(history)
    fitting = (effects for effects in _effects_of(model) if effects.functions.issuperset(history.functions))
    return next((Coverage(history, effects) for effects in fitting), None)


def _has_values(column: Values) -> bool:
    if column.table is None:
        return bool((column.codes != NIL).any())
    return any(column.table[code] is not None for code in map(int, column.codes))
