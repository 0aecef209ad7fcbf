"""The metrics of the table of whole runs, by SQL that follows their definitions in `splitbrain explain`.

Most are exact. Where a definition is no plain query, these bounds follow from it:

time served  A request is not served if it fails, or takes 1 s longer than usual. The usual latency lies between 0 and
             the slowest answer before the first fault. Over 1 s without an open request may count either way.
outages      An outage lies between two answers to its group, and lasts at least 100 ms. A silence of 1 s is certainly
             one if it hits a whole workload, or holds 20 requests of a part of an open loop. A part is measured with
             the users who share its outage, so it may lack the time of five requests at each end.
losses       A write is lost if all final reads of its key lack it, and it may be lost if one does, since that may be
             the leader's. A register certainly lacks a write only if its final value was acknowledged earlier.
"""

from itertools import product
from math import ceil
from statistics import fmean
from typing import NamedTuple

from support.laws.harm_losses import FINAL, FINAL_READS_LEFT
from support.laws.whole_run_files import STEP

MARGIN_MS = LONG_MS = 1_000
LEAST_OUTAGE_MS = 100

COUNTS = """
    SELECT count(*), count(*) FILTER (answered), count(*) FILTER (is_refused),
           count(*) FILTER (function = 'read' AND answered AND NOT is_refused), count(*) FILTER (is_stale),
           list(wait_ms ORDER BY wait_ms) FILTER (answered)
    FROM requests WHERE {users} AND due_ms >= $begin_ms AND due_ms < $end_ms"""
SUCCESSES = """
    SELECT count(*) FROM history
    WHERE {users} AND outcome = 'ok' AND return_ns / 1e6 >= $begin_ms AND return_ns / 1e6 < $end_ms"""

# For each client node: the least and the most time in which its clients were served, as a share of a span.
TIME_SERVED = f"""
    WITH judged AS (
        SELECT *, answered AND wait_ms <= {MARGIN_MS} AS is_served,
               answered AND wait_ms <= {MARGIN_MS} + coalesce(max(wait_ms) FILTER (answered AND ended_ms < $fault_ms)
                                                              OVER (PARTITION BY users), 1e9) AS may_be_served
        FROM requests WHERE {{users}} AND list_contains($closed, workload)
    ), changes AS (
        SELECT workload, region, unnest([due_ms, ended_ms]) AS at_ms, unnest([1, -1]) AS step, is_served, may_be_served
        FROM judged
        UNION ALL SELECT DISTINCT workload, region, 0, 0, false, false FROM judged
    ), moments AS (
        SELECT workload, region, at_ms, lead(at_ms, 1, 1e9) OVER so_far AS until_ms,
               sum(sum(step * is_served::INT)) OVER so_far / nullif(sum(sum(step)) OVER so_far, 0) AS least_share,
               sum(sum(step * may_be_served::INT)) OVER so_far / nullif(sum(sum(step)) OVER so_far, 0) AS most_share
        FROM changes GROUP BY workload, region, at_ms WINDOW so_far AS (PARTITION BY workload, region ORDER BY at_ms)
    ), filled AS (
        SELECT workload, region, greatest(0, least(until_ms, $end_ms) - greatest(at_ms, $begin_ms)) AS length_ms,
               until_ms - at_ms <= {LONG_MS} AS is_short,
               coalesce(least_share, if(is_short, lag(least_share) OVER so_far, NULL), 0) AS low,
               coalesce(most_share, if(is_short, lag(most_share) OVER so_far, NULL), 1) AS high
        FROM moments WINDOW so_far AS (PARTITION BY workload, region ORDER BY at_ms)
    )
    SELECT sum(length_ms * low) / sum(length_ms), sum(length_ms * high) / sum(length_ms) FROM filled
    GROUP BY workload, region"""

# Each time between two answers to a workload, or to a part of it, and the requests that waited in that time.
SILENCES = f"""
    CREATE TABLE silences AS
    WITH parts AS (
        SELECT workload, region, function FROM requests GROUP BY workload, CUBE (region, function)
    ), of_parts AS (
        SELECT concat_ws(' ', p.workload, p.region, p.function) AS part, p.*, due_ms, ended_ms, answered
        FROM parts p JOIN requests r
        ON p.workload = r.workload AND coalesce(p.region = r.region, true) AND coalesce(p.function = r.function, true)
    ), gaps AS (
        SELECT *, lead(from_ms, 1, 1e9) OVER (PARTITION BY part ORDER BY from_ms) AS until_ms
        FROM (SELECT DISTINCT part, workload, region, function, if(answered, ended_ms, 0) AS from_ms
              FROM (FROM of_parts UNION ALL SELECT * REPLACE (false AS answered) FROM of_parts))
    )
    SELECT workload, region, function, from_ms, until_ms,
           greatest(from_ms, coalesce(min(due_ms), until_ms)) AS waits_from_ms,
           least(until_ms, max(ended_ms)) AS waits_until_ms,
           list(due_ms ORDER BY due_ms) FILTER (due_ms >= from_ms) AS dues_ms
    FROM gaps LEFT JOIN (SELECT part AS of_part, due_ms, ended_ms FROM of_parts)
    ON part = of_part AND due_ms < until_ms AND ended_ms > from_ms
    WHERE until_ms - from_ms >= {LEAST_OUTAGE_MS} GROUP BY workload, region, function, from_ms, until_ms"""

# For each acknowledged write: how many final reads its key has, and how many certainly lack it, or may.
WRITES = f"""
    CREATE TABLE writes AS
    WITH finals AS (
        SELECT r.workload, r.key, r.result, coalesce(r.result, 'null') = 'null' AS is_empty,
               coalesce(w.return_ns, w.ended_ns) AS written_ns, w.outcome = 'ok' AS is_certain
        FROM history r {FINAL}
        LEFT JOIN history w ON w.function = 'write' AND w.key = r.key AND w.value = r.result
        WHERE r.outcome = 'ok'
    ), judged AS (
        SELECT *, if(function = 'add', list_contains(try_cast(result_at_end AS BIGINT[]), try_cast(value AS BIGINT))
                     IS NOT true, is_empty OR written_ns < invoke_ns) AS may_lack
        FROM history JOIN (SELECT * RENAME (result AS result_at_end) FROM finals) USING (workload, key)
        WHERE function <> 'read' AND outcome = 'ok'
    )
    SELECT region, workload, function, count(*) AS reads, count(*) FILTER (may_lack) AS may_lack,
           count(*) FILTER (may_lack AND (function = 'add' OR is_empty OR is_certain)) AS lack
    FROM judged GROUP BY region, workload, function, process, invoke_ns"""
LOSSES = """
    SELECT count(*), count(*) FILTER (lack = reads), count(*) FILTER (may_lack = reads),
           count(*) FILTER (lack > 0 AND may_lack < reads), count(*) FILTER (may_lack > 0 AND lack < reads)
    FROM writes WHERE {users}"""


class Range(NamedTuple):
    """The least and the most that a metric may be."""

    low: float
    high: float


class Users(NamedTuple):
    """What the labels of a metric select. None selects all."""

    region: str | None = None
    op: str | None = None
    workload: str | None = None

    @property
    def labels(self):
        return [f"{label}={value}" for label, value in self._asdict().items() if value]

    @property
    def condition(self):
        columns = zip(("region", "function", "workload"), self, strict=True)
        return " AND ".join(f"{column} = '{value}'" for column, value in columns if value) or "true"

    def overlaps(self, other):
        return all(None in (own, others) or own == others for own, others in zip(self, other, strict=True))


def exactly(value):
    return Range(value, value)


class WholeRun:
    """The metrics of one run of a drawn file. `history` is its `History`."""

    def __init__(self, history, file):
        self.history = history
        self.has_leader = "dynamo" not in file.get("system", ())
        self.has_several_workloads = len(file["workload"]) > 1
        self.closed_loops = [workload["name"] for workload in file["workload"] if "rate" not in repr(workload)]
        self.groups = [Users(*row) for row in history.rows("SELECT DISTINCT region, function, workload FROM requests")]
        history.sql.execute(SILENCES)
        history.sql.execute(WRITES)

    def selections(self):
        """Each combination of labels that has users."""
        found = set()
        for region, op, workload in self.groups:
            workloads = (None, workload if self.has_several_workloads else None)
            found.update(Users(*labels) for labels in product((None, region), (None, op), workloads))
        return sorted(found, key=repr)

    def phases(self):
        """The span of the measured time and of two phases, by their labels."""
        begin_ms, end_ms = self.history.begin_ms, self.history.end_ms
        spans = {"": (begin_ms, end_ms)}
        for during in self.history.rows("SELECT begin_ms, end_ms FROM faults WHERE step = $step", step=STEP):
            spans |= {"phase=steady": (begin_ms, during[0] - 1_000), f"during={STEP}": during}
        return spans

    def ranges(self, users, phase):
        """What each metric may be that some users have in a phase, by its name with its labels."""
        begin_ms, end_ms = self.phases()[phase]
        span = {"begin_ms": begin_ms, "end_ms": end_ms}
        ranges = self._of_requests(users, span)
        if ranges:
            ranges |= self._outages(users, begin_ms, end_ms)
            ranges["availability"] = self._availability(users, span, ranges["no_answers_ms"])
        if not phase:
            ranges |= self._losses(users)
        labels = ",".join(filter(None, [*users.labels, phase]))
        return {f"{metric}[{labels}]" if labels else metric: allowed for metric, allowed in ranges.items()}

    def _row(self, query, users, **values):
        (row,) = self.history.rows(query.format(users=users.condition), **values)
        return row

    def _of_requests(self, users, span):
        due, answered, refused, reads, stale, waits_ms = self._row(COUNTS, users, **span)
        if not due:
            return {}
        (successes,) = self._row(SUCCESSES, users, **span)
        values = {
            "failed": due - answered,
            "refused_share": refused / due,
            "throughput_ops_s": successes / (span["end_ms"] - span["begin_ms"]) * 1_000,
        }
        if reads and self.history.rows("FROM writes LIMIT 1"):
            values["stale_reads_share"] = stale / reads
        if answered:
            for metric, percent in (("latency_p50_ms", 50), ("latency_p99_ms", 99), ("latency_max_ms", 100)):
                values[metric] = waits_ms[ceil(answered * percent / 100) - 1]
        return {metric: exactly(value) for metric, value in values.items()}

    def _availability(self, users, span, outages_ms):
        """With both kinds of loops, it is the lower of the two shares."""
        shares = self._time_served(users, span)
        if users.op and shares and outages_ms.high:  # after an outage, it is at most the share of all functions
            (of_all,) = self._time_served(users._replace(op=None), span)
            shares.append(of_all if outages_ms.low else Range(of_all.low, 1))
        of_open_loops = COUNTS.format(users=f"{users.condition} AND NOT list_contains($closed, workload)")
        ((due, answered, *_),) = self.history.rows(of_open_loops, closed=self.closed_loops, **span)
        if due:
            shares.append(exactly(answered / due))
        return Range(min(share.low for share in shares), min(share.high for share in shares))

    def _time_served(self, users, span):
        """A list with one range, or with none if no closed loop is among some users."""
        fault_ms = min((begin_ms for begin_ms, _ in self.history.faults_ms), default=self.history.end_ms)
        query = TIME_SERVED.format(users=users.condition)
        by_node = self.history.rows(query, closed=self.closed_loops, fault_ms=fault_ms, **span)
        if not by_node:
            return []
        lows, highs = zip(*by_node, strict=True)
        if users.op:  # the nodes' clients spend different times on one function
            return [Range(min(lows), max(highs))]
        return [Range(fmean(lows), fmean(highs))]  # each node has as many clients

    def _outages(self, users, begin_ms, end_ms):
        def lengths_ms(spans):
            return [max(0, min(until_ms, end_ms) - max(from_ms, begin_ms)) for from_ms, until_ms in spans]

        possible, certain = {}, {}
        for workload, region, op, from_ms, until_ms, *waiting, dues_ms in self.history.rows("FROM silences"):
            part = Users(region, op, workload)
            if not any(part.overlaps(group) and users.overlaps(group) for group in self.groups):
                continue
            if part in self.groups:
                possible.setdefault(part, []).append((from_ms, until_ms))
            if outage := self._certain_outage(part, waiting, dues_ms or []):
                certain.setdefault(part, []).append(outage)
        ranges = {}
        for metric, total in (("no_answers_ms", sum), ("longest_outage_ms", max)):
            least, most = ([total(lengths_ms(spans)) for spans in kind.values()] for kind in (certain, possible))
            ranges[metric] = Range(max(least, default=0), max(most, default=0))
        return ranges

    def _certain_outage(self, part, waiting, dues_ms):
        from_ms, until_ms = max(waiting[0], self.history.begin_ms), min(waiting[1], self.history.end_ms)
        is_closed = part.workload in self.closed_loops
        if until_ms - from_ms < LONG_MS:
            return None
        if part == Users(workload=part.workload) and (is_closed or len(dues_ms) >= 5):
            return from_ms, until_ms
        return (dues_ms[5], dues_ms[-6]) if len(dues_ms) >= 20 and not is_closed else None

    def _losses(self, users):
        writes, lost, may_be_lost, lagging, may_lag = self._row(LOSSES, users)
        if not writes or self.history.rows(FINAL_READS_LEFT) != [(0,)]:
            return {}
        if self.has_leader:
            return {"writes_lost": Range(lost, lost + may_lag), "writes_lagging": Range(0, may_lag)}
        return {"writes_lost": Range(lost, may_be_lost), "writes_lagging": Range(lagging, may_lag)}
