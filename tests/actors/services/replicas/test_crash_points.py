"""A database with standbys, and a crash at each disk write: of its servers, and of the monitor."""

import pytest
from support.stores.standbys import file_of

import splitbrain

LOAD = {"register": {"clients": 3, "rate": "30/s", "keys": 2, "timeout": "300ms", "retry_pause": "20ms"}}


@pytest.mark.slow
@pytest.mark.parametrize("confirm", ["majority", "all"])
def test_nothing_that_was_confirmed_is_lost(confirm, tmp_path):
    file = file_of(confirm, workload=LOAD, duration="1200ms", chaos=[], crash_points="all")
    verdicts = splitbrain.run(file, store=tmp_path).runs[0].verdicts
    assert {name: verdict.valid for name, verdict in verdicts.items()} == dict.fromkeys(verdicts, True), verdicts
    assert verdicts["crash-points"].checked > 30
