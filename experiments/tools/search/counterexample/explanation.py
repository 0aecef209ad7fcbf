"""Explains a failure in the header of its finding, in the same way whichever search has found it."""

import shlex
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from splitbrain.experiments.define.spec.finding_header import WIDTH, Header
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.run.trial import CRASHED, plan_of, title_of
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import without_folders
from splitbrain.experiments.tools.search.counterexample.any_timing import timing_note
from splitbrain.experiments.tools.search.counterexample.causal_story import STORY, tell
from splitbrain.experiments.tools.search.counterexample.document_services import (
    DocumentService,
    services_in,
    system_name,
)
from splitbrain.experiments.tools.search.counterexample.finding import folders_of
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document
from splitbrain.experiments.views.reference import glossary

TO_REPLAY = "To replay it (exit code 1 if it still fails, 0 if it passes, 3 if it can't be followed):"


def explained(
    document: Document,
    violation: str,
    reason: str,
    *,
    notes: Iterable[str],
    violations: Sequence[Violation] | None = None,
    digest: str | None = None,
    like: Sequence[str] = (),
    is_repeatable: bool = True,
) -> Header:
    """The header of a document that fails.

    Args:
        notes: the rows that follow the story, such as how it was found and how to replay it.
        violations: the document is simulated to tell what led to them; None: it gets no story.
        like: the exact property that is broken, if the check has several.
    """
    folders = folders_of(document)
    reason = without_folders(reason, folders)  # now, because wrapping may divide a path
    summary, story = list(_summary(document, violation, reason, like)), []
    if violations is not None:
        summary.append(STORY)
        story = tell(plan_of(document), violations, folders=folders).rows
    return Header(
        violation=violation,
        digest=digest or "",
        reason=reason,
        is_repeatable=is_repeatable,
        summary=tuple(summary),
        story=tuple(story),
        notes=("", *notes, ""),
    )


def command_row(verb: str, path: Path) -> str:
    """A command for a finding, to be typed in its folder."""
    return f"  splitbrain {verb} {shlex.quote(path.name)}"


def _summary(document: Document, violation: str, reason: str, like: Sequence[str]) -> Iterator[str]:
    """What failed, and in which system."""
    name = f"{violation} ({like[0]})" if any(like) and violation != CRASHED else violation
    yield f"What goes wrong: {title_of(name, reason)}."
    for part in reason.split("; "):
        yield from textwrap.wrap(part, WIDTH - 4, initial_indent="  ", subsequent_indent="    ")
    if violation != "invariants" and (rule := rule_of(violation)):  # an invariant states its own rule
        yield from textwrap.wrap(f"The rule: {rule}", WIDTH, subsequent_indent="  ")
    yield ""
    yield from textwrap.wrap(f"Setup: {_setting(document)}.", WIDTH, subsequent_indent="  ")
    if document.get("order"):
        yield from textwrap.wrap(timing_note(plan_of(document), violation), WIDTH, subsequent_indent="  ")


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
