"""docs/systems/clocks.md does what it shows, and only vectors by client grow with the number of writers."""

import re
from pathlib import Path

import pytest

import splitbrain
from splitbrain.actors.protocols.dynamo.messages import WriteReplica
from splitbrain.actors.versions import MECHANISMS
from splitbrain.actors.versions.content import Content, Writer
from splitbrain.actors.versions.vector_siblings import VectorSiblings, VectorVersion
from splitbrain.cluster.models.codec import size_bytes

DOCUMENT = Path(__file__).parents[2] / "docs/systems/clocks.md"
MORNING_NS = 1_700_000_000_000_000_000


@pytest.mark.costly
def test_a_desk_whose_clock_was_ahead_gets_no_note_through(tmp_path):
    for name, code in re.findall(r"```(?:python|yaml)\n# (\S+)\n(.*?)```", DOCUMENT.read_text(), flags=re.S):
        (tmp_path / name).write_text(code)
    runs = splitbrain.run(tmp_path / "notes.yaml", store=tmp_path / "runs")
    assert runs.ok, runs.expect
    history = runs.runs[0].recording().history
    assert all(one.outcome == "ok" for one in history if one.return_ns and one.return_ns < 1.9e9)


def message_bytes(name, writers):
    """The size of the last of so many writes, each by a client that has seen all before it."""
    mechanism = MECHANISMS[name]
    clock, first = mechanism.empty, 0
    if name == "vv-client":  # as it stands before the last ten: to play all takes a minute
        first = writers - 10
        seen = tuple((client, 1) for client in range(first))
        clock = VectorSiblings((VectorVersion(seen, Content(0)),)) if first else clock
    for client in range(first, writers):
        writer = Writer(client % 3, client, MORNING_NS + client)
        written, _ = mechanism.update(clock, clock.join(), Content(client), writer)
        clock = mechanism.cut(written)
    return size_bytes(WriteReplica(1, "k1", written))


@pytest.mark.parametrize("name", [name for name in MECHANISMS if name != "lww"])
def test_only_vectors_by_client_grow_with_the_writers(name):
    growth = message_bytes(name, 1_000) / message_bytes(name, 10)
    assert growth > 10 if name == "vv-client" else growth < 1.5
