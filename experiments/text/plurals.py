"""Nouns with their number, for messages."""


def counted(number: int, noun: str) -> str:
    """A number with its noun: "1 run", "1,200 runs"."""
    return f"{number:,} {plural(noun, number)}"


def plural(noun: str, number: int) -> str:
    """A regular noun in the form that suits a number: "vote" for 1, otherwise "votes"."""
    return noun if number == 1 else f"{noun}s"


def rough_time(time_s: float) -> str:
    """An estimated time: `40 s`, `12 min`, `5.4 h`."""
    if time_s < 100:
        return f"{max(1, time_s):.0f} s"
    return f"{time_s / 60:.0f} min" if time_s < 6000 else f"{time_s / 3600:,.1f} h"
