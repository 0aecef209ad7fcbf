"""The law of the notes on settings: with a row's title, they give each of its settings that has a usual value."""

from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.experiments.compare.designs.setting_notes import setting_notes
from splitbrain.experiments.compare.sides.settings import Setting
from splitbrain.experiments.compare.sides.setups import Setup
from splitbrain.experiments.compare.sides.titles import name_designs


def values_in(text):
    return dict(word.split("=") for word in text.split() if "=" in word)


def test_only_what_a_title_leaves_unsaid_gets_a_line():
    titles = ["usual settings", "ship", "nodes=5", "main", "dynamo"]
    nodes = Setting("cluster.nodes", "nodes", ("3", "5", "5", "3", "3"))
    reads = Setting("system.raft.reads", "reads", ("lease", "log", "lease", "lease", "-"))
    assert setting_notes(titles, [nodes, reads], ["nodes=3", "reads=lease"]) == [
        "unless a row says otherwise: nodes=3 reads=lease",
        "ship has nodes=5 reads=log",
    ]
    assert setting_notes(titles, [nodes, reads], []) == []


@settings(max_examples=20)
@given(st.lists(st.tuples(st.text("12", min_size=6, max_size=6), st.booleans()), min_size=3, max_size=6))
def test_a_reader_finds_the_true_values(drawn):
    truths = [dict(zip("abcdef", values, strict=True)) for values in dict(drawn)]
    tags = [f"tag{index}" if is_tagged else "" for index, is_tagged in enumerate(dict(drawn).values())]
    names = name_designs([{"": Setup("week", "", "sim", "", {}, truth, (), {})} for truth in truths], chosen=tags)
    usual, *exceptions = setting_notes(names.titles, names.settings, names.usual) or [""]
    for title, truth in zip(names.titles, truths, strict=True):
        line = next((line for line in exceptions if line.startswith(f"{title} has ")), "")
        assert (values_in(usual) | values_in(title) | values_in(line)).items() <= truth.items()
