"""The figures that the table of designs adds so that a failed gate, or an outcome, has its reason on the screen."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare.design_columns import DesignColumn
from splitbrain.experiments.compare.design_rows import DesignRow
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.gate import Gate
from splitbrain.experiments.compare.sentences import NO_VALUE, quoted
from splitbrain.experiments.compare.words import has_numbers_of
from splitbrain.experiments.metrics import metric_definition

MOST_REASONS = 3
VISIBLE = 0.02  # the relative difference between two values that a reader takes as one


def reason_lines(rows: Sequence[DesignRow], columns: Sequence[DesignColumn], gate: Gate | None) -> list[str]:
    """A line for the gate's reason and for the first outcomes, unless the columns show them."""
    reasons = list(_unexplained(rows, columns))
    if gate and gate.cause and not _is_shown(*gate.cause, rows, columns):
        reasons.insert(0, gate.cause)
    titles = {row.letter: row.title for row in rows}
    lines = []
    for of, finding in reasons:
        title, texts = (finding.quote.title, finding.quote.texts) if finding.quote else (finding.label, finding.texts)
        if finding.has_figures(of):
            lines.append(f"{titles[of]}: {title}: {texts.get(of, NO_VALUE)}, baseline {texts.get('a', NO_VALUE)}")
    return list(dict.fromkeys(lines))[:MOST_REASONS]


def _is_shown(of: str, finding: Finding, rows: Sequence[DesignRow], columns: Sequence[DesignColumn]) -> bool:
    """Whether one column has the figures of a finding, for its side and for the baseline."""
    if not finding.has_figures(of):
        return True
    if finding.kind in ("check", "expect"):
        return not finding.point or not _fails_on_baseline(f"{finding.kind} {finding.name}", rows, columns)
    texts = finding.quote.texts if finding.quote else finding.texts
    for column in columns:
        shown: dict[str, str] = {"a": "", of: ""}
        for row, value in zip(rows, column.values, strict=True):
            if row.letter in shown:
                shown[row.letter] += f" {value.whole_text}"
        if all(has_numbers_of(shown[letter], texts.get(letter, "")) for letter in shown):
            return True
    return False


def _fails_on_baseline(name: str, rows: Sequence[DesignRow], columns: Sequence[DesignColumn]) -> bool:
    """Whether the baseline fails a column's check somewhere. That hides where only another side fails it."""
    baselines = [index for index, row in enumerate(rows) if row.verdict is None]
    return any(column.values[index].is_bad for column in columns if column.name == name for index in baselines)


def _unexplained(rows: Sequence[DesignRow], columns: Sequence[DesignColumn]) -> Iterator[tuple[str, Finding]]:
    """The main loss or gain of each side that is worse or better than the baseline, but looks so in no column."""
    baselines = {row.point: index for index, row in enumerate(rows) if row.verdict is None}
    for word in ("worse", "better"):
        for index, row in enumerate(rows):
            findings = row.verdict.confirmed(word) if row.verdict else ()
            if findings and not any(_direction(column, baselines[row.point], index) == word for column in columns):
                yield row.letter, quoted(findings, row.letter)[0]


def _direction(column: DesignColumn, baseline: int, index: int) -> str:
    """`worse`, `better`, or "" if a row's value looks like the baseline's."""
    a, b = column.values[baseline], column.values[index]
    if not column.better or a.number is None or b.number is None or a.text == b.text:
        return ""
    is_share = bool(column.metric) and metric_definition(column.metric).unit == "share"
    if not is_share and abs(b.number - a.number) < VISIBLE * abs(a.number):
        return ""
    return "better" if (b.number > a.number) == (column.better == "higher") else "worse"
