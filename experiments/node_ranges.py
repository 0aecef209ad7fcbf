"""Compact lists of nodes: n2..n5 instead of n2,n3,n4,n5."""

import re

LISTED = re.compile(r"\b([a-z]+)\d+(?:,\1\d+){2,}\b")
FEWEST = 3  # the fewest consecutive nodes that are written as a range


def with_ranges(text: str) -> str:
    """A text with each list of nodes in it shortened: "n1 | n2,n3,n4,n6" becomes "n1 | n2..n4,n6"."""
    return LISTED.sub(lambda match: _ranges(match[0], match[1]), text)


def _ranges(listed: str, prefix: str) -> str:
    runs: list[list[int]] = []
    for number in (int(name.removeprefix(prefix)) for name in listed.split(",")):
        if runs and number == runs[-1][-1] + 1:
            runs[-1].append(number)
        else:
            runs.append([number])
    return ",".join(
        f"{prefix}{run[0]}..{prefix}{run[-1]}"
        if len(run) >= FEWEST
        else ",".join(f"{prefix}{number_in_run}" for number_in_run in run)
        for run in runs
    )
