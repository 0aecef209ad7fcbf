"""`splitbrain doctor`: what this machine can do, and the remedy for each lack."""

from collections.abc import Callable, Iterator
from functools import cache
from typing import Any

import click
from rich.console import Console

from splitbrain.cluster.features import FEATURES
from splitbrain.experiments.results.store.origin import commit, machine, versions
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.terminal.output import (
    NOT_OK,
    OK,
    Answer,
    answering,
    interrupt_on_signals,
    plain_table,
)


@click.command
@click.argument("names", metavar="[FEATURE]...", nargs=-1, type=click.Choice(list(FEATURES)))
@answering
def doctor(names: tuple[str, ...]) -> Answer:
    """Check which features work on this machine, and show how to enable the rest.

    It starts a local Ray, steps a program and creates an empty container. The simulator needs none of them, so the exit
    code is 0. If you name features from its table, it checks only those, and exits with 1 if one is missing.

    \b
    splitbrain doctor
    splitbrain doctor ray
    splitbrain doctor --json > doctor.json
    """
    interrupt_on_signals()
    problems_of = cache(lambda name: list(FEATURES[name].problems()))
    features = {name: _checked(name, problems_of) for name in names or FEATURES}

    def view(out: Console) -> None:
        title = "splitbrain {splitbrain}, Python {python}, {system} on {architecture}"
        out.print(title.format_map({"splitbrain": "not installed", **versions(), **machine()}))
        table = plain_table("feature", "here", "version", "for")
        for name, found in features.items():
            table.add_row(name, "yes" if found["available"] else "no", found["version"] or "", FEATURES[name].purpose)
        out.print(table)
        for line in _problem_lines(features):
            out.print(f"\n{printable(line)}", soft_wrap=True)

    is_ok = all(features[name]["available"] for name in names)
    document = {"versions": versions(), "commit": commit(), "machine": machine(), "features": features}
    return Answer(document, view, OK if is_ok else NOT_OK)


def _checked(name: str, problems_of: Callable[[str], list[str]]) -> dict[str, Any]:
    problems = problems_of(name)
    if not problems and FEATURES[name].needs_ray:
        problems = problems_of("ray")
    return {"available": not problems, "version": FEATURES[name].version(), "problems": problems}


def _problem_lines(features: dict[str, dict[str, Any]]) -> Iterator[str]:
    """Each problem once, after the features that have it."""
    for problem in dict.fromkeys(problem for found in features.values() for problem in found["problems"]):
        yield f"{', '.join(name for name, found in features.items() if problem in found['problems'])}: {problem}"
