"""The notes that complete the names of designs: the usual settings, and the unusual ones that a name doesn't show."""

from collections.abc import Sequence

from splitbrain.experiments.compare.sides.settings import LACKING, Setting


def usual_note(usual: Sequence[str]) -> str:
    """A line on the values that the names leave out, such as `fsync=1ms`; empty if there are none."""
    return f"unless a row says otherwise: {' '.join(usual)}" if usual else ""


def setting_notes(titles: Sequence[str], settings: Sequence[Setting], usual: Sequence[str]) -> list[str]:
    """The note on the usual values, and a line for each row that departs from them without saying so in its title.

    Such a title is a tag or a variant, or was cut short. `settings` have a value for each title.
    """
    if not usual:
        return []
    with_usual_value = [setting for setting in settings if set(setting.words) & set(usual)]
    unsaid_by_title: dict[str, list[str]] = {title: [] for title in titles}
    for setting in with_usual_value:
        for title, value, word in zip(titles, setting.values, setting.words, strict=True):
            is_said = f" {word} " in f" {title} " or word in unsaid_by_title[title]
            if value != LACKING and word not in usual and not is_said:
                unsaid_by_title[title].append(word)
    exceptions = [f"{title} has {' '.join(words)}" for title, words in unsaid_by_title.items() if words]
    return [usual_note(usual), *exceptions]
