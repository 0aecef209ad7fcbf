"""Notes for the user on what was assumed about a history, and what was left out."""

from collections.abc import Iterable


class Notes:
    """A collection of notes, each of which is reported once."""

    def __init__(self) -> None:
        self._texts: dict[str, None] = {}
        self._fields: dict[str, None] = {}

    def add(self, text: str) -> None:
        self._texts.setdefault(text)

    def unknown_fields(self, names: Iterable[str]) -> None:
        """Note fields whose meaning is unknown."""
        self._fields.update(dict.fromkeys(names))

    @property
    def fields(self) -> tuple[str, ...]:
        """The fields that were left out."""
        return tuple(self._fields)

    def sentences(self) -> tuple[str, ...]:
        """All notes, beginning with the one on unknown fields."""
        names = ", ".join(list(self._fields)[:10]) + (", ..." if len(self._fields) > 10 else "")
        unknown = (f"fields that are not known were left out: {names}",) if names else ()
        return (*unknown, *self._texts)
