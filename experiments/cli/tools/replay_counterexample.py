"""`splitbrain replay` of a counterexample: whether it still fails and how, and whether the digest is the same."""

import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
from rich.console import Console

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.finding_header import Header, header_of
from splitbrain.experiments.define.spec.stored_files import read_experiment
from splitbrain.experiments.results.anomalies.anomaly import lines_of
from splitbrain.experiments.run.rerun_notes import rerun_note
from splitbrain.experiments.run.trial import SeveralRuns, Trial, title_of
from splitbrain.experiments.text.folding import screen_width
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.search.counterexample.causal_story import STORY, tell
from splitbrain.experiments.tools.search.counterexample.doubt import Doubt, doubt_of, doubt_of_revision
from splitbrain.experiments.tools.search.counterexample.finding import made_absolute
from splitbrain.experiments.tools.search.counterexample.finding_paths import own_path
from splitbrain.experiments.tools.search.counterexample.other_run import why_another_run
from splitbrain.experiments.tools.search.counterexample.story_layout import Part, rows_of
from splitbrain.experiments.tools.search.orders.counterexample import save_order
from splitbrain.experiments.tools.search.orders.nearby import ORIGIN, search_nearby
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.terminal.output import FABRIC_FAILED, NOT_OK, OK, STORE, Answer

CANT_TELL = FABRIC_FAILED  # the exit code, as for `explore`
COMPARISONS = {
    None: "there is no recorded digest to compare with",
    True: "the same run",
    False: "not the run that was found, whose digest is {}",
}


def marks_in(target: str) -> Header | None:
    """The header of a finding; None for other targets."""
    path = Path(target)
    return header_of(path.read_text(errors="replace")) if path.is_file() and path.suffix != ".json" else None


def counterexample_again(
    marks: Header, trial: Trial, plan: Plan | None = None, *, path: Path | None = None, store: Path = Path(STORE)
) -> Answer:
    """Whether a counterexample still fails, and whether it is the same run.

    Args:
        plan: needed for its story.
        path: its file, needed to try the orders near it. One that fails is saved in `store`.
    """
    same = trial.digest == marks.digest if marks.digest else None
    fails = marks.violation in trial.violated
    is_gone = bool(marks.violation) and not fails
    other = why_another_run(marks, plan, trial.programs) if same is False or is_gone else None
    doubt = None if fails else doubt_of(marks, trial, plan, other)
    runs, found = 0, None
    if is_gone and not trial.violated and path and plan and plan.begins_with_order:
        runs, found = _search_nearby(path, marks.violation, store)
    lines: list[Part] = [line for name in sorted(trial.reasons) for line in _failure_lines(name, trial)]
    if is_gone:
        lines += _outcome_lines(marks.violation, doubt, runs, found)
    elif trial.unfollowed is not None and same is False:
        lines.append(f"the replay can't follow all of the file: {trial.unfollowed.reason}")
    is_told = fails and marks.digest  # a finding that was not shrunk is too long
    story = tell(plan, trial.violations.get(marks.violation, ())).parts if is_told and plan else []
    lines += ["", STORY, *story, ""] if story else []
    lines.append(
        f"{counted(trial.messages, 'message')}, digest {trial.digest}: {COMPARISONS[same].format(marks.digest)}"
    )
    note = other.text if other else rerun_note(marks.revision, is_same=same)
    if note and not (doubt and doubt == doubt_of_revision(marks)):  # that doubt has named the revisions
        lines.append(note)

    def view(out: Console) -> None:
        for line in rows_of(lines, screen_width(out.file)):
            out.print(line, soft_wrap=True)

    document: dict[str, Any] = {
        "digest": trial.digest,
        "recorded": marks.digest or None,
        "same": same,
        "violation": marks.violation,
        "fails": None if doubt else fails,
        "violated": trial.reasons,
        "story": rows_of(story),
        "unfollowed": msgspec.to_builtins(trial.unfollowed),
        "nearby": {"runs": runs, "file": found and str(found)},
    }
    if doubt or note:
        document["notes"] = [f"{doubt.reason}; {doubt.remedy}" if doubt else note]
    is_other_play = not marks.violation and same is False
    if trial.violated or found or is_other_play:
        return Answer(document, view, NOT_OK)
    return Answer(document, view, CANT_TELL if doubt else OK)


def _failure_lines(name: str, trial: Trial) -> list[str]:
    """The anomaly of a check; the reason of an expectation, or of a handler that raised."""
    reason = trial.reasons[name]
    return lines_of(trial.anomalies[name]) if name in trial.anomalies else [f"{title_of(name, reason)}: {reason}"]


def _search_nearby(path: Path, violation: str, store: Path) -> tuple[int, Path | None]:
    """How many orders near a file's were tried, and the new file of one that fails. Raises BadRequest."""
    try:
        nearby = search_nearby(made_absolute(read_experiment(path).plain(), path.parent.resolve()), violation)
    except SeveralRuns:
        return 0, None
    if nearby.failing is None:
        return nearby.runs, None
    found = store / "found" / f"{path.stem}-near.yaml"
    with writing(found), own_path(found, nearby.failing, violation) as found:
        trial = save_order(nearby.failing, found, violation=violation, origin=ORIGIN)
    return nearby.runs, found if violation in trial.violated else None


def _outcome_lines(violation: str, doubt: Doubt | None, runs: int, found: Path | None) -> Iterator[str]:
    """What follows from a run without the violation, and from the orders near it."""
    if found is not None:
        yield f"{violation} still fails, in an interleaving near the saved one"
        yield doubt.reason if doubt else "the saved interleaving itself passes"
        yield f"the new counterexample: splitbrain replay {shlex.quote(near(found))}"
        return
    yield f"can't tell whether {violation} still fails: {doubt.reason}" if doubt else f"{violation} no longer fails"
    if runs:
        yield f"it failed in none of {counted(runs, 'interleaving')} near the saved one"
    if doubt:
        yield doubt.remedy
    elif not runs:
        yield "a change can also hide a bug by shifting the timing, so hunt again"
