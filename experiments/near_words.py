"""What to say about an unknown word: which known one comes near."""

import re
from collections.abc import Collection, Iterable
from difflib import get_close_matches

PARTLY = 3  # names that have the word as a part
SHORTEST_BEGINNING = 4  # letters of a word that may stand for a longer name, as avail does
LISTED = 9  # names in a message, where none comes near


def comes_near(word: str, names: Collection[str]) -> list[str]:
    """The names that may have been meant: those that have the word as a part, and those that are spelt alike."""
    lower = [name.lower() for name in names]
    near = [name for name in names if word.lower() in re.split(r"[-_ ]", name.lower())][:PARTLY]
    near += [name for low in get_close_matches(word.lower(), lower, n=2) for name in names if name.lower() == low]
    if not near and len(word) >= SHORTEST_BEGINNING:
        near = [name for name in names if name.lower().startswith(word.lower())][:PARTLY]
    return list(dict.fromkeys(near))


def did_you_mean(word: str, known: Iterable[str], all_of_them: str = "") -> str:
    """The end of a message on an unknown word: what comes near, or what there is.

    Args:
        all_of_them: the command that shows them, for more than a message can list.
    """
    names = list(known)
    if near := comes_near(word, names):
        return f"did you mean {' or '.join(near)}?"
    if not names:
        return "there is none"
    more = f" and {len(names) - LISTED} more" if len(names) > LISTED else ""
    shown_by = f"; {all_of_them} shows them" if more and all_of_them else ""
    return f"there {'is' if len(names) == 1 else 'are'} {', '.join(names[:LISTED])}{more}{shown_by}"
