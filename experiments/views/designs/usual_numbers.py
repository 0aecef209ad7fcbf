"""The rows of numbers that a table of two sides has whatever the verdict is, such as availability and latency."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.answer.findings import is_shown_as_range, judged_texts, judged_title, metric_texts
from splitbrain.experiments.compare.comparison import CHANGES, Comparison, MetricRow
from splitbrain.experiments.compare.designs.columns import has_only_closed_loops
from splitbrain.experiments.compare.designs.values import REFUSED
from splitbrain.experiments.compare.designs.worst_seed import is_set_by_arrivals, worst_seed_text
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.measures import ANSWERED, SERVED
from splitbrain.experiments.compare.words import change, excludes_no_change
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import ELECTIONS, STALE, USUAL
from splitbrain.experiments.results.overview.results import TWO_LEADERS
from splitbrain.experiments.results.store import StoredRun

Texts: TypeAlias = Mapping[str, str]  # the text of each side, by its letter


class NumberRow(NamedTuple):
    """A row with the values of a metric, or with the results of a check or an expectation."""

    subject: str  # what it is about: `availability`
    title: str  # the subject with any remarks: `availability, with refusals (kill)`
    texts: Texts


def usual_numbers(
    comparison: Comparison, parts: Sequence[Comparison], *, has_cells: bool, with_named: bool
) -> list[NumberRow]:
    """The rows that a table has whatever the verdict is. Of several scenarios, they are those of the first.

    The lowest availability of any other scenario follows, lest the first be taken for the worst.

    Args:
        parts: those that the table covers.
        has_cells: whether the table has cells of harms, which show the checks already.
        with_named: add the metrics of `Comparison.named`, and the checks and expectations that changed or failed.
    """
    part = parts[0]
    adds_named = with_named and len(parts) == 1
    where = f" ({part.point_title})" if len(parts) > 1 else ""
    metric_names = _usual_metrics(part)
    if adds_named:
        metric_names += part.named

    rows = []
    for name in dict.fromkeys(metric_names):
        if row := _row_of_metric(comparison, part, name):
            rows.append(row._replace(title=row.title + where))
    if len(parts) > 1:
        rows += _lowest_availability(comparison, parts)
    if adds_named:
        rows += _rows_of_checks(part, has_cells=has_cells)
    return rows


def _lowest_availability(comparison: Comparison, parts: Sequence[Comparison]) -> Iterator[NumberRow]:
    """Nothing if that is the first part's."""

    def lowest(part: Comparison) -> float:
        shares = [share for row in part.metrics if row.name == ANSWERED.metric for share in (row.a, row.b)]
        return min((share for share in shares if share is not None), default=1)

    worst = min(parts, key=lowest)
    if worst is not parts[0] and (row := _row_of_metric(comparison, worst, ANSWERED.metric)):
        yield row._replace(title=f"{row.title} ({worst.point_title})")


def _usual_metrics(part: Comparison) -> list[str]:
    """The metrics that get a row if users are judged. Those that are mostly 0 get one only if a side has more."""
    if not part.matched:
        return []
    occurring = {row.name for row in part.metrics if row.a or row.b}
    names = [name for name in USUAL if name != ELECTIONS or name in occurring]
    names += [name for name in (STALE, TWO_LEADERS) if name in occurring]
    return names


def _row_of_metric(comparison: Comparison, part: Comparison, name: str) -> NumberRow | None:
    """Both sides' values of a metric, the second with its change: `72 ms`, `90 ms (+25.0%)`. None if it has none."""
    row = next((row for row in part.metrics if row.name == name), None)
    if row is None or not (texts := metric_texts(part, row)):
        return None
    change_text = _change_text(row) if texts.get(row.of) != texts.get(BASELINE) and change(row) else ""
    for letter, spread in ((BASELINE, row.spread_a), (row.of, row.spread_b)):
        notes = [change_text] if change_text and letter == row.of else []
        if spread and not is_shown_as_range(row) and not is_set_by_arrivals(name, comparison.runs.get(letter, ())):
            worst = worst_seed_text(name, spread)
            if worst and worst != texts[letter]:
                notes.append(f"worst seed {worst}")
        if notes:
            texts[letter] += f" ({'; '.join(notes)})"

    subject = title_of(row.name)
    title = with_margin(subject, name, plans_of(comparison))
    if name == ANSWERED.metric and has_only_closed_loops(plans_of(comparison)):
        subject = SERVED.title
    if name == ANSWERED.metric and _has_refusals(part):
        title += ", with refusals"  # this metric counts a refusal as an answer, which the verdict does not
    return NumberRow(subject, title, texts)


def _change_text(row: MetricRow) -> str:
    """A metric's change. One that several seeds can't tell from chance says so, or is left out if it can't matter."""
    if row.word == "no noise estimate" or row.looks or row.word in CHANGES or excludes_no_change(row):
        return change(row)
    return "" if row.word == "no detectable change" else f"{change(row)}, may be chance"


def _matched_runs(part: Comparison) -> list[StoredRun]:
    return [run for pair in part.matched.values() for run in (*pair.a, *pair.b)]


def _has_refusals(part: Comparison) -> bool:
    return any(run.summary and run.summary.metrics.get(REFUSED) for run in _matched_runs(part))


def _rows_of_checks(part: Comparison, *, has_cells: bool) -> Iterator[NumberRow]:
    """A row for each check or expectation that changed or failed. If there are cells, they show the checks."""
    for row in part.judged:
        if has_cells and row.kind == "check":
            continue
        if row.word in CHANGES or row.a is False or row.b is False:
            title = judged_title(row)
            yield NumberRow(subject=title, title=title, texts=judged_texts(part, row))


def plans_of(comparison: Comparison) -> Iterator[Plan]:
    return (run.plan for runs in comparison.runs.values() for run in runs)
