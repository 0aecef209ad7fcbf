"""Liveness and invariants: one judges the recovery phase, the other what nodes broke on the way."""

from typing import Any

import msgspec
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.invariants import invariants
from splitbrain.experiments.measure.checkers.internal.liveness import liveness, recovery_phase_of, stable_leader
from splitbrain.experiments.measure.recording import FaultRecord, Observed

FIVE = Topology(("r",) * 6, 5)
END_NS = 10 * SECOND
BOUNDS: Any = {"duration_ns": END_NS, "topology": FIVE, "within_ns": SECOND}


def fault(start_s: float, end_s: float, *nodes: int, kind: str = "crash") -> FaultRecord:
    start_ns, end_ns = round(start_s * SECOND), round(end_s * SECOND)
    return FaultRecord(
        number=0, fault=kind, planned_ns=start_ns, injected_ns=start_ns, healed_ns=end_ns, nodes=nodes, detail=""
    )


def read(at_s: float, end_s: float | None = None, outcome: Any = "ok") -> Operation:
    at_ns, end_ns = round(at_s * SECOND), None if end_s is None else round(end_s * SECOND)
    return Operation(
        process=0, node=5, workload="w", function="read", key="k", value=None, intended_ns=at_ns, invoke_ns=at_ns,
        return_ns=None if outcome == "info" else end_ns, outcome=outcome, ended_ns=end_ns,
    )  # fmt: skip


def answers(*times_s: float) -> list[Operation]:
    return [read(time_s - 0.01, time_s) for time_s in times_s]


def test_an_answer_a_second_is_live_enough() -> None:
    verdict = liveness(answers(*range(1, 10)), [fault(1, 2, 0)], **{**BOUNDS, "within_ns": SECOND + 1})
    assert verdict.valid is True


def test_no_answer_within_the_bound_is_a_violation_that_names_the_healthy() -> None:
    history = [*answers(2.5, 3, 3.5), *(read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0))]
    verdict = liveness(history, [fault(1, 2, 0), fault(2, 10, 4)], **BOUNDS)
    assert verdict.valid is False
    assert "n1,n2,n3,n4" in verdict.reason


def test_nobody_who_asks_is_no_violation_of_liveness() -> None:
    assert liveness(answers(3), [fault(1, 2, 0)], **BOUNDS).valid is True
    assert liveness([], [fault(1, 2, 0)], **BOUNDS).valid == "unknown"


def test_of_many_groups_each_key_needs_its_own_answers() -> None:
    """Other groups answer all the time, while nobody does for this key."""
    stuck = [msgspec.structs.replace(read(at_s, at_s + 0.5, "info"), key="other") for at_s in (4.0, 4.5, 5.0)]
    history = sorted([*answers(*(step / 2 for step in range(1, 20))), *stuck], key=lambda one: one.invoke_ns)
    assert "'other'" in liveness(history, [], **BOUNDS).reason
    assert liveness(history, [], **BOUNDS, in_groups=True).valid is False
    assert liveness(history, [fault(1, 10, 0)], **BOUNDS, in_groups=True).valid == "unknown"


def test_a_majority_that_ails_to_the_end_promises_nothing() -> None:
    assert liveness([read(5)], [fault(1, 10, 0, 1, 2)], **BOUNDS).valid == "unknown"
    assert liveness([read(5)], [fault(1, 10, 0), fault(2, 10, 1), fault(2, 10, 2)], **BOUNDS).valid == "unknown"


def test_servers_whose_logs_have_rotten_are_no_part_of_the_core_until_they_are_brought_up_to_date() -> None:
    rotten = [Observed(SECOND, node, LogRotten(3, 9)) for node in (0, 1, 2)]
    old, new = ([Observed(2 * SECOND, node, LogChanged(8, ((term, 1, 1),))) for node in (0, 1)] for term in (1, 2))
    back = [Observed(2 * SECOND, node, Committed(2, 9)) for node in (0, 1)]
    assert liveness([read(5)], [fault(1, 2, 0)], **BOUNDS, events=rotten).valid == "unknown"
    assert liveness([read(5)], [fault(1, 2, 0)], **BOUNDS, events=[*rotten, *old, *back]).valid == "unknown"
    assert liveness([read(5)], [fault(1, 2, 0)], **BOUNDS, events=[*rotten, *new, *back]).valid is False
    assert liveness([read(5)], [fault(1, 1.5, 0)], **BOUNDS, events=[*rotten, *new, *back]).valid == "unknown"


def test_a_calm_shorter_than_the_bound_says_nothing() -> None:
    assert liveness([read(9.6)], [fault(1, 9.5, 0)], **BOUNDS).valid == "unknown"


@given(st.lists(st.tuples(st.floats(0, 9), st.floats(0.01, 5), st.integers(0, 4)), max_size=6))
def test_the_calm_begins_with_the_last_change_of_the_faults(drawn: list[tuple[float, float, int]]) -> None:
    faults = [fault(start, min(start + length, 10), node) for start, length, node in drawn]
    calm = recovery_phase_of(faults, duration_ns=END_NS, topology=FIVE)
    lasting = {one.nodes[0] for one in faults if one.healed_ns is not None and one.healed_ns >= END_NS}
    if len(lasting) > 2:
        assert isinstance(calm, str)
        return
    assert not isinstance(calm, str)
    moments = [one.injected_ns for one in faults]
    moments += [one.healed_ns for one in faults if one.healed_ns is not None and one.healed_ns < END_NS]
    assert (calm.start_ns, calm.ailing) == (max(moments, default=0), lasting)


def test_what_an_operator_asked_for_is_over_at_once() -> None:
    calm = recovery_phase_of([fault(3, 10, 0, 1, 2, 3, 4, kind="members")], duration_ns=END_NS, topology=FIVE)
    assert not isinstance(calm, str)
    assert (calm.start_ns, calm.ailing) == (3 * SECOND, frozenset())


def role(at_s: float, node: int, role_: Any, term: int) -> Observed:
    return Observed(round(at_s * SECOND), node, RoleChanged(role_, term))


LEADS = [role(1, 0, "leader", 1)]


def test_a_leader_that_stays_is_stable() -> None:
    assert stable_leader(LEADS, [fault(1, 2, 3)], **BOUNDS).valid is True


def test_a_healthy_leader_that_is_replaced_in_the_calm_is_a_violation() -> None:
    events = [*LEADS, role(5, 0, "follower", 2), role(5.1, 1, "leader", 2)]
    verdict = stable_leader(events, [fault(1, 2, 3)], **BOUNDS)
    assert verdict.valid is False
    assert "n1 led in term 1" in verdict.reason
    assert "n2 in term 2" in verdict.reason


def test_a_leader_outside_the_core_may_be_replaced_and_so_may_one_soon_after_the_faults() -> None:
    events = [*LEADS, role(5, 0, "follower", 2), role(5.1, 1, "leader", 2)]
    assert stable_leader(events, [fault(1, 10, 0)], **BOUNDS).valid is True
    assert stable_leader(events, [fault(1, 4.5, 3)], **BOUNDS).valid is True


def test_what_a_node_broke_is_told_with_the_node_and_the_time() -> None:
    verdict = invariants([Observed(SECOND, 2, InvariantBroken("a term only grows"))], FIVE)
    assert verdict.valid is False
    assert verdict.reason == "assertion failed on n3: a term only grows (at 1000.0 ms)"


def test_where_nobody_looked_nothing_is_known() -> None:
    assert invariants([], FIVE).valid is True
    assert invariants([], FIVE, looked=False).valid == "unknown"


def members(at_s: float, index: int, *voters: int, outgoing: tuple[int, ...] = ()) -> Observed:
    configuration = Configuration(voters, outgoing=outgoing)
    return Observed(round(at_s * SECOND), 0, MembersChanged(1, index, Configuration((0, 1, 2)), configuration))


def test_an_operator_that_keeps_only_who_does_not_answer_gets_what_was_asked_for() -> None:
    """From any code: what remains of the voters can't decide."""
    bounds = {**BOUNDS, "deciders": (0, 1, 2)}
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(1, 10, 2)]
    kept = liveness(history, ails, events=[members(2, 7, 2, outgoing=(0, 1, 2))], **bounds)
    unable = "n3 is faulty until the end of the run, and the others are not a majority of the voters n3 and of n1,n2,n3"
    assert (kept.valid, kept.reason) == ("unknown", unable)
    assert liveness(history, ails, events=[members(2, 7, 0, 1, outgoing=(0, 1, 2))], **bounds).valid is False


def test_a_server_that_gets_a_vote_while_it_does_not_answer_excuses_nobody() -> None:
    """Two ail, one of which only came: who gave it a vote lost the quorum by that."""
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(1, 10, 2, 3)]
    events = [members(2, 7, 0, 1, 2, 3)]
    assert liveness(history, ails, events=events, **BOUNDS, deciders=(0, 1, 2)).valid is False


def test_a_server_that_fell_silent_a_moment_ago_may_be_given_a_vote() -> None:
    """No leader can have noticed."""
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(1, 10, 2, 3)]
    events = [members(1.01, 7, 0, 1, 2, 3)]
    assert liveness(history, ails, events=events, **BOUNDS, deciders=(0, 1, 2)).valid == "unknown"


def test_a_change_of_members_that_was_cut_off_is_not_taken_for_the_one_that_was_committed() -> None:
    """It stood behind it, in an earlier term, in the log of somebody who led alone."""
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(3, 10, 1)]
    three, pair = Configuration((0, 1, 2)), Configuration((1, 2))
    told = [MembersChanged(2, 8, three, pair), LogChanged(8, ((2, 1, 1),) * 4), Committed(2, 12)]
    events = [members(1, 9, 0, 2), *(Observed(2 * SECOND, 2, event) for event in told)]
    bounds = {**BOUNDS, "topology": Topology(("us",) * 3, 3), "deciders": (0, 1, 2)}
    assert liveness(history, ails, events=events, **bounds).valid == "unknown"
    assert liveness(history, ails, events=events[:1], **bounds).valid is False


def test_members_that_need_who_ails_count_until_a_leader_cuts_them_off() -> None:
    """The second server can't lead without the one that ails, and refuses the third, whose log is shorter."""
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(3, 10, 0)]
    joint = MembersChanged(1, 9, Configuration((0, 1, 2)), Configuration((0,), outgoing=(0, 1, 2)))
    told = [Observed(2 * SECOND, 1, event) for event in (LogChanged(0, ((1, 1, 1),) * 9), joint)]
    bounds = {**BOUNDS, "topology": Topology(("us",) * 3, 3)}
    for cut_at_s, valid in ((8, "unknown"), (2.5, False)):
        cut = Observed(round(cut_at_s * SECOND), 1, LogChanged(8, ((2, -1, 0),)))
        assert liveness(history, ails, events=[*told, cut], **bounds).valid == valid


def test_a_learner_with_the_best_log_keeps_all_others_from_leading() -> None:
    """The third server was to be replaced by the fourth, as only the second knows; the leader's last word reached none
    but the fourth."""
    history, ails = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)], [fault(3, 10, 0)]
    old, joint = Configuration((0, 1, 2), learners=(3,)), Configuration((0, 1, 3), outgoing=(0, 1, 2))
    change: list[Any] = [LogChanged(0, ((1, -2, 0),)), MembersChanged(1, 1, old, joint)]
    events = [*(Observed(SECOND, 1, event) for event in change), Observed(2 * SECOND, 3, LogChanged(0, ((2, -1, 0),)))]
    bounds = {**BOUNDS, "topology": Topology(("us",) * 4, 4), "deciders": (0, 1, 2)}
    found = liveness(history, ails, events=events, **bounds)
    assert found.valid == "unknown"
    assert found.reason == "no leader can be elected: n4 is a learner by its log, and refuses all votes"
    assert liveness(history, ails, events=events[:2], **bounds).valid is False
    third = Observed(2 * SECOND, 2, LogChanged(0, ((2, -1, 0),)))
    assert liveness(history, ails, events=[*events, third], **bounds).valid is False


def test_a_leader_that_loses_many_messages_may_be_slow_while_nobody_replaces_it() -> None:
    """But not one that was cut off, and not where another one leads."""
    history = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)]
    led = Observed(2 * SECOND, 1, RoleChanged("leader", 3))
    for kind, leads, valid in (("loss", [led], "unknown"), ("loss", [], False), ("partition", [led], False)):
        assert liveness(history, [fault(3, 10, 1, kind=kind)], events=leads, **BOUNDS).valid == valid
    later = Observed(3 * SECOND, 2, RoleChanged("leader", 4))
    assert liveness(history, [fault(3, 10, 1, kind="loss")], events=[led, later], **BOUNDS).valid is False


def test_a_time_in_which_nobody_asks_is_no_wait() -> None:
    """What was open when the faults ended timed out, and the next one was answered at once, long after."""
    history = [read(1.9, 2.5, "info"), read(9, 9.1)]
    assert liveness(history, [fault(1, 2, 0)], **BOUNDS).valid is True
    asking = [read(1.9, 2.5, "info"), read(2.7, 3.2, "info"), read(9, 9.1)]
    assert liveness(asking, [fault(1, 2, 0)], **BOUNDS).valid is False


def test_a_server_that_answers_now_and_then_may_be_given_a_vote() -> None:
    """Nobody can tell it from a slow one. One that is down can be told."""
    history = [read(at_s, at_s + 0.5, "info") for at_s in (4.0, 5.0, 6.0)]
    asked = {"events": [members(2, 7, 0, 2)], "deciders": (0, 1, 3), **BOUNDS}
    assert liveness(history, [fault(1, 10, 2, kind="loss")], **asked).valid == "unknown"
    assert liveness(history, [fault(1, 10, 2, kind="crash")], **asked).valid is False
