"""The first line of a failed check: the check, and the anomaly in plain words."""

from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.text.printable import one_line

ADJECTIVES = ("linearizable", "serializable", "strict-serializable", "sequential", "causal")
"""Checks whose failure reads as "Not linearizable"."""

SESSIONS = {
    "read-your-writes": "a client did not read its own write",
    "monotonic-reads": "a client read a value, and then an older one",
    "monotonic-writes": "a client's writes were seen out of order",
    "writes-follow-reads": "a write was seen without what it followed",
    "non-monotonic-read": "a client no longer read a value it had seen",
}
"""Anomalies for which it matters which client ran an operation."""

OF_KEYS = {
    "linearizability": "no order of the operations{on} fits their results",
    "stale-read": "a read{of} missed an acknowledged write",
    "stale": "a read{of} missed an earlier write",
    "lost-write": "an acknowledged write{to} was lost",
    "lost": "a write{to} was lost",
    "resurrection": "a deleted value{of} came back",
    "false-sibling": "a replaced value{of} was kept as a sibling",
    "foreign-value": "a read{of} returned a value that was not written there",
    "fell": "a value{of} fell that may only grow",
    "diverged": "the last reads{of} disagree",
}
"""Anomalies that the operations show by themselves; `{of}` becomes " of k1"."""

OF_TRANSACTIONS = {
    "G0": "dirty write",
    "G1a": "read of an aborted write",
    "G1b": "read of an intermediate value",
    "G1c": "transactions depend on each other",
    "G-single": "a transaction missed a write",
    "G-nonadjacent": "a cycle of missed writes",
    "G2-item": "write skew",
    "P1": "dirty read",
    "P2": "non-repeatable read",
    "P3": "phantom read",
    "OTV": "a transaction saw part of another",
    "predicate-G2": "write skew over a range",
    "lost-update": "lost update",
    "fractured-read": "a transaction saw part of another",
    "long-fork": "two reads saw two writes in opposite orders",
    "own-write-unseen": "a transaction did not read its own write",
    "internal": "a transaction's own reads and writes disagree",
    "incompatible-order": "two reads of a list contradict each other",
    "unwritten-read": "read of a value that nobody wrote",
}

TOPICS = {
    "wrong-total": "a read saw the wrong total",
    "out-of-bounds": "a read returned an impossible count",
    "wrong-sum": "a read returned the wrong sum",
    "partial-read": "a read saw part of a transfer",
    "unexplained": "no whole transfers explain the balances",
    "two-balances": "one version has two balances",
    "two-events": "one version has two events",
    "phantom": "a record was read that nobody wrote there",
    "out-of-order": "a read missed a write that it should follow",
    "reordered": "messages are out of order",
    "not-replicated": "a write never reached a server",
    "back-too-early": "a server claimed too early to have caught up",
    "liveness": "healthy servers did not respond",
    "stable leader": "a healthy leader was replaced",
    "leader completeness": "a new leader lacks a committed entry",
    "log matching": "two logs contradict each other",
    "leader append-only": "a leader changed entries of its own log",
    "state machine safety": "servers disagree on a committed entry",
    "replicas converge": "replicas did not converge",
    "servers keep running": "a server stopped by itself",
    "the living are not taken for dead": "a live server was considered dead",
    "crashes are noticed": "a crash was not noticed in time",
}
"""Titles for anomalies that only the checker's own sentence describes fully, if that is too long for a title."""


def title(check: str, words: str) -> str:
    """The sentence that a check failed, and how."""
    opening = f"Not {check.replace('-', ' ')}" if check in ADJECTIVES else f"{check} failed"
    return one_line(f"{opening}: {words}{'' if words.endswith('.') else '.'}" if words else f"{opening}.")


def key_name(key: str) -> str:
    """A key in a sentence. A bare number would look like a value."""
    return f"key {key}" if key.isdecimal() else key


def anomaly_words(violation: Violation) -> str:
    """A built-in checker's violation in a few words; empty if only its own sentence describes it."""
    kind = violation.property
    if kind == "election safety" and violation.terms and len(violation.nodes) > 1:
        return f"term {violation.terms[0]} had {'two' if len(violation.nodes) == 2 else len(violation.nodes)} leaders"
    if not violation.operations:
        return ""
    if words := OF_TRANSACTIONS.get(kind.removesuffix("-realtime").removesuffix("-process")):
        return f"{words} ({kind})" if kind[0].isupper() else words
    key = key_name(violation.keys[0]) if len(violation.keys) == 1 else ""
    places = {word: f" {word} {key}" if key else "" for word in ("of", "on", "to")}
    return SESSIONS.get(kind) or OF_KEYS.get(kind, "").format(**places)
