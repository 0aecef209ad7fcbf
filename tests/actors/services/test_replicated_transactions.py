"""The transactional store on several servers: what it has acknowledged outlives its leader, and the others go on."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.stores.transactions import complaints, run_store

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Retry
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.workloads.transactions import ListAppend, Predicate

pytestmark = pytest.mark.costly

SHARED = {"clients": 8, "roll_back": 0.1, "timeout_ns": 200 * MS, "retry_pause_ns": 10 * MS}
LOADS = (ListAppend(keys=3, longest=5, **SHARED), Predicate(keys=4, longest=5, **SHARED))


def hurt(at_ms, server, how, for_ms):
    """Two lines of a script: a server crashes, or is cut off from the others but not from its clients, for a while."""
    cures = []

    def begin(control):
        others = tuple(one for one in range(3) if one != server)
        apart = (
            LinkRule(sources=(server,), targets=others, drop=True),
            LinkRule(sources=others, targets=(server,), drop=True),
        )
        cures.append(control.crash((server,)) if how == "crash" else control.lay(apart))

    return [(at_ms * MS, begin), ((at_ms + for_ms) * MS, lambda _: cures.pop()())]


EVERYONE = (0, 1, 2, 3)
UNTIDY = LinkRule(
    sources=EVERYONE, targets=EVERYONE, duplicate=0.1, reorder=0.1, reorder_ns=5 * MS, loss=0.01
)  # messages come twice, overtake others, or get lost

harms = st.lists(
    st.tuples(
        st.integers(300, 2500), st.integers(0, 2), st.sampled_from(["crash", "cut"]), st.sampled_from([1, 30, 400])
    ),
    max_size=3,
    unique_by=lambda harm: harm[1],
)


@pytest.mark.parametrize("load", LOADS, ids=lambda load: load.model)
@pytest.mark.parametrize("level", ["serializable", "two-phase-locking"])
@settings(max_examples=5)
@given(seed=st.integers(0, 1 << 30), harms=harms, asks=st.sampled_from([1, 4]), untidy=st.booleans())
@pytest.mark.sampled(every=4)
def test_committed_transactions_have_an_order_whichever_servers_are_lost(level, load, seed, harms, asks, untidy):
    lines = [line for harm in harms for line in hurt(*harm)]
    lines += [(0, lambda control: control.lay((UNTIDY,)))] if untidy else []
    load = load.__class__(
        **{**SHARED, "keys": load.keys, "longest": 5, "retry": Retry(attempts=asks, after_ns=30 * MS)}
    )
    run = run_store(load, level, servers=3, seed=seed, lines=lines, duration_ns=3 * SECOND)
    assert complaints(run) == []
    commits = sum(one.outcome == "ok" for one in run.recording.history)
    assert commits > (0 if untidy else 50)  # a lost message keeps a transaction's locks until it is idle


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(3))
def test_an_abort_that_the_next_begin_overtakes_still_releases_its_locks(seed):
    reasons = []

    class Watched(Transactions):
        def end(self, transaction, result, reason=None):
            reasons.append(reason)
            super().end(transaction, result, reason)

    reordered = LinkRule(sources=EVERYONE, targets=EVERYONE, reorder=0.5, reorder_ns=5 * MS)
    load = ListAppend(keys=3, longest=5, **{**SHARED, "timeout_ns": 30 * MS})
    lines = [(0, lambda control: control.lay((reordered,)))]
    run_store(load, "two-phase-locking", kind=Watched, seed=seed, lines=lines, duration_ns=3 * SECOND)
    assert "aborted" in reasons
    assert "idle" not in reasons


def test_the_others_go_on_when_the_leader_is_gone_for_good():
    first = run_store(LOADS[0], servers=3)
    leader = next(one for one in of_kinds(first.recording.events, RoleChanged) if one.event.role == "leader").node
    run = run_store(
        LOADS[0], servers=3, duration_ns=3 * SECOND, lines=[(SECOND, lambda control: control.crash((leader,)))]
    )
    ends = [one.return_ns for one in run.recording.history if one.outcome == "ok"]
    assert sum(end_ns < SECOND for end_ns in ends) > 50
    assert sum(end_ns > 2 * SECOND for end_ns in ends) > 50
    assert complaints(run) == []
