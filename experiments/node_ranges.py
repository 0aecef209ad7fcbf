"""Lists of nodes as people read them: n2..n5 in place of n2,n3,n4,n5."""

import re

LISTED = re.compile(r"\b([a-z]+)\d+(?:,\1\d+){2,}\b")
FEWEST = 3  # the fewest consecutive nodes that are written as a range


def with_ranges(text: str) -> str:
    """A text with each list of nodes in it shortened: "n1 | n2,n3,n4,n6" becomes "n1 | n2..n4,n6"."""
    return LISTED.sub(lambda found: _ranges(found[0], found[1]), text)


def _ranges(listed: str, letters: str) -> str:
    rows: list[list[int]] = []
    for number in (int(name.removeprefix(letters)) for name in listed.split(",")):
        if rows and number == rows[-1][-1] + 1:
            rows[-1].append(number)
        else:
            rows.append([number])
    return ",".join(
        f"{letters}{row[0]}..{letters}{row[-1]}" if len(row) >= FEWEST else ",".join(f"{letters}{one}" for one in row)
        for row in rows
    )
