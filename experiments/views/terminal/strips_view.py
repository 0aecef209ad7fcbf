"""Lays out the strips over time for the terminal's width and encoding."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from rich.cells import cell_len
from rich.console import Console
from rich.text import Text

from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.timeline import STEPS
from splitbrain.experiments.views.strips.marks import coloured, legend_lines
from splitbrain.experiments.views.strips.timeline import TWO_LEADERS, RunSeries, Strip, strips_of
from splitbrain.experiments.views.terminal.fitting import COLUMNS, print_lines


def print_strips(out: Console, variants: Mapping[str, Sequence[Run]], series: RunSeries) -> None:
    """Print the strips with their legend, if there are any."""
    if lines := strip_lines(variants, series, out.width):
        print_lines(out, [*lines, ""])


def strip_lines(
    variants: Mapping[str, Sequence[Run]],
    series: RunSeries,
    width: int,
    *,
    has_leaders: bool = True,
    is_brief: bool = False,
) -> list[Text]:
    """The lines of `strips_of`, and their legend."""
    if not (strips := strips_of(variants, series, has_leaders=has_leaders, is_brief=is_brief)):
        return []
    width = min(width, COLUMNS)
    lines, legend = list(_lines(strips.lines, width)), legend_lines(strips.legend, width)
    indent = min(lines[0].cell_len - len(strips.lines[0].steps.rstrip()), width - max(map(len, legend), default=0))
    return [*lines, *(Text(" " * indent) + line for line in legend)]


def _coloured(strip: Strip) -> Text:
    text = (coloured if strip.is_of_users else Text)(strip.steps.rstrip())
    text.highlight_regex(f"{TWO_LEADERS}+", "red")
    return text


def _lines(strips: Sequence[Strip], width: int) -> Iterator[Text]:
    """Variants have a column if there is room, and otherwise a line of their own. So do labels."""
    variant_width = _column_width([strip.variant for strip in strips])
    label_width = _column_width([strip.label for strip in strips if cell_len(strip.label) + 2 + STEPS <= width])
    if variant_width + label_width + STEPS > width:
        variant_width = 0
        label_width += any(strip.variant for strip in strips)
    indent = " " if not variant_width and any(strip.variant for strip in strips) else ""
    start = variant_width + label_width
    for is_fault, some in groupby(strips, key=lambda strip: bool(strip.fault)):
        if is_fault:
            yield from map(Text, _fault_lines(list(some), start, width))
            continue
        for strip in some:
            if strip.variant and not variant_width:
                yield Text(strip.variant)
            head = _padded(strip.variant, variant_width) + (label := indent + strip.label)
            if strip.label and cell_len(label) >= label_width:
                yield Text(head)
                head = ""
            yield Text(_padded(head, start)) + _coloured(strip)


def _fault_lines(faults: Sequence[Strip], start: int, width: int) -> list[str]:
    """Faults share a line as long as no title stands between two bars."""
    lines: list[str] = []
    for strip in faults:
        bar, bar_at, size = strip.steps.strip(), start + STEPS - len(strip.steps.lstrip()), cell_len(strip.fault)
        can_follow = lines and lines[-1].endswith(("=]", "[]", "|")) and cell_len(lines[-1]) <= bar_at
        before = lines[-1] if can_follow else ""
        if size + 6 <= len(bar):
            lines[len(lines) - bool(before) :] = [f"{_padded(before, bar_at)}[= {strip.fault} {bar[size + 4 :]}"]
        elif (before or size >= bar_at) and bar_at + len(bar) + 1 + size <= width:
            lines[len(lines) - bool(before) :] = [f"{_padded(before, bar_at)}{bar} {strip.fault}"]
        elif size < bar_at:
            lines.append(f"{' ' * (bar_at - size - 1)}{strip.fault} {bar}")
        else:
            lines += [" " * bar_at + bar, " " * max(0, min(bar_at, width - size)) + strip.fault]
    return lines


def _column_width(texts: Sequence[str]) -> int:
    """The width of a column with one space beside it; 0 if it is empty."""
    return max(map(cell_len, texts)) + 1 if any(texts) else 0


def _padded(text: str, width: int) -> str:
    return text + " " * (width - cell_len(text)) if width else ""
