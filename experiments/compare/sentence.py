"""The result of a comparison as one plain sentence."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.words import SMALL, assessment, change
from splitbrain.experiments.plurals import counted

MOST_NAMED = 3  # verdicts or metrics in one clause
NAMED = ("worse", "better", "changed", SMALL)  # metrics with these classifications are named in the sentence
TOO_SMALL = "the machine was too small to measure performance"
_VERBS = dict(zip(NAMED, ("is worse in", "is better in", "differs in", "differs too little to matter in"), strict=True))
_OPEN = ("too few runs to say", "no noise estimate", "unknown")


def result(comparison: Comparison) -> str:
    """The opening sentence of a comparison. With more than two sides it gives only the direction of each."""
    if len(comparison.sides) == 2:
        return headline(comparison, "b")
    sides: dict[str, list[str]] = {}
    for side in comparison.sides[1:]:
        sides.setdefault(_direction(comparison, side.letter), []).append(comparison.title(side.letter))
    parts = [f"{_listed(titles)} {'is' if len(titles) == 1 else 'are'} {word}" for word, titles in sides.items()]
    return f"Compared with {comparison.title('a')}: {'; '.join(parts)}."


def headline(comparison: Comparison, of: str) -> str:
    """A sentence on one side against the baseline: what changed, then what the runs leave undecided."""
    a, b = comparison.title("a"), comparison.title(of)
    judged, metrics = _rows(comparison, of)
    if _is_identical(judged, metrics):
        return f"{a} and {b} are identical: the same runs, bit for bit."
    clauses = [*_of_verdicts(judged), *_of_metrics(metrics)]
    undecided = [row for row in metrics if row.word in _OPEN]
    doubt = _doubt(undecided, more=bool(clauses))
    if clauses:
        return f"Compared with {a}, {b} {_listed(clauses, most=len(clauses))}{'; ' if doubt else ''}{doubt}."
    if doubt:
        return f"These runs don't show whether {a} and {b} differ: {doubt}."
    if all(row.word == "not comparable" for row in metrics):
        return f"No metric that is shown can be compared between {a} and {b}."
    return f"No difference that matters was found between {a} and {b}."


def _rows(comparison: Comparison, of: str) -> tuple[list[JudgedRow], list[MetricRow]]:
    return [row for row in comparison.judged if row.of == of], [row for row in comparison.shown if row.of == of]


def _is_identical(judged: Sequence[JudgedRow], metrics: Sequence[MetricRow]) -> bool:
    return {row.word for row in metrics} == {"identical"} and all(row.counts_a == row.counts_b for row in judged)


def _direction(comparison: Comparison, of: str) -> str:
    judged, metrics = _rows(comparison, of)
    classifications = {row.word for row in judged} | {row.word for row in metrics}
    if directions := [word for word in ("better", "worse") if word in classifications]:
        direction = "partly better and partly worse" if len(directions) > 1 else directions[0]
        return direction if any(row.word in directions for row in metrics) else f"{direction} in checks"
    if "changed" in classifications:
        return "different"
    if _is_identical(judged, metrics):
        return "identical"
    is_known = classifications.isdisjoint(_OPEN) and "no detectable change" in classifications
    if is_known:
        return "about the same"
    return "not shown to differ much" if SMALL in map(assessment, metrics) else "not shown to differ"


def _of_verdicts(rows: Sequence[JudgedRow]) -> Iterator[str]:
    clauses: dict[tuple[str, str], list[str]] = {}
    for row in rows:
        if row.word in ("worse", "better") or row.note:
            fails, passes = ("fails", "passes") if row.kind == "check" else ("violates", "meets")
            name = f"the check {row.name}" if row.kind == "check" else f'"{row.name}"'
            clauses.setdefault((fails if row.b is False else passes, _how_often(row)), []).append(name)
    return (f"{verb} {_listed(names)}{after}" for (verb, after), names in clauses.items())


def _how_often(row: JudgedRow) -> str:
    if row.a is False and row.b is False:
        return " more often" if row.word == "worse" else " less often"
    runs, violated = sum(row.counts_b.values()), row.counts_b.get("false", 0)
    return (f" in {violated} of {runs} runs" if 0 < violated < runs else "") + (
        f" (which {row.note})" if row.note else ""
    )


def _of_metrics(rows: Sequence[MetricRow]) -> Iterator[str]:
    for word, verb in _VERBS.items():
        if names := [f"{row.name} ({change(row)})" for row in rows if assessment(row) == word]:
            yield f"{verb} {_listed(names)}"


def _doubt(rows: Sequence[MetricRow], *, more: bool) -> str:
    """Why these metrics are undecided. `more`: the sentence has already named other metrics."""
    classifications = {row.word for row in rows}
    if not classifications:
        return ""
    if classifications == {"unknown"}:
        return TOO_SMALL
    if "unknown" in classifications:
        return f"{TOO_SMALL}, and {_doubt([row for row in rows if row.word != 'unknown'], more=True)}"
    which = rows[0].name if len(rows) == 1 else counted(len(rows), "metric")
    if "too few runs to say" in classifications:
        return f"more seeds are needed for {which}"
    return f"one seed gives no noise estimate{f' for {which}' if more else ''}, so run both with --repeat 8"


def _listed(names: Sequence[str], *, most: int = MOST_NAMED) -> str:
    """Names as `x, y and z`; a long list ends with the number of the rest."""
    *first, last = names if len(names) <= most + 1 else (*names[:most], f"{len(names) - most} more")
    return f"{', '.join(first)} and {last}" if first else last
