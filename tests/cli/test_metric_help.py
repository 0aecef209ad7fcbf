"""`--metric` chooses columns, and leaves the blocks of the steps. Its help says so."""

import pytest
from support.command import splitbrain


@pytest.mark.parametrize("command", ["compare", "sweep"])
def test_the_help_says_what_stays(command, tmp_path):
    text = " ".join(splitbrain(command, "--help", store=tmp_path).out.split())
    assert "this metric in place of the usual ones" in text
    assert "no block on the harms of a step" in text
