"""The outages that are recorded for hosts that stop answering."""

from types import SimpleNamespace

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import FaultHealed, FaultInjected
from splitbrain.cluster.live.coordination.losses import Losses
from splitbrain.cluster.live.host_monitor import AWAY_AFTER_NS, SILENT_AFTER_NS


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
