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
    "folder": Column("VARCHAR", "the run's folder in the store"),
    "group": Column("VARCHAR", 'the id that all runs of one command share; an SQL keyword, so write "group"'),
    "created": Column("TIMESTAMP", "when the run started or was queued for a worker, in UTC"),
    "experiment": Column("VARCHAR", "the experiment's name"),
    "variant": Column("VARCHAR", "the variant's name; NULL if the experiment has no variants"),
    "fabric": Column("VARCHAR", "where the nodes ran: sim or ray"),
    "seed": Column("BIGINT", "the run's seed"),
    "duration_s": Column("DOUBLE", "the planned duration"),
    "state": Column("VARCHAR", "complete, running, cut off, interrupted or failed"),
    "ok": Column("BOOLEAN", "whether all checks and expectations held; NULL before the run was checked"),
    "stopped": Column("BOOLEAN", "whether `stop_when` ended the run early"),
    "too_small": Column("BOOLEAN", "whether the machine was overloaded, so that scheduling delay distorts the metrics"),
    "commit": Column("VARCHAR", "splitbrain's git commit; ends in -dirty if the checkout had changes"),
    "digest": Column("VARCHAR", "a hash of the run's events, equal for identical runs; NULL on Ray"),
    "messages": Column("BIGINT", "the number of messages sent"),
    "wall_s": Column("DOUBLE", "the run's length in real time"),
    "virtual_s": Column("DOUBLE", "the run's length in simulated time"),
    "tags": Column("VARCHAR[]", "the run's tags; filter with list_contains(tags, 'main')"),
    "note": Column("VARCHAR", "the run's note, or ''"),
    "params": Column("MAP(VARCHAR, VARCHAR)", "the settings that differ from the file's base: params['cluster.nodes']"),
}
"""Beside these, a column for each metric without labels that any run has: latency_p99_ms, availability, ..."""

METRICS = {
    "run": RUN,
    "metric": Column("VARCHAR", "the metric's name with its labels"),
    "name": Column("VARCHAR", "the metric's name without its labels"),
    "labels": Column("VARCHAR", "the labels, such as region=eu-west-1,op=write, or ''"),
    "value": Column("DOUBLE", "the value, in the unit that `splitbrain list metrics` shows"),
}
VERDICTS = {
    "run": RUN,
    "kind": Column("VARCHAR", "check or expect"),
    "name": Column("VARCHAR", "the checker, or the text of the expectation"),
    "said": Column("VARCHAR", "the result: true, false or unknown"),
    "because": Column("VARCHAR", "the checker's reason, or the measured value"),
}
SETTINGS = {
    "run": RUN,
    "path": Column("VARCHAR", "the setting's path, such as system.raft.pre_vote, machine.* or versions.*"),
    "value": Column("VARCHAR", "the value, written as in an experiment file"),
}
_HISTORY = {
    "process": "the client process; after a request without a response, it continues under a new number",
    "node": "the client's node",
    "region": "the client's region",
    "workload": "the workload's name in the experiment file",
    "function": "the function, such as read, write or cas",
    "key": "the key; NULL if the operation has none",
    "value": "the argument, as JSON",
    "intended_ns": "when the request was scheduled; latency is measured from this time",
    "invoke_ns": "when the request was sent",
    "return_ns": "when the response arrived; NULL if none did",
    "outcome": "ok, fail (the operation had no effect) or info (it may have had one)",
    "answered": "whether the request got a response, as `splitbrain explain availability` defines it",
    "result": "the response, as JSON",
    "error": "the error's name, as defined in actors/errors.py",
    "ended_ns": "when the client learned the outcome or gave up; NULL if it never did",
    "server": "the number of the node that responded, from 0, as in `events`; NULL if none did, or if not recorded",
}
_EVENTS = {
    "time_ns": "the time since the run's start",
    "node": "the node's number; -1 if the event belongs to no node",
    "name": "the node's name: n1, n2, ...",
    "kind": "the event's type, such as RoleChanged, Committed or FaultInjected",
    "fields": "the event's fields, as JSON: (fields->>'role')",
}
HISTORY = {"run": RUN, **{name: Column(kind, _HISTORY[name]) for name, kind in HISTORY_COLUMNS.items()}}
EVENTS = {"run": RUN, **{name: Column(kind, _EVENTS[name]) for name, kind in EVENT_COLUMNS.items()}}
SECONDS = {
    "run": RUN,
    "second": Column("BIGINT", "the second of the run in which the operations were scheduled"),
    "region": Column("VARCHAR", "the client's region"),
    "function": Column("VARCHAR", "the function, such as read or write"),
    "ok": Column("BIGINT", "operations that ended with ok"),
    "failed": Column("BIGINT", "operations that had no effect, with or without a response; not the metric `failed`"),
    "unknown": Column("BIGINT", "operations that may have had an effect"),
    "availability": Column("DOUBLE", "the fraction of the operations that were answered before their timeout"),
    "latency_p50_ms": Column("DOUBLE", "the median latency of the answered operations"),
    "latency_p99_ms": Column("DOUBLE", "the 99th percentile of the answered operations' latency"),
}


class View(NamedTuple):
    """A table of `sql`."""

    what: str  # completes the sentence "Each row is ..."
    columns: dict[str, Column]


VIEWS: dict[str, View] = {
    "runs": View("a run", RUNS),
    "metrics": View("a metric of a run, with or without labels", METRICS),
    "verdicts": View("the result of a check or an expectation in a run", VERDICTS),
    "settings": View("a setting of a run, a software version, or a property of the run's machine", SETTINGS),
    "history": View("an operation", HISTORY),
    "events": View("an event, such as a change of role, a fault or a commit", EVENTS),
    "seconds": View("a second of a run, by region and function", SECONDS),
}
EXAMPLES = (
    "SELECT run, latency_p99_ms FROM runs ORDER BY latency_p99_ms DESC LIMIT 5",
    "SELECT experiment, variant, count(*) AS runs, median(availability) FROM runs GROUP BY ALL",
    "SELECT run, second, latency_p99_ms FROM seconds WHERE second BETWEEN 9 AND 16",
    "SELECT run, time_ns / 1e9 AS s, name FROM events WHERE kind = 'RoleChanged' AND (fields->>'role') = 'leader'",
    "SELECT error, count(*) FROM history JOIN runs USING (run) WHERE NOT ok GROUP BY error",
)
