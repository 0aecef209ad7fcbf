"""A text that several people edit at once. Letters form a tree: each is a child of the one it was typed beside.

So a run of letters from one writer stays together, whatever others type at the same position. A removed letter stays as
a tombstone, because others may be typing beside it.

Source: Weidner, Kleppmann, "The art of the Fugue: minimizing interleaving in collaborative text editing", 2023.
"""

from collections import defaultdict
from typing import ClassVar

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import Message, Value
from splitbrain.actors.versions.vector import Dot

BEGIN: Dot = (-1, 0)
"""The root: the parent of the first letter."""


class Letter(Message, frozen=True):
    """One character, and its position in the tree: a child of `beside`."""

    dot: Dot
    beside: Dot
    right: bool  # whether it is on the right of `beside`
    text: str | None  # None: it was removed


class Text(Message, frozen=True):
    """A replicated string. It holds all letters ever typed, including removed ones, sorted by their dots."""

    operations: ClassVar = ("insert", "remove")

    letters: tuple[Letter, ...] = ()

    @property
    def value(self) -> str:
        """The letters that are not removed, in order."""
        return "".join(letter.text for letter in self.in_order() if letter.text is not None)

    @property
    def entries(self) -> int:
        """How many letters were ever typed."""
        return len(self.letters)

    def join(self, other: Text) -> Text:
        """All letters of both; a letter that either has removed is removed."""
        letters = {letter.dot: letter for letter in self.letters}
        for letter in other.letters:
            if letter.dot not in letters or letter.text is None:
                letters[letter.dot] = letter
        return Text(tuple(letters[dot] for dot in sorted(letters)))

    def in_order(self) -> list[Letter]:
        """All letters in reading order: a letter's left children, the letter, then its right children."""
        children: dict[tuple[Dot, bool], list[Letter]] = defaultdict(list)
        for letter in self.letters:
            children[letter.beside, letter.right].append(letter)
        ordered, stack = [], [*reversed(children[BEGIN, True])]
        expanded: set[Dot] = set()  # letters whose left children are already on the stack
        while stack:
            letter = stack.pop()
            if letter.dot in expanded:
                ordered.append(letter)
                stack += reversed(children[letter.dot, True])
            else:
                expanded.add(letter.dot)
                stack += [letter, *reversed(children[letter.dot, False])]
        return ordered

    def insert(self, at: Stamp, given: Value) -> Text:
        """Insert a text, given as (index, text); an index beyond the end appends. Raises ValueError."""
        if not isinstance(given, tuple) or len(given) != 2:
            raise ValueError(f"an insert takes (place, text), and not {given!r}")
        index, text = given
        if type(index) is not int or index < 0 or not isinstance(text, str):
            raise ValueError(f"{text!r} can't be typed at {index!r}")
        letters, typed = self.in_order(), []
        visible = [number for number, letter in enumerate(letters) if letter.text is not None][:index]
        following = visible[-1] + 1 if visible else 0
        before = letters[following - 1].dot if following else BEGIN
        has_right_child = any(letter.beside == before and letter.right for letter in self.letters)
        beside, right = (letters[following].dot, False) if has_right_child else (before, True)
        last = max([dot[1] for dot in (letter.dot for letter in self.letters) if dot[0] == at.node], default=0)
        for number, character in enumerate(text, last + 1):
            typed.append(Letter((at.node, number), beside, right, character))
            beside, right = typed[-1].dot, True
        return Text(tuple(typed))

    def remove(self, at: Stamp, place: Value) -> Text:
        """Remove the letter at this index, counted from 0, if there is one."""
        visible = [letter for letter in self.in_order() if letter.text is not None]
        if type(place) is not int or not 0 <= place < len(visible):
            return Text()
        removed = visible[place]
        return Text((Letter(removed.dot, removed.beside, removed.right, None),))
