"""What a stored run's users saw, by plain SQL over its two tables. It shares no code with the product."""

from copy import copy
from itertools import product
from math import inf
from typing import NamedTuple

import duckdb

FAULTS = """
    CREATE TABLE faults AS
    SELECT i.time_ns / 1e6 AS begin_ms, least(h.time_ns / 1e6, $end_ms) AS end_ms,
           coalesce(nullif(i.fields->>'step', ''), i.fields->>'fault') AS step
    FROM (FROM events WHERE kind = 'FaultInjected') i LEFT JOIN (FROM events WHERE kind = 'FaultHealed') h
      ON (h.fields->>'number') = (i.fields->>'number')"""

# As the reference defines them: a stale read misses a write that was acknowledged before it began, and a request that
# was never sent has the function of one that was.
REQUESTS = """
    CREATE TABLE requests AS
    WITH sent AS (
        SELECT *, count(*) OVER (PARTITION BY node) AS of_node,
               row_number() OVER (PARTITION BY node ORDER BY invoke_ns, process, function) - 1 AS n
        FROM history ANTI JOIN (FROM events WHERE kind = 'FinalReadSent') ON (fields->>'process') = process::VARCHAR
    ), unsent AS (
        SELECT node, (fields->>'intended_ns')::BIGINT AS intended_ns, time_ns AS ended_ns,
               row_number() OVER (PARTITION BY node ORDER BY intended_ns) - 1 AS n
        FROM events WHERE kind = 'Abandoned'
    ), writes AS (  -- one with an unknown outcome has ended when a read has returned its value
        SELECT *, if(outcome = 'ok', return_ns, (
            SELECT arg_min(r.return_ns, r.invoke_ns) FROM history r
            WHERE r.function = 'read' AND r.key = w.key AND r.result = w.value)) AS done_ns
        FROM history w WHERE function = 'write'
    ), stale AS (
        SELECT DISTINCT r.node, r.n, true AS is_stale
        FROM sent r LEFT JOIN writes seen ON seen.key = r.key AND seen.value = r.result
        JOIN writes missed ON missed.key = r.key AND missed.outcome = 'ok' AND missed.return_ns < r.invoke_ns
        WHERE r.function = 'read' AND r.outcome = 'ok' AND (
            coalesce(r.result, 'null') = 'null' OR seen.done_ns < missed.invoke_ns)
        UNION
        SELECT r.node, r.n, true
        FROM (SELECT *, try_cast(result AS BIGINT[]) AS elements FROM sent WHERE list_contains($sets, workload)) r
        JOIN history missed ON missed.key = r.key AND missed.outcome = 'ok' AND missed.return_ns < r.invoke_ns
        WHERE r.function = 'read' AND r.outcome = 'ok' AND missed.function = 'add'
          AND list_contains(elements, try_cast(missed.value AS BIGINT)) IS NOT true
    )
    SELECT region, workload, function, concat_ws(' ', region, workload, function) AS users,
           intended_ns / 1e6 AS due_ms, coalesce(return_ns / 1e6, ended_ns / 1e6, $end_ms) AS ended_ms,
           ended_ms - due_ms AS wait_ms, answered, error, coalesce(is_stale, false) AS is_stale,
           answered AND coalesce(error LIKE 'refused:%', false) AS is_refused,
           CASE WHEN NOT answered THEN 'failed' WHEN is_refused THEN 'refused' WHEN is_stale THEN 'stale' END AS slot
    FROM (
        FROM sent LEFT JOIN stale USING (node, n)
        UNION ALL BY NAME
        SELECT region, workload, function, u.intended_ns, u.ended_ns, false AS answered
        FROM unsent u JOIN sent s ON s.node = u.node AND s.n = u.n % s.of_node)
    WHERE due_ms < $end_ms"""


class Seen(NamedTuple):
    """Of some users' requests in some spans."""

    requests: int
    unanswered: int
    refused: int
    stale: int
    waits_ms: list[float]  # of the answers that are no refusals, the longest first
    response_waits_ms: list[float]  # the same with refusals
    answers: int  # that came in the spans, whenever they were due; a refusal is none
    in_flight: int  # as a span began; these are not among `requests`
    open_at_end: int  # of `requests`, those that still waited as a span ended, and so may count in a later harm
    slots_in_flight: list[str]


class History:
    """The tables `requests` and `faults` of one run, beside its own `history` and `events`. `sets` names workloads."""

    def __init__(self, folder, begin_ms, end_ms, *, sets):
        self.begin_ms, self.end_ms, self._ended_by_ms = begin_ms, end_ms, inf
        self._outages = []  # whose requests `seen` leaves out
        self.sql = duckdb.connect(config={"threads": 1})
        for name in ("history", "events"):
            self.sql.execute(f"CREATE TABLE {name} AS FROM read_parquet(?)", [str(folder / f"{name}.parquet")])
        self.sql.execute(REQUESTS, {"end_ms": end_ms, "sets": sets})
        self.sql.execute(FAULTS, {"end_ms": end_ms})
        self.faults_ms = self.rows("SELECT begin_ms, end_ms FROM faults ORDER BY ALL")

    def rows(self, query, **values):
        return self.sql.execute(query, values).fetchall()

    def ended_by(self, at_ms):
        """The same history, in which `seen` leaves out the requests that were still open at some time."""
        earlier = copy(self)
        earlier._ended_by_ms = at_ms
        return earlier

    def beside(self, outages):
        """The same history, in which `seen` leaves out the requests that waited in some outages, which are harms."""
        other = copy(self)
        other._outages = []
        for harm in outages:
            for group, (from_ms, to_ms) in product(harm.users, harm.spans_ms):
                other._outages.append({"hit": " ".join(group), "from_ms": from_ms, "to_ms": to_ms})
        return other

    def medians_ms(self, until_ms):
        """The median wait of each (region, workload, function), from the cluster's first answer until some time."""
        query = """SELECT users, median(wait_ms) FROM requests WHERE answered AND NOT is_refused AND ended_ms < $2
                   AND due_ms >= greatest($1, (SELECT min(ended_ms) FROM requests WHERE answered)) GROUP BY 1"""
        return {
            tuple(users.split(" ")): ms for users, ms in self.sql.execute(query, [self.begin_ms, until_ms]).fetchall()
        }

    def seen(self, users, spans_ms):
        """What each of some (region, workload, function) saw, and under None what all of them saw."""
        begins_ms, ends_ms = map(list, zip(*spans_ms, strict=True))
        rows = self.rows(
            """WITH spans AS (SELECT unnest($begins_ms) - 1e-7 AS begin_ms, unnest($ends_ms) - 1e-7 AS end_ms),
               outages AS (SELECT unnest($outages::STRUCT(hit VARCHAR, from_ms DOUBLE, to_ms DOUBLE)[], max_depth := 2))
               SELECT users, count(*) FILTER (is_due), count(*) FILTER (is_due AND NOT answered),
                      count(*) FILTER (is_due AND is_refused), count(*) FILTER (is_due AND is_stale),
                      coalesce(list(wait_ms ORDER BY wait_ms DESC)
                               FILTER ((is_due OR is_open) AND answered AND NOT is_refused), []),
                      coalesce(list(wait_ms ORDER BY wait_ms DESC) FILTER ((is_due OR is_open) AND answered), []),
                      count(*) FILTER (answered AND NOT is_refused AND has_ended),
                      count(*) FILTER (is_open AND NOT is_due),
                      count(*) FILTER (is_due AND is_open_at_end),
                      coalesce(list(slot) FILTER (is_open AND NOT is_due), [])
               FROM (SELECT *, EXISTS (FROM spans WHERE due_ms >= begin_ms AND due_ms < end_ms) AS is_due,
                            EXISTS (FROM spans WHERE begin_ms BETWEEN due_ms AND ended_ms) AS is_open,
                            EXISTS (FROM spans WHERE end_ms BETWEEN due_ms AND ended_ms) AS is_open_at_end,
                            EXISTS (FROM spans WHERE ended_ms >= begin_ms AND ended_ms < end_ms) AS has_ended
                     FROM requests WHERE list_contains($users, users) AND ended_ms < $ended_by_ms
                       AND NOT EXISTS (FROM outages WHERE hit = users AND due_ms < to_ms AND ended_ms >= from_ms))
               GROUP BY ROLLUP (users)""",
            users=[" ".join(one) for one in users],
            begins_ms=begins_ms,
            ends_ms=ends_ms,
            ended_by_ms=self._ended_by_ms,
            outages=self._outages,
        )
        return {name and tuple(name.split(" ")): Seen(*counts) for name, *counts in rows}
