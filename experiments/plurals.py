"""Nouns with their number, for messages."""


def counted(number: int, noun: str) -> str:
    """A number with its noun: "1 run", "1,200 runs"."""
    return f"{number:,} {plural(noun, number)}"


def plural(noun: str, number: int) -> str:
    """A regular noun in the form that suits a number: "vote" for 1, otherwise "votes"."""
    return noun if number == 1 else f"{noun}s"
