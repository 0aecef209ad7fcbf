"""The lock service, alone and replicated, its mutants, and the model that judges them."""

import pytest

import splitbrain
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.run.trial import try_document
from splitbrain.nodes import MS, SECOND, Refused

LEASE_NS = 10 * SECOND


def experiment(nodes, **settings):
    return {"name": "lock", "services": {"lock": {"nodes": nodes, "lock": settings}}, "duration": "40s"}


@pytest.fixture(params=[1, 3], ids=["alone", "replicated"])
def sim(request):
    workload = {"manual": {"timeout": "8s", "retry": {"attempts": 8, "after": "500ms", "backoff": 1}}}
    with splitbrain.simulate(experiment(request.param) | {"workload": workload, "check": ["invariants"]}) as sim:
        sim.run_until("3s")
        yield sim


def call(sim, function, value, lock="a"):
    return sim.request(sim.leader or "lock", function, lock, value).wait()


def restart(sim):
    """Crash the server that serves, and run until one serves again."""
    sim.crash(sim.leader or "lock", for_="100ms")
    sim.run_for("200ms")
    sim.run_until(lambda: len(sim.servers) == 1 or sim.leader)
    sim.run_for("100ms")


def test_a_lock_is_held_until_it_is_released_and_only_its_token_releases_it(sim):
    token = call(sim, "acquire", LEASE_NS)
    with pytest.raises(Refused, match="held"):
        call(sim, "acquire", LEASE_NS)
    call(sim, "release", token)
    assert call(sim, "acquire", LEASE_NS) > token
    for function in ("release", "renew"):
        with pytest.raises(Refused, match="not-holder"):
            call(sim, function, token)


def test_a_lease_expires_unless_it_is_renewed(sim):
    token = call(sim, "acquire", SECOND)
    for _ in range(3):
        sim.run_for("900ms")
        with pytest.raises(Refused, match="held"):
            call(sim, "acquire", SECOND)
        call(sim, "renew", token)
    sim.run_for("1200ms")
    assert call(sim, "acquire", SECOND) > token


def test_a_lease_has_its_time_on_a_server_whose_clock_is_fast(sim):
    sim.clock_drift("all", ppm=50_000)
    call(sim, "acquire", LEASE_NS)
    sim.run_for("10500ms")  # when it ends for a holder whose clock is as slow
    with pytest.raises(Refused, match="held"):
        call(sim, "acquire", LEASE_NS)


@pytest.mark.costly
def test_a_restart_keeps_a_renewed_lease_and_the_tokens_rise(sim):
    token = call(sim, "acquire", LEASE_NS)
    call(sim, "release", last := call(sim, "acquire", LEASE_NS, "b"), "b")
    sim.run_for("9s")
    call(sim, "renew", token)
    end_ns = sim.now_ns + LEASE_NS
    restart(sim)
    assert call(sim, "acquire", LEASE_NS, "c") > last
    sim.run_until(f"{end_ns - 100 * MS}ns")
    with pytest.raises(Refused, match="held"):
        call(sim, "acquire", LEASE_NS)
    sim.run_for("6s")
    assert call(sim, "acquire", LEASE_NS) > last > token


def test_a_retry_gets_the_token_of_the_lost_answer_also_after_a_restart(sim):
    server = sim.leader or "lock1"
    request = sim.request(server, "acquire", "a", LEASE_NS)
    sim.run_until(lambda: any(due.kind == "sync" and due.node == server for due in sim.pending()))
    sim.half_open(server)  # the grant is on its way to the disks, and its answer will be lost
    sim.run_for("100ms")
    restart(sim)
    assert not request.done or len(sim.servers) > 1
    sim.heal()
    assert request.wait() == 1
    assert call(sim, "acquire", LEASE_NS, "b") == 2


@pytest.mark.parametrize("lease", [None, 0.5, 0, "1s"])
def test_a_lease_that_is_no_time_ends_the_run_with_the_remedy(lease):
    sim = splitbrain.simulate(experiment(1) | {"workload": "manual"})
    with pytest.raises(splitbrain.FabricError, match="takes its lease in whole nanoseconds"):
        call(sim, "acquire", lease)


def stormy(nodes, seed, checks, **settings):
    mix = {"acquire": "50%", "renew": "25%", "release": "25%"}
    calls = {"clients": 4, "rate": "30/s", "keys": 2, "mix": mix, "retry": {"attempts": 3, "after": "200ms"}}
    chaos = [
        {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}},
        {"at": "0s", "loss": {"nodes": "all", "share": "5%"}},
        {"every": "1500ms", "crash": {"nodes": "leader" if nodes > 1 else "all"}, "for": "50ms", "allow_empty": True},
    ]
    keys = {"workload": {"calls": calls}, "chaos": chaos, "check": checks, "seed": seed, "duration": "6s"}
    return experiment(nodes, raft={"election_timeout": "150ms..300ms", "heartbeat": "50ms"}, **settings) | keys


def verdicts(nodes, checks, **settings):
    trials = [try_document(stormy(nodes, seed, checks, **settings), with_digest=False) for seed in range(3)]
    assert [trial.error for trial in trials] == [None] * 3
    assert all(len(trial.decided) == len(checks) for trial in trials)
    return {not trial.violated for trial in trials}


@pytest.mark.costly
@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.sampled(every=2)
def test_it_passes_with_crashes_loss_duplicates_and_retries(nodes):
    checks = ["linearizable of lock", {"linearizable": {"model": "lease"}}, "invariants"]
    assert verdicts(nodes, checks) == {True}


@pytest.mark.costly
@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(
    ("mutant", "check"),
    [
        ("forgets-leases", "linearizable of lock"),
        ("forgets-tokens", "linearizable of lock"),
        ("forgets-tokens", "invariants"),
    ],
)
@pytest.mark.sampled(every=3)
def test_the_same_runs_catch_a_mutant(nodes, mutant, check):
    assert False in verdicts(nodes, [check], mutant=mutant)


def operation(process, at_ns, function, value, result=None, outcome="ok"):
    times = {"intended_ns": at_ns, "invoke_ns": at_ns, "return_ns": at_ns + 1 if outcome == "ok" else None}
    return Operation(
        process=process, node=0, workload="", function=function, key="a", value=value, result=result, outcome=outcome,
        **times,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("later", "valid"),
    [
        ([(100, "acquire", 100, 6)], True),
        ([(90, "acquire", 100, 6)], False),  # too early
        ([(100, "acquire", 100, 5)], False),  # the token does not rise
        ([(10, "release", 5), (20, "acquire", 100, 6)], True),
        ([(10, "release", 5, None, "info"), (20, "acquire", 100, 6)], True),
        ([(10, "release", 4, None, "info"), (20, "acquire", 100, 6)], False),
        ([(10, "release", 5), (20, "renew", 5)], False),
        ([(50, "renew", 5), (140, "acquire", 100, 6)], False),
        ([(50, "renew", 5), (150, "acquire", 100, 6)], True),
        ([(50, "renew", 5, None, "info"), (100, "acquire", 100, 6)], True),
        ([(100, "acquire", 100, 6), (110, "renew", 5)], False),
        ([(10, "acquire", 100, None, "info"), (200, "renew", 5)], True),
    ],
)
def test_the_model_after_token_5_was_granted_for_100_ns(later, valid):
    history = [operation(process, *call) for process, call in enumerate([(0, "acquire", 100, 5), *later])]
    assert linearizable(history, model="fenced-lease").valid is valid
