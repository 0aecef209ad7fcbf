"""A run's record is the same whether it is made while the run goes on, or from its journals."""

import duckdb
import pytest

from splitbrain.experiments.measure.recording import Recorder
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.recorded import JOURNALS
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.recorder import RunRecorder
from splitbrain.experiments.run.trial import plan_of

DOCUMENT = {
    "name": "sealed",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 5, "rate": "100/s"}},
    "duration": "3s",
    "chaos": [{"at": "1s", "crash": {"nodes": "leader"}, "for": "500ms"}],
    "check": ["linearizable", "raft-safety"],
}


def record(folder, document, *, watched):
    """What is known of a run in the end, and its tables."""
    plan = plan_of(document, 1)
    (folder / JOURNALS).mkdir(parents=True)
    recorder = RunRecorder(folder, plan)
    result = runner.run_plan(plan, folder, watch=lambda _: None, follow=recorder.follow if watched else None)
    recording, verdicts = recorder.finish()
    rows = [duckdb.sql(f"SELECT * FROM '{folder / name}'").fetchall() for name in (tables.HISTORY, tables.EVENTS)]
    assert all(rows)
    return result.digest, recording, verdicts, rows


@pytest.mark.costly
@pytest.mark.parametrize("level", ["events", "messages"])
def test_a_recorder_records_what_the_journals_say(tmp_path, level):
    document = DOCUMENT | {"record": level}
    seen = record(tmp_path / "seen", document, watched=True)
    assert seen == record(tmp_path / "read", document, watched=False)
    assert seen[2]["raft-safety"].checked > 0


@pytest.mark.costly
@pytest.mark.parametrize("fails", [Recorder, tables.EventParts])
def test_a_recorder_that_fails_ends_no_run_and_reads_the_journals(tmp_path, monkeypatch, fails):
    whole = record(tmp_path / "whole", DOCUMENT, watched=False)
    take = fails.take
    times = iter(range(10**9))

    def failing(self, entries):
        if next(times) == 3:
            raise MemoryError
        return take(self, entries)

    monkeypatch.setattr(fails, "take", failing)
    assert record(tmp_path / "failed", DOCUMENT, watched=True) == whole
