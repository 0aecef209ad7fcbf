"""Shows the notes on a rerun that differs from its stored run."""

from collections.abc import Iterable

from splitbrain.experiments.views.terminal.output import Answer, warn


def with_notes(answer: Answer, notes: Iterable[str | None]) -> Answer:
    """Warn of each note, and add them to the answer's JSON as `notes`, if there are any."""
    given = list(filter(None, notes))
    for note in given:
        warn(note)
    return answer._replace(document=answer.document | {"notes": given}) if given else answer
