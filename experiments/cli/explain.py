"""`splitbrain explain`: what a term means, from the code's own docstrings."""

import re
from collections.abc import Sequence
from itertools import islice
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.define.spec.hints.samples import sample_step
from splitbrain.experiments.define.spec.hints.values import flow
from splitbrain.experiments.define.spec.messages import SIMILAR_SYSTEMS
from splitbrain.experiments.define.spec.short_forms import WORKLOAD_ALIASES
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import screen_width
from splitbrain.experiments.text.near_words import comes_near
from splitbrain.experiments.tools.learn.claims.terms import explained
from splitbrain.experiments.views.reference import catalogue_uses, column_titles, glossary
from splitbrain.experiments.views.reference.column_terms import COLUMNS
from splitbrain.experiments.views.terminal.output import Answer, answering, is_json_output, plain_table

MOST_SHOWN = 3  # experiments that use a name


@click.command
@click.argument("term", metavar="TERM", nargs=-1, required=True, callback=lambda _, __, words: " ".join(words))
@answering
def explain(term: str) -> Answer:
    """Explain a word: a fault, a system, a checker, a metric, a column of a table, a key of the file, ...

    \b
    splitbrain explain partition
    splitbrain explain latency_p99_ms
    splitbrain explain availability
    splitbrain explain linearizable
    splitbrain explain no answers
    """
    term = WORKLOAD_ALIASES.get(term, term)
    entries = explained(term) or column_titles.find(term)
    if not entries and "." in term:  # a path, as --set takes it
        entries = glossary.find(term.rpartition(".")[2])
    if not entries:
        entries = next(filter(None, map(column_titles.find, glossary.inflections(term))), [])
        term = entries[0].name if entries else term
    if not entries:
        near = comes_near(term, [*glossary.names(), *COLUMNS])
        advice = f"did you mean {' or '.join(near)}?"
        if not near:  # the first few of a thousand names are no help
            advice = "`splitbrain list terms` and `splitbrain list keys` show the words that are explained"
        if similar := SIMILAR_SYSTEMS.get(term.lower()):
            advice = f"the most similar built-in system is {similar}: `splitbrain explain {similar}`"
        if term.startswith("@"):
            advice = f"`splitbrain show {term}` shows a run"
        raise BadRequest(f"nothing is called {term!r}; {advice}")

    is_title = entries[0].kind == "metric"  # files name a metric by its identifier
    shown_by = list(
        islice(catalogue_uses.shown_by(entries[0].name if is_title else term), None if is_json_output() else MOST_SHOWN)
    )

    def view(out: Console) -> None:
        for index, entry in enumerate(entries):
            out.print(f"{entry.name} ({entry.kind})", style="bold")
            out.print()
            _print_text(out, entry.paragraph)
            if entry.kind == "fault":
                out.print(f"\nchaos:\n  - {flow(sample_step(entry.name))}", soft_wrap=True, markup=False)
            _print_settings(out, entry, entries[:index])
            out.print()
        for path in shown_by:
            out.print(f"example: splitbrain run {Path(path).stem}", soft_wrap=True)

    return Answer({"terms": [document(entry) for entry in entries], "shown_by": shown_by}, view)


def _print_settings(out: Console, entry: glossary.Term, earlier: Sequence[glossary.Term]) -> None:
    """Print an entry's settings. Of those that an earlier entry has too, print only the defaults that differ."""
    rows = {(row.key, row.purpose): row for row in map(glossary.brief, entry.rows())}
    notes = []
    for other in earlier:
        printed = {(row.key, row.purpose): row for row in map(glossary.brief, other.rows())}
        if shared := [rows.pop(setting) for setting in printed if setting in rows]:
            which = f"also has {', '.join(row.key for row in shared)}, as in" if rows else "has the settings of"
            defaults = ", ".join(f"`{row.key}: {row.default}`" for row in shared if row not in printed.values())
            notes.append(f"It {which} the {other.kind} above{f', but defaults to {defaults}' if defaults else ''}.")
    if rows:
        table = plain_table("setting", "default", "what it is")
        for row in rows.values():
            table.add_row(row.key, row.default, _purpose(row))
        out.print()
        out.print(table)
    for note in notes:
        out.print()
        _print_text(out, note)


def _print_text(out: Console, text: str) -> None:
    """Print a docstring. A Markdown table in it becomes a table that fits the screen."""
    for index, part in enumerate(text.split("\n\n")):
        if index:
            out.print()
        if all(line.startswith("|") for line in part.splitlines()) and "\n|---" in part:
            head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in part.splitlines())
            table = plain_table(*head)
            for row in rows:
                table.add_row(*row)
            out.print(table)
        else:
            out.print(unwrapped(part), soft_wrap=screen_width(out.file) is None or part.startswith("    "))


def _purpose(row: glossary.SettingRow) -> str:
    """A setting's purpose, and its allowed values unless the default makes them obvious."""
    is_plain = row.what.startswith("a ") and ("such as" in row.what or " or " not in row.what)
    is_shown = is_plain and row.default not in ("none", "required")
    return row.purpose if row.purpose and is_shown else f"{row.purpose} ({row.what})" if row.purpose else row.what


def unwrapped(text: str) -> str:
    """Unwrap a docstring's paragraphs so that they fit any terminal. Lists and examples keep their line breaks."""
    parts = text.split("\n\n")
    is_listed = [re.search(r"^(\s|[-*] )", part, re.MULTILINE) for part in parts]
    return "\n\n".join(
        part if listed else " ".join(part.split("\n")) for part, listed in zip(parts, is_listed, strict=True)
    )


def document(term: glossary.Term) -> dict[str, Any]:
    """A term as JSON."""
    fields: dict[str, Any] = {"kind": term.kind, "name": term.name, "line": term.line, "paragraph": term.paragraph}
    if term.settings is not None or term.keys:
        fields["settings"] = [row._asdict() for row in term.rows()]
    if term.kind == "fault":
        fields["step"] = sample_step(term.name)
    return fields
