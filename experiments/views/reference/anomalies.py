"""The anomalies that checkers find: what each is called in the field, and what it means. Checkers name them in `finds`.

`splitbrain explain NAME` and `splitbrain list anomalies` read this table. Anomalies of transactions have the names of
Adya (1999) and Elle. Each cycle has a form that needs the order within a process (`G0-process`) and one that needs real
time (`G0-realtime`); these are not listed apart.
"""

from typing import NamedTuple

from splitbrain.experiments.measure.checkers import CHECKERS


class Anomaly(NamedTuple):
    """A behaviour in a history that the system should not show."""

    name: str
    meaning: str

    @property
    def checkers(self) -> tuple[str, ...]:
        """The checkers that find it, the most specific first: the one that finds the fewest other anomalies."""
        matching = [row for row in CHECKERS.values() if self.name in row.finds]
        return tuple(row.name for row in sorted(matching, key=lambda row: len(row.finds)))


_MEANINGS = {
    "split-brain": "Two nodes lead in one term (or one election), so they may accept conflicting writes.",
    "stale-read": (
        "A read returns an older value although the write of a newer one had been acknowledged before it began."
    ),
    "lost-write": "An acknowledged write is gone, and no later write that had seen it took its place.",
    "lost-update": ("Two clients read the same value and each writes an update of it, so the second erases the first."),
    "non-monotonic-read": (
        "A process reads an older version than it had read before, as when it is sent to another replica."
    ),
    "own-write-missed": "A process does not see what it has written itself.",
    "writes-reordered": "Others see the writes of one process in a different order than it made them.",
    "cause-missed": (
        "An effect is seen without its cause: a process sees a write, but not what its writer had seen before."
    ),
    "long-fork": "Two reads of the same keys disagree on which of two independent writes came first.",
    "divergence": "Replicas of one key hold different values permanently, and no repair is under way.",
    "resurrection": "A deleted value comes back, as when its tombstone was collected before every replica had it.",
    "false-sibling": (
        "Two versions are kept as concurrent although one of them was written by a client that had seen the other."
    ),
    "foreign-value": (
        "A read shows a value that was never written to its key: another key's, or one whose write was refused."
    ),
    "duplicate-delivery": "A queue or a log delivers the same element twice.",
    "phantom-element": "A queue or a log returns an element that was never added.",
    "wrong-total": "A read of all accounts sees money that appeared or vanished.",
    "duplicate-id": "Two requests for a unique identifier get the same one.",
    "G0": "Dirty write: two transactions overwrote each other's writes, in opposite orders on different keys.",
    "G1a": "Aborted read: a transaction read a value written by an aborted transaction.",
    "G1b": "Intermediate read: a transaction read a value that its writer later replaced in the same transaction.",
    "G1c": "Circular information flow: in a cycle of transactions, each read or overwrote a write of the previous.",
    "G-single": "Read skew: a transaction saw one effect of another but not an earlier one, which fits no snapshot.",
    "G-nonadjacent": (
        "A cycle of transactions whose anti-dependencies (missed writes) are never adjacent. "
        "Snapshot isolation forbids it. A long fork is one."
    ),
    "G2-item": "Write skew: transactions read what the others then changed, and none saw the others' changes.",
    "dirty-update": "A transaction built on a write of an aborted transaction, and so preserved it.",
    "internal": "A transaction did not see what it had read or written itself.",
    "own-write-unseen": "A transaction did not see its own write: a case of `internal` that no level allows.",
    "OTV": "Observed transaction vanishes: a transaction saw one write of another, and later missed one.",
    "fractured-read": "A transaction saw some writes of another transaction, but not all.",
    "conflict-missed": "Two transactions wrote one key, and the later missed another write of the earlier.",
    "future-read": "A transaction read what it wrote only later.",
    "incompatible-order": "Two reads of a list contradict each other: neither is a prefix of the other.",
    "duplicate-elements": "One append appears in a list twice.",
    "P1": "Dirty read: a transaction read a value that was rolled back, or replaced before its writer ended.",
    "P2": "Fuzzy read: a key had changed when a transaction read it again.",
    "P3": "Phantom: keys appeared in a range when a transaction read it again, or looked at one of them.",
    "predicate-many-preceders": (
        "A transaction saw another one's writes in some reads, but not in a range read that covers them."
    ),
    "predicate-G-nonadjacent": (
        "In a cycle, each transaction missed in a range what another created, and saw what a third one did not."
    ),
    "predicate-G2": "Write skew by ranges: in a cycle of transactions, each missed a key that another one created.",
    "cyclic-versions": (
        "The values of a key are ordered in a cycle, or differently from the order in which they were written."
    ),
    "unwritten-read": "A transaction read a value that no transaction wrote.",
}

ANOMALIES = {name: Anomaly(name, meaning) for name, meaning in _MEANINGS.items()}
