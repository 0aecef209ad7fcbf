"""`maelstrom test` gives Maelstrom's verdict, or says that it is stricter."""

import json
import tempfile
from pathlib import Path

import pytest
from support.command import splitbrain
from support.maelstrom import maelstrom
from support.toolchains import needs_stepper

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.tools.maelstrom.workload_fields import worst_lag

pytestmark = [pytest.mark.costly, needs_stepper]
ALONE, PAIR = (f"--node-count {servers} --time-limit 1 --rate 50" for servers in (1, 2))
STRICTER = "stricter than Maelstrom"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("line", "untested"),
    [("-w txn-list-append", "no transactions were concurrent"), ("-w lin-kv --rate 0", "the clients sent no request")],
)
def test_a_weak_test_of_the_tutorial_passes_and_says_what_it_lacks(line, untested):
    said = maelstrom(f"test {line} --time-limit 10 --node-count 1", "store_node.py")
    assert (said.code, untested in said.out.splitlines()[-2]) == (0, True), said.out


@pytest.mark.parametrize(("option", "date"), [("", "2035-01-01"), ("--date 2040-02-29T23:00-02:00", "2040-03-01")])
def test_the_virtual_date(option, date):
    assert f"n0: {date}" in maelstrom(f"test -w unique-ids {ALONE} --log-stderr {option}", "lone_node.py").err


@pytest.mark.parametrize(
    ("faults", "code", "fabric"),
    [
        ("kill kill", 0, "sim"),
        ("kill crash", 1, "sim"),
        ("kill power_loss", 0, "sim"),
        pytest.param("kill kill", 0, "ray", marks=pytest.mark.ray),
    ],
)
def test_files_survive_a_kill_but_no_crash(faults, code, fabric, tmp_path, monkeypatch):
    if fabric == "sim":
        monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    file = maelstrom(f"file -w unique-ids {ALONE} --time-limit 3 --concurrency 30 --json", "lone_node.py").document
    file["chaos"] = [
        {"at": f"{at}s", name: {"nodes": "all"}, "for": "1ms"} for at, name in enumerate(faults.split(), 1)
    ]
    Path("made.yaml").write_text(json.dumps(file))
    said = splitbrain("run", "made.yaml", "--fabric", fabric)
    assert said.code == code, said.out + said.err
    assert not list(tmp_path.glob("splitbrain-program-*"))


@pytest.mark.parametrize(
    ("extra", "words"),
    [
        ({"body": {"msg_id": None}}, "whose msg_id must be a whole number"),
        ({"body": {"msg_id": "a1"}}, "whose msg_id must be a whole number"),
        ({"envelope": {"src": ""}}, "whose src must name a node"),
        ({"envelope": {"sent_at": 1}}, "unknown field `sent_at`"),
        ({"envelope": {"id": 4}, "body": {"msg_id": 0}}, "Everything looks good!"),
    ],
)
def test_the_form_of_a_message(extra, words):
    assert words in maelstrom(f"test -w unique-ids {ALONE}", "lone_node.py", json.dumps(extra)).out


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("line", "node", "is_stricter"),
    [
        (f"-w txn-rw-register {ALONE} --key-count 1 --consistency-models read-uncommitted", "lone_node.py", True),
        (f"-w txn-rw-register {ALONE} --key-count 1 --consistency-models serializable", "lone_node.py", False),
        (f"-w txn-rw-register {PAIR} --consistency-models read-committed", "store_node.py", True),
        (f"-w g-set {PAIR}", "workload_node.py g-set skips-n0", True),
        (f"-w pn-counter {PAIR}", "workload_node.py pn-counter skips-n0", False),
        (f"-w lin-kv {PAIR}", "store_node.py", False),
    ],
)
def test_a_verdict_says_whether_it_is_stricter(line, node, is_stricter):
    said = maelstrom(f"test {line}", *node.split())
    assert (said.code, STRICTER in said.out.splitlines()[-1]) == (1, is_stricter), said.err


@pytest.mark.parametrize(
    ("bounds", "last"),
    [
        ("--max-msgs-per-op 30 --max-median-latency 400 --max-latency 600", "Everything looks good!"),
        ("--max-msgs-per-op 0.1 --availability total", "Analysis invalid! --max-msgs-per-op"),
        ("--max-latency 50", "Analysis invalid! --max-latency"),
    ],
)
def test_bounds_fail_a_test(bounds, last):
    assert maelstrom(f"test -w broadcast {PAIR} --latency 100 {bounds}").out.splitlines()[-1].startswith(last)


def test_a_commit_is_part_of_its_poll():
    (run,) = maelstrom(f"test -w kafka {PAIR} --json").document["runs"]
    invokes = [row for row in Path("store/latest/history.txt").read_text().splitlines() if ":invoke" in row]
    operations = sum("commit_offsets" not in row for row in invokes)
    servers = run["results"]["net"]["servers"]
    assert run["results"]["stats"]["count"] == operations < len(invokes)
    assert servers["msgs-per-op"] == servers["msg-count"] / operations == run["metrics"]["messages_per_op"]


def test_the_lag_of_a_poll_begins_with_the_first_send_that_it_lacks():
    def at(time_s, function, value, result):
        times = dict.fromkeys(("intended_ns", "invoke_ns", "return_ns"), time_s * SECOND)
        return Operation(
            process=0,
            node=1,
            workload="",
            function=function,
            key="k",
            value=value,
            result=result,
            outcome="ok",
            **times,
        )

    sends = [at(1 + offset, "send", offset, offset) for offset in range(3)]
    polls = [at(7, "poll", (("k", 0),), (("k", ((0, 0),)),)), at(9, "poll", (("k", 3),), ())]
    assert worst_lag(sends + polls) == {"time": 7, "process": 0, "key": "k", "lag": 5}


@pytest.mark.slow
def test_an_endless_loop_of_answers_is_a_storm():
    said = maelstrom(f"test -w unique-ids {ALONE} --clock virtual", "lone_node.py", '{"loops": true}')
    assert (said.code, "n0 is in a message storm" in said.out, STRICTER in said.out) == (1, True, True)
