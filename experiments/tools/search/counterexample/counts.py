"""The plain counts of a whole run, which are the columns of `why`. They take no account of steps or periods."""

from collections.abc import Iterator, Mapping
from math import inf, sqrt
from typing import Literal, NamedTuple, TypeAlias

import numpy as np

from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.spans import length_ns
from splitbrain.experiments.results.harms.cells.design_cell import at_the_end
from splitbrain.experiments.results.harms.cells.words import FEW, whom
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.latencies import slow_from_ns
from splitbrain.experiments.results.periods.requests import Requests
from splitbrain.experiments.results.periods.run import CountedRun
from splitbrain.experiments.results.periods.usual import UsualWait
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, time_text
from splitbrain.experiments.views.periods.final_state import CAME_BACK, came_back

ABOUT = 0.05  # two values differ only by more than this share of the higher
LEAST_TIME_MS = 100  # and two times without answers only by more than this
WAITS_APART = 1.25  # the factor by which two waits differ

Limits: TypeAlias = Mapping[UserGroup, float]  # the wait in ns from which an answer is slow


class Column(NamedTuple):
    key: str  # in the JSON
    title: str
    noun: str  # for sentences
    unit: Literal["count", "answers", "time", "wait", "items"] = "count"
    is_loss: bool = False


FAILED = Column("failed", "failed", "failed requests")
REFUSED = Column("refused", "refused", "refused requests")
NO_ANSWERS = Column("no_answers_ms", "total outage", "total outage", "time")
SLOW = Column("slow", "slow", "slow responses")
SLOW_WAIT = Column("slow_wait_ms", "their latency", "latency of slow responses", "wait")
STALE = Column("stale", "stale reads", "stale reads")
ANSWERS = Column("answers", "responses", "responses", "answers")
UNDELIVERED = Column("failed_deliveries", "failed deliveries", "failed deliveries")
SLOW_DELIVERIES = Column("slow_deliveries", "slow deliveries", "slow deliveries")
DELIVERY_WAIT = Column("slow_delivery_wait_ms", "their delay", "delay of slow deliveries", "wait")
OF_REQUESTS = (
    FAILED,
    REFUSED,
    NO_ANSWERS,
    SLOW,
    SLOW_WAIT,
    STALE,
    ANSWERS,
    UNDELIVERED,
    SLOW_DELIVERIES,
    DELIVERY_WAIT,
)
COUNT_OF_WAIT = {SLOW_WAIT: SLOW, DELIVERY_WAIT: SLOW_DELIVERIES}


class Counts(NamedTuple):
    values: Mapping[Column, float]  # a column that is left out is 0
    unanswered_users: str = ""  # those who had at least half the time without answers, such as `in eu`; empty for all
    least_unanswered_ms: float = 0  # the least that any of them had

    def of(self, column: Column) -> float:
        return self.values.get(column, 0)


def slow_limits_ns(run: CountedRun, without_faults: CountedRun) -> Limits:
    """The waits from which answers are slow. Users who had none before the first step go by the run without faults."""
    limits_ns = {}
    for index, group in enumerate(without_faults.facts.users):
        answers = without_faults.requests.where(without_faults.requests.groups == index).answers
        if len(answers.due):
            p50_ns = answers.wait_ns(50)
            limits_ns[group] = slow_from_ns(p50_ns, UsualWait(p50_ns, answers.wait_ns(99), p50_ns, answers))
    if run.has_usual:
        limits_ns |= {group: slow_from_ns(usual.p50_ns, usual) for group, usual in run.usual.waits.items()}
    return limits_ns


def counts_of(run: Run, counted: CountedRun | None, limits_ns: Limits) -> Counts:
    """Without its `counted` requests, only what the end of a run found."""
    if counted is None:
        return Counts(dict(_of_the_end(run)))
    users, requests = counted.facts.users, counted.requests
    is_over_limit = requests.waits_ns >= np.array([limits_ns.get(group, inf) for group in users])[requests.groups]
    is_delivery = counted.is_of([group for group in users if group.function == DELIVERY], requests.groups)
    is_closed = counted.is_of(list(filter(counted.is_closed, users)), requests.groups)
    of_clients = requests.where(~is_delivery)
    unanswered_ms = _most_unanswered_ms(counted)
    values = {
        FAILED: int(of_clients.failed.sum()),
        REFUSED: int(of_clients.refused.sum()),
        NO_ANSWERS: max(unanswered_ms.values(), default=0),
        STALE: int(of_clients.stale.sum()),
        ANSWERS: int(requests.answered[is_closed].sum()),
        UNDELIVERED: int(requests.failed[is_delivery].sum()),
    }
    values[SLOW], values[SLOW_WAIT] = _count_and_wait_ms(requests.where(is_over_limit & ~is_delivery))
    values[SLOW_DELIVERIES], values[DELIVERY_WAIT] = _count_and_wait_ms(requests.where(is_over_limit & is_delivery))
    values |= _of_the_end(run)
    if not unanswered_ms:
        return Counts(values)
    return Counts(values, whom(unanswered_ms, _clients(counted)).as_receivers, min(unanswered_ms.values()))


def _count_and_wait_ms(requests: Requests) -> tuple[int, float]:
    """The number of answers among some requests, and their median wait."""
    answers = requests.answers
    return int(answers.answered.sum()), answers.wait_ns(50) / 1e6 if len(answers.due) else 0


def _clients(run: CountedRun) -> list[UserGroup]:
    return [group for group in run.users if group.function != DELIVERY]


def _most_unanswered_ms(run: CountedRun) -> dict[UserGroup, float]:
    """The time without answers of the group that had the most, and of all that had at least half of that."""
    lengths_ns = dict.fromkeys(_clients(run), 0)
    for index, span in run.outages:
        if (group := run.facts.users[index]) in lengths_ns:
            lengths_ns[group] += length_ns([span])
    longest_ns = max(lengths_ns.values(), default=0)
    return {group: time_ns / 1e6 for group, time_ns in lengths_ns.items() if 2 * time_ns >= longest_ns > 0}


def _of_the_end(run: Run) -> Iterator[tuple[Column, float]]:
    """The counts of the row `at the end`."""
    for topic_harms in at_the_end([run]).grave_topics:
        harm = topic_harms.harm
        if harm.kind != "check":
            fate = "overwritten" if harm.is_overwritten else "maybe lost" if harm.is_unknown else harm.kind
            yield _of_items(f"{harm.item}s {fate}")._replace(is_loss=harm.kind == "lost"), harm.count
    for lacking in run.impact.lacking:
        yield _of_items(f"{lacking.item}s that some servers lack"), lacking.count
    for metric, noun in CAME_BACK.items():
        yield _of_items(f"{noun}s that came back"), came_back(run, metric)


def _of_items(title: str) -> Column:
    return Column(title.replace(" ", "_"), title, title, "items")


def differ(column: Column, counts: Counts, other: Counts) -> bool:
    """Whether two runs differ in a column by more than a shift of their random draws explains."""
    low, high = sorted((counts.of(column), other.of(column)))
    if column.unit == "wait":
        has_enough = min(counts.of(COUNT_OF_WAIT[column]), other.of(COUNT_OF_WAIT[column])) >= FEW
        return has_enough and high >= WAITS_APART * low
    if column in COUNT_OF_WAIT.values() and high < FEW:  # a few answers are slow in any run
        return False
    chance = LEAST_TIME_MS if column.unit == "time" else 2 * sqrt(low)
    return high - low > max(ABOUT * high, chance)


def are_alike(counts: Counts, other: Counts) -> bool:
    return not any(differ(column, counts, other) for column in {**counts.values, **other.values})


def value_text(column: Column, value: float) -> str:
    if column.unit == "time":
        return time_text(value, ROUGH) if value else "0"
    if column.unit == "wait":
        return time_text(value) if value else "-"
    return f"{value:,.0f}"
