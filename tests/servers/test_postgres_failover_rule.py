"""The rule by which PostgreSQL's supervisors promote, join and resume."""

import pytest

from splitbrain.cluster.processes import postgres_supervisor as supervisor
from splitbrain.cluster.processes.postgres_supervisor import Heartbeat, Ring

SERVERS = ["n1", "n2", "n3"]
STANDBY, EMPTY = Heartbeat(1, False, 0), Heartbeat(0, False, 0)


def ring(name, servers=SERVERS, failover_ticks=10, **heard):
    return Ring(name, servers, {other: Heartbeat() for other in servers if other != name} | heard, failover_ticks)


@pytest.mark.parametrize("term", range(1, 8))
def test_only_one_server_can_begin_a_term(term):
    rings = [ring(name, **{other: STANDBY for other in SERVERS if other != name}) for name in SERVERS]
    assert [one.name for one in rings if one.may_promote(term, 10)] == [SERVERS[term % 3]]
    assert not any(one.may_promote(term, 9) for one in rings)


def test_a_successor_needs_half_of_the_servers_and_the_setting():
    assert not ring("n2").may_promote(1, 99)
    assert ring("n2", ["n1", "n2"]).may_promote(1, 99)
    assert not ring("n1", ["n1"]).may_promote(1, 99)
    assert not ring("n2", failover_ticks=None, n3=STANDBY).may_promote(1, 99)


def test_a_restarted_primary_waits_until_its_successor_has_not_taken_over():
    assert not ring("n1", n3=STANDBY).may_resume(1)
    assert not ring("n1", n2=Heartbeat(2, False, 0)).may_resume(1)
    assert ring("n1", n2=STANDBY).may_resume(1)
    assert ring("n1", failover_ticks=None).may_resume(1)


def test_only_the_serving_primary_of_the_latest_term_is_joined():
    assert ring("n1", n2=Heartbeat(2, True, 0)).later_primary(1) == "n2"
    assert ring("n1", n2=Heartbeat(2, False, 0)).later_primary(1) is None
    assert ring("n1", n2=Heartbeat(2, True, 0), n3=Heartbeat(3, False, 0)).later_primary(1) is None


def test_a_wiped_first_server_does_not_create_a_second_database():
    assert ring("n1", n2=EMPTY, n3=EMPTY).may_create()
    assert not ring("n1", n2=EMPTY).may_create()
    assert not ring("n1", n2=EMPTY, n3=STANDBY).may_create()


def test_a_crash_while_a_clone_replaces_the_data_forgets_no_term(tmp_path, monkeypatch):
    """Without a term, a server would join a stale primary, and acknowledge its commits."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(supervisor, "PORT", 0)
    (supervisor.DATA / "half removed").mkdir(parents=True)
    supervisor.WHOLE_CLONE.mkdir()
    (supervisor.WHOLE_CLONE / supervisor.TERM_FILE).write_text("3")
    restarted = supervisor.Supervisor(ring("127.0.0.1"), [], is_synchronous=True)
    restarted._socket.close()
    assert restarted._term == 3
    assert [path.name for path in supervisor.DATA.iterdir()] == [supervisor.TERM_FILE]
