"""Example nodes for `system: program`, which `splitbrain new --program` copies. Read `programs/echo.py` first.

Each language has an echo node and a broadcast node. With the argument `--mistake`, a broadcast node has one bug.
"""

from pathlib import Path

SUFFIXES = {"python": ".py", "javascript": ".js", "go": ".go"}


def source_of(node: str, language: str) -> Path:
    """The file of the node `echo` or `broadcast`."""
    return Path(__file__).with_name("programs") / f"{node}{SUFFIXES[language]}"
