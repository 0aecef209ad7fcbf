"""Orders restart the servers that a file kills, and these lose no write."""

import json
from random import Random

import pytest
from support.command import write

import splitbrain
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.hunt.order_space import fault_model
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject

CODE = '''
from splitbrain.faults import Fault, Target
from splitbrain.nodes import MS, Actor, Message, Reply, Request

class Stop(Fault, frozen=True):
    takes_down = stops = is_plain_outage = True
    effects = ()
    nodes: Target

class Ask(Message, frozen=True):
    pass

class Vote(Message, frozen=True):
    pass

class Forgets(Actor):
    """n1 and n2 ask n3 for its only vote, which it keeps in memory."""

    has_voted = has_won = False

    def start(self):
        if self.node.incarnation == 0 and self.node.id < 2:
            self.node.set_timer("ask", 1 * MS)

    def ask(self):
        self.node.send(2, Ask())

    def on_ask(self, sender, ask):
        if not self.has_voted:
            self.has_voted = True
            self.node.send(sender, Vote())

    def on_vote(self, sender, vote):
        self.has_won = True

    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    def check_with_peers(self, peers):
        assert sum(peer.has_won for peer in peers.values()) <= 1, "two winners"

    handlers = {Request: on_request, Ask: on_ask, Vote: on_vote}
    timers = {"ask": ask}
'''
FILE = {
    "name": "vote",
    "cluster": {"nodes": 3},
    "workload": {"register": {"clients": 1, "rate": "5/s"}},
    "duration": "2s",
}
CUT = {"at": "500ms", "for": "300ms", "partition": {"isolate": "random"}}
LASTS = {"at": "1s", "for": "50ms"}


@pytest.mark.parametrize(
    ("steps", "restarting", "keeping_writes"),
    [
        ([LASTS | {"kill": "n1"}], {0}, {0}),
        ([LASTS | {"fault": "CODE:Stop", "with": {"nodes": "n1"}}], {0}, {0}),
        ([LASTS | {"kill": ["n1", "n2"]}, LASTS | {"at": "1500ms", "crash": "n2"}], {0, 1}, {0}),
        ([{"at": "1s", "kill": "n1"}], set(), set()),
        ([LASTS | {"kill": {"nodes": "n1", "grace": "10ms"}}], set(), set()),
        ([LASTS | {"wipe": "n1"}], set(), set()),
    ],
)
def test_which_servers_restart(tmp_path, steps, restarting, keeping_writes):
    chaos = json.loads(json.dumps(steps).replace("CODE", str(write(tmp_path, CODE, "vote.py"))))
    swarm = swarm_of_mapping(FILE | {"system": "raft", "cluster": {"nodes": 5}, "chaos": chaos})
    document = draw_document(swarm, 0)
    model = fault_model(swarm.spaces[0], file_model().model_validate(document), topology_of(plan_of(document)))
    assert (set(model.crashing), model.keeping_writes) == (restarting, keeping_writes)


@pytest.mark.costly
def test_a_hunt_finds_what_a_killed_server_forgets(tmp_path):
    system = {"use": f"{write(tmp_path, CODE, 'vote.py')}:Forgets"}
    file = write(tmp_path, json.dumps(FILE | {"system": system, "chaos": [CUT, LASTS | {"kill": "n3"}]}))
    outcome = splitbrain.hunt(file, until_found=True, runs=10, jobs=1, shrink_runs=0, store=tmp_path / "runs")
    assert ["two winners" in finding.reason for finding in outcome.found] == [True]


def test_only_the_disk_of_a_server_that_crashes_stalls_and_so_may_lose_a_write():
    subject = Subject(plan_of(FILE | {"system": "raft", "order": []}))
    with OrderRun(subject, seed=0) as run:
        run.start()
        moves = Moves(run, FaultModel(crashing=(0, 1), keeping_writes=(0,)), Random(0))
        for server in range(3):
            moves.stall(server)
    assert run.steps == [OrderStep("stall", 1)]
