"""A play begins in the state of its step, accuses no right system, and its file replays to its digest."""

from random import Random

import pytest
from support.command import ROOT, ended, splitbrain, start
from support.debugging import FORGETFUL, RAFT, Player, session_of, written
from support.toolchains import needs_stepper

import splitbrain as library
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.session import Played

SYSTEMS = {
    "raft": RAFT,
    "tcp": RAFT | {"cluster": {"nodes": 3, "transport": "tcp"}},
    "cpu": RAFT | {"cluster": {"nodes": 3, "cpu": {"message": "4ms", "cores": 2}}, "warm_up": "400ms"},
    "regions": RAFT | {"cluster": {"regions": {"us-east-1": 2, "eu-west-1": 1}}, "record": "messages"},
    "disks": RAFT
    | {
        "cluster": {"nodes": 3, "fsync": "20ms"},
        "workload": {"register": {"clients": 2}},
        "chaos": [
            {"at": "300ms", "slow_cpu": {"nodes": "n1", "time": "5ms"}},
            {"at": "500ms", "torn_write": {"nodes": "n2"}, "for": "300ms"},
        ],
    },
    "machine": RAFT | {"cluster": {"nodes": 3, "capacity": "machine.yaml"}},
    "placed": RAFT
    | {
        "cluster": {"regions": {"us-east-1": 3}},
        "workload": {"register": {"rate": "20/s", "client_regions": ["us-east-1", "us-east-2"]}},
    },
    "reads": RAFT | {"final": {"wait": "2s"}},
    "dynamo": RAFT | {"system": "dynamo", "check": []},
    "order": FORGETFUL | {"system": {"use": f"{ROOT}/tests/support/paxos.py:Paxos"}},
    "final": {"extends": f"{ROOT}/tests/support/programs/gossip_set.yaml"},
    "program": {
        "name": "program",
        "cluster": {"nodes": 2},
        "system": {"program": {"command": f"{ROOT}/experiments/define/examples/programs/echo.py"}},
        "workload": {"echo": {"clients": 2, "rate": "20/s"}},
        "duration": "1s",
    },
}
CASES = [pytest.param(name, marks=[needs_stepper] * (name == "program")) for name in SYSTEMS]


@pytest.fixture(autouse=True)
def machine(tmp_path):
    written(tmp_path, {"fsync_ns": 10**6, "costs": {"cores": 1, "turn_ns": 10**6, "frame_ns": 10**6}}, "machine.yaml")


@pytest.mark.costly
@pytest.mark.sampled(every=12)
@pytest.mark.parametrize("seeds", [range(2), pytest.param(range(2, 32), marks=pytest.mark.slow)], ids=["few", "many"])
@pytest.mark.parametrize("name", CASES)
def test_random_plays_replay_to_their_digests(name, seeds, tmp_path):
    with session_of(written(tmp_path, SYSTEMS[name])) as session:
        for seed in seeds:
            rng = Random(f"{name} {seed}")
            player = Player(session, rng.randint(1, session.run.capture.count) if seed % 8 else 0)
            player.act_at_random(rng, 30)
            assert [check for check in player.outline["checks"] if check["valid"] is False] == []
            saved = session.save(player.played, tmp_path)
            assert (saved.path.suffix, saved.notes) == (".yaml", [])
            replayed = splitbrain("replay", saved.path, "--json")
            assert (replayed.code, replayed.document["same"], replayed.document["digest"]) == (0, True, saved.digest)
    assert (
        splitbrain("run", saved.path, "--json", store=tmp_path / "runs").document["runs"][0]["digest"] == saved.digest
    )


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", ["raft", "tcp", "cpu", "machine"])
def test_a_play_has_the_steps_before_it_and_the_messages_under_way(name, tmp_path):
    with session_of(written(tmp_path, SYSTEMS[name])) as session:
        steps = session.run.capture.window
        for origin in range(20, len(steps), len(steps) // 5):
            play, _ = session.play(Played(origin, []))
            again = play.run.capture.window
            assert [(s.time_ns, s.state) for s in again[:origin]] == [(s.time_ns, s.state) for s in steps[:origin]]
            held = [(sent.delivery.node, sent.message) for sent in play.order.pending()]
            for send in (send for step in steps[:origin] for send in step.sent if send.sender != send.receiver):
                if send.deliveries and send.deliveries[0] >= len(again) and send.left_ns < again[-1].time_ns:
                    assert (send.receiver, send.message) in held


@pytest.fixture
def raft(tmp_path):
    with session_of(written(tmp_path, RAFT)) as session:
        yield session


def test_a_partition_and_a_crash_outlast_the_schedule(raft):
    player = Player(raft, raft.outline()["kinds"].index("c") + 1)
    player.act(*[["next"]] * 60)
    assert player.offers["now"] > 1e9
    assert (player.offers["down"], player.offers["cuts"]) == ([1], [[0, 1], [0, 2], [1, 0], [2, 0]])


@pytest.mark.costly
@pytest.mark.parametrize(
    ("moves", "arrivals"),
    [
        ([], 1),
        ([["hold", 0]], 0),
        ([["hold", 0], ["release", 0]], 1),
        ([["drop", 0]], 0),
        ([["double", 0]], 2),
        ([["double", 0], ["drop", 0]], 1),
        ([["double", 0], ["cut", 1, 0], ["heal", 0, 1]], 0),
    ],
)
def test_moves_decide_how_often_a_message_arrives(raft, moves, arrivals):
    player = Player(raft, 0)
    player.act(["timer", 0, "election"], *moves, ["settle"])
    assert len(raft.play(player.played)[1].details(5)["sent"][0]["arrivals"]) == arrivals


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "move",
    [
        [],
        ["deliver", 9],
        ["start", 0],
        ["crash", 3],
        ["cut", 1, 1],
        ["request", 3, 0, "write", "k", "{a: 1}"],
        ["request", 3, 0, "cas", "k", "1"],
    ],
)
def test_an_impossible_move_changes_nothing(raft, move):
    player = Player(raft, 0)
    with pytest.raises(BadRequest):
        player.act(move)
    player.act()
    assert player.played.moves == []


def test_a_stalled_disk_waits_for_its_move_and_a_dropped_copy_loses_nothing(raft):
    player = Player(raft, 0)
    player.act(["stall", 2], ["timer", 0, "election"], ["double", 0], ["drop", 0], ["hold", 0], ["settle"])
    assert player.offers["stalled"] == [2]
    assert raft.play(player.played)[1].details(6)["sent"][0]["fate"] == "not delivered"


def test_a_faulty_disk_fails_within_the_move_that_writes(tmp_path):
    keys = {"system": {"raft": {"like": "paper"}}, "chaos": [{"at": "1ms", "torn_write": {"nodes": "n1"}}]}
    with session_of(written(tmp_path, RAFT | keys)) as session:
        player = Player(session, session.outline()["faults"][0])
        player.act(["timer", 0, "election"])
    assert player.offers["down"] == [0]


def test_no_play_begins_in_the_final_phase_after_an_order(tmp_path):
    path = written(tmp_path, RAFT | {"chaos": [], "order": [{"crash": "n1"}], "final": {"wait": "500ms"}})
    with session_of(path) as session, pytest.raises(BadRequest, match="play from step 5 or"):
        Player(session, 20)


def test_a_play_names_the_faults_that_stay_in_force(tmp_path):
    chaos = [{"at": "1ms", fault: {"nodes": "n1"}, "for": "900ms"} for fault in ("read_only", "half_open")]
    with session_of(written(tmp_path, RAFT | {"chaos": chaos})) as session:
        player = Player(session, 20)
    assert player.outline["notes"] == ["In force during the whole play: read_only n1 read-only."]
    assert [0, 0] not in player.offers["cuts"]


@pytest.mark.costly
@pytest.mark.parametrize(
    "keys", [{"chaos": [], "final": {"wait": "100ms"}}, {"chaos": [{"at": "1ms", "slow_client": {"time": "9ms"}}]}]
)
def test_requests_replace_those_of_a_client_that_pauses(keys, tmp_path):
    workload = {"register": {"clients": 1, "rate": "20/s", "timeout": "50ms"}}
    with session_of(written(tmp_path, RAFT | {"workload": workload} | keys)) as session:
        player = Player(session, session.run.capture.count if "final" in keys else 30)
        player.act(*[["request", 3, 0, "next", "", ""]] * 2)
        while timers := [["timer", 3, timer["name"]] for timer in player.offers["timers"] if timer["node"] == 3]:
            player.act(min(timers))
    assert not player.offers["hasEnded"]


@pytest.mark.costly
def test_a_play_of_code_that_is_gone_is_saved_with_copies(tmp_path):
    (tmp_path / "gone.py").write_text((ROOT / "tests/support/paxos.py").read_text())
    splitbrain("run", written(tmp_path, FORGETFUL | {"system": {"use": "gone.py:Paxos"}}), store=tmp_path)
    (tmp_path / "gone.py").unlink()
    with session_of(next(tmp_path.glob("*/plan.json"))) as session:
        assert "gone.py" in session.outline()["notes"][0]
        saved = session.save(Played(9, []), tmp_path)
    assert "the same run" in ended(start("replay", saved.path, store=tmp_path)).out


@pytest.mark.costly
def test_tcp_keeps_order_and_loses_nothing_on_a_cut_link(tmp_path):
    with session_of(written(tmp_path, SYSTEMS["tcp"])) as session:
        player = Player(session, 0)
        player.act(["cut", 0, 1], ["timer", 0, "election"], ["timer", 0, "election"])
        assert [one["canArrive"] for one in player.offers["messages"] if one["to"] == 1] == [False, False]
        player.act(["heal", 0, 1])
        assert [one["canArrive"] for one in player.offers["messages"] if one["to"] == 1] == [True, False]


@pytest.mark.costly
def test_a_check_fails_at_the_move_that_breaks_it_and_in_the_saved_file(tmp_path):
    with session_of(written(tmp_path, FORGETFUL)) as session:
        violation = session.outline()["step"]
        player = Player(session, violation - 1)
        assert player.outline["checks"][0]["valid"] is True
        player.act(["deliver", player.offers["messages"][-1]["index"]])
        assert player.outline["checks"][0]["step"] == violation
        said = splitbrain("replay", session.save(player.played, tmp_path).path, "--json")
    assert (said.code, said.document["fails"], said.document["same"]) == (1, True, True)


@pytest.mark.costly
def test_a_stored_run_is_saved_with_its_variant_settings_and_files(tmp_path):
    file, options = ROOT / "tests/support/programs/gossip_set.yaml", ("--set", "cluster.nodes=2", "--seed", 5)
    splitbrain("run", file, "--variant", "forgetful", *options, store=tmp_path)
    with session_of(next(tmp_path.glob("*/plan.json"))) as session:
        saved = session.save(Played(40, []), tmp_path)
    assert saved.path.suffix == ".yaml"
    assert splitbrain("replay", saved.path, "--json").document["same"]


def test_a_run_without_a_file_is_saved_as_a_plan(tmp_path):
    library.run(RAFT, store=tmp_path)
    with session_of(next(tmp_path.glob("*/plan.json"))) as session:
        saved = session.save(Played(40, [["cut", 0, 1]]), tmp_path)
    assert splitbrain("replay", saved.path, "--json").document["digest"] == saved.digest
