"""The size of a test, which is larger in a search: `SPLITBRAIN_EXAMPLES=search`."""

import os

EXAMPLES = os.environ.get("SPLITBRAIN_EXAMPLES", "normal")
IS_SEARCH = EXAMPLES == "search"


def sized(normal, *, search):
    """Choose a number of seeds, a duration or a list of cases, as in `range(sized(20, search=3_000))`."""
    return search if IS_SEARCH else normal
