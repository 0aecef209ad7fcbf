"""Names that earlier releases offered and the reference no longer uses."""

import re

from splitbrain.experiments.views.reference.file_keys import key_meanings, meaning_line

BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def file_keys() -> dict[str, list[str]]:
    """Key -> one line per meaning, with the sections where the key is allowed."""
    return {name: list(map(meaning_line, meanings)) for name, meanings in key_meanings().items()}
