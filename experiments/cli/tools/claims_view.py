"""Claims in the terminal: each with its statements by kind, then a table of the headlines."""

from collections.abc import Mapping, Sequence

from rich.console import Console
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from splitbrain.experiments.results.judge.claims import JudgedClaim, combined
from splitbrain.experiments.tools.learn.claims.judged import JudgedRow
from splitbrain.experiments.views.overview.claim_words import (
    KINDS,
    claim_word,
    condition_text,
    measured_text,
    notes,
    subject_text,
)
from splitbrain.experiments.views.terminal.output import plain_table

STYLES = {"holds": "green", "disagrees": "yellow", "unjudged": "red"}
VERDICT_WIDTH = len("disagrees *")


def print_rows(out: Console, rows: Sequence[JudgedRow], *, total: int) -> None:
    """Print the statements of all claims, and their headlines.

    Args:
        total: how many claims were requested; more than the rows after an interrupt.
    """
    for row in rows:
        out.print(Text.assemble((f"{row.id} {row.says}", "bold"), ": ", _verdict(row)))
        for kind, title in KINDS.items():
            if statements := row.of_kind(kind):
                out.print(f"  {title}")
                out.print(Padding(_statements(statements), (0, 0, 0, 4), expand=False))
        out.print()
    if len(rows) > 1:
        table = plain_table("claim", "says", "result", "claimed statements")
        for row in rows:
            table.add_row(row.id, row.says, _verdict(row), row.text_words)
        out.print(table)
        out.print()
    for row in rows:
        if not row.ok:
            out.print(Text(f"{row.id} is not ok: {row.because}"), soft_wrap=True)
    if any(statement.headline for row in rows for on_fabric in row.statements.values() for statement in on_fabric):
        out.print("* decides the result of the claim")
    judged = sum(row.verdict != "unjudged" and not row.lost for row in rows)
    out.print(f"{judged} of {total} tested, {sum(row.ok for row in rows)} with the expected result")


def _verdict(row: JudgedRow) -> Text:
    word = row.headline_verdict
    return Text(claim_word(word), style=STYLES[word]) if row.ok else Text(f"{claim_word(word)}, not ok", style="red")


def _statements(statements: Sequence[Mapping[str, JudgedClaim]]) -> Table:
    """Each statement beside its verdict, and below it what was measured."""
    grid = Table.grid(padding=(0, 1, 0, 0))
    grid.add_column(width=VERDICT_WIDTH, no_wrap=True)
    grid.add_column(overflow="fold")
    for by_fabric in statements:
        first = next(iter(by_fabric.values()))
        word = combined(statement.verdict for statement in by_fabric.values())
        style = STYLES[word] if all(statement.as_declared for statement in by_fabric.values()) else "red"
        grid.add_row(Text(claim_word(word) + (" *" if first.headline else ""), style=style), Text(first.says))
        for line in (_measurement(by_fabric), *notes(first)):
            grid.add_row("", Text(line, style="dim"))
    return grid


def _measurement(by_fabric: Mapping[str, JudgedClaim]) -> str:
    """One statement on each fabric, as `median latency: 91 ms on sim, 93 ms on ray; holds if 100ms or less`."""
    first = next(iter(by_fabric.values()))
    differ = len({statement.verdict for statement in by_fabric.values()}) > 1
    values = [
        measured_text(statement)
        + (f" on {fabric}" if len(by_fabric) > 1 else "")
        + (f" ({claim_word(statement.verdict)})" if differ else "")
        for fabric, statement in by_fabric.items()
    ]
    measured = ": ".join(filter(None, (subject_text(first), ", ".join(values))))
    return "; holds if ".join(filter(None, (measured, condition_text(first))))
