"""The outages that are recorded for hosts that stop answering."""

from types import SimpleNamespace

import pytest

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.journal import FaultHealed, FaultInjected, NodeStopped
from splitbrain.cluster.ray_fabric.coordination.losses import Losses
from splitbrain.cluster.ray_fabric.host_monitor import AWAY_AFTER_NS, SILENT_AFTER_NS
from splitbrain.cluster.topology import Topology


def host(name, ip, node):
    place, settled = SimpleNamespace(nodes=(node,)), SimpleNamespace(ip=ip)
    return SimpleNamespace(name=name, title=name, settled=settled, place=place, up=(node,), lost=False, actor=object())


def test_hosts_of_a_machine_that_answered_a_ping_apart_have_one_outage():
    control, heard_ns, events = SimpleNamespace(now_ns=0), {"a": SECOND, "b": SECOND + 250 * MS}, []

    def silent(for_ns=SILENT_AFTER_NS):
        return {name: at_ns for name, at_ns in heard_ns.items() if control.now_ns - at_ns > for_ns}

    slots = {"a": host("a", "10.0.0.2", 0), "b": host("b", "10.0.0.2", 1), "c": host("c", "10.0.0.3", 2)}
    fleet = SimpleNamespace(
        slots=slots, origin_ns=0, ended_unasked=list, lookout=SimpleNamespace(silent=silent, parted=set)
    )
    losses = Losses(SimpleNamespace(host_loss="stay_down"), fleet, control, lambda _, event, *__: events.append(event))
    for control.now_ns in range(0, AWAY_AFTER_NS + 2 * SECOND, 100 * MS):
        losses.look()
    heard_ns.clear()
    losses.look()

    assert [type(event) for event in events] == [FaultInjected, FaultHealed]
    assert events[0].nodes == (0, 1)


@pytest.mark.parametrize("copied_ns", [0, SECOND + 100 * MS])
@pytest.mark.parametrize("then", ["silence", "Ray reports it", "final report"])
def test_the_nodes_of_a_lost_machine_stop_once_where_their_journal_ends(copied_ns, then):
    slot, events = host("a", "10.0.0.2", 0), []
    slot.copied_ns = copied_ns

    def lose(slot):
        gone, slot.up = slot.up, ()
        return gone

    lookout = SimpleNamespace(silent=lambda *_: {"a": SECOND}, parted=set)
    fleet = SimpleNamespace(slots={"a": slot}, origin_ns=0, ended_unasked=list, lookout=lookout, lose=lose)
    setup, control = SimpleNamespace(host_loss="stay_down"), SimpleNamespace(now_ns=60 * SECOND)
    losses = Losses(setup, fleet, control, lambda *entry: events.append(entry))
    losses.look()
    if then == "Ray reports it":
        fleet.ended_unasked = lambda: [(slot, "its node has died")]
        losses.look()
    losses.stop_silent_nodes(reported=["a"] if then == "final report" else [])

    stops = [(node, at_ns) for node, event, at_ns in events if isinstance(event, NodeStopped)]
    assert stops == ([] if then == "final report" else [(0, max(SECOND, copied_ns))])


def test_clients_stop_with_a_host_that_is_given_up():
    slot, events = host("a", "10.0.0.2", 0), []
    setup = SimpleNamespace(host_loss="stay_down", topology=Topology(("here",) * 2, 1))
    fleet = SimpleNamespace(lose=lambda _: (0, 1))
    Losses(setup, fleet, SimpleNamespace(), lambda *entry: events.append(entry))
    fleet.unable(slot, FabricError("no answer"))
    assert events == [(1, NodeStopped(killed_process=True))]
