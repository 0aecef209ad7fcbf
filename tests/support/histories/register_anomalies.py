"""Anomalies of registers and lists, to plant into the histories of `replicated_registers`.

In each the last operation is the wrong one: without it, nothing is wrong.
"""

from typing import Any

from support.histories.planting import NEW, Do, append, read, write

A, B, C = NEW + 1, NEW + 2, NEW + 3


def of_registers(x: str, y: str, initial: Any) -> dict[str, list[list[Do]]]:
    """By the name of an anomaly, some ways in which it shows on the keys x and y."""
    return {
        "foreign-value": [
            [read(0, x, A)],
            [write(0, y, A), read(1, x, A)],
            [write(0, x, A, "fail"), read(1, x, A)],
            [Do(0, "cas", x, (A, B), (A, B))],
            [Do(0, "cas", x, (A, B), C, "fail", "compare-failed")],
            *([[read(0, "never-written", None)]] if initial is not None else []),
        ],
        "own-write-missed": [
            [write(0, x, A), read(0, x, initial)],
            [write(0, x, A), write(0, x, B), read(0, x, A)],
            [write(0, x, A), Do(0, "cas", x, (A, B), (A, B)), read(0, x, A)],
            [write(0, x, A), write(0, x, B), Do(0, "cas", x, (B, C), A, "fail", "compare-failed")],
        ],
        "non-monotonic-read": [
            [write(0, x, A), read(1, x, A), read(1, x, initial)],
            [write(0, x, A), write(0, x, B), read(1, x, B), read(1, x, A)],
            [write(0, x, A), write(0, x, B, "info"), read(1, x, B), read(1, x, A)],
            [write(0, x, A, "info"), write(2, x, B, "info"), read(1, x, A), read(1, x, B), read(1, x, A)],
        ],
        "writes-reordered": [
            [write(0, x, A), write(0, x, B), read(1, x, B), read(1, x, A)],
            [write(0, x, A), write(0, y, B), read(1, y, B), read(1, x, initial)],
            [write(0, x, A), write(0, x, B), write(0, y, C, "info"), read(1, y, C), read(1, x, A)],
        ],
        "cause-missed": [
            [write(0, x, A), read(1, x, A), write(1, x, B), read(2, x, B), read(2, x, A)],
            [write(0, x, A), read(1, x, A), write(1, y, B), read(2, y, B), read(2, x, initial)],
            [write(0, x, A), write(0, x, B), read(1, x, B), write(1, y, C, "info"), read(2, y, C), read(2, x, A)],
            [write(0, x, A), Do(1, "cas", x, (A, B), (A, B)), read(2, x, B), read(2, x, A)],
        ],
        "lost-update": [[write(0, x, A), Do(1, "cas", x, (A, B), (A, B)), Do(2, "cas", x, (A, C), (A, C))]],
        "long-fork": [
            [
                *(write(0, x, A), write(0, x, B), write(1, y, A), write(1, y, B)),
                *(read(2, x, B), read(2, y, A), read(3, y, B), read(3, x, A)),
            ]
        ],
        "stale-read": [
            [write(0, x, A), write(1, x, B), read(2, x, A)],
            [write(0, x, A), Do(1, "cas", x, (A, B), (A, B)), read(2, x, A)],
        ],
        "lost-write": [[write(0, "new", A), read(1, "new", initial)]],
    }


def of_lists(x: str, y: str, initial: Any) -> dict[str, list[list[Do]]]:
    """The same for lists that only grow."""

    def holds(*items: int) -> tuple[Any, ...]:
        return (*(initial or ()), *items)

    return {
        "foreign-value": [
            [read(0, x, holds(A))],
            [append(0, x, B), read(1, x, holds(A, B))],
            [append(0, x, A), read(1, x, holds(A, A))],
            *([[append(0, x, A), read(1, x, (A,))]] if initial else []),
        ],
        "own-write-missed": [
            [append(0, x, A), read(0, x, holds())],
            [append(0, x, A), append(1, x, B), read(0, x, holds(B))],
            [append(0, x, A), append(0, x, B), read(0, x, holds(B))],
        ],
        "non-monotonic-read": [
            [append(0, x, A), append(1, x, B), read(2, x, holds(A, B)), read(2, x, holds(A))],
            [append(0, x, A), append(1, x, B), read(2, x, holds(A)), read(2, x, holds(B))],
        ],
        "writes-reordered": [
            [append(0, x, A), append(0, x, B), read(1, x, holds(B, A))],
            [append(0, x, A), append(0, x, B), read(1, x, holds(B))],
            [append(0, x, A), append(0, y, B), append(2, y, C), read(1, y, holds(B, C)), read(1, x, holds())],
        ],
        "cause-missed": [
            [append(0, x, A), read(1, x, holds(A)), append(1, x, B), read(2, x, holds(B))],
            [append(0, x, A), read(1, x, holds(A)), append(1, y, B), read(2, y, holds(B)), read(2, x, holds())],
        ],
        "stale-read": [[append(0, x, A), append(1, x, B), read(2, x, holds(A))]],
    }
