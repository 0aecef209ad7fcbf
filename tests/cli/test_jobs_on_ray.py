"""`--jobs` on a Ray that the command starts itself."""

from pathlib import Path

import pytest
from support.command import ended, start, write

TWO_RUNS = "name: two\ncluster: {nodes: 1}\nsystem: raft\nworkload: {register: {rate: 5/s}}\nduration: 2s\nrepeat: 2\n"


@pytest.mark.slow
@pytest.mark.ray
@pytest.mark.parametrize("jobs", [1, 2])
def test_as_many_runs_overlap_as_jobs_are_given(tmp_path, jobs):
    command = "run", write(tmp_path, TWO_RUNS), "--fabric", "ray", "--json", "--jobs", jobs
    runs = ended(start(*command, store=tmp_path / "runs")).document["runs"]
    starts, ends = ([Path(run["dir"], name).stat().st_mtime for run in runs] for name in ("plan.json", "summary.json"))
    assert [run["seed"] for run in runs] == [1, 2]
    assert (max(starts) < min(ends)) == (jobs == 2)
