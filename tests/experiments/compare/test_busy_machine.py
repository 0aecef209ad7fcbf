"""A comparison warns of a busy machine before that counts as too small."""

import pytest
from support.command import splitbrain
from support.stores.made_runs import made_run


@pytest.mark.parametrize(
    ("lag_ms", "too_small", "notes"), [(0.3, False, []), (33.6, False, ["busy"]), (70.0, True, ["too small"])]
)
def test_late_handlers_get_one_note(lag_ms, too_small, notes, tmp_path):
    idle = made_run(tmp_path, 10, metrics={"latency_p50_ms": 3.0})
    late = made_run(tmp_path, 10, metrics={"latency_p50_ms": 180.0, "host_lag_p99_ms": lag_ms}, too_small=too_small)
    shown = " ".join(splitbrain("compare", idle.path, late.path).out.split())
    assert [words for words in ("busy", "too small") if f"the machine was {words}" in shown] == notes
