"""The variants or scenarios that a command is limited to. Repeated options add up."""

from typing import TypeAlias

from splitbrain.experiments.text.bad_request import BadRequest

Selection: TypeAlias = str | tuple[str, ...] | None
"""One name or several. None and () select all."""


def selected(selection: Selection) -> tuple[str, ...]:
    """The distinct names; () if all are selected."""
    return (selection,) if isinstance(selection, str) else tuple(dict.fromkeys(selection or ()))


def selects(selection: Selection, name: str | None) -> bool:
    """Whether a name is among the selected ones, or all are selected."""
    return not (names := selected(selection)) or name in names


def as_options(option: str, selection: Selection) -> list[str]:
    """The words that repeat a selection on a command line."""
    return [word for name in selected(selection) for word in (option, name)]


def only_name(option: str, selection: Selection) -> str | None:
    """The name for a command that works on one at a time. Raises BadRequest if there are several."""
    if len(names := selected(selection)) > 1:
        raise BadRequest(f"this command takes one {option}; run it once for each of {', '.join(names)}")
    return next(iter(names), None)
