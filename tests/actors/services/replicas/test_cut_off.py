"""A database with standbys whose links fail in one way or another, while its servers are well."""

from itertools import pairwise
from typing import NamedTuple

import pytest
from support.fabrics.scenario import Script, simulate
from support.fabrics.shop import services_setup

from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.services.heartbeats import HeartbeatSettings
from splitbrain.actors.services.replicas.lease import RATES
from splitbrain.actors.services.replicas.log_shipping import LogShipping, LogShippingSettings
from splitbrain.actors.services.replicas.monitor import Monitor
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Phase
from splitbrain.cluster.models.link_rule import LinkRule
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.measure.workloads.register import Register

MONITOR, SESSION_MS = 3, 300


class Harm(NamedTuple):
    """Servers are cut off from others, or crash if there are no others."""

    at_ms: int
    for_ms: int
    servers: tuple
    others: tuple = ()
    one_way: bool = False


def run_with(
    harms=(), *, confirm="majority", drift_ppm=0, load=None, duration_ms=3000, rtt_ns=2 * MS, more=(), **settings
):
    """Three servers and a monitor; clients reach them all."""
    lines = [*more]
    for harm in harms:
        cures = []

        def begin(control, harm=harm, cures=cures):
            there = LinkRule(sources=harm.servers, targets=harm.others, drop=True)
            back = LinkRule(sources=harm.others, targets=harm.servers, drop=True)
            rules = (there,) if harm.one_way else (there, back)
            cures.append(control.lay(rules) if harm.others else control.crash(harm.servers))

        lines += [(harm.at_ms * MS, begin), ((harm.at_ms + harm.for_ms) * MS, lambda _, cures=cures: cures.pop()())]
    if drift_ppm:
        lines.append((0, lambda control: control.impair((0,), NodeImpairments(clock_ppm=-drift_ppm))))
        lines.append((0, lambda control: control.impair((MONITOR,), NodeImpairments(clock_ppm=drift_ppm))))
    parts = (
        ("db", 3, LogShipping, LogShippingSettings(confirm=confirm, **settings)),
        ("monitor", 1, Monitor, HeartbeatSettings(session_ns=SESSION_MS * MS)),
    )
    load = {"clients": 20, "rate": 60.0, "keys": 2, "timeout_ns": 200 * MS, "retry_pause_ns": 20 * MS} | (load or {})
    setup = services_setup(parts, Register(**load), duration_ns=duration_ms * MS, drain_ns=200 * MS, rtt_ns=rtt_ns)
    return simulate(setup, Script(lines))


def promotions(run):
    """Who was promoted in which term, and when in ms."""
    return [(seen.node, seen.event.term, seen.time_ns // MS) for seen in of_kinds(run.recording.events, Promoted)]


def test_while_the_monitor_is_cut_off_nobody_loses_anything():
    """A standby that lags, and is the first that the monitor hears again, must not take the primary's place."""
    for phase_ms in range(0, 120, 30):
        harms = [
            Harm(300, 10 + phase_ms, (2,)),  # from then on its beats have another phase
            Harm(500, 2000, (0,), (2,)),
            Harm(1000, 1000, (MONITOR,), (0, 1, 2)),
        ]
        run = run_with(harms, confirm="none")
        assert [(node, term) for node, term, _ in promotions(run)] == [(0, 1), (0, 1)], "it goes on where it was"
        assert linearizable(run.recording.history).valid is True


@pytest.mark.parametrize("confirm", ["none", "majority"])
def test_a_primary_that_hears_nothing_is_replaced(confirm):
    run = run_with([Harm(1000, 2000, (MONITOR,), (0,), one_way=True)], confirm=confirm)
    (_, (node, term, at_ms)) = promotions(run)
    assert (node != 0, term) == (True, 2)
    assert at_ms < 1000 + 2 * SESSION_MS


def test_a_standby_that_hears_nothing_does_not_hold_up_the_next_primary():
    harms = [Harm(1000, 2000, (MONITOR,), (1,), one_way=True), Harm(1500, 1500, (0,))]
    (_, (node, _, at_ms)) = promotions(run_with(harms, confirm="all"))
    assert node == 2
    assert at_ms < 1500 + 2 * SESSION_MS


def test_a_new_monitor_with_an_empty_disk_learns_the_term_from_the_servers():
    wiped = [(1700 * MS, lambda control: control.damage((MONITOR,), "wiped"))]
    run = run_with([Harm(800, 600, (0,)), Harm(1600, 200, (MONITOR,))], more=wiped)
    assert [term for _, term, _ in promotions(run)] == [1, 2, 3]
    assert linearizable(run.recording.history).valid is True


@pytest.mark.costly
@pytest.mark.parametrize("resend_ns", [500 * MS, 10 * MS])
def test_an_old_primary_takes_back_what_only_it_had_in_a_few_round_trips(resend_ns):
    """Also if these take longer than the time after which the new one ships again."""
    harms = [
        Harm(500, 2000, (0,), (1, 2, MONITOR)),
        Harm(1800, 50, (1,)),
    ]  # who then begins where the old one never was
    load = {"clients": 200, "rate": 500.0}
    run = run_with(harms, load=load, duration_ms=2800, rtt_ns=30 * MS, resend_ns=resend_ns)
    assert len({run.actor(node).log.end for node in range(3)}) == 1
    assert [node for node, _, _ in promotions(run)] == [0, 1, 1]


def test_a_standby_that_restarts_while_nobody_writes_answers_reads_again():
    load = {"rate": None, "phases": (Phase(500 * MS, 100.0), Phase(SECOND, 0.001))}
    run = run_with([Harm(1000, 50, (1,))], load=load, reads="any")
    assert run.actor(1).follows


def test_clocks_within_the_bound_never_make_two_primaries():
    run = run_with([Harm(1000, 1500, (0,), (1, 2, MONITOR))], drift_ppm=int(RATES.most))
    first, *others = beliefs(run.recording.events, run.recording.end_ns)
    assert others
    assert all(one.end_ns <= other.start_ns for one, other in pairwise([first, *others]))


def wiped(server, at_ms):
    """The harm and the line of a server that loses its disk, and is back within the session."""
    return Harm(at_ms, 30, (server,)), ((at_ms + 1) * MS, lambda control: control.damage((server,), "wiped"))


@pytest.mark.parametrize("confirm", ["majority", "all"])
@pytest.mark.parametrize("servers", [(0,), (1,), (0, 1, 2)])
def test_servers_that_lose_their_disks_in_turn_lose_no_write(confirm, servers):
    harms, lines = zip(*(wiped(server, 500 + 600 * index) for index, server in enumerate(servers)), strict=True)
    run = run_with(harms, confirm=confirm, more=lines, load={"keys": 20}, duration_ms=2300)
    assert linearizable(run.recording.history).valid is True
    assert run.recording.history[-1].outcome == "ok"


def test_a_server_with_a_new_disk_is_no_part_of_the_majority_that_promotes():
    """It had the last writes together with the primary, which is down."""
    harm, line = wiped(1, 1000)
    harms = [Harm(300, 900, (0,), (2,)), Harm(1000, 1000, (0,)), harm]
    run = run_with(harms, more=[line], load={"keys": 20})
    assert [(node, at_ms >= 2000) for node, _, at_ms in promotions(run)] == [(0, False), (0, True)]
    assert linearizable(run.recording.history).valid is True


def test_a_server_that_restarts_before_it_has_heard_from_anybody_has_no_new_disk():
    run = run_with([Harm(0, 500, (2,), (0, 1, MONITOR)), Harm(400, 20, (2,))], duration_ms=800)
    assert [term for _, term, _ in promotions(run)] == [1]
