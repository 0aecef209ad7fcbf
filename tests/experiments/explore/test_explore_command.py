"""`splitbrain explore`: what it finds, what it says holds, and what it refuses."""

import signal

import pytest
from support import explored
from support.command import refused, splitbrain, write
from support.explored import READS_AND_WRITES, Counts, file_of
from support.paxos import ForgetsVote, Paxos

from splitbrain.experiments.cli.tools import explore as command

pytestmark = pytest.mark.costly

SERVICES = f"""\
name: small
services:
  web: {{nodes: 1, use: '{explored.__file__}:Proxy'}}
  db: {{nodes: 1, use: '{explored.__file__}:Store'}}
workload: {READS_AND_WRITES}
duration: 1s
check: [linearizable]
"""
KEPT = ("--servers", 3, "--set", "check=[writes-kept]")
HASTY = SERVICES.replace(":Proxy", ":HastyProxy")


@pytest.fixture
def explore(tmp_path):
    """Calls the command on a file, or on a class with the keywords of `file_of`."""

    def call(subject, *options, **keys):
        path = file_of(tmp_path, subject, **keys) if isinstance(subject, type) else subject
        return splitbrain("explore", path, "--timers", 0, *options, store=tmp_path / "runs")

    kept = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)}
    yield call
    for number, handler in kept.items():
        signal.signal(number, handler)


@pytest.fixture
def failing(explore, tmp_path):
    """Like `explore`, and returns the actions of the shortest failing order, after it has replayed the file."""

    def call(subject, *options, **keys):
        said = explore(subject, *options, "--json", **keys)
        found = said.document["found"]
        assert (said.code, said.document["holds"], found["is_shortest"]) == (1, False, True)
        replayed = splitbrain("replay", found["file"], store=tmp_path / "runs")
        assert replayed.code == 1
        assert found["violation"].replace("no handler fails", "a handler failed") in replayed.out
        return [next(iter(step)) for step in found["order"]]

    return call


def test_it_says_what_holds_and_what_it_has_not_covered(explore):
    said = explore(Paxos, "--requests", 1, "--crashes", 1)
    lines = said.out.splitlines()
    assert (said.code, lines[0]) == (0, "finished: invariants passed in every interleaving within the bounds")
    assert (
        "bounds: servers 2, requests 1, crashes 1, duplicates 0, timers 0, stalls 1; any message may be late or lost"
        in lines
    )
    assert "request 1: write k1 1" in lines
    assert "not covered: `check_with_peers` while a server is down: a crashed server restarts at once" in lines
    assert "clock," not in said.out
    assert "random" not in said.out


def order(*steps):
    return f"order: [{', '.join(f'{{{step}}}' for step in steps)}]"


WRITE_7 = "request: write, key: k1, value: 7, to: n1", "deliver: call write, from: c1, to: n1"
NOTE = "deliver: Note, from: n1, to: n2"


def test_bounds_count_from_the_saved_steps_which_a_finding_begins_with(explore, failing):
    keys = {"workload": READS_AND_WRITES, "check": "linearizable", "servers": 1}
    keys["more"] = order(*WRITE_7, "deliver: reply to write, from: n1, to: c1")
    assert explore(explored.Forgets, "--requests", 1, **keys).code == 0
    assert failing(explored.Forgets, "--requests", 1, "--after", 2, **keys) == ["request", "deliver", "deliver"] * 2


def test_a_proof_after_saved_steps_says_so_and_uses_new_values(explore):
    said = explore(explored.HearsOnce, "--requests", 1, "--after", "all", more=order(*WRITE_7, "crash: n2"))
    assert "passed in every interleaving within the bounds after the first 4 steps" in said.out
    assert "request 1: write k1 8" in said.out
    assert "1 `start` step, for the servers that were down" in said.out
    assert "not covered: interleavings that begin with other steps" in said.out


def test_a_message_that_the_saved_steps_delivered_can_arrive_again(failing):
    options = "--requests", 0, "--duplicates", 1, "--after", "all"
    assert len(failing(explored.HearsOnce, *options, more=order(*WRITE_7, NOTE))) == 4


def test_a_disk_that_the_saved_steps_stalled_stays_stalled(failing):
    options = "--requests", 0, "--crashes", 1, "--stalls", 0, "--after", "all"
    assert "crash" in failing(explored.TellsUnsaved, *options, more=order("stall: n1", *WRITE_7))


def test_saved_steps_that_fail_are_the_finding(explore):
    said = explore(explored.HearsOnce, "--after", "all", more=order(*WRITE_7, NOTE, NOTE))
    assert said.code == 1
    assert "the saved steps fail by themselves" in said.out


@pytest.mark.parametrize(
    ("after", "more", "text"),
    [
        ("all", order(WRITE_7[0], NOTE), "step 2 of the order"),
        (3, order(*WRITE_7), "has only 2 steps"),
        (1, order(*WRITE_7) + "\norder_after: 5", "follows a timed run"),
    ],
)
def test_it_refuses_saved_steps_that_it_cannot_follow(explore, after, more, text):
    said = explore(Counts, "--after", after, more=more)
    assert said.code == 2
    assert text in " ".join(said.err.split())


@pytest.mark.parametrize("links", [("--in-order",), ("--set", "cluster.transport=tcp")])
def test_links_in_order_have_no_gap(explore, links):
    assert explore(explored.NeedsOrder).code == 1
    said = explore(explored.NeedsOrder, *links)
    assert said.code == 0
    assert "links: in order" in said.out


@pytest.mark.parametrize("bound", ["--losses", "--crashes"])
def test_a_broken_connection_leaves_a_gap(failing, bound):
    assert "drop" in failing(explored.NeedsOrder, "--set", "cluster.transport=tcp", bound, 1)


def test_any_timer_may_fire_if_the_file_declares_it(explore, failing):
    options, declared = ("--requests", 0, "--timers", 1), "safe_with_any_timing: true"
    assert explore(explored.BeatsFirst, *options, servers=1).code == 0
    assert failing(explored.BeatsFirst, *options, servers=1, more=declared) == ["timer"]
    assert "timers: any that is pending may fire" in explore(explored.Beats, *options, more=declared).out


@pytest.mark.slow
def test_paxos_holds_with_three_servers_two_proposers_and_a_restart(explore):
    assert explore(Paxos, "--crashes", 1, "--stalls", 0, "--budget", "30m", servers=3).code == 0


@pytest.mark.slow
def test_paxos_holds_with_two_servers_and_a_stalled_disk(explore):
    assert explore(Paxos, "--crashes", 1, "--budget", "30m").code == 0


@pytest.mark.slow
def test_an_acceptor_that_forgets_its_vote_is_found(explore, failing):
    """Each proposer needs a request, its delivery, and four messages."""
    assert len(failing(ForgetsVote, "--crashes", 1, "--budget", "30m", servers=3)) == 2 * 6 + 2
    assert explore(ForgetsVote, "--stalls", 0, "--budget", "30m", servers=3).code == 0


def test_a_bound_that_a_failure_needs(explore, failing):
    assert explore(explored.HearsOnce).code == 0
    assert explore(explored.HearsOnce, "--duplicates", 1, "--depth", 3).code == 0
    assert failing(explored.HearsOnce, "--duplicates", 1) == ["request", "deliver", "deliver", "deliver"]


def test_a_handler_that_raises_is_a_failure(failing):
    assert failing(explored.Raises) == ["request", "deliver", "deliver"]


def test_equal_servers_with_different_histories_are_not_merged(failing):
    actions = failing(explored.Forgets, servers=1, workload=READS_AND_WRITES, check="linearizable")
    assert actions == ["request", "deliver", "deliver"] * 2


def test_servers_that_differ_only_in_a_random_stream_are_not_merged(explore, failing):
    assert len(failing(explored.Draws, servers=1)) == 4
    assert "not covered: other random numbers than those of seed 1" in explore(explored.Draws, "--requests", 1).out


def test_a_server_that_sends_before_its_sync_may_crash_in_between(failing):
    actions = failing(explored.TellsUnsaved, "--requests", 1, "--crashes", 1)
    assert sorted(actions) == ["crash", "deliver", "deliver", "request", "stall", "start"]


def test_code_that_needs_the_value_of_a_time_gets_no_proof_and_can_still_fail(explore, failing):
    said = explore(explored.Stamps)
    assert said.code == 3
    assert "no proof: explored.py:" in said.out
    assert len(failing(explored.Stamps, "--exact-time")) == 4


def test_a_failure_that_the_simulator_does_not_confirm_is_neither_reported_nor_hidden(explore, tmp_path):
    said = explore(explored.UniqueStamps)
    assert said.code == 3
    assert "not confirmed" in said.out
    assert "passed" not in said.out
    assert not (tmp_path / "runs" / "found").exists()
    assert explore(explored.UniqueStamps, "--exact-time").code == 0


def test_services_are_explored_through_their_coroutines(explore, failing, tmp_path):
    assert explore(write(tmp_path, SERVICES)).code == 0
    assert failing(write(tmp_path, HASTY)).count("request") == 2


def test_a_final_phase_finds_what_only_a_loss_breaks(explore, failing, tmp_path):
    path = write(tmp_path, HASTY + "final: {wait: 1s}\n")
    assert explore(path, "--final", "--requests", 1).code == 0
    assert "drop" in failing(path, "--final", "--requests", 1, "--losses", 1)


def test_a_check_that_judged_nothing_has_not_passed(explore):
    said = explore(explored.Forgets, check="linearizable")
    assert said.code == 3
    assert "never checked: linearizable" in said.out


@pytest.mark.parametrize(("option", "stop"), [(("--states", 20), "states"), (("--budget", "1us"), "budget")])
def test_a_search_that_gives_up_claims_only_the_depth_that_it_has_finished(explore, option, stop):
    said = explore(Paxos, *option, "--json")
    assert (said.code, said.document["holds"], said.document["stop"]) == (3, None, stop)
    claimed = "--depth", said.document["depth"], "--stalls", said.document["bounds"]["stalls"]
    assert explore(Paxos, *claimed, "--json").document["states"] <= said.document["states"]


def test_an_interrupt_ends_with_what_was_checked(explore, monkeypatch):
    monkeypatch.setattr(command, "PROGRESS_EVERY_S", 0)
    monkeypatch.setattr(
        "splitbrain.experiments.tools.search.explore.exploring.nears_limit", lambda _: False
    )  # it would raise there
    said = explore(explored.Interrupted)
    assert said.code == 130
    assert said.out.startswith(
        "not finished: it was interrupted\ninvariants passed in every interleaving of up to 2 steps\n"
    )
    assert "states, depth 2" in said.err


def test_a_cache_needs_no_note(explore):
    said = explore(explored.SharesCache)
    assert (said.code, "SharesCache.squares" in said.out) == (0, False)


def test_the_files_chaos_need_not_fit_the_smaller_cluster(explore):
    chaos = "chaos: [{at: 100ms, crash: {nodes: n5}}]\n"
    assert explore(Counts, "--servers", 2, servers=5, more=chaos).code == 0


def test_it_says_if_too_few_clients_limit_the_orders(explore):
    assert "note: c1 has 2 clients: if all are busy" in explore(Counts, "--requests", 3, "--depth", 1).out


@pytest.mark.parametrize(
    ("subject", "options", "words"),
    [
        ("real-etcd", ("--variant", "linearizable"), "this file runs real servers"),
        ("hunt-raft", (), "choose one with --variant: sticky, paper"),
        ("hunt-raft", ("--variant", "papr"), "paper"),
        (Counts, ("--after", "all"), "has no `order`"),
        (Counts, ("--set", "system=raft", "--set", "check=[liveness]"), "late messages alone can fail it"),
        (Counts, ("--set", "system=dynamo", "--set", "workload=siblings", *KEPT), "is checked only with --final"),
        (Counts, ("--final",), "has no final phase"),
        (Counts, ("--crashes", -1), "--crashes"),
        (
            explored.SharesCounter,
            ("--set", "cluster.private_state=[]"),
            "reached another state when its steps were repeated",
        ),
    ],
)
def test_it_refuses_what_it_cannot_explore(explore, subject, options, words):
    assert words in " ".join(refused(explore(subject, *options)).split())


@pytest.mark.parametrize(
    "system",
    [
        "cluster: {nodes: 3}\nsystem: raft\nworkload: register\ncheck: [linearizable, raft-safety, invariants]",
        "services: {db: {nodes: 1, raft: {}}}\nworkload: register\ncheck: [election-safety of db]",
        "services: {db: {transactions: {}}}\nworkload: list-append\ncheck: [read-committed]",
    ],
)
def test_built_in_systems_are_not_accused(explore, tmp_path, system):
    path = write(tmp_path, f"name: small\nduration: 1s\n{system}")
    document = explore(path, "--requests", 1, "--timers", 1, "--depth", 3, "--json").document
    assert (document["stop"], document["unconfirmed"]) == ("finished", 0)
