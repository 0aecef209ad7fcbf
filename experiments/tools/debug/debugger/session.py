"""Answers the requests of a debugger's page about one target.

A request names all that it depends on, so two pages can share a session, and a bookmark works in a new one. The
session keeps the last window and the last play, and records them again if a request needs others.
"""

from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.user_class import text_in
from splitbrain.experiments.define.revision import REVISION
from splitbrain.experiments.run.collecting import collect_and_freeze, collect_cycles
from splitbrain.experiments.run.following import unfollowed
from splitbrain.experiments.run.rerun_notes import Original
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.capture import MOST_STEPS
from splitbrain.experiments.tools.debug.debugger.checks import checks_of
from splitbrain.experiments.tools.debug.debugger.outline import outline_of
from splitbrain.experiments.tools.debug.debugger.own_code import changed_files
from splitbrain.experiments.tools.debug.debugger.play import Move, Play
from splitbrain.experiments.tools.debug.debugger.play_plan import play_plan
from splitbrain.experiments.tools.debug.debugger.play_view import play_outline
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun, Progress
from splitbrain.experiments.tools.debug.debugger.saving import Saved, save
from splitbrain.experiments.tools.debug.debugger.step_view import StepView
from splitbrain.experiments.tools.debug.debugger.target import Target, run_folder

PLAY_SHARE = 60  # a play records this fraction of a window ahead of its origin, since each undo does so again
MOST_CHOICES = 500  # runs of a file that the page offers
EDITED = "{} has changed since these steps were recorded. Record again to see the effect."
KEPT_COPY = "This is the run's copy of {}, which has changed or is gone. Open the experiment file to run new code."
UNFOLLOWED = "This run can't follow the counterexample: {}. So a check that passes here does not show a fix."
ANOTHER_RUN = "{}. The steps and checks here are those of the rerun."


class Played(msgspec.Struct):
    """Names a play."""

    origin: int
    moves: list[Move]


class Session:
    """The recorded run of a target. Its methods raise BadRequest and FabricError."""

    def __init__(self, target: Target, progress: Progress = lambda _: None) -> None:
        self.target, self._progress = target, progress
        self._play: tuple[Play, StepView] | None = None
        self._text = text_in(str(target.path))
        self._record(first=1, needed=1)
        capture = self.run.capture
        self._window_steps = len(capture.window) if capture.is_full else MOST_STEPS  # fewer if states are large
        self.digest = self.run.loop.hexdigest()
        self.notes = _notes_on(target.original, self.digest)
        progress("Checking the run")
        is_other_finding = target.violation and target.original.digest != self.digest
        if is_other_finding and (left := unfollowed(target.plan, self.run.order, self.run.recording())):
            self.notes.insert(0, UNFOLLOWED.format(left.reason))
        self.checks = sorted(checks_of(self.run), key=lambda check: check.name != target.violation)

    def _record(self, *, first: int, needed: int) -> None:
        self.run = CapturedRun(self.target.plan, self._progress, first=first, needed=needed)
        self._view = StepView(self.run)
        try:
            self.run.run_until()  # also beyond the window, to learn which of its messages arrive
        finally:
            self.run.close()
        collect_and_freeze()
        self.run.note_drops()

    def _reach(self, step: int) -> None:
        """Make the window hold a step."""
        if self.run.capture.step_at(step - self.run.capture.first) is None:
            self._record_again(first=max(1, step - self._window_steps // 2), needed=step)

    def _record_again(self, *, first: int, needed: int) -> None:
        self._record(first=first, needed=needed)
        if notes := _notes_on(Original(REVISION, self.digest), self.run.loop.hexdigest()):
            self.notes, self.checks = notes, checks_of(self.run)

    def outline(self, step: int | None = None) -> dict[str, Any]:
        """The outline of a window with this `step`. By default that is the violation, or the end of an order."""
        total = self.run.capture.count
        if step is None:
            failed = [check for check in self.checks if check.valid is False]
            otherwise = total if failed or self.target.plan.order is not None else 1
            step = next((check.step for check in failed if check.step), otherwise)
        step = max(1, min(step, total))
        self._reach(step)
        facts = {"step": step, "digest": self.digest, "choices": self.target.choices[:MOST_CHOICES]}
        return outline_of(self.run, self.checks, [*self.notes, *self._changes()]) | facts

    def _changes(self) -> list[str]:
        """A note for each file that is no longer what was recorded."""
        path = self.target.path
        changed = [*changed_files(self.target.plan), *([path] if text_in(str(path)) != self._text else [])]
        return [(EDITED if run_folder(path) is None else KEPT_COPY).format(file) for file in changed]

    def view(self, first: int, last: int) -> StepView:
        """The steps of the window that an outline has described."""
        if first != self.run.capture.first or last >= first + len(self.run.capture.window):
            self._record_again(first=first, needed=last)
        return self._view

    def play(self, played: Played) -> tuple[Play, StepView]:
        """A play after its moves, with its steps."""
        last = self._play and self._play[0]
        if last and (last.origin != played.origin or last.moves != played.moves[: len(last.moves)]):
            self.end_play()
        if self._play is None:
            begun = self._begin_play(played.origin)
            self._play = begun, StepView(begun.run)
        play, _ = self._play
        for move in played.moves[len(play.moves) :]:
            play.apply(move)
        play.run.note_drops(+play.copies)
        return self._play

    def _begin_play(self, origin: int) -> Play:
        if not 0 <= origin <= self.run.capture.count:
            raise BadRequest(f"the run has no step {origin}")
        self._reach(origin or self.run.capture.first)
        collect_cycles()  # of earlier plays
        first = max(1, origin - self._window_steps // PLAY_SHARE)
        return Play(play_plan(self.run, origin), origin, self._progress, first=first)

    def act(self, played: Played, actions: list[Move]) -> dict[str, Any]:
        """Continue a play, and return its outline."""
        play, view = self.play(played)
        for action in actions:
            play.act(action)
        play.run.note_drops(+play.copies)
        return play_outline(play, view)

    def save(self, played: Played, folder: Path) -> Saved:
        """Save a play in a folder."""
        try:
            return save(self.play(played)[0], self.target, folder)
        finally:
            self.end_play()  # saving has run it to its end

    def end_play(self) -> None:
        """Forget the last play, and end its programs."""
        if self._play is not None:
            self._play[0].run.close()
        self._play = None


def _notes_on(original: Original, digest: str) -> list[str]:
    note = original.note(digest)
    return [ANOTHER_RUN.format(note[0].upper() + note[1:])] if note else []
