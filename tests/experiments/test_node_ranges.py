"""Lists of nodes keep their nodes, in fewer letters."""

import re

from hypothesis import given
from hypothesis import strategies as st

from splitbrain.cluster.topology import Topology
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.node_ranges import listed_nodes, short_lists, with_ranges


def nodes_of(text: str) -> list[int]:
    """All nodes that a text names, ranges included."""
    found = re.findall(r"n(\d+)(?:\.\.n(\d+))?", text)
    return [node for low, high in found for node in range(int(low), int(high or low) + 1)]


@given(st.lists(st.sets(st.integers(1, 60), min_size=1), min_size=1, max_size=3))
def test_no_node_is_lost_and_none_added(sides: list[set[int]]) -> None:
    text = " | ".join(",".join(f"n{node}" for node in sorted(side)) for side in sides)
    short = with_ranges(text)
    assert nodes_of(short) == nodes_of(text)
    assert len(short) <= len(text)


def test_three_in_a_row_are_a_range_and_other_words_stay() -> None:
    assert with_ranges("n1 | n2,n3,n4,n6 0.02 lost") == "n1 | n2..n4,n6 0.02 lost"
    assert with_ranges("n1,n2 +200 ms") == "n1,n2 +200 ms"


@given(st.lists(st.integers(1, 300), min_size=1, unique=True), st.integers(0, 100))
def test_any_list_is_short_and_accounts_for_all_its_nodes(scattered, in_a_row):
    nodes = [*range(400, 400 + in_a_row), *scattered]
    short = short_lists(",".join(f"n{node}" for node in nodes))
    named, more = nodes_of(short), sum(map(int, re.findall(r"and (\d+) more", short)))
    assert named == nodes[: len(nodes) - more]
    assert len(short) < 90


def test_a_rack_is_counted_and_a_service_keeps_its_name():
    rack, service = (f"n{node}" for node in range(1, 301, 3)), (f"user-db{node}" for node in range(1, 101))
    assert short_lists(f"{','.join(rack)} | {','.join(service)}") == "n1,n4,n7 and 97 more | user-db1..user-db100"


def test_only_many_nodes_are_shortened():
    topology = Topology.of({"n": ["lan"] * 20})
    assert [listed_nodes(range(count), topology) for count in (0, 3, 10)] == ["nobody", "n1,n2,n3", "n1..n10"]


def test_an_error_quotes_a_users_list_whole(capsys):
    keys = ",".join(f"key{number}" for number in range(0, 40, 2))
    print_to_stderr(keys)
    assert capsys.readouterr().err == f"{keys}\n"
