"""`transport: tcp` on the simulator."""

from collections import Counter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.fabrics.scenario import CheckedLoop, Script, raft_setup, simulate, simulate_plainly, small_setup
from support.fabrics.talkers import TALKER, Number, Talker, TalkerSettings, got

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.engine.message_recorder import MessageRecorder
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import Journal, MessageRefused, MessageSent
from splitbrain.cluster.models import tcp
from splitbrain.cluster.models.capacity import Cost, MachineModel
from splitbrain.cluster.models.nic import NicModel
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.pending import pending_of
from splitbrain.experiments.views.exporters.causes import Causes

CUT = LinkRule(sources=(0, 1), targets=(0, 1), drop=True)
ONE_WAY = replace(CUT, sources=(0,))
SHARES = st.sampled_from((0.0, 0.05, 0.5))
RULES = st.builds(
    LinkRule,
    sources=st.sampled_from(((0,), (1,), (0, 1))),
    targets=st.just((0, 1)),
    drop=st.sampled_from((False, False, True)),
    loss=SHARES,
    duplicate=SHARES,
    corrupt=SHARES,
    reorder=SHARES,
    burst_loss=SHARES,
    reorder_ns=st.just(300 * MS),
    delay_ns=st.sampled_from((0, 400 * MS)),
    jitter_ns=st.sampled_from((0, 30 * MS)),
    flap_ns=st.sampled_from((0, 70 * MS)),
    bytes_s=st.sampled_from((0.0, 500.0)),
    buffer_bytes=st.just(100),
)
MACHINES = st.sampled_from(
    ({}, {"nic": NicModel(bandwidth_bits_s=20_000)}, {"machine": MachineModel(cores=1, send=Cost(2 * MS))})
)


def rules_during(*spans):
    """Script lines that put each rule on the links from one time to another, in ms."""
    heals = {}
    for number, (rule, from_ms, until_ms) in enumerate(spans):
        yield from_ms * MS, lambda control, rule=rule, number=number: heals.update({number: control.lay((rule,))})
        yield until_ms * MS, lambda _, number=number: heals[number]()


def crash_during(node, from_ms, until_ms):
    heals = []
    return (from_ms * MS, lambda control: heals.append(control.crash([node]))), (until_ms * MS, lambda _: heals[0]())


def talk(*lines, for_s=4, rtt_ns=2 * MS, seed=1, loop_kind=CheckedLoop, **changes):
    """Two nodes that send each other a number every 10 ms."""
    setup = small_setup([TALKER] * 2, duration_ns=for_s * SECOND, rtt_ns=rtt_ns, seed=seed)
    return simulate(replace(setup, transport="tcp", **changes), Script(lines), loop_kind=loop_kind)


def numbers(run, source=0):
    return [number for _, number in got(run, source, 1 - source)]


def arrival_ms(run, number, source=0):
    return next(time_ns for time_ns, each in got(run, source, 1 - source) if each == number) / MS


def assert_counts_add_up(run):
    under_way = sum(entry.kind == "message" for entry in pending_of(run.loop))
    assert run.loop.sent == run.loop.delivered + run.loop.dropped + under_way


@pytest.mark.costly
@settings(max_examples=10)
@given(
    st.lists(st.tuples(RULES, st.integers(0, 900), st.integers(901, 1500)), min_size=1, max_size=3),
    st.sampled_from((MS, 200 * MS)),
    st.integers(0, 1000),
    MACHINES,
)
def test_every_message_arrives_once_intact_and_in_order(spans, rtt_ns, seed, machine):
    run = talk(*rules_during(*spans), for_s=12, rtt_ns=rtt_ns, seed=seed, **machine)
    for source in (0, 1):
        received = numbers(run, source)
        assert received == list(range(1, len(received) + 1))
        assert len(received) > 150, "those sent during the faults are missing"
    assert not any(isinstance(entry.item, MessageRefused) for entry in run.entries)
    assert run.loop.dropped == 0
    assert_counts_add_up(run)


@pytest.mark.slow
@settings(max_examples=10)
@given(RULES, st.integers(1, 1500), st.integers(1, 1000), st.sampled_from((300 * MS, 60 * SECOND)), MACHINES)
def test_restarts_and_timeouts_keep_the_order_and_the_connection_recovers(rule, at_ms, down_ms, timeout_ns, machine):
    lines = *rules_during((rule, 500, 1500)), *crash_during(1, at_ms, at_ms + down_ms)
    run = talk(*sorted(lines, key=lambda line: line[0]), for_s=12, tcp_timeout_ns=timeout_ns, **machine)
    received = numbers(run)
    assert received == sorted(set(received))
    assert received[-1] > 400, "nothing that was sent after the faults has arrived"
    assert_counts_add_up(run)


def test_split_messages_are_delivered_or_dropped_once(monkeypatch):
    monkeypatch.setattr(tcp, "size_bytes", lambda message: 1000 * (message.number % 5))
    lossy = replace(CUT, drop=False, loss=0.05, duplicate=0.05)
    run = talk(*rules_during((lossy, 0, 500), (CUT, 1500, 9000)), *crash_during(0, 1700, 1800), for_s=2)
    assert numbers(run) == list(range(1, 151))
    assert run.loop.dropped > 0
    assert_counts_add_up(run)


def test_without_faults_a_run_is_the_same_as_with_datagrams():
    setup = raft_setup(Raft, duration_ns=SECOND // 2, servers=3)
    assert (
        simulate(replace(setup, transport="tcp"), with_digest=True).digest == simulate(setup, with_digest=True).digest
    )


def test_the_fast_loop_and_the_plain_one_agree():
    setup = replace(raft_setup(Raft, duration_ns=SECOND, servers=3, rtt_ns=10 * MS), transport="tcp")
    lossy = LinkRule(sources=(0, 1, 2, 3), targets=(0, 1, 2, 3), loss=0.1)
    digests = {
        run(setup, Script([*rules_during((lossy, 200, 900)), *crash_during(1, 500, 600)]), with_digest=True).digest
        for run in (simulate, simulate_plainly)
    }
    assert len(digests) == 1


@pytest.mark.parametrize(("cut_ms", "timeouts"), [(100, 1), (400, 2), (1000, 3), (2000, 4), (4000, 5)])
def test_held_messages_arrive_at_the_first_retransmission_after_the_heal(cut_ms, timeouts):
    run = talk(*rules_during((CUT, 1000, 1000 + cut_ms)), for_s=8)
    earliest_ms = (2 + 200) * (2**timeouts - 1)
    assert earliest_ms <= arrival_ms(run, 101) - 1000 <= 1.2 * earliest_ms, "the kernel's timers are coarse"


def test_a_single_loss_is_repaired_by_the_next_acknowledgement():
    run = talk(*rules_during((ONE_WAY, 1000, 1001)), rtt_ns=40 * MS)
    next_message_ms, trip_ms = 10, 20
    assert arrival_ms(run, 101) - 1000 == pytest.approx(next_message_ms + 3 * trip_ms, rel=0.15)


def test_a_one_way_cut_stalls_the_other_direction():
    run = talk(*rules_during((ONE_WAY, 1000, 3000)), for_s=5)
    assert not [time_ns for time_ns, _ in got(run, 1, 0) if 1300 * MS < time_ns < 3 * SECOND]
    assert numbers(run, source=1)[:450] == list(range(1, 451))


def test_a_pause_does_not_stop_retransmissions():
    run = talk(*rules_during((CUT, 1000, 1100)), (1055 * MS, lambda control: control.pause([0])))
    assert numbers(run) == list(range(1, 107))


def test_a_crash_of_the_sender_discards_what_it_holds():
    run = talk(*rules_during((CUT, 1000, 2000)), *crash_during(0, 1500, 2500))
    assert numbers(run) == [*range(1, 101), *range(1, 151)]
    assert_counts_add_up(run)


@pytest.mark.parametrize("spans", [(), ((CUT, 1000, 1600),)], ids=["under way", "held"])
def test_a_restarted_receiver_gets_no_message_of_the_old_connection(spans):
    run = talk(*rules_during(*spans), *crash_during(1, 1504, 1505), rtt_ns=100 * MS)
    later = [number for time_ns, number in got(run, 0, 1) if time_ns > 1505 * MS]
    assert later[:100] == list(range(152, 252))
    assert_counts_add_up(run)


def test_a_silent_connection_is_closed_and_the_next_one_takes_a_handshake():
    run = talk(*rules_during((CUT, 1000, 2000)), tcp_timeout_ns=1095 * MS, rtt_ns=100 * MS)
    first = numbers(run)[100]
    assert (first - 1) * 10 == pytest.approx(1090 + 1095, abs=15), "the last acknowledgement came at 1,090 ms"
    assert arrival_ms(run, first) - (first - 1) * 10 == pytest.approx(150, rel=0.1)
    assert run.loop.dropped == 2 * (first - 101)


def test_a_connection_that_timed_out_reconnects_before_the_next_message():
    slow = [ActorSpec(Talker, TalkerSettings(every_ns=5 * SECOND))] * 2
    run = talk(*rules_during((CUT, 4900, 7000)), for_s=11, tcp_timeout_ns=SECOND, rtt_ns=100 * MS, actors=tuple(slow))
    assert numbers(run) == [1, 3]
    assert arrival_ms(run, 3) - 10_000 == pytest.approx(50, rel=0.1)


def test_a_full_send_buffer_drops_new_messages(monkeypatch):
    monkeypatch.setattr(tcp, "SEND_BUFFER_BYTES", 10 * tcp.size_bytes(Number(101)))
    run = talk(*rules_during((CUT, 1000, 2000)))
    assert numbers(run)[:110] == list(range(1, 111))
    assert numbers(run)[110] > 200
    assert_counts_add_up(run)


def test_the_record_has_each_message_once_in_order_of_time_with_its_arrival():
    messages = Journal(None, host="sim", origin_ns=0)

    class Recorded(SimLoop):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.recorder = MessageRecorder(messages)

    run = talk(*rules_during((CUT, 500, 1000), (CUT, 1500, 9000)), *crash_during(0, 1700, 1800), loop_kind=Recorded)
    run.loop.recorder.close()
    times_ns = [entry.time_ns for entry in messages.entries]
    assert times_ns == sorted(times_ns)
    causes = Causes(run.loop.setup.topology)
    taken = [(entry, causes.take(entry)) for entry in messages.entries]
    sent = [message for entry, made in taken if isinstance(entry.item, MessageSent) for message in made]
    assert Counter(message.handled is not None for message in sent) == {
        True: run.loop.delivered,
        False: run.loop.sent - run.loop.delivered,
    }
    first_held = next(message for message in sent if message.source == 0 and message.left_ns == 500 * MS)
    assert first_held.due_ns / MS == arrival_ms(run, 51) > 1000
