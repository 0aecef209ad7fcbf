"""Outages of a run whose operations are too many for memory: the sums of `outages.py`, done by DuckDB."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from operator import itemgetter
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics.columns import NEVER
from splitbrain.experiments.metrics.outages import LONG_NS, MANY, Outage, Span, without
from splitbrain.experiments.recording import Unsent
from splitbrain.experiments.recording.long_history import LongHistory

GAPS = f"""
    ends AS (
        SELECT {{node}} AS node, coalesce(ended_ns, {NEVER}) AS ended_ns, answered, intended_ns FROM history
        UNION ALL SELECT DISTINCT {{node}}, -1, true, {NEVER} FROM history),
    answers AS (
        SELECT DISTINCT node, ended_ns, waits_ns, next_ns FROM (
            SELECT *, min(ended_ns) FILTER (answered) OVER later AS next_ns, min(intended_ns) OVER later AS waits_ns
            FROM ends
            WINDOW later AS (PARTITION BY node ORDER BY ended_ns RANGE BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING))
        WHERE answered),
    gaps AS (
        SELECT node, greatest(ended_ns, waits_ns) AS begin_ns, least(coalesce(next_ns, {{stop}}), {{stop}}) AS end_ns
        FROM answers WHERE waits_ns IS NOT NULL)
"""
"""`ServedColumns._gaps` in SQL. A dummy answer at -1 precedes the first one."""

LULLS = f"""
    SELECT node, ended_ns, waits_ns FROM (
        SELECT node, ended_ns, bool_or(answered) AS answered,
               coalesce(lead(bool_or(answered)) OVER (PARTITION BY node ORDER BY ended_ns), true) AS next_answered,
               least({{stop}}, coalesce(min(min(intended_ns)) OVER (
                   PARTITION BY node ORDER BY ended_ns ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING), {{stop}})
               ) AS waits_ns
        FROM (SELECT {{node}} AS node, coalesce(ended_ns, {NEVER}) AS ended_ns, answered, intended_ns FROM history)
        GROUP BY node, ended_ns)
    WHERE next_answered AND NOT answered AND waits_ns - ended_ns >= {{long}}
    ORDER BY ended_ns DESC"""
"""`ServedColumns._lulls` in SQL."""


class ServedTable:
    """`Served` for a long history, which DuckDB reads from its file."""

    def __init__(self, history: LongHistory) -> None:
        self._history = history

    def oks(self, span: Span) -> int:
        """See `Served.oks`."""
        query = "SELECT count(*) FROM history WHERE outcome = 'ok' AND ended_ns >= ? AND ended_ns < ?"
        ((count,),) = self._history.ask(query, *span)
        return int(count)

    def last_begun_ns(self, span: Span) -> int | None:
        """See `Served.last_begun_ns`."""
        ((last_ns,),) = self._history.ask("SELECT max(intended_ns) FROM history WHERE intended_ns < ?", span.end_ns)
        return None if last_ns is None else int(last_ns)

    def longest_ns(self, span: Span) -> int | None:
        """See `Served.longest_ns`."""
        inside = f"least(end_ns, {span.end_ns}) - greatest(begin_ns, {span.begin_ns})"
        short = f"SELECT max({inside}) FROM gaps WHERE end_ns - begin_ns < {LONG_NS}"
        ((longest_ns,),) = self._gaps("0", span, short)
        long_ns = [span.cut(one.begin_ns, one.end_ns) for one in self._long("0", span)]
        return max(0, longest_ns or 0, *long_ns) if len(self._history) else None

    def outages(self, span: Span) -> list[Outage]:
        """See `Served.outages`."""
        return [one for one in self._long("node", span) if one.end_ns - one.begin_ns >= LONG_NS]

    def _long(self, node: str, span: Span) -> list[Outage]:
        """The long gaps with the lulls cut out, sorted by start. A run has only a few."""
        lulls, gaps = self._lulls(node, span), defaultdict[NodeId, list[tuple[int, int]]](list)
        query = f"SELECT node, begin_ns, end_ns FROM gaps WHERE end_ns - begin_ns >= {LONG_NS} ORDER BY begin_ns DESC"
        for whose, *gap in self._gaps(node, span, query):
            gaps[whose].append((gap[0], gap[1]))
        left = [
            Outage(whose, *gap)
            for whose, those in gaps.items()
            for gap in without(those, [(one.begin_ns, one.end_ns) for one in lulls if one.node == whose])
        ]
        return sorted(left, key=itemgetter(1, 0))

    def _lulls(self, node: str, span: Span) -> list[Outage]:
        return [Outage(*row) for row in self._history.ask(LULLS.format(node=node, stop=span.end_ns, long=LONG_NS))]

    def _gaps(self, node: str, span: Span, query: str) -> Iterator[tuple[Any, ...]]:
        return self._history.ask(f", {GAPS.format(node=node, stop=span.end_ns)} {query}")

    def unasked(self, span: Span) -> list[Span]:
        """See `Served.unasked`."""
        query = f"""
            SELECT until_ns, intended_ns FROM (
                SELECT intended_ns, greatest({span.begin_ns}, max(ended_ns) OVER (
                    ORDER BY intended_ns ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)) AS until_ns
                FROM (SELECT intended_ns, coalesce(ended_ns, {NEVER}) AS ended_ns FROM history UNION ALL
                      SELECT {span.end_ns}, {span.end_ns}))
            WHERE intended_ns <= {span.end_ns} AND intended_ns - until_ns >= {LONG_NS} ORDER BY until_ns"""
        return [Span(*row) for row in self._history.ask(query)]

    def failing(self, span: Span) -> list[Outage]:
        """See `Served.failing`."""
        recent = f"OVER (PARTITION BY node ORDER BY intended_ns RANGE BETWEEN {LONG_NS} PRECEDING AND CURRENT ROW)"
        query = f"""
            SELECT node, min(at_ns) AS begin_ns, max(at_ns) FROM (
                SELECT node, at_ns, sum(begins) OVER (PARTITION BY node ORDER BY at_ns) AS number FROM (
                    SELECT node, at_ns, CASE WHEN at_ns - lag(at_ns) OVER (PARTITION BY node ORDER BY at_ns)
                                                  <= {LONG_NS} THEN 0 ELSE 1 END AS begins
                    FROM (SELECT DISTINCT node, intended_ns AS at_ns FROM (
                              SELECT node, intended_ns, answered,
                                     count(*) FILTER (answered) {recent} AS good, count(*) {recent} AS every
                              FROM history WHERE intended_ns < {span.end_ns})
                          WHERE NOT answered AND 2 * good <= every AND every >= {MANY})))
            GROUP BY node, number ORDER BY begin_ns, node"""
        return [Outage(*row) for row in self._history.ask(query)]

    def uptime(self, unsent: Sequence[Unsent], span: Span) -> float | None:
        """See `Served.uptime`."""
        lulls = self._lulls("node", span)
        silent = [*self.outages(span), *lulls]
        moments: list[tuple[Any, ...]] = [(one.node, one.intended_ns, False, None) for one in unsent]
        moments += [(one.node, one.end_ns, None, False) for one in silent]  # before the next one begins
        moments += [(one.node, one.begin_ns, None, True) for one in silent]
        placed = [(NEVER + number, *moment) for number, moment in enumerate(moments)]
        columns = [list(column) for column in zip(*placed, strict=True)] or [[], [], [], [], []]
        query = f"""
            SELECT sum(lasts_ns) FILTER (answered AND NOT silent), sum(lasts_ns) FROM (
                SELECT last_value(answered IGNORE NULLS) OVER past AS answered,
                       coalesce(last_value(silent IGNORE NULLS) OVER past, false) AS silent,
                       greatest(0, least(coalesce(lead(at_ns) OVER past, {span.end_ns}), {span.end_ns})
                                   - greatest(at_ns, {span.begin_ns})) AS lasts_ns
                FROM (SELECT place, node, intended_ns AS at_ns, answered, NULL::BOOLEAN AS silent FROM history UNION ALL
                      SELECT unnest(?::BIGINT[]), unnest(?::INTEGER[]), unnest(?::BIGINT[]), unnest(?::BOOLEAN[]),
                             unnest(?::BOOLEAN[]))
                WINDOW past AS (PARTITION BY node ORDER BY at_ns, place))"""
        ((served_ns, whole_ns),) = self._history.ask(query, *columns)
        asked_ns = int(whole_ns or 0) - sum(span.cut(one.begin_ns, one.end_ns) for one in lulls)
        return int(served_ns or 0) / asked_ns if asked_ns else None
