"""Suggestions for an unknown word: the known names that are similar to it."""

import re
from collections.abc import Collection, Iterable
from difflib import get_close_matches

MAX_PARTIAL_MATCHES = 3  # at most this many suggestions contain the word
SHORTEST_BEGINNING = 4  # characters that a word needs to count as an abbreviation, such as avail
LISTED = 9  # names listed in a message if none is similar


def comes_near(word: str, names: Collection[str]) -> list[str]:
    """The names that may have been meant: those that have the word as a part, and those that are spelt alike."""
    lower = [name.lower() for name in names]
    near = [name for name in names if word.lower() in re.split(r"[-_ ]", name.lower())][:MAX_PARTIAL_MATCHES]
    near += [name for low in get_close_matches(word.lower(), lower, n=2) for name in names if name.lower() == low]
    if not near and len(word) >= SHORTEST_BEGINNING:
        near = [name for name in names if name.lower().startswith(word.lower())][:MAX_PARTIAL_MATCHES]
    return list(dict.fromkeys(near))


def did_you_mean(word: str, known: Iterable[str], all_of_them: str = "") -> str:
    """The end of an error message about an unknown word: similar names, or else the known names.

    Args:
        all_of_them: the command that lists all names; mentioned if there are too many for the message.
    """
    names = list(known)
    if near := comes_near(word, names):
        return f"did you mean {' or '.join(near)}?"
    if not names:
        return "there is none"
    more = f" and {len(names) - LISTED} more" if len(names) > LISTED else ""
    shown_by = f"; {all_of_them} shows them" if more and all_of_them else ""
    return f"there {'is' if len(names) == 1 else 'are'} {', '.join(names[:LISTED])}{more}{shown_by}"
