"""Corrects a copy of an invalid file, edit by edit.

So an error suggests only a line that is accepted, and the errors that it has hidden are reported in the same round.
"""

import os
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from copy import deepcopy
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.workload import Workload
from splitbrain.experiments.define.spec.document import Tree, tree_of
from splitbrain.experiments.define.spec.fields import settings_model
from splitbrain.experiments.define.spec.file_model import fields_of
from splitbrain.experiments.define.spec.hints.edits import (
    ABSENT,
    SECTIONS,
    Edit,
    edits_for,
    renaming,
    step_of,
    value_at,
)
from splitbrain.experiments.define.spec.hints.kept_values import keeps_values
from splitbrain.experiments.define.spec.hints.values import flow
from splitbrain.experiments.define.spec.kinds import Mistake
from splitbrain.experiments.define.spec.messages import SKIPPED_SYNCS, UNFOLDED
from splitbrain.experiments.define.spec.models import cluster_model
from splitbrain.experiments.define.spec.problem import Finding, InvalidFile, Path
from splitbrain.experiments.define.spec.relative_paths import files_named, map_paths
from splitbrain.experiments.text.near_words import meanings, same_or_mistyped, there_are

MOST_TRIED = 40  # mistakes; each edit for one validates the whole file
MOST_REPORTED = 2_000  # mistakes, summed over those validations, whose work grows with them
MOST_CHARACTERS = 20_000  # of a file that gets hints
RETRY_NOTE = "set `after` to the timeout of one attempt, and `timeout` to that of all attempts together"

File: TypeAlias = dict[str, Any]
MistakesOf: TypeAlias = Callable[[File], list[Mistake]]


class Correction(NamedTuple):
    """An edit that has removed a mistake."""

    mistake: Mistake
    edit: Edit
    before: Any  # the value that it replaced

    def covers(self, path: Path) -> bool:
        """Whether its line shows the value at a path. A list under a wrong key is too long to repeat."""
        return _is_inside(path, self.edit.new) and not (isinstance(self.before, list) and self.mistake.known)


def with_hints(file: File, mistakes_of: MistakesOf, overridden: Collection[str]) -> Iterator[Finding]:
    """The errors of a file, each with the line to write if one is found.

    Args:
        overridden: the dotted paths of a matrix or of `--set`. A line in the file would not replace those.
    """
    file, corrections, left = corrected(file, lambda each: list(_by_setting(mistakes_of(each), each)))
    for index, correction in enumerate(corrections):
        if len(correction.edit.new) == 1 and correction.edit.new[0] in SECTIONS:
            continue  # no file has that part; each of its settings gets an error of its own
        earlier = corrections[:index]
        if not any(each.covers(correction.edit.old) and each.covers(correction.edit.new) for each in earlier):
            is_valid = not any(correction.covers(mistake.path) for mistake in left)
            message = _new_path(correction, overridden) or _message(correction, file, is_valid=is_valid)
            yield _as_written(correction.mistake.path, earlier), message
    yield from ((_as_written(mistake.path, corrections), _without_line(mistake, file)) for mistake in left)


def _without_line(mistake: Mistake, file: File) -> str:
    """The message for a mistake that no edit removes."""
    match mistake.path:
        case ("cluster" | "disk", "fsync") if str(value_at(file, mistake.path)) in ("False", "off", "never", "none"):
            return f"{mistake.message}; even 0ms is only a fast disk: {SKIPPED_SYNCS}"
        case (str(section), str(key)) if section in SECTIONS:
            part = SECTIONS[section]
            model = cluster_model() if part == "cluster" else settings_model(Workload)
            known = [field.name for field in fields_of(model).values()]
            keys = there_are(known, f"`splitbrain explain {part}`", key)
            return f"{mistake.message}; in {part} {keys}"
    return mistake.message


def once_unfolded(tree: Tree, load: Callable[[Tree], object]) -> InvalidFile | None:
    """The errors of a file that has another name for `matrix` or its like, with those in that key's value."""
    given = tree.value if isinstance(tree.value, dict) else {}
    for key, inner in given.items():
        names = meanings(key, UNFOLDED) or same_or_mistyped(key, UNFOLDED)
        if not names or names[0] in given or not isinstance(inner.value, dict) or not _is_small(inner.plain()):
            continue
        name = names[0]
        rest = {other: value for other, value in given.items() if other != key}
        try:
            if not _opens_files(Edit((key,), (name,), inner.plain()), {}, {name: inner.plain()}):
                rest[name] = inner
            load(Tree(tree.mark, rest, {each: tree.keys.get(each, inner.mark) for each in rest}))
        except InvalidFile as error:
            return InvalidFile([tree.problem((key,), f"unknown key {key!r}; did you mean {name}?"), *error.problems])
        return InvalidFile([tree.problem((key,), f"unknown key {key!r}; write {name}: {flow(inner.plain())}")])
    return None


def _by_setting(mistakes: list[Mistake], file: File) -> Iterator[Mistake]:
    """A mistake for each setting of a part that doesn't exist, since they may go to different places."""
    for mistake in mistakes:
        part = str(mistake.path[0]) if len(mistake.path) == 1 else ""
        if part in SECTIONS and isinstance(file[part], dict) and file[part]:
            yield from (
                Mistake((part, key), f"a file has no part {part!r}, so this setting can't stay here")
                for key in file[part]
            )
        else:
            yield mistake


def corrected(file: File, mistakes_of: MistakesOf) -> tuple[File, list[Correction], list[Mistake]]:
    """A file after all the edits that help, those edits, and the mistakes that are left."""
    mistakes = mistakes_of(file)
    if not _is_small(file):
        return file, [], mistakes
    corrections: list[Correction] = []
    tried: set[Path] = set()
    reported = 0
    for _ in range(MOST_TRIED):
        # Unknown keys come first, since they may be the keys that are missing.
        mistake = min((each for each in mistakes if each.path not in tried), key=lambda m: not m.known, default=None)
        if mistake is None or reported >= MOST_REPORTED:
            break
        tried.add(mistake.path)
        # If no edit is accepted, the key is renamed all the same, so that the errors in its value show.
        last = renaming(mistake, file)
        for edit in filter(None, (*edits_for(mistake, file), last)):
            if not keeps_values(edit, value_at(file, edit.old)):
                continue
            with suppress(InvalidFile):  # an edit may nest too deep, or name a schedule that is missing
                changed = _applied(edit, file)
                if changed is None or changed == file or _opens_files(edit, file, changed):
                    continue
                left = mistakes_of(changed)
                reported += len(left)
                if _helps(edit, mistake, left) or edit is last:
                    corrections.append(Correction(mistake, edit, value_at(file, edit.old)))
                    file, mistakes = changed, left
                    break
    return file, corrections, mistakes


def _opens_files(edit: Edit, file: File, changed: File) -> bool:
    """Whether trying an edit may run code, or read a file that the written one does not."""
    return ".py:" in repr(edit.value) or any(map(os.path.exists, _paths(changed) - _paths(file)))


def _paths(file: File) -> set[str]:
    tree = tree_of(file, "")
    paths = set(files_named(tree))

    def note(path: str) -> str:
        paths.add(path)
        return path

    map_paths(tree, note)
    return paths


def _is_small(file: File) -> bool:
    try:
        return len(repr(file)) <= MOST_CHARACTERS
    except ValueError:  # Python refuses to print very long integers
        return False


def _helps(edit: Edit, mistake: Mistake, left: list[Mistake]) -> bool:
    """Whether the new value is accepted. Mistakes inside it may remain if they were written, and not guessed."""
    may_remain = bool(mistake.known) or edit.new in (("expect",), ("check",)) or edit.new[-1] == "mix"
    return not any(
        each.path in (edit.new, mistake.path) or (not may_remain and _is_inside(each.path, edit.new)) for each in left
    )


def _applied(edit: Edit, file: File) -> File | None:
    """A copy of a file with an edit; None if it has no place for the new value."""
    holder: Any = (file := deepcopy(file))
    if edit.old != edit.new:
        del value_at(file, edit.old[:-1])[edit.old[-1]]
        if len(edit.old) == 2 and edit.old[0] in SECTIONS and not file[str(edit.old[0])]:
            del file[str(edit.old[0])]
    for part, following in zip(edit.new, edit.new[1:], strict=False):
        inner, kind = value_at(holder, (part,)), list if isinstance(following, int) else dict
        if inner in (ABSENT, None, following):  # the last is a choice without settings: system: raft
            inner = holder[part] = kind()
        if not isinstance(inner, kind):
            return None
        holder = inner
    if edit.new[-1] == len(holder):
        holder.append(None)
    holder[edit.new[-1]] = edit.value
    return file


def _new_path(correction: Correction, overridden: Collection[str]) -> str | None:
    """The message for an override whose path is wrong; None for a typing error, or any other mistake."""
    mistake, edit, before = correction
    old, new = (".".join(map(str, path)) for path in (edit.old, edit.new))
    if old == new or old not in overridden or step_of(edit.new):
        return None
    if edit.note and not mistake.known and edit.old[:-1] == edit.new[:-1]:  # the key exists, but means something else
        return None
    if edit.value == before and same_or_mistyped(old, [new]):
        return None
    value = "" if edit.value == before else f", and {flow(edit.value)} in place of {flow(before)}"
    return f"unknown path; write {new}{value}"


def _message(correction: Correction, file: File, *, is_valid: bool) -> str:
    mistake, edit, before = correction
    key, value = str(mistake.path[-1]), value_at(file, edit.new)
    value = edit.value if value is ABSENT else value
    message = f"unknown key {key!r}" if mistake.known else mistake.message
    if edit.old != edit.new and edit.old[:-1] == edit.new[:-1] and mistake.known:
        is_same = value == before and (same_or_mistyped(key, [str(edit.new[-1])]) or isinstance(value, dict))
        if is_same or not is_valid or isinstance(before, list):
            return f"{message}; did you mean {edit.new[-1]}?"
    elif mistake.known and step_of(edit.old) and (near := same_or_mistyped(key, mistake.known)):
        message += f"; did you mean {near[0]}?" if value_at(file, (*mistake.path[:-1], near[0])) is not ABSENT else ""
    if not is_valid and step_of(edit.new):  # the step's other errors follow
        return f"{message}; this step may be meant, but has another error: {flow(value)}"
    note = RETRY_NOTE if edit.new[-1] == "retry" and isinstance(before, int) else edit.note
    notes = note if is_valid else "it has another error"
    advice = _advice(edit, value) + (f" ({notes})" if notes else "")
    return f"{message} {advice[0].upper()}{advice[1:]}" if message.endswith("?") else f"{message}; {advice}"


def _advice(edit: Edit, value: Any) -> str:
    is_moved = edit.old[:-1] != edit.new[:-1]
    if step_of(edit.new):
        return f"{'move it to chaos, as the step' if is_moved else 'write the step as'} {flow(value)}"
    if not is_moved:
        return f"write {flow(value)}" if isinstance(edit.new[-1], int) else f"write {edit.new[-1]}: {flow(value)}"
    for part in reversed(edit.new[1:]):
        value = {part: value}
    return f"move it to {'' if edit.new[1:] else 'the top level: '}{edit.new[0]}: {flow(value)}"


def _as_written(path: Path, corrections: list[Correction]) -> Path:
    """The path that a value had before some corrections."""
    for _, edit, _ in reversed(corrections):
        if _is_inside(path, edit.new):
            path = (*edit.old, *path[len(edit.new) :])
    return path


def _is_inside(path: Path, outer: Path) -> bool:
    return path[: len(outer)] == outer
