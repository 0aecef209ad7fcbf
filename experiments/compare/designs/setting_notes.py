"""The notes that complete the names of designs.

A name leaves out the settings that have their *usual* value. One note lists those values, and others mend the names
that would then mislead:

    unless a row says otherwise: nodes=3
    big has nodes=5
"""

from collections.abc import Sequence

from splitbrain.experiments.compare.sides.settings import LACKING, Setting


def usual_note(usual: Sequence[str]) -> str:
    """A line on the values that the names leave out, such as `fsync=1ms`; empty if there are none."""
    return f"unless a row says otherwise: {' '.join(usual)}" if usual else ""


def setting_notes(titles: Sequence[str], settings: Sequence[Setting], usual: Sequence[str]) -> list[str]:
    """The note on the usual values, and a line for each title that has `unsaid_words`."""
    if not usual:
        return []
    by_title = dict(zip(titles, unsaid_words(titles, settings, usual), strict=True))
    exceptions = [f"{title} has {' '.join(words)}" for title, words in by_title.items() if words]
    return [usual_note(usual), *exceptions]


def unsaid_words(titles: Sequence[str], settings: Sequence[Setting], usual: Sequence[str]) -> list[list[str]]:
    """For each design, the words such as `nodes=5` that depart from the usual values, and that its title lacks.

    Such a title is a tag or a variant, or was cut short. `settings` have a value for each title.
    """
    unsaid: list[list[str]] = [[] for _ in titles]
    with_usual_value = [setting for setting in settings if set(setting.words) & set(usual)]
    for setting in with_usual_value:
        for index, word in enumerate(setting.words):
            is_unusual = setting.values[index] != LACKING and word not in usual
            is_in_title = f" {word} " in f" {titles[index]} "  # with the spaces, `nodes=5` is not in `nodes=50`
            if is_unusual and not is_in_title:
                unsaid[index].append(word)
    return unsaid
