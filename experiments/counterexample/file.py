"""A counterexample: a small experiment file that fails, with header comments that explain the failure.

It is an ordinary experiment, so `splitbrain run` fails with it, too. `splitbrain replay` compares its run with three of
the comment lines: `# violation:`, `# digest:` and `# written by:`.
"""

import re
import textwrap
from collections.abc import Callable, Iterable, Iterator, Mapping
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Any

import msgspec
import yaml

from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments import defaults
from splitbrain.experiments.counterexample.causal_story import causal_story
from splitbrain.experiments.counterexample.document_services import DocumentService, services_in, system_name
from splitbrain.experiments.counterexample.nearest import Nearest, nearest, needed
from splitbrain.experiments.counterexample.shrink import Progress, Shrunk, shrink
from splitbrain.experiments.counterexample.shrink.paths import Document
from splitbrain.experiments.counterexample.shrink.programs import has_program
from splitbrain.experiments.counterexample.shrink.still_fails import OutOfBudget
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.reference import glossary
from splitbrain.experiments.run.trial import Trial, plan_of, try_document
from splitbrain.experiments.spec.systems import short_name

WIDTH = 110
MARK = re.compile(r"^# (violation|digest|written by): +(.*?) *$", re.MULTILINE)
UNSHRUNK = re.compile(r"# Found in run .*\n# (.+?) failed: ")  # the header of a finding that was not shrunk
STORY = "What happens:"
PLAYED = "Played by hand in `splitbrain ui`."  # the first line of a saved play, which need not fail
LISTS = ("chaos", "check", "expect", "order")


class Marks(msgspec.Struct, frozen=True):
    """The facts about the original run that a counterexample's header records."""

    violation: str  # "" for a play that passed
    digest: str  # "" for a finding that was not shrunk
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
        found: a sentence for the header that says how the failure was found.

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
    return comments_of(head_of(shrunk, path, found)) + finding_yaml(shrunk.document)


def comments_of(lines: Iterable[str]) -> str:
    """Lines as YAML comments. Control characters, which a user's message may have, would make the file unreadable."""
    return "".join(f"# {one_line(line)}".rstrip() + "\n" for line in lines)


def head_of(shrunk: Shrunk, path: Path, found: str) -> Iterator[str]:
    """The header's lines: the violation, the events that led to it, the faults it needs, and how to replay it."""
    document = shrunk.document
    yield from verdict_lines(document, shrunk.violation, shrunk.reason, like=shrunk.like)
    yield STORY
    yield from causal_story(plan_of(document), shrunk.violations)
    yield ""
    is_program = has_program(document)
    near = None if is_program else nearest(document, shrunk.reason, violations=shrunk.violations)
    yield from _conditions(shrunk, near)
    yield ""
    yield "To replay it (exit code 1 if it still fails, 0 if it passes):"
    file = path.name
    yield f"  splitbrain replay {file}"
    if near is not None and near.document["seed"] == document["seed"]:
        yield f"  splitbrain replay {file} --around '#{near.shared}'      (the steps where the two runs diverge)"
    if not is_program:
        yield f"  splitbrain replay {file} --fabric ray --steer      (the same order, on real sockets)"
    yield ""
    if found:
        yield from textwrap.wrap(found, WIDTH)
    yield from textwrap.wrap(_shrink_summary(shrunk), WIDTH)
    yield from mark_lines(shrunk.violation, shrunk.digest)


def verdict_lines(document: Document, violation: str, reason: str, *, like: tuple[str, ...] = ()) -> Iterator[str]:
    """The first lines of a header: what failed, and in which system. `like` has the exact property, if any."""
    yield f"What goes wrong: {violation}{f' ({like[0]})' if like else ''} failed."
    for part in reason.split("; "):
        yield from textwrap.wrap(part, WIDTH - 4, initial_indent="  ", subsequent_indent="    ")
    if violation != "invariants" and (rule := rule_of(violation)):  # an invariant states its own rule
        yield from textwrap.wrap(f"The rule: {rule}", WIDTH, subsequent_indent="  ")
    yield ""
    yield from textwrap.wrap(f"Setup: {_setting(document)}.", WIDTH, subsequent_indent="  ")


def mark_lines(violation: str, digest: str) -> Iterator[str]:
    """The last lines of a header, which `marks_of` reads."""
    yield from [f"violation: {violation}"] if violation else []
    yield f"digest: {digest}"
    yield f"written by: splitbrain {own_version()}"


def story_in(text: str) -> list[str]:
    """The rows of the story in a counterexample's header; none if it has no story."""
    story = text.partition(f"# {STORY}\n")[2].partition("\n#\n")[0]
    return [row.removeprefix("# ") for row in story.splitlines()]


def rule_of(violation: str) -> str:
    """The rule of the checker with this name, in one sentence; "" if the name is not a checker's."""
    return next((term.line for term in glossary.find(violation) if term.kind == "checker"), "")


def _mutant(party: DocumentService) -> str | None:
    inside = party.system if party.system.get("use") else party.system[system_name(party)]
    return inside.get("mutant") if isinstance(inside, dict) else None


def _setting(document: Document) -> str:
    """The servers, systems and seed, in a few words."""
    parts = []
    for party in services_in(document):
        mutant = _mutant(party)
        wrong = f" with the bug {short_name(mutant)}" if mutant else ""
        service = f"{party.name}: " if document.get("services") else ""
        parts.append(f"{service}{counted(party.servers, 'server')} running {short_name(system_name(party))}{wrong}")
    return f"{'; '.join(parts)}; seed {document['seed']}"


def _conditions(shrunk: Shrunk, near: Nearest | None) -> Iterator[str]:
    """Lines on the faults that the failure needs, and on the nearest run that passes."""
    yield from textwrap.wrap(f"Faults needed: {_faults_needed(shrunk.document)}", WIDTH, subsequent_indent="  ")
    if shrunk.longer_wait:
        yield f"It also fails if the final reads wait for {shrunk.longer_wait}."
    if shrunk.held_against_right_code:
        yield "The correct code passes with the same file and seed."
    if near is None:
        if not has_program(shrunk.document):  # no similar run is tried
            yield "Every similar run that was tried fails too."
        return
    yield from textwrap.wrap(f"A similar run passes: the one {near.change}.", WIDTH, subsequent_indent="  ")
    for title, difference in (("only in the failing run:", near.here), ("only in the passing run:", near.there)):
        if difference:
            yield from textwrap.wrap(f"{title} {difference}", WIDTH, initial_indent="  ", subsequent_indent=" " * 27)


def _faults_needed(document: Document) -> str:
    """The faults that the failure needs, as the rest of a sentence."""
    count, names = len(document.get("chaos") or []), needed(document)
    if not count:
        return "none. The code fails without any fault."
    if not names:
        return "no single one. The run still fails if any one fault is removed."
    if count == 1:
        return f"{names[0]}. The run passes without it."
    if len(names) == count:
        return f"{'both' if count == 2 else f'all {count}'}. The run passes if any one of them is removed."
    return f"{len(names)} of {count}. The run passes if any one of these is removed: {', '.join(names)}."


def _shrink_summary(shrunk: Shrunk) -> str:
    end = "no change that was tried shrinks it further" if shrunk.fixed else "more runs may shrink it further"
    before, runs = counted(shrunk.faults_before, "fault"), counted(shrunk.runs, "run")
    return f"Shrunk from {before} to {shrunk.faults_after} in {runs}; {end}."


def own_version() -> str:
    """This splitbrain's version."""
    try:
        return version("splitbrain")
    except PackageNotFoundError:
        return "of a source tree"


def marks_of(text: str) -> Marks | None:
    """The marks in a counterexample's header; None for any other file."""
    marks = dict(MARK.findall(text))
    if unshrunk := UNSHRUNK.match(text):
        marks = {"violation": unshrunk[1], "digest": ""}
    elif text.startswith(f"# {PLAYED}"):
        marks.setdefault("violation", "")
    if not {"violation", "digest"} <= set(marks):
        return None
    return Marks(marks["violation"], marks["digest"], marks.get("written by", "an unknown splitbrain"))


# YAML as a person would write it


def finding_yaml(document: Mapping[str, Any]) -> str:
    """`yaml_of` with the number of the document's defaults, so that later versions repeat the same run."""
    return yaml_of({defaults.KEY: defaults.CURRENT, **document})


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
