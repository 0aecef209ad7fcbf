"""What a user's code sends or emits may fail its run, but never the search."""

from functools import partial
from random import Random

import pytest
from support.orders import subject_of
from support.planted import Numbers, experiment

from splitbrain.actors.client import Client
from splitbrain.actors.election import RoleChanged
from splitbrain.experiments.run.trial import CRASHED
from splitbrain.experiments.tools.search.orders.counterexample import document_of, ordered, save_order
from splitbrain.experiments.tools.search.orders.coverage import Coverage
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel
from splitbrain.experiments.tools.search.orders.probes import Probes
from splitbrain.experiments.tools.search.orders.random_order import as_noise, as_walk, in_bursts, in_rounds
from splitbrain.experiments.tools.search.orders.run import OrderRun
from splitbrain.experiments.tools.search.orders.traits import Traits

pytestmark = pytest.mark.parametrize("strategy", [as_walk, in_rounds, as_noise, partial(in_bursts, traits=Traits())])


class SendsToNone(Numbers):
    receiver = None

    def tell(self, peer, message):
        self.node.send(self.receiver, message)


class SendsToNegative(SendsToNone):
    receiver = -1


class SendsPastLast(SendsToNone):
    receiver = 4


class LeadingClient(Client):
    events = (*Client.events, RoleChanged)

    def on_reply(self, server, reply):
        self.node.emit(RoleChanged("leader", reply.serial))
        super().on_reply(server, reply)


class ElectsClients(Numbers):
    client_type = LeadingClient


def base_of(kind):
    return ordered(experiment("Numbers", system={"use": f"{__file__}:{kind.__name__}"}), ["invariants"])


def taken(strategy, base, seed):
    with Probes(()) as probes, OrderRun(subject_of(base), seed) as run:
        run.start()
        strategy(run, FaultModel(), Coverage(run, probes), Random(seed))
    return run


@pytest.mark.costly
@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("kind", [SendsToNone, SendsToNegative, SendsPastLast])
def test_a_message_to_no_node_fails_the_order_and_its_file(strategy, kind, tmp_path):
    base = base_of(kind)
    run = taken(strategy, base, 0)
    assert f"Number was sent to {kind.receiver}, which is no node" in str(run.error)
    path = tmp_path / "found.yaml"
    trial = save_order(document_of(base, run.subject, 0, run.steps), path, violation=CRASHED, origin="")
    assert str(run.error) in trial.reasons[CRASHED]
    assert "RAISES ValueError: Number was sent to" in path.read_text()


@pytest.mark.costly
def test_a_client_may_become_leader(strategy):
    for seed in range(3):
        run = taken(strategy, base_of(ElectsClients), seed)
        assert (run.error, run.violated, run.loop.elected) == (None, set(), None)
