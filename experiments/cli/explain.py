"""`splitbrain explain`: what a term means, from the code's own docstrings."""

import os
import re
import shlex
from collections.abc import Sequence
from itertools import islice
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.cli.built_in_names import terms_of
from splitbrain.experiments.define.spec.catalogue import CATALOG, experiment_file, names_of_experiments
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
@click.option(
    "--for",
    "applying_to",
    metavar="NAME",
    help="Show only the meanings that apply to this system, built-in experiment or file.",
)
@answering
def explain(term: str, applying_to: str | None = None) -> Answer:
    """Explain a fault, a system, a checker, a metric, a key of the file, or a word in the output.

    For a built-in experiment or a file, list the systems, workloads, faults and checkers that it uses.

    \b
    splitbrain explain partition
    splitbrain explain latency_p99_ms
    splitbrain explain total outage
    splitbrain explain raft-vs-dynamo
    splitbrain explain timeout --for dynamo
    """
    entries, term = _entries_of(WORKLOAD_ALIASES.get(term, term))
    if applying_to is not None:
        entries = _applying_to(applying_to, entries, term)
    parts = _parts_of_experiment(entries)
    is_title = entries[0].kind == "metric"  # files name a metric by its identifier
    users = catalogue_uses.shown_by(entries[0].name if is_title else term)
    shown_by = list(islice(users, None if is_json_output() else MOST_SHOWN))

    def view(out: Console) -> None:
        for index, entry in enumerate(entries):
            out.print(f"{entry.name} ({entry.kind})", style="bold")
            out.print()
            _print_text(out, entry.paragraph)
            if entry.kind == "fault":
                out.print(f"\nchaos:\n  - {flow(sample_step(entry.name))}", soft_wrap=True, markup=False)
            _print_settings(out, entry, entries[:index])
            if entry.kind == "experiment":
                _print_parts(out, parts, entry.name)
            out.print()
        for path in shown_by:
            out.print(f"example: splitbrain run {Path(path).stem}", soft_wrap=True)

    uses = {"uses": [{"kind": part.kind, "name": part.name, "line": part.line} for part in parts]} if parts else {}
    return Answer({"terms": [document(entry) for entry in entries], "shown_by": shown_by, **uses}, view)


def _entries_of(term: str) -> tuple[list[glossary.Term], str]:
    """The entries of a term, and its spelling in them. Raises BadRequest if it has none."""
    entries = explained(term) or column_titles.find(term) or _of_file(term)
    if not entries and "." in term:  # a path, as --set takes it
        entries = glossary.find(term.rpartition(".")[2])
    if not entries:
        spellings = (term.lower(), *glossary.inflections(term))  # a word may be copied from the start of a sentence
        entries = next(filter(None, map(column_titles.find, spellings)), [])
        term = entries[0].name if entries else term
    if not entries:
        entries = [adversary for adversary in terms_of("adversaries") if adversary.name == term]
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
    return entries, term


def _of_file(name: str) -> list[glossary.Term]:
    """The entry of a user's experiment file; none if there is no such file."""
    path = experiment_file(Path(name))
    if path.suffix not in (".yaml", ".yml") or not os.path.isfile(path):
        return []
    usage = f"Run it: splitbrain run {shlex.quote(name)}"
    return [glossary.Term("experiment", name, usage, usage)]


def _applying_to(name: str, entries: Sequence[glossary.Term], term: str) -> list[glossary.Term]:
    """The entries that apply to a system or an experiment. Raises BadRequest if none does."""
    from splitbrain.experiments.views.reference.scope import scope_of  # lazy: it imports the validator

    if applying := scope_of(name).narrow(entries):
        return applying
    raise BadRequest(f"{term} does not apply to {name}; leave out --for to see where it does")


def _parts_of_experiment(entries: Sequence[glossary.Term]) -> list[glossary.Term]:
    """What the experiment among these entries uses; nothing if there is no experiment."""
    for entry in entries:
        if entry.kind == "experiment":
            from splitbrain.experiments.views.reference.scope import parts_of  # lazy: it imports the validator

            is_built_in = entry.name in names_of_experiments()
            return parts_of(CATALOG / f"{entry.name}.yaml" if is_built_in else experiment_file(Path(entry.name)))
    return []


def _print_parts(out: Console, parts: Sequence[glossary.Term], experiment: str) -> None:
    table = plain_table("name", "kind", "what it is")
    for part in parts:
        table.add_row(part.name, part.kind, part.line)
    out.print()
    out.print(table)
    out.print(f"\nIts metrics: splitbrain list metrics {shlex.quote(experiment)}", soft_wrap=True, markup=False)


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
