"""A hunt does not pass an expectation that none of its runs could meet."""

import pytest
from support.command import splitbrain

REGISTER = """
name: hidden
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s}}
duration: 2s
chaos: []
expect: [writes_lost == 0]
"""


@pytest.mark.parametrize(
    ("text", "code", "words"),
    [
        (REGISTER, 3, "too little was checked"),
        (f"{REGISTER}check: [linearizable]", 0, "never checked: writes_lost == 0"),
        (REGISTER.replace("register", "set"), 0, "0 found"),
    ],
    ids=["alone", "beside a check", "decided"],
)
def test_a_limit_on_a_lower_bound_is_reported(tmp_path, text, code, words):
    (tmp_path / "hidden.yaml").write_text(text)
    said = splitbrain("hunt", tmp_path / "hidden.yaml", "--runs", 2, "--jobs", 1, store=tmp_path / "runs")
    assert (said.code, words in said.out) == (code, True), said
    assert ("writes_lost == 0" in said.out) == ("register" in text)
