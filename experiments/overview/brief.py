"""Chooses what the one table of `run` shows: what the file is about, and whatever went wrong for its users."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from math import inf
from textwrap import shorten
from typing import NamedTuple, TypeAlias

from rich.text import Text

from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import title_of
from splitbrain.experiments.overview.cell import NOT_CHECKED, Cell, Row
from splitbrain.experiments.overview.grid import MOST_COLUMNS, fits, repeats_wait, sentence, shared_line
from splitbrain.experiments.overview.readings import ANSWERED, DOWNTIME, LOST, MISSING, OUTAGE, P50, P99, STALE
from splitbrain.experiments.overview.results import TWO_LEADERS, Overview
from splitbrain.experiments.overview.wait_rows import MOST_FUNCTIONS

MOST_SUBJECTS = 5  # metrics, each with all the labels that the file gives it
LONGEST_REASON = 40  # characters
WAITS_APART, NOISE_MS = 1.5, 1
WAIT_OF = {P50: "wait_p50_ms", P99: "wait_p99_ms"}

Family: TypeAlias = Sequence[Row]  # of one metric, such as a latency from three regions; they stay or go together


class Brief(NamedTuple):
    """A table, and the results that read better as lines below it."""

    checks: Sequence[Row]
    metrics: Sequence[Row]
    reasons: Sequence[Row]
    subjects: Sequence[Row] = ()  # the metrics that the file is about
    below: Sequence[Text] = ()
    is_whole: bool = True  # no result is left out or shortened
    is_focused: bool = False  # the subjects answer the file's description, and have displaced usual results
    has_notes: bool = True  # False if there was no room to say who was down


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
    if is_focused := bool(subjects and results.descriptions) and len(waits) > MOST_FUNCTIONS:
        metrics = [row for row in metrics if row not in waits or _is_apart(row)]
    is_whole = (*metrics, *reasons) == (*results.metrics, *results.reasons)
    checks = [row for row in results.checks if not row.checks]
    below = list(_check_lines([row for row in results.checks if row.checks], results.variants))
    return Brief(checks, metrics, reasons, subjects, below, is_whole, is_focused)


def _of_many(results: Overview, table: Brief, width: int) -> Brief:
    """Each variant has a row, so results compete for the width. One that tells no variants apart gets no column."""
    metrics = [_without_notes(row) if row.name == ANSWERED else row for row in table.metrics]
    subjects = _in_order(row for subject in table.subjects for row in _as_waits(subject, metrics))
    harms = [*filter(_is_harm, metrics), *filter(None, [results.refused])]
    rows = list(dict.fromkeys((*subjects, *harms, *metrics, *table.reasons)))
    leading = _families(filter(_differs, subjects))[:MOST_SUBJECTS]
    is_focused = bool(leading and results.descriptions)

    def has_room(columns: Iterable[Row]) -> bool:
        return fits(results.axes or {"": results.variants}, columns, width)

    costs = _costs(metrics, subjects)
    usual = _usual([row for row in metrics if row not in subjects], table.reasons, is_focused=is_focused)
    required = [*harms, *(leading[0] if leading else _medians(metrics))[:1]]
    chosen = _fill(required, [*leading, *_check_columns(table.checks), *([row] for row in costs), *usual], has_room)
    columns = [row for row in rows if row in chosen]
    rest = [row for row in rows if row not in chosen]
    shared = [row for row in rest if not _differs(row) and (row in (*subjects, *harms) or not is_focused)]
    shown = columns if has_room(chosen) else list(map(_without_notes, columns))
    return Brief(
        checks=[row for row in table.checks if row in chosen],
        metrics=shown,
        reasons=(),
        below=[
            *(_cost_line(row, results.variants) for row in costs if row not in chosen),
            *_check_lines([row for row in table.checks if row not in chosen], results.variants),
            *_shared(shared, results.variants),
        ],
        is_whole=shared == rest and shown == columns,
        is_focused=is_focused,
        has_notes=shown == columns,
    )


def _in_order(subjects: Iterable[Row]) -> list[Row]:
    """The rows of each metric together. The longest outage comes last, since it nearly repeats the downtime."""
    return sorted((row for family in _families(subjects) for row in family), key=lambda row: _metric(row) == OUTAGE)


def _usual(metrics: Sequence[Row], reasons: Sequence[Row], *, is_focused: bool) -> list[Family]:
    """What may fill the width that the file's own metrics leave, the most useful first."""
    plain = _families(row for row in metrics if not row.waits_ms and not repeats_wait(row))
    if is_focused:
        return plain
    return [*plain, *_families(row for row in metrics if row.waits_ms), *([row] for row in reasons)]


def _check_columns(checks: Sequence[Row]) -> list[Family]:
    """The checks that did not pass, and that most variants have."""
    return [[row] for row in checks if not _has_passed(row) and row.cells.count(NOT_CHECKED) < len(row.cells) / 2]


def _fill(required: Sequence[Row], wanted: Iterable[Family], has_room: Callable[[Iterable[Row]], bool]) -> set[Row]:
    """The required columns, and each further family that still has room."""
    chosen = set(filter(_differs, required))
    for family in wanted:
        wider = chosen.union(filter(_differs, family))
        if has_room(map(_without_notes, wider)):
            chosen = wider
    return chosen or set(required)


def _metric(row: Row) -> str:
    return MetricName.parse(row.name).metric if row.name else ""


def _without_workload(row: Row) -> str:
    return str(MetricName.parse(row.name).with_labels(workload=None)) if row.name else ""


def _is_harm(row: Row) -> bool:
    """Whether a verdict could mislead without this row."""
    return _without_workload(row) in (ANSWERED, DOWNTIME, LOST, MISSING, TWO_LEADERS)


def _differs(row: Row) -> bool:
    return len(set(row.cells)) > 1 and sum(bool(cell.value) for cell in row.cells) > 1


def _medians(rows: Sequence[Row]) -> list[Row]:
    return [row for row in rows if _metric(row) in (WAIT_OF[P50], P50)]


def _is_apart(row: Row) -> bool:
    """Whether a wait differs much between the variants. The share answered already shows those without an answer."""
    waits_ms = [wait_ms for wait_ms in row.waits_ms if wait_ms is not None and wait_ms < inf]
    return bool(waits_ms) and max(waits_ms) > WAITS_APART * min(waits_ms) + NOISE_MS


def _costs(metrics: Sequence[Row], subjects: Sequence[Row]) -> list[Row]:
    """What users pay in some variants, and so gets a line if it has no room for a column.

    These are stale reads, and the median waits that differ much, or else the tails that do. A latency that the file
    names replaces the waits of its percentile.
    """
    apart = list(filter(_is_apart, metrics))
    replaced = {WAIT_OF.get(_metric(row)) for row in subjects if _differs(row)}
    waits = [row for row in _medians(apart) or apart if _metric(row) not in replaced]
    return [*(row for row in metrics if row.name == STALE and _differs(row)), *waits[:MOST_FUNCTIONS]]


def _cost_line(row: Row, variants: Sequence[str]) -> Text:
    """Of a wait only the extremes: `wait p50: from 2 ms (near) to 80 ms (far)`."""
    if not row.waits_ms:
        return sentence(row._replace(cells=tuple(Cell(cell.value or "no value") for cell in row.cells)), variants)
    order = sorted((wait_ms, index) for index, wait_ms in enumerate(row.waits_ms) if wait_ms is not None)
    least, most = (f"{row.cells[index].value} ({variants[index]})" for _, index in (order[0], order[-1]))
    return Text(f"{row.title}: from {least} to {most}")


def _families(rows: Iterable[Row]) -> list[Family]:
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


def _has_passed(check: Row) -> bool:
    return all(cell.mark == "ok" or cell == NOT_CHECKED for cell in check.cells)


def _check_lines(checks: Sequence[Row], variants: Sequence[str]) -> Iterator[Text]:
    """A line for each check that did not pass, then the names of the others."""
    yield from (sentence(row, variants) for row in checks if not _has_passed(row))
    for heading, is_partial in (("checks passed: ", False), ("passed where checked: ", True)):
        passed = (row for row in checks if _has_passed(row) and (NOT_CHECKED in row.cells) == is_partial)
        if titles := [title for row in passed for title in row.checks or [row.title]]:
            yield Text.assemble((heading, "green"), ", ".join(titles))


def _shared(rows: Sequence[Row], variants: Sequence[str]) -> Iterator[Text]:
    """A line for the values that all variants share, and one for each variant that alone has some."""
    if same := [row for row in rows if len(set(row.cells)) == 1]:
        yield shared_line("in all", same)
    for index, variant in enumerate(variants):
        if own := [row for row in rows if row not in same and row.cells[index].value]:
            yield shared_line(f"in {variant}", own, index)
