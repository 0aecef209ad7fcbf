"""A counterexample: a small experiment file that fails, with header comments that explain the failure.

It is an ordinary experiment, so `splitbrain run` fails with it, too. `splitbrain replay` compares its run with three of
the comment lines: `# violation:`, `# digest:` and `# written by:`.
"""

import re
import textwrap
from collections.abc import Callable, Iterator, Mapping
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Any

import msgspec
import yaml

from splitbrain.chaos.zoo import is_own
from splitbrain.experiments.hunt.nearest import Nearest, nearest, needed
from splitbrain.experiments.hunt.parties import Party, parties, system_name
from splitbrain.experiments.hunt.shrink import Progress, Shrunk, shrink
from splitbrain.experiments.hunt.shrink.condemned import OutOfBudget
from splitbrain.experiments.hunt.shrink.paths import Document
from splitbrain.experiments.hunt.story import story_of
from splitbrain.experiments.hunt.trial import Trial, plan_of, try_document
from splitbrain.experiments.spec.systems import short_name
from splitbrain.experiments.store.folder import write_atomically

WIDTH = 110
MARK = re.compile(r"^# (violation|digest|written by): +(.*?) *$", re.MULTILINE)
LISTS = ("chaos", "check", "expect")


class Marks(msgspec.Struct, frozen=True):
    """The facts about the original run that a counterexample's header records."""

    violation: str
    digest: str
    version: str


def keep(
    document: Mapping[str, Any],
    path: Path,
    *,
    violation: str,
    found: str = "",
    budget_runs: int = 2_000,
    on_progress: Callable[[Progress], None] | None = None,
) -> Shrunk:
    """Shrink a failing document and write the result with an explanation. An interrupt ends only the shrinking.

    Args:
        found: a sentence on how it was found, written into the file.

    Raises: OSError if the file can't be written; and as `shrink`.
    """
    shrunk = shrink(
        document,
        violation=violation,
        budget_runs=budget_runs,
        try_document=_try_unless_interrupted,
        on_progress=on_progress,
    )
    path.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(path, text_of(shrunk, path, found).encode())
    return shrunk


def _try_unless_interrupted(document: Document, *, with_digest: bool) -> Trial:
    """Like `try_document`, but an interrupt ends the shrinking and keeps the best result so far."""
    try:
        return try_document(document, with_digest=with_digest)
    except KeyboardInterrupt:
        raise OutOfBudget from None


def text_of(shrunk: Shrunk, path: Path, found: str = "") -> str:
    """The file's text: the header comments, then the experiment with one key per line."""
    head = "".join(f"# {line}".rstrip() + "\n" for line in head_of(shrunk, path, found))
    return head + yaml_of(shrunk.document)


def head_of(shrunk: Shrunk, path: Path, found: str) -> Iterator[str]:
    """The header's lines: the violation, the events that led to it, the faults it needs, and how to replay it."""
    document = shrunk.document
    exact = f" ({shrunk.like[0]})" if shrunk.like else ""
    yield f"What goes wrong: {shrunk.violation}{exact} is violated."
    for part in shrunk.reason.split("; "):
        yield from textwrap.wrap(part, WIDTH - 4, initial_indent="  ", subsequent_indent="    ")
    yield ""
    lines = story_of(plan_of(document), shrunk.reason)
    marked = "; > marks what the verdict names" if any(line.is_named for line in lines) else ""
    yield from textwrap.wrap(f"How it comes about, with {_setting(document)}{marked}:", WIDTH)
    for line in lines:
        yield from textwrap.wrap(line.written(), WIDTH, initial_indent="  ", subsequent_indent=" " * 19)
    yield ""
    near = nearest(document, shrunk.reason)
    yield from _what_it_takes(shrunk, near)
    yield ""
    yield "See it again; exit code 1 says that it still fails, 0 that it no longer does:"
    is_wrong = any(is_own(_mutant(party) or "") for party in parties(document))
    file = path if is_wrong else path.name  # a mutant's path, too, is relative to the working directory
    yield f"  splitbrain replay {file}"
    if near is not None and near.document["seed"] == document["seed"]:
        yield f"  splitbrain replay {file} --around '#{near.shared}'      (where they part, step by step)"
    yield f"  splitbrain replay {file} --fabric ray --steer      (in the same order, on real sockets)"
    yield ""
    if found:
        yield from textwrap.wrap(found, WIDTH)
    yield from textwrap.wrap(_made_smaller(shrunk), WIDTH)
    yield f"violation: {shrunk.violation}"
    yield f"digest: {shrunk.digest}"
    yield f"written by: splitbrain {own_version()}"


def _mutant(party: Party) -> str | None:
    inside = party.system if party.system.get("use") else party.system[system_name(party)]
    return inside.get("mutant") if isinstance(inside, dict) else None


def _setting(document: Document) -> str:
    """The servers, systems and seed, in a few words."""
    parts = []
    for party in parties(document):
        mutant = _mutant(party)
        wrong = f" with the mutant {mutant}" if mutant else ""
        servers = "one server" if party.servers == 1 else f"{party.servers} servers"
        parts.append(f"{servers} of {short_name(system_name(party))}{wrong}")
    return f"{', '.join(parts)} and seed {document['seed']}"


def _what_it_takes(shrunk: Shrunk, near: Nearest | None) -> Iterator[str]:
    """Lines on the faults that the failure needs, and on the nearest run that passes."""
    steps = shrunk.document.get("chaos") or []
    names = needed(shrunk.document)
    if not steps:
        yield "What it takes: no fault at all; the code is wrong without any."
    elif len(names) == len(steps):
        if len(steps) == 1:
            yield "What it takes: this fault; without it the run passes."
        elif len(steps) == 2:
            yield "What it takes: both faults; without either of them the run passes."
        else:
            yield f"What it takes: all of these {len(steps)} faults; without any one of them the run passes."
    else:
        yield from textwrap.wrap(
            f"What it takes: without {' or '.join(names) or 'any one fault'}, alone, it passes.", WIDTH
        )
    if shrunk.held_against_right_code:
        yield "The right code passes this file, with this seed."
    if near is None:
        yield "Every run near it that was tried fails, too."
        return
    yield from textwrap.wrap(f"The nearest run that passes: {near.change}.", WIDTH)
    for title, difference in (("only here:", near.here), ("only there:", near.there)):
        if difference:
            yield from textwrap.wrap(f"{title:12} {difference}", WIDTH, initial_indent="  ", subsequent_indent=" " * 15)


def _made_smaller(shrunk: Shrunk) -> str:
    end = "nothing that was tried makes it smaller" if shrunk.fixed else "more runs may make it smaller still"
    return f"Made smaller from {shrunk.faults_before} faults to {shrunk.faults_after} in {shrunk.runs:,} runs; {end}."


def own_version() -> str:
    """This splitbrain's version."""
    try:
        return version("splitbrain")
    except PackageNotFoundError:
        return "of a source tree"


def marks_of(text: str) -> Marks | None:
    """The marks in a counterexample's header; None for any other file."""
    found = dict(MARK.findall(text))
    if not {"violation", "digest"} <= set(found):
        return None
    return Marks(found["violation"], found["digest"], found.get("written by", "an unknown splitbrain"))


# YAML as a person would write it


def yaml_of(document: Document) -> str:
    """A document as YAML, with one line per key and per step."""
    return "".join(_key(key, value) for key, value in document.items())


def _key(key: str, value: Any) -> str:
    if isinstance(value, list) and value and key in LISTS:
        return f"{key}:\n" + "".join(f"  - {_flow(item)}\n" for item in value)
    return f"{key}: {_flow(value)}\n"


def _flow(value: Any) -> str:
    """A value in one line."""
    dumped: str = yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=1 << 20, allow_unicode=True)
    return dumped.removesuffix("\n").removesuffix("\n...")
