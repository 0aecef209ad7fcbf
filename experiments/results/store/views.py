"""The tables of `splitbrain sql`, column by column. docs/reference/tables.md is generated from this file."""

from typing import NamedTuple

from splitbrain.experiments.results.store.event_rows import EVENT_COLUMNS
from splitbrain.experiments.results.store.tables import HISTORY_COLUMNS


class Column(NamedTuple):
    """A column: its type in DuckDB, and what it holds."""

    kind: str
    what: str


RUN = Column("VARCHAR", "the run's id")

RUNS = {
    "run": RUN,
    "folder": Column("VARCHAR", "its folder in the store"),
    "group": Column("VARCHAR", 'the runs that one command started together; an SQL keyword, so write "group"'),
    "created": Column("TIMESTAMP", "when it started or was queued for a worker, UTC"),
    "experiment": Column("VARCHAR", "the file's name"),
    "variant": Column("VARCHAR", "NULL without variants"),
    "fabric": Column("VARCHAR", "sim or ray"),
    "seed": Column("BIGINT", "the run's seed"),
    "duration_s": Column("DOUBLE", "as planned"),
    "state": Column("VARCHAR", "complete, running, cut off, interrupted or failed"),
    "ok": Column("BOOLEAN", "whether all checks and expectations held; NULL before the run was checked"),
    "too_small": Column("BOOLEAN", "the machine could not keep up: its performance metrics include much lag"),
    "commit": Column("VARCHAR", "of splitbrain; ends in -dirty if the tree was changed"),
    "digest": Column("VARCHAR", "of all that happened; equal digests are equal runs; NULL on Ray"),
    "messages": Column("BIGINT", "messages sent"),
    "wall_s": Column("DOUBLE", "how long it took"),
    "virtual_s": Column("DOUBLE", "how long it was in simulated time"),
    "tags": Column("VARCHAR[]", "filter with list_contains(tags, 'main')"),
    "note": Column("VARCHAR", "'' without one"),
    "params": Column("MAP(VARCHAR, VARCHAR)", "the settings that differ from the file's base: params['cluster.nodes']"),
}
"""Beside these, a column for each metric without labels that any run has: latency_p99_ms, availability, ..."""

METRICS = {
    "run": RUN,
    "metric": Column("VARCHAR", "its name with its labels"),
    "name": Column("VARCHAR", "without them"),
    "labels": Column("VARCHAR", "region=eu-west-1,op=write; '' without"),
    "value": Column("DOUBLE", "in the unit that `splitbrain list metrics` gives"),
}
VERDICTS = {
    "run": RUN,
    "kind": Column("VARCHAR", "check or expect"),
    "name": Column("VARCHAR", "the checker, or the text of the expectation"),
    "said": Column("VARCHAR", "true, false or unknown"),
    "because": Column("VARCHAR", "the checker's reason, or the measured value"),
}
SETTINGS = {
    "run": RUN,
    "path": Column("VARCHAR", "as in an experiment file: system.raft.pre_vote; and machine.*, versions.*"),
    "value": Column("VARCHAR", "as a file would write it"),
}
_HISTORY = {
    "process": "the client process; one that got no answer continues under a new number",
    "node": "the client's node",
    "region": "the client's region",
    "workload": "by its name in the file",
    "function": "read, write, cas, ...",
    "key": "NULL where there is none",
    "value": "its argument, as JSON",
    "intended_ns": "when it was due; latency counts from here",
    "invoke_ns": "when it was sent",
    "return_ns": "when its answer came; NULL if none did",
    "outcome": "ok, fail (it had no effect) or info (it may have)",
    "answered": "whether it got an answer, as `splitbrain explain availability` defines it",
    "result": "the answer, as JSON",
    "error": "a name in actors/errors.py",
    "ended_ns": "when the client learned the outcome or gave up; NULL if it never did",
    "server": "the node that answered, by its number in `events`: 0 is the first; NULL if none did, or if not recorded",
}
_EVENTS = {
    "time_ns": "since the start",
    "node": "the node's number; -1 if the event belongs to no node",
    "name": "the node's name: n1, n2, ...",
    "kind": "RoleChanged, Committed, FaultInjected, ...",
    "fields": "the event's fields, as JSON: (fields->>'role')",
}
HISTORY = {"run": RUN, **{name: Column(kind, _HISTORY[name]) for name, kind in HISTORY_COLUMNS.items()}}
EVENTS = {"run": RUN, **{name: Column(kind, _EVENTS[name]) for name, kind in EVENT_COLUMNS.items()}}
SECONDS = {
    "run": RUN,
    "second": Column("BIGINT", "of the intended start"),
    "region": Column("VARCHAR", "the client's"),
    "function": Column("VARCHAR", "read, write, ..."),
    "ok": Column("BIGINT", "operations that ended with ok"),
    "failed": Column("BIGINT", "that had no effect, with or without an answer; not the metric `failed`"),
    "unknown": Column("BIGINT", "that may have had one"),
    "availability": Column("DOUBLE", "share that was answered in time"),
    "latency_p50_ms": Column("DOUBLE", "of those that were answered"),
    "latency_p99_ms": Column("DOUBLE", "of those that were answered"),
}


class View(NamedTuple):
    """A table of `sql`."""

    what: str  # completes the sentence "A row is ..."
    columns: dict[str, Column]


VIEWS: dict[str, View] = {
    "runs": View("a run", RUNS),
    "metrics": View("a metric of a run, those with labels too", METRICS),
    "verdicts": View("the verdict of a checker or an expectation on a run", VERDICTS),
    "settings": View("a setting of a run, or a version or part of the machine that it ran on", SETTINGS),
    "history": View("an operation", HISTORY),
    "events": View("an event: roles, faults, commits, ...", EVENTS),
    "seconds": View("a second of a run, by region and function", SECONDS),
}
EXAMPLES = (
    "SELECT run, latency_p99_ms FROM runs ORDER BY latency_p99_ms DESC LIMIT 5",
    "SELECT experiment, variant, count(*) AS runs, median(availability) FROM runs GROUP BY ALL",
    "SELECT run, second, latency_p99_ms FROM seconds WHERE second BETWEEN 9 AND 16",
    "SELECT run, time_ns / 1e9 AS s, name FROM events WHERE kind = 'RoleChanged' AND (fields->>'role') = 'leader'",
    "SELECT error, count(*) FROM history JOIN runs USING (run) WHERE NOT ok GROUP BY error",
)
