"""Adversaries that let messages of one term arrive in a later one."""

from collections.abc import Iterator

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults.members import Members
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.reorder import Reorder
from splitbrain.chaos.faults.transfer import Transfer
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AT_WORK_NS,
    TERM_NS,
    TIMEOUT_NS,
    AdversaryContext,
    Step,
    lasting,
)
from splitbrain.experiments.tools.search.hunt.adversaries.operators import handed_to

LEADS_NS = (60 * MS, 200 * MS)  # until leadership is transferred


def overtake(scene: AdversaryContext) -> Iterator[Step]:
    """Make a server stand for election while a former leader's messages to it are in flight.

    Leadership is transferred from a first server to a second, which then loses its link to a third. Messages between
    the first and the third are reordered, so a reply to an old message may announce a new term before the vote request
    does. From then on the second server is cut off, and still considers itself leader.

    Needs three servers, `transfer`, `reorder` and `partition`.

    Needs three servers, `transfer`, `reorder` and `partition`.
    """
    if len(scene.servers) < 3 or not (scene.kinds(Transfer) and scene.kinds(Reorder) and scene.kinds(Partition)):
        return
    leads_ns, late_ns, cut_ns = scene.time_ns(*LEADS_NS), scene.time_ns(*TERM_NS), scene.time_ns(*TIMEOUT_NS)
    settles_ns, behind_ns = scene.time_ns(*AT_WORK_NS), scene.time_ns(*LEADS_NS)
    every_ns = leads_ns + settles_ns + cut_ns + behind_ns
    for at_ns in range(cut_ns, scene.safety_ns - every_ns, every_ns):
        former, leader, rival = scene.rng.sample(scene.servers, 3)
        start, transferred, cut = (duration_text(at_ns + after_ns) for after_ns in (0, leads_ns, leads_ns + settles_ns))
        yield {"at": start, **handed_to(former)}
        yield {"at": start, **lasting(late(former, rival, late_ns, share="70%"), leads_ns)}
        yield {"at": transferred, **handed_to(leader)}
        yield {"at": cut, **lasting({"partition": {"between": [leader, rival]}}, cut_ns)}
        late_request = {**lasting(late(rival, former, behind_ns), cut_ns), "until": "node stands"}
        yield {"at": cut, "sequence": [late_request, lasting({"partition": {"isolate": leader}}, behind_ns)]}


def stall_commands(scene: AdversaryContext) -> Iterator[Step]:
    """Request a membership change just when all messages to the leader are delayed, so that it loses leadership.

    Needs `members`, `reorder` and `partition`.

    Needs `members`, `reorder` and `partition`.
    """
    kinds = scene.kinds(Members)
    if not kinds or not scene.kinds(Reorder) or not scene.kinds(Partition):
        return
    cut_ns = scene.time_ns(*TERM_NS)
    every_ns = cut_ns + scene.time_ns(*TERM_NS)
    unheard = {"partition": {"isolate": "leader", "direction": "out"}}
    for at_ns in range(every_ns, scene.safety_ns - cut_ns, every_ns):
        yield {"at": duration_text(at_ns), **lasting(late("not leader", "leader", every_ns), cut_ns // 2)}
        yield {"at": duration_text(at_ns), **lasting(unheard, cut_ns)}
        yield {"at": duration_text(at_ns + MS), **scene.choice(kinds).step, "allow_empty": True}


def late(sender: str, receiver: str, time_ns: int, *, share: str = "100%") -> Step:
    """A step that delays messages in one direction by up to `time_ns`, so that later ones overtake them."""
    link = {"nodes": sender, "peers": receiver, "direction": "out"}
    return {"reorder": {**link, "share": share, "time": duration_text(time_ns)}}
