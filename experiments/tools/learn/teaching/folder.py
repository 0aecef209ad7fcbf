"""Writes and reads the folder of a mystery, which is self-contained and works on any machine."""

from pathlib import Path

import msgspec

from splitbrain.cluster.whole_files import draft_of_folder, write_atomically
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.run.trial import SeveralRuns, Trial, plan_of, try_document
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.decoding import decode_json
from splitbrain.experiments.text.plurals import plural
from splitbrain.experiments.text.short_path import without_folders
from splitbrain.experiments.tools.learn.teaching import answer
from splitbrain.experiments.tools.learn.teaching.hints import hints_of
from splitbrain.experiments.tools.learn.teaching.mistake import Mistake, mistake_in
from splitbrain.experiments.tools.learn.teaching.obfuscation import FILE, PLACE
from splitbrain.experiments.tools.learn.teaching.own_files import modules_beside, packed
from splitbrain.experiments.tools.learn.teaching.sheet import EXPERIMENT, Sheet, fingerprint, fold, text_of
from splitbrain.experiments.tools.learn.teaching.suspects import Suspects
from splitbrain.experiments.tools.search.counterexample.causal_story import tell
from splitbrain.experiments.tools.search.counterexample.finding import (
    finding_text,
    folders_of,
    written_by,
)
from splitbrain.experiments.tools.search.counterexample.resolve import resolve_document
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, replaced, without
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.guard import guard_output

FACTS, README = "mystery.json", "README.md"
LEFT_OUT = ("description", "name")  # keys of the experiment that could reveal the answer


def hand_out(document: Document, folder: Path, *, suspects: int) -> Sheet:
    """Write a failing run into a new folder, and the answer into a file beside it.

    Args:
        document: an experiment of one run that fails.
        suspects: the number of answers to choose from.

    Raises: BadRequest if the run passes, the folder exists or can't be written, or a file would reveal the bug.
    """
    refuse_taken(folder)
    document, trial = _one_run(document)
    mistake = mistake_in(document, count=suspects)
    hints = list(hints_of(document, trial, mistake.suspects if mistake else Suspects({}, ())))
    sheet = _sheet(document, trial, mistake, hints)
    files = _files(document, trial, mistake)
    files |= {README: text_of(sheet).encode(), FACTS: msgspec.json.format(msgspec.json.encode(sheet))}
    with writing(folder), draft_of_folder(folder) as draft:
        for name, content in files.items():
            (draft / name).parent.mkdir(parents=True, exist_ok=True)
            (draft / name).write_bytes(content)
        refuse_taken(folder)  # again, so as not to overwrite the answer of a concurrently written mystery
        if mistake is not None:
            write_atomically(answer.answer_path(folder), answer.text_of(mistake.answer(hints)).encode())
    return sheet


def refuse_taken(folder: Path) -> None:
    """Raises BadRequest if the folder's path exists already, or if its answer may not be written beside it."""
    if folder.exists():
        raise BadRequest(f"{folder} exists already; choose another folder, or delete it")
    guard_output(answer.answer_path(folder), "answer")


def _one_run(document: Document) -> tuple[Document, Trial]:
    """The document with a fixed seed and a list of faults, and its trial. Raises BadRequest if it does not fail."""
    try:
        document = {**document, "seed": plan_of(document).seed}
    except SeveralRuns as error:
        raise BadRequest(f"a mystery is one run, and this file describes {error}") from error
    trial = try_document(document)
    if not trial.violated:
        raise BadRequest("this run passes every check, so there is no bug to find; give a faulty class with --mutant")
    if isinstance(document.get("chaos", []), list):
        return document, trial
    resolved = resolve_document(document, violation=min(trial.violated))
    if not resolved.is_explicit:
        raise BadRequest(f"{resolved.note}; write its faults as a list of steps")
    return resolved.document, try_document(resolved.document)


def read_sheet(folder: Path) -> Sheet:
    """The sheet of a mystery's folder. Raises BadRequest if it has none."""
    try:
        return decode_json((folder / FACTS).read_bytes(), Sheet)
    except OSError as error:
        where = "`splitbrain mystery` makes one and prints its folder"
        raise BadRequest(f"there is no mystery in {folder}: it has no {FACTS}; {where}") from error
    except msgspec.MsgspecError as error:
        raise BadRequest(f"{folder / FACTS} can't be read: {error}; copy the folder again") from error


def _sheet(document: Document, trial: Trial, mistake: Mistake | None, hints: list[str]) -> Sheet:
    """The evidence of a run."""
    violation = min(trial.violated)
    folders = folders_of(document)
    reason = without_folders(trial.reasons[violation], folders)
    story = tell(plan_of(document), trial.violations.get(violation, ()), folders=folders)
    return Sheet(
        system=_what_runs(document),
        violation=violation,
        reason=reason,
        story=story.rows,
        last_ms=story.end_ns / 1e6,
        suspects=mistake.suspects.named if mistake else {},
        answers=[fingerprint(name) for name in mistake.suspects.guilty] if mistake else [],
        hints=[fold(hint) for hint in hints],
        written_by=written_by(),
    )


def _what_runs(document: Document) -> str:
    """The system of a document, or its services, in words."""
    if services := document.get("services"):
        return f"the {plural('service', len(services))} {', '.join(services)}"
    system = document["system"]
    return short_name(system if isinstance(system, str) else system.get("use") or next(iter(system)))


def _files(document: Document, trial: Trial, mistake: Mistake | None) -> dict[str, bytes]:
    """Name -> content of the experiment, the wrong code, and the user's files that they need."""
    empty = [key for key, value in document.items() if value == [] and key != "order"]
    document = {key: value for key, value in document.items() if key not in (*LEFT_OUT, *empty)}
    packing = packed(document if mistake is None else without(document, mistake.place))
    document, user_files = {"name": "mystery", **packing.document}, dict(packing.files)
    files = {}
    if mistake is not None:
        document = replaced(document, mistake.place, PLACE)
        files[FILE] = mistake.sealed.encode()
        user_files |= modules_beside(mistake.file) if mistake.file else {}
        if mistake.file in user_files.values():
            why = f"{mistake.file} also holds code that the correct class needs, so students could read the bug"
            raise BadRequest(f"{why}; put {short_name(mistake.name)} into a file of its own")
    header = Header(violation=min(trial.violated), digest=trial.digest or "")
    files |= {name: path.read_bytes() for name, path in user_files.items()}
    return {**files, EXPERIMENT: finding_text(header, document).encode()}
