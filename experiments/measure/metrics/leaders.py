"""Metrics of leaders and elections."""

from collections import Counter
from collections.abc import Callable

from splitbrain.actors.election import RoleChanged
from splitbrain.experiments.measure.metrics.leaderless import leaderless_ns
from splitbrain.experiments.measure.metrics.sample import MS, Metric, Sample, in_ms
from splitbrain.experiments.measure.percentiles import percentile
from splitbrain.experiments.measure.recording.leadership import changes, overlap_ns

ROLES = (RoleChanged,)
REELECTION = "time from a fault that deposes the leader to the next election in a later term"
AFTER_CUTS = {
    "step_down": "time from a partition that deposes the leader until that node stops leading",
    "rejoin": "time from the heal of such a partition until the old leader adopts the term that began during the cut",
}
CAUSES = (
    "Each change of leader counts once, from the last fault that stopped, paused or isolated the leader, or else from "
    "the last fault that hit it. A fault is ignored if it only sets wall clocks, or if the leader outlasted it by a "
    "second. A rolling restart counts from when it stops the leader, and a planned handover from the start of the "
    "drain."
)


def _reelection_ms(per_mille: int) -> Callable[[Sample], float | None]:
    return lambda sample: in_ms(percentile(sample.reelections_ns, per_mille))


def _after_cuts_ms(index: int, per_mille: int) -> Callable[[Sample], float | None]:
    return lambda sample: in_ms(percentile(sample.after_cuts_ns[index], per_mille))


def _leaders_per_term_max(sample: Sample) -> float | None:
    led = {(belief.group, belief.term, belief.node) for belief in sample.beliefs}
    terms = Counter((group, term) for group, term, _ in led)
    return max(terms.values(), default=None)


def _candidacies(sample: Sample) -> float:
    roles = (change.now for change in changes(sample.recording.events))
    return sum(now is not None and now.role == "candidate" for now in roles)


def _first_leader_ms(sample: Sample) -> float | None:
    return in_ms(min((belief.start_ns for belief in sample.beliefs), default=None))


LEADERS = (
    Metric(
        "elections",
        "count",
        "times that a server became leader, in any group or service, the first election and the warm-up included",
        lambda sample: len(sample.beliefs),
        "lower",
        0.1,
        events=ROLES,
    ),
    Metric(
        "leaderless_ms",
        "ms",
        "measured time without a running, unpaused leader that has a quorum; with several services, the longest. A "
        "quorum is enough voters for a commit that are running, unpaused, connected to the leader and in no later "
        "term. Without voters, it is half of the servers, connected to the leader",
        lambda sample: in_ms(leaderless_ns(sample.recording)),
        "lower",
        0.1,
        events=ROLES,
    ),
    Metric("candidacies", "count", "times that a node stood for election", _candidacies, "lower", 0.1, events=ROLES),
    Metric(
        "leader_overlap_ms",
        "ms",
        "time in which two or more nodes believed that they led",
        lambda sample: overlap_ns(sample.beliefs) / MS,
        "lower",
        0.1,
        events=ROLES,
    ),
    Metric(
        "leaders_per_term_max",
        "count",
        "most nodes that became leader in one term",
        _leaders_per_term_max,
        "lower",
        1.0,
        "absolute",
        events=ROLES,
    ),
    Metric(
        "first_leader_ms",
        "ms",
        "time from the start until the first leader of any group is elected",
        _first_leader_ms,
        "lower",
        0.1,
        events=ROLES,
    ),
    Metric(
        "reelection_p50_ms", "ms", f"median {REELECTION}", _reelection_ms(500), "lower", 0.1, events=ROLES, more=CAUSES
    ),
    Metric(
        "reelection_max_ms",
        "ms",
        f"longest {REELECTION}",
        _reelection_ms(1000),
        "lower",
        0.2,
        events=ROLES,
        more=CAUSES,
    ),
    *(
        Metric(f"{name}_{rank}_ms", "ms", f"{word} {text}", _after_cuts_ms(index, at), "lower", least, events=ROLES)
        for index, (name, text) in enumerate(AFTER_CUTS.items())
        for rank, word, at, least in (("p50", "median", 500, 0.1), ("max", "longest", 1000, 0.2))
    ),
)
