"""The services that programs may call, and the topologies of `broadcast`."""

from random import Random
from typing import get_args

import pytest

from splitbrain.actors.programs.services import SERVICES
from splitbrain.actors.programs.topologies import Shape, neighbours


def service(name, seed=0):
    made = SERVICES[name](Random(seed))
    return lambda kind, sender="n0", **fields: made.answer(sender, {"type": kind, **fields})


def test_lin_kv_compares_values_as_json():
    call = service("lin-kv")
    assert call("read", key="k")["code"] == call("cas", key="k", to=1)["code"] == 20
    assert call("cas", key="k", to=1, create_if_not_exists=True, **{"from": 9}) == {"type": "cas_ok"}
    assert [call("cas", key="k", to=2, **{"from": other})["code"] for other in (True, 1.0, "1")] == [22] * 3
    assert call("write", key={"a": 1, "b": 2}, value=None) == {"type": "write_ok"}
    assert call("read", key={"b": 2, "a": 1}) == {"type": "read_ok", "value": None}


def test_a_failed_compare_has_the_text_of_maelstrom():
    call = service("seq-kv")
    call("write", key=0, value=7)
    assert call("cas", key=0, **{"from": [1, {"a": None}]})["text"] == 'current value 7 is not [1 {"a" nil}]'


def test_lin_kv_reads_the_latest_write_of_any_sender():
    call = service("lin-kv")
    for value in range(100):
        call("write", key=0, value=value)
        assert call("read", sender=f"n{value}", key=0)["value"] == value


def test_seq_kv_is_stale_by_less_than_32_states_and_never_goes_back():
    call, seen, lags = service("seq-kv"), -1, set()
    for value in range(2_000):
        call("write", key=0, value=value)
        assert call("read", key=0)["value"] == value
        assert seen <= (seen := call("read", sender="n1", key=0).get("value", -1))
        lags.add(value - call("read", sender=f"new {value}", key=0).get("value", -1))
    assert lags == set(range(32))


def test_seq_kv_loses_no_compare_and_set():
    call, rng, added = service("seq-kv"), Random(1), 0
    call("write", key=0, value=0)
    for _ in range(1_000):
        sender = f"n{rng.randrange(3)}"
        old = call("read", sender, key=0).get("value", 0)
        added += call("cas", sender, key=0, to=old + 1, **{"from": old})["type"] == "cas_ok"
    call("write", key="barrier", value=1)
    assert 100 < added == call("read", key=0)["value"] < 1_000


def test_lww_kv_is_stale_and_converges():
    stale, lost = 0, 0
    for seed in range(50):
        call = service("lww-kv", seed)
        assert call("cas", key=0, to=1, create_if_not_exists=True)["code"] == 20
        call("write", key=0, value="first")
        call("write", key=0, value="second")
        reads = [call("read", key=0).get("value") for _ in range(100)]
        assert set(reads[60:]) in ({"first"}, {"second"})
        stale, lost = stale + (reads[0] != reads[-1]), lost + (reads[-1] == "first")
    assert stale
    assert lost


def test_lin_tso_counts_from_0():
    call = service("lin-tso")
    assert [call("ts", sender) for sender in ("n0", "n1", "n0")] == [{"type": "ts_ok", "ts": ts} for ts in range(3)]


@pytest.mark.parametrize("name", SERVICES)
def test_an_unknown_request_gets_no_answer(name):
    assert service(name)("error") is None
    assert service(name)(["read"]) is None


@pytest.mark.parametrize(
    ("shape", "links"),
    [
        ("grid", "01 03 12 14 25 34 36 45"),
        ("line", "01 12 23 34 45 56"),
        ("tree", "01 02 13 14 25 26"),
        ("tree2", "01 02 13 14 25 26"),
        ("tree3", "01 02 03 14 15 16"),
        ("tree4", "01 02 03 04 15 16"),
    ],
)
def test_the_links_of_seven_nodes(shape, links):
    found = {name + other for name, others in neighbours(shape, "0123456").items() for other in others}
    assert found == {*links.split(), *links[::-1].split()}


@pytest.mark.parametrize("shape", get_args(Shape))
def test_each_topology_is_connected(shape):
    for count in range(1, 27):
        near, reached = neighbours(shape, [f"n{number}" for number in range(count)]), {"n0"}
        for _ in near:
            reached |= {other for name in reached for other in near[name]}
        assert len(reached) == count
        assert shape != "total" or {len(others) for others in near.values()} == {count - 1}
