"""Each wrong Raft is caught by its story, and the right one comes through all of them."""

import pytest
from support.raft.stories import CAUGHT_BY

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.chaos.zoo.raft import RAFT


@pytest.mark.costly
@pytest.mark.parametrize("mutant", RAFT)
def test_its_story_catches_it(mutant):
    story, accusation = CAUGHT_BY[mutant]
    with pytest.raises(AssertionError, match=accusation):
        story(RAFT[mutant])


@pytest.mark.costly
@pytest.mark.parametrize("story", dict.fromkeys(story for story, _ in CAUGHT_BY.values()), ids=lambda s: s.__name__)
def test_the_right_code_comes_through(story):
    story(Raft)


@pytest.mark.parametrize(
    ("mutant", "harm"),
    [("forced-quorum-returns", "two leaders"), ("takes-over-with-rotten-log", "leader completeness")],
)
def test_it_does_harm_if_no_invariant_stops_the_story(mutant, harm, monkeypatch):
    story, _ = CAUGHT_BY[mutant]
    monkeypatch.setattr(RAFT[mutant], "check", lambda _: None)
    with pytest.raises(AssertionError, match=harm):
        story(RAFT[mutant])
