"""Chooses what the one table of `run` shows: what the file is about, and whatever went wrong for its users."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from math import inf
from textwrap import shorten
from typing import NamedTuple

from rich.text import Text

from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.overview.cell import NOT_CHECKED, Cell, Row
from splitbrain.experiments.overview.grid import MOST_COLUMNS, fits, repeats_wait, sentence, shared_line
from splitbrain.experiments.overview.readings import ANSWERED, DOWNTIME, LOST, MISSING, OUTAGE, P50, P99
from splitbrain.experiments.overview.results import MOST_CHECKS, TWO_LEADERS, Overview
from splitbrain.experiments.overview.wait_rows import MOST_FUNCTIONS

MOST_SUBJECTS = 5  # metrics, each with all the labels that the file gives it
LONGEST_REASON = 40  # characters
WAITS_APART = 1.5
WAIT_OF = {P50: "wait_p50_ms", P99: "wait_p99_ms"}


class Brief(NamedTuple):
    """A table, and the results that read better as lines below it."""

    checks: Sequence[Row]
    metrics: Sequence[Row]
    reasons: Sequence[Row]
    subjects: Sequence[Row] = ()  # the metrics that the file is about
    below: Sequence[Text] = ()
    is_whole: bool = True  # no result is left out or shortened
    is_focused: bool = False  # the subjects have displaced usual results


def brief(results: Overview, width: int) -> Brief:
    """The table for a screen of this width. The file's own subjects come first, and displace the usual waits."""
    metrics = _joined_workloads(DOWNTIME, _joined_workloads(ANSWERED, results.metrics))
    by_name = {row.name: row for row in metrics}
    named = [by_name[name] for name in results.named if name in by_name]
    subjects = [row for row in named if _metric(row) not in (ANSWERED, DOWNTIME)]
    reasons = _short_reasons(results.reasons)
    if len(results.variants) > MOST_COLUMNS:
        return _of_many(results, Brief(results.checks, metrics, reasons, subjects), width)
    subjects = [row for row in subjects if not repeats_wait(row)]
    waits = [row for row in metrics if _metric(row) == WAIT_OF[P50]]
    if is_focused := bool(subjects) and len(waits) > MOST_FUNCTIONS:
        metrics = [row for row in metrics if row not in waits]
    is_whole = (*metrics, *reasons) == (*results.metrics, *results.reasons)
    return Brief(results.checks, metrics, reasons, subjects, is_whole=is_whole, is_focused=is_focused)


def _of_many(results: Overview, table: Brief, width: int) -> Brief:
    """Each variant has a row, so results compete for the width. One that tells no variants apart gets no column."""
    metrics = [_without_notes(row) if row.name == ANSWERED else row for row in table.metrics]
    needed = [*filter(_is_harm, metrics), *filter(None, [results.refused])]
    subjects = _families(row for one in table.subjects for row in _as_waits(one, metrics))
    subjects.sort(key=lambda family: _metric(family[0]) == OUTAGE)  # it nearly repeats the downtime
    first = [row for family in subjects for row in family]
    leading = [own for family in subjects if (own := list(filter(_differs, family)))][:MOST_SUBJECTS]
    others = _families(row for row in metrics if row not in first and not repeats_wait(row))
    if leading:
        needed.append(leading[0][0])
        others = list(filter(_is_telling, others))
    else:
        needed += [row for row in metrics if _metric(row) in (WAIT_OF[P50], P50)][:1]
        others += [[row] for row in table.reasons]
    not_passed = [row for row in table.checks if any(cell.mark not in ("", "ok") for cell in row.cells)]
    common = [[row] for row in not_passed if row.cells.count(NOT_CHECKED) < len(row.cells) / 2]
    labels = results.axes or {"": results.variants}

    chosen = set(filter(_differs, needed))
    for family in (*leading, *common, *others):
        if fits(labels, map(_without_notes, more := chosen.union(filter(_differs, family))), width):
            chosen = more
    chosen = chosen or set(needed)

    every = dict.fromkeys((*first, *needed, *metrics, *table.reasons))
    checks, columns = ([row for row in rows if row in chosen] for rows in (not_passed, every))
    said = [
        row for row in every if row not in chosen and not _differs(row) and (row in (*needed, *first) or not leading)
    ]
    below = [
        *(sentence(row, results.variants) for row in not_passed if row not in chosen),
        *_passed([row for row in table.checks if row not in not_passed], results.variants),
        *_shared(said, results.variants),
    ]
    is_whole = len(columns) + len(said) == len(every)
    if not fits(labels, chosen, width):
        columns = list(map(_without_notes, columns))
    return Brief(checks, columns, (), first, below, is_whole, is_focused=bool(leading))


def _metric(row: Row) -> str:
    return MetricName.parse(row.name).metric if row.name else ""


def _without_workload(row: Row) -> str:
    return str(MetricName.parse(row.name).with_labels(workload=None)) if row.name else ""


def _is_harm(row: Row) -> bool:
    """Whether a verdict could mislead without this row."""
    return _without_workload(row) in (ANSWERED, DOWNTIME, LOST, MISSING, TWO_LEADERS)


def _differs(row: Row) -> bool:
    return len(set(row.cells)) > 1 and sum(bool(cell.value) for cell in row.cells) > 1


def _is_telling(family: Sequence[Row]) -> bool:
    """Whether rows deserve a place beside the file's subjects. Of the waits, only medians that differ much do."""
    if not family[0].waits_ms:
        return True
    waits_ms = ([wait_ms for wait_ms in row.waits_ms if wait_ms is not None] for row in family)
    return _metric(family[0]) == WAIT_OF[P50] and any(max(own) > WAITS_APART * min(own) for own in waits_ms)


def _families(rows: Iterable[Row]) -> list[list[Row]]:
    """The rows of each metric, such as a latency from three regions, which stay or go together."""
    families: dict[str, list[Row]] = {}
    for row in rows:
        families.setdefault(_metric(row), []).append(row)
    return list(families.values())


def _as_waits(row: Row, rows: Sequence[Row]) -> list[Row]:
    """A plain latency gives way to its waits, which also count the unanswered, unless these hide most values."""
    if not repeats_wait(row):
        return [row]
    waits = (one for one in rows if _metric(one) == WAIT_OF[_metric(row)])
    labels = set(MetricName.parse(row.name).labels)
    own = [one for one in waits if labels <= set(MetricName.parse(one.name).labels)]
    return [one for one in own if one.waits_ms.count(inf) <= len(one.cells) / 2] or [row]


def _without_notes(row: Row) -> Row:
    return row._replace(cells=tuple(cell._replace(note="") for cell in row.cells))


def _joined_workloads(metric: str, rows: Sequence[Row]) -> list[Row]:
    """Workloads with the same values of a metric share a row."""
    own = [row for row in rows if row.name != metric and _without_workload(row) == metric]
    if len(own) < 2:
        return list(rows)
    values = [{cell for cell in cells if cell.value} for cells in zip(*(row.cells for row in own), strict=True)]
    if all(len(cells) <= 1 for cells in values):
        overall = Row(metric, title_of(metric), tuple(min(cells, default=Cell("")) for cells in values))
        alike, joined = own, next((row for row in rows if row.name == metric), overall)
    else:
        alike = max(([row for row in own if row.cells == one.cells] for one in own), key=len)
        joined = alike[0]._replace(title=f"{title_of(metric)}, {len(alike)} other workloads")
    if len(alike) < 2:
        return list(rows)
    end = rows.index(own[-1]) + 1
    return [row for row in dict.fromkeys((*rows[:end], joined, *rows[end:])) if row not in alike]


def _short_reasons(rows: Sequence[Row]) -> list[Row]:
    """An error may hold a server's whole message. It loses its last words, unless too little would identify it."""
    titles = [shorten(row.title, LONGEST_REASON, placeholder=" ...", break_on_hyphens=False) for row in rows]
    counts = Counter(titles)
    return [
        row._replace(title=title) if counts[title] == 1 and len(title) > LONGEST_REASON / 2 else row
        for row, title in zip(rows, titles, strict=True)
    ]


def _passed(checks: Sequence[Row], variants: Sequence[str]) -> Iterator[Text]:
    """One line for the checks that passed wherever they ran."""
    titles = [row.title for row in checks if row.name and all(cell.mark for cell in row.cells)]
    partial = [row for row in checks if not all(cell.mark for cell in row.cells)]
    if len(partial) > MOST_CHECKS:
        titles.append(f"{len(partial)} checks that only some variants have")
    else:
        titles += [f"{row.title} ({_where_checked(row, variants)})" for row in partial]
    if titles := titles + [row.title for row in checks if not row.name]:
        yield Text.assemble(("checks passed: ", "green"), "; ".join(titles))


def _where_checked(row: Row, variants: Sequence[str]) -> str:
    checked = [name for name, cell in zip(variants, row.cells, strict=True) if cell.mark]
    others = [name for name in variants if name not in checked]
    return (
        f"checked only in {', '.join(checked)}"
        if len(checked) <= len(others)
        else f"not checked in {', '.join(others)}"
    )


def _shared(rows: Sequence[Row], variants: Sequence[str]) -> Iterator[Text]:
    """A line for the values that all variants share, and one for each variant that alone has some."""
    if same := [row for row in rows if len(set(row.cells)) == 1]:
        yield shared_line("in all", same)
    for index, variant in enumerate(variants):
        if own := [row for row in rows if row not in same and row.cells[index].value]:
            yield shared_line(f"in {variant}", own, index)
