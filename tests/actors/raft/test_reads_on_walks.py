"""Random walks on which clocks keep their bound, and every read is held against what was answered before it.

Letters arrive in any order, come twice, late or never; servers crash, restart and join. A timer goes off when it is due
and not before, for leases stand on that.
"""

from random import Random

import msgspec
import pytest
from support.raft.cluster import PLAIN, Letter, RaftCluster

from splitbrain.actors.client import Command, Reply, Request
from splitbrain.actors.protocols.raft.messages import Reconfigure, Renew, Renewed, TransferLeadership
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS
from splitbrain.chaos.zoo.raft import RAFT

SERVERS = 4
STEPS = 400
BUSY = msgspec.structs.replace(
    PLAIN, voters=3, batch=2, in_flight=3, snapshot_every=4, trailing=1, chunk=2, promote_lag=3
)
FLAVOURS = {
    "read-index": msgspec.structs.replace(BUSY, reads="read-index", voters=2, parallel_write=True),
    "lease": msgspec.structs.replace(BUSY, reads="lease", clock_drift=0.1),
    "follower": msgspec.structs.replace(BUSY, reads="follower", voters=1, learners=1),
    "stale": msgspec.structs.replace(BUSY, reads="stale", staleness_ns=200 * MS),
}


class Answered(RaftCluster):
    """A cluster whose clients append their own numbers to one list, and read it."""

    def __init__(self, kind: type[Raft], flavour: str, rng: Random) -> None:
        self.rng, self.settings = rng, FLAVOURS[flavour]
        drift = 0.09 if flavour in ("lease", "stale") else 0.0
        self.rates = [rng.choice((1 - drift, 1 + drift)) for _ in range(SERVERS)]
        self.added: dict[int, int] = {}  # when each append was answered
        self.due: dict[int, set[int]] = {}  # by read: what it must return
        super().__init__(SERVERS, kind=kind, settings=self.settings, judged=False)

    def start(self, node: int) -> None:
        """What a server noted when it started is told anew by its own clock."""
        super().start(node)
        self.nodes[node].rate = self.rates[node]
        self.actors[node].heard_ns = self.nodes[node].monotonic_ns()
        self.actors[node].reset_election_timer()

    def post(self, letter: Letter) -> None:
        if letter.target != self.client:
            super().post(letter)
        elif isinstance(letter.message, Reply) and letter.message.error is None:
            process, value = letter.message.process, letter.message.value
            if process in self.due:
                missing = self.due[process] - set(value or ())
                assert not missing, f"a stale read of n{letter.source + 1}: it lacks {sorted(missing)}"
            else:
                self.added.setdefault(process, self.clock_ns)

    def ask_something(self) -> None:
        """An append or a read, mostly of a leader."""
        self.serial += 1
        node = self.rng.choice(self.leaders if self.leaders and self.rng.random() < 0.6 else sorted(self.actors))
        function = self.rng.choice(("append", "read"))
        if function == "read":
            latest_ns = self.clock_ns - (self.settings.staleness_ns or -1) / self.rates[node]  # by that server's clock
            self.due[self.serial] = {number for number, at_ns in self.added.items() if at_ns < latest_ns}
        command = Command(self.serial, 1, function, "k", self.serial)
        self.hand(Letter(self.client, node, Request(command)))

    def next_timer(self) -> None:
        """The clock goes on to when the next timer is due."""
        timers = [(at, node, name) for node, found in self.nodes.items() for name, at in found.timers.items()]
        at, node, name = min(timers, key=lambda timer: (timer[0] / self.rates[timer[1]], timer[1:]))
        self.clock_ns = max(self.clock_ns, int(at / self.rates[node]) + 2)
        self.fire(node, name)

    def letters_arrive(self) -> None:
        for _ in range(self.rng.randrange(1, 10)):
            if self.mail:
                letter = self.mail[0 if self.rng.random() < 0.8 else self.rng.randrange(len(self.mail))]
                fate = self.rng.random()
                if fate < 0.05 and letter.source != letter.target:
                    self.mail.remove(letter)
                elif fate < 0.1:
                    self.hand(letter)
                else:
                    self.deliver(letter)

    def restart(self) -> None:
        node = self.rng.choice(sorted(self.actors))
        self.crash(node)
        self.start(node)

    def operate(self) -> None:
        voters = tuple(sorted(self.rng.sample(range(SERVERS), self.rng.randrange(1, SERVERS + 1))))
        order = self.rng.choice((Reconfigure(voters), TransferLeadership(self.rng.randrange(SERVERS))))
        self.ask((self.leaders or sorted(self.actors))[0], order)


def walk(kind: type[Raft], flavour: str, seed: int) -> int:
    """Returns how many reads there were."""
    cluster = Answered(kind, flavour, Random(seed))
    steps = (cluster.letters_arrive, cluster.next_timer, cluster.ask_something, cluster.restart, cluster.operate)
    for _ in range(STEPS):
        cluster.rng.choices(steps, (50, 22, 20, 2, 2))[0]()
    return len(cluster.due)


@pytest.mark.costly
@pytest.mark.parametrize("flavour", FLAVOURS)
@pytest.mark.sampled(every=4)
def test_no_read_lacks_what_was_answered_before_it(flavour):
    assert sum(walk(Raft, flavour, seed) for seed in range(60)) > 1000


@pytest.mark.parametrize(("mutant", "flavour"), [("local-read", "read-index"), ("fresh-by-hearsay", "stale")])
def test_the_walks_find_stale_reads(mutant, flavour):
    with pytest.raises(AssertionError, match="a stale read"):
        sum(walk(RAFT[mutant], flavour, seed) for seed in range(300))


def dates_it_by_its_arrival(raft, leader, answer):
    request = Renew(answer.request.incarnation, raft.node.monotonic_ns())
    raft.freshness.on_renewed(raft, leader, Renewed(request, answer.index))


def ignores_its_own_lag(raft, leader, answer):
    raft.freshness.on_renewed(raft, leader, Renewed(answer.request, 0))


@pytest.mark.costly
@pytest.mark.parametrize("on_renewed", [dates_it_by_its_arrival, ignores_its_own_lag])
def test_the_walks_find_unsafe_renewals(on_renewed):
    kind = type("Unsafe", (Raft,), {"handlers": Raft.handlers | {Renewed: on_renewed}})
    with pytest.raises(AssertionError, match="a stale read"):
        sum(walk(kind, "stale", seed) for seed in range(300))
