"""With fixed times, the counts agree with an enumeration that runs each order on the simulator and merges nothing."""

from collections import Counter
from typing import NamedTuple

import pytest
from support.explored import Beats, Counts, file_of
from support.paxos import Paxos

from splitbrain.actors.client import Client
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.tools.search.explore.fixed_space import FixedTimeSpace
from splitbrain.experiments.tools.search.explore.search import Limits, Search
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.orders import run as order_run
from splitbrain.experiments.tools.search.orders.run import OrderRun

pytestmark = pytest.mark.costly


class Reached(NamedTuple):
    nodes: tuple
    pending: tuple
    now_ns: int
    left: tuple


def text_of(node):
    """A node's state, read without the search's fingerprints."""
    actor = node.actor
    names = Client.volatile if isinstance(actor, Client) else vars(actor).keys() - {"node", "settings"}
    values = {name: getattr(actor, name) for name in sorted(names)}
    values = {name: sorted(value) if isinstance(value, set) else value for name, value in values.items()}
    return repr((values, sorted(node.disk.load().facts.items()), node.incarnation, node.deadlines()))


def envelope_of(run, sent):
    """A message in flight, with the timers that must fire before it."""
    receiver = run.loop.nodes[sent.delivery.node]
    overdue = [name for name, due_ns in receiver.deadlines().items() if due_ns <= sent.sent_ns]
    return repr((receiver.id, sent.delivery.sender, sent.message, overdue))


def next_moves(run, target, left):
    """(the bound that it spends, steps) of each move that the simulator can take without firing a timer first."""
    moves, alike = [], set()
    for sent in run.order.sent:
        if (kind := (envelope_of(run, sent), sent.is_pending)) not in alike:
            alike.add(kind)
            moves.append((None if sent.is_pending else "duplicates", [sent.delivery]))
    for server in target.subject.topology.servers:
        moves.append(("crashes", [OrderStep("crash", server), OrderStep("start", server)]))
        for client, call in target.calls[-left["requests"]] if left["requests"] else ():
            request = OrderStep("request", server, client, call.function, key=call.key, value=call.value)
            moves.append(("requests", [request]))
    for node in run.loop.nodes.values():
        moves += [("timers", [OrderStep("timer", node.id, name=name)]) for name in node.deadlines()]
    return [move for move in moves if left.get(move[0], 1) and run.order.timer_before(move[1][0]) is None]


def outcome_of(target, steps, left):
    with OrderRun(target.subject, 1) as run:
        run.start()
        run.follow(steps)
        nodes = tuple(text_of(node) for _, node in sorted(run.loop.nodes.items()))
        pending = tuple(sorted(envelope_of(run, sent) for sent in run.order.pending()))
        outcome = Reached(nodes, pending, run.loop.now_ns, tuple(left.values())), next_moves(run, target, left)
    assert (run.steps, run.violated) == (steps, set())
    return outcome


def enumerated(target, *, skips_idle=False):
    """(length, state) of every order; with `skips_idle`, of those in which each delivery has an effect."""
    left = {name: getattr(target.bounds, name) for name in ("requests", "crashes", "duplicates", "timers")}
    todo = [(0, [], left, None)]
    while todo:
        length, steps, left, before = todo.pop()
        state, moves = outcome_of(target, steps, left)
        if (
            skips_idle
            and before
            and before.nodes == state.nodes
            and not Counter(state.pending) - Counter(before.pending)
        ):
            continue
        yield length, state
        for bound, more in moves if length != target.bounds.depth else ():
            todo.append((length + 1, steps + more, left | ({bound: left[bound] - 1} if bound else {}), state))


def orders_by_length(search):
    """The number of paths through the merged states."""
    counts, level = Counter(), Counter([search.space.first()])
    while level:
        length, following = len(counts), Counter()
        counts[length] = level.total()
        for state, paths in level.items() if length != search.space.target.bounds.depth else ():
            for _, after in search.space.moves(state):
                following[after] += paths
        level = following
    return counts


def finished(tmp_path, kind, servers, bounds, **options):
    target = read_target(file_of(tmp_path, kind, servers=servers), bounds, sets={}, **options)
    search = Search(FixedTimeSpace(target, stalls=False), Limits())
    assert (search.run(), search.unconfirmed) == ("finished", 0)
    return target, search


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("kind", "servers", "bounds"),
    [
        (Paxos, 3, Bounds(requests=1, timers=0, depth=6)),
        (Paxos, 2, Bounds(requests=1, crashes=1, timers=0)),
        (Counts, 2, Bounds(requests=2, timers=0)),
        (Beats, 2, Bounds(requests=0, timers=3)),
        slow(Paxos, 2, Bounds(requests=2, timers=0)),
        slow(Paxos, 3, Bounds(requests=2, crashes=1, timers=0, depth=6)),
    ],
)
def test_it_counts_the_same_orders_and_states(tmp_path, monkeypatch, kind, servers, bounds):
    monkeypatch.setattr(order_run, "STEP_NS", 0)
    target, search = finished(tmp_path, kind, servers, bounds)
    reached = list(enumerated(target, skips_idle=True))
    assert orders_by_length(search) == Counter(length for length, _ in reached)
    assert len(search.parents) == len({state for _, state in reached}) < len(reached)


@pytest.mark.parametrize(
    ("kind", "servers", "bounds"),
    [
        (Paxos, 3, Bounds(requests=1, timers=0, depth=5)),
        (Beats, 2, Bounds(requests=0, crashes=1, timers=2)),
        slow(Beats, 2, Bounds(requests=1, crashes=1, timers=3, depth=6)),
    ],
)
def test_with_exact_time_it_has_every_order_of_the_simulator(tmp_path, kind, servers, bounds):
    target, search = finished(tmp_path, kind, servers, bounds, has_exact_time=True)
    reached = list(enumerated(target))
    assert orders_by_length(search) == Counter(length for length, _ in reached)
    assert len(search.parents) == len({state for _, state in reached})


@pytest.mark.parametrize(
    ("kind", "servers", "bounds"),
    [
        (Paxos, 2, Bounds(requests=1, duplicates=1, timers=0, depth=6)),
        slow(Paxos, 3, Bounds(requests=1, timers=0)),
        slow(Counts, 2, Bounds(requests=2, duplicates=1, timers=0)),
    ],
)
def test_duplicates_and_deliveries_without_effect_lead_nodes_to_no_other_state(
    tmp_path, monkeypatch, kind, servers, bounds
):
    monkeypatch.setattr(order_run, "STEP_NS", 0)
    target, search = finished(tmp_path, kind, servers, bounds)
    orders = (search.space.steps_of(search.path_to(state)) for state in search.parents)
    ours = {outcome_of(target, steps, {"requests": 0})[0].nodes for steps in orders}
    assert ours == {state.nodes for _, state in enumerated(target)}
