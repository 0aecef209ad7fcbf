"""TCP between nodes in virtual time, with frames in place of steppers."""

import heapq
from collections import Counter
from errno import ECONNREFUSED, ECONNRESET, ETIMEDOUT
from functools import partial
from itertools import product
from random import Random

import pytest

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.processes.virtual.network import NodeNetwork
from splitbrain.cluster.processes.virtual.socket_frames import (
    CLOSE,
    CONNECTED,
    CREDIT,
    DATA,
    FIN,
    LISTEN,
    NUMBER,
    OPEN,
    OPTION_VALUES,
    OPTIONS,
    RESET,
    ROOM,
    Flow,
    Options,
)

CLIENT, SERVER, PORT = 0, 1, 80
KEYS = Flow(SERVER, PORT, 40_000).key(), Flow(CLIENT, 40_000, PORT).key()


class Pair:
    """A client that has begun to connect, and a server. `link` gives the delay and the bytes of a packet's copies."""

    def __init__(self):
        self.now_ns, self.frames, self.changes, self.sent, self.under_way = 0, ([], []), [], [], []
        self.link = lambda data: [(MS, data)]
        self.nodes = [NodeNetwork(node, partial(self.take_frame, node), on_change=self.note) for node in (0, 1)]
        self.nodes[SERVER].on_frame(LISTEN, PORT, NUMBER.pack(1), 0)
        self.set_room(128)
        self.tell(CLIENT, OPEN)

    def set_room(self, room):
        self.nodes[SERVER].on_frame(ROOM, PORT, NUMBER.pack(room), self.now_ns)

    def take_frame(self, node, kind, key, data):
        assert key == KEYS[node]
        self.frames[node].append((kind, data))

    def note(self, change):
        self.changes.append((change.what, self.now_ns // SECOND))

    def tell(self, node, kind, data=b""):
        self.nodes[node].on_frame(kind, KEYS[node], data, self.now_ns)

    def received(self, node):
        return b"".join(data for kind, data in self.frames[node] if kind == DATA)

    def run(self, duration_ns=SECOND):
        end_ns = self.now_ns + duration_ns
        while self.now_ns < end_ns:
            while self.under_way and self.under_way[0][0] <= self.now_ns:
                _, _, target, data = heapq.heappop(self.under_way)
                self.nodes[target].put_packet(data, self.now_ns)
            for node in self.nodes:
                node.time_out(self.now_ns)
                for target, data in node.take_packets():
                    self.sent.append((target, data))
                    for delay_ns, copy in self.link(data):
                        heapq.heappush(self.under_way, (self.now_ns + delay_ns, len(self.sent), target, copy))
            dues_ns = [end_ns, *(node.due_ns() for node in self.nodes), *(each[0] for each in self.under_way[:1])]
            next_ns = min(due_ns for due_ns in dues_ns if due_ns is not None)
            assert next_ns > self.now_ns
            self.now_ns = next_ns


@pytest.fixture
def pair():
    pair = Pair()
    pair.run()
    return pair


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(20))
def test_streams_survive_loss_duplicates_reordering_and_corruption(seed):
    rng, pair, streams, read = Random(seed), Pair(), [b"", b""], [0, 0]

    def link(data):
        at = rng.randrange(len(data))
        copies = rng.choices([[data], [], [data, data], [data[:at] + b"?" + data[at + 1 :]]], [16, 1, 2, 1])[0]
        return [(rng.randrange(MS, 9 * MS), copy) for copy in copies]

    pair.link = link
    pair.run(100 * SECOND)
    for turn in range(60):
        for node in (CLIENT, SERVER):
            if turn < 20:
                pair.tell(node, DATA, data := rng.randbytes(rng.choice([1, 100, 20_000])))
                streams[1 - node] += data
            elif turn == 20:
                pair.tell(node, FIN)
            else:
                pair.tell(node, CREDIT, NUMBER.pack(len(pair.received(node)) - read[node]))
                read[node] = len(pair.received(node))
        pair.run(5 * MS if turn < 20 else 10 * SECOND)
    assert [pair.received(CLIENT), pair.received(SERVER)] == streams
    assert [what for what, _ in pair.changes] == ["opened", "opened", "closed", "closed"]


def test_a_short_exchange_survives_any_fates_of_its_first_packets():
    for fates in product([(), (MS,), (MS, 9 * MS)], repeat=5):
        pair, delays = Pair(), iter(fates)
        pair.link = lambda data, delays=delays: [(delay_ns, data) for delay_ns in next(delays, [MS])]
        pair.tell(CLIENT, DATA, b"x")
        pair.tell(CLIENT, FIN)
        pair.run(100 * SECOND)
        assert pair.frames[SERVER] == [(OPEN, b""), (DATA, b"x"), (FIN, b"")], fates


@pytest.mark.parametrize("sent", [[], [(DATA, b"x"), (FIN, b"")]])
def test_a_handshake_during_which_the_accept_queue_fills_ends_once_there_is_room(sent):
    pair = Pair()
    pair.run(2 * MS)
    pair.set_room(0)
    for frame in sent:
        pair.tell(CLIENT, *frame)
    pair.run(2 * SECOND)
    assert pair.frames == ([(CONNECTED, b"")], [])
    pair.set_room(1)
    pair.run(5 * SECOND)
    assert pair.frames[SERVER] == [(OPEN, b""), *sent]


def test_replies_carry_the_acknowledgements_which_need_no_frames(pair):
    pair.sent.clear()
    for node in (CLIENT, SERVER) * 10:
        pair.tell(node, DATA, b"x")
        pair.run(5 * MS)
    pair.run()
    assert len(pair.sent) == 21
    assert pair.frames[CLIENT] == [(CONNECTED, b""), *[(DATA, b"x")] * 10]
    assert [node.due_ns() for node in pair.nodes] == [None, None]


def test_replayed_packets_of_an_earlier_incarnation_change_nothing(pair):
    pair.tell(CLIENT, DATA, b"old")
    pair.run()
    pair.nodes[CLIENT].power_off()
    pair.tell(CLIENT, OPEN)
    pair.run()
    for target, data in pair.sent:
        pair.nodes[target].put_packet(data, pair.now_ns)
    pair.run()
    pair.tell(CLIENT, DATA, b"new")
    pair.run()
    reset = RESET, NUMBER.pack(ECONNRESET)
    assert pair.frames[SERVER] == [(OPEN, b""), (DATA, b"old"), reset, (OPEN, b""), (DATA, b"new")]


def test_a_replayed_connection_is_not_accepted_again(pair):
    pair.tell(CLIENT, DATA, b"once")
    pair.tell(CLIENT, RESET)
    pair.run()
    for target, data in list(pair.sent):
        pair.nodes[target].put_packet(data, pair.now_ns)
        pair.run(1)
    assert [kind for kind, _ in pair.frames[SERVER]] == [OPEN, DATA, RESET]


def test_a_restarted_peer_resets_the_connection_when_it_is_used(pair):
    pair.nodes[SERVER].power_off()
    pair.run(9 * SECOND)
    pair.tell(CLIENT, DATA, b"x")
    pair.run()
    assert pair.changes[2:] == [("reset", 10)]


def test_connecting_gives_up_after_seven_tries():
    pair = Pair()
    pair.link = lambda _: []
    pair.run(200 * SECOND)
    assert (len(pair.sent), pair.changes) == (7, [("timed out", 127)])
    assert pair.frames[CLIENT] == [(RESET, NUMBER.pack(ETIMEDOUT))]


@pytest.mark.parametrize(
    ("options", "data", "second"),
    [
        (Options(), b"x", 925),
        (Options(user_timeout_ms=5000), b"x", 6),
        (Options(1, keep_idle_s=10, keep_interval_s=2, keep_count=3), b"", 16),
        (Options(1, keep_idle_s=10, keep_interval_s=2, user_timeout_ms=13_000), b"", 14),
    ],
)
def test_a_silent_peer_is_given_up_as_in_linux(pair, options, data, second):
    pair.link = lambda _: []
    pair.tell(CLIENT, OPTIONS, OPTION_VALUES.pack(*options))
    pair.tell(CLIENT, DATA, data)
    pair.run(1000 * SECOND)
    assert pair.changes[2:] == [("timed out", second)]


@pytest.mark.parametrize("size", [0, 100_000])
def test_a_peer_that_answers_probes_is_kept_though_it_reads_nothing(pair, size):
    pair.tell(CLIENT, OPTIONS, OPTION_VALUES.pack(*Options(1, keep_idle_s=60, keep_count=1)))
    pair.tell(CLIENT, DATA, bytes(size))
    pair.run(2000 * SECOND)
    assert (pair.changes[2:], len(pair.received(SERVER))) == ([], min(size, Options().receive_bytes))


def test_a_closed_socket_waits_a_minute_for_the_peers_fin(pair):
    pair.tell(CLIENT, CLOSE)
    pair.run(100 * SECOND)
    assert pair.changes[2:] == [("closed", 61)]


def test_the_fault_resets_and_refuses_until_it_is_healed(pair):
    counts = Counter()
    for peers in ({SERVER: 7}, {}):
        pair.nodes[CLIENT].set_resets(peers, counts)
        pair.tell(CLIENT, OPEN)
        pair.run()
    errors = [(RESET, NUMBER.pack(error)) for error in (ECONNRESET, ECONNREFUSED)]
    assert (pair.frames[CLIENT][1:], counts) == ([*errors, (CONNECTED, b"")], {7: 2})
