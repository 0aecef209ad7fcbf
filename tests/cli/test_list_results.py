"""`list` says why a run is not ok, and sorts by that."""

import io

import pytest
from rich.console import Console

from splitbrain.experiments.cli.list_columns import sort_keys_of, sorted_runs
from splitbrain.experiments.cli.list_view import print_runs
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans

RESULTS = {
    "NOT OK: set +1": {"ok": False, "verdicts": {"linearizable": "unknown", "set": False}},
    "NOT OK: set unknown": {"ok": False, "verdicts": {"set": "unknown"}},
    "NOT OK: availability > 75%": {"ok": False, "verdicts": {"set": True}, "unmet": {"availability > 75%": False}},
    "ok": {"ok": True, "verdicts": {"set": True}},
}
RUNS = [Entry(folder=text, experiment="x", state="complete", **fields) for text, fields in RESULTS.items()]


@pytest.mark.parametrize("columns", [60, 200])
@pytest.mark.parametrize("run", RUNS, ids=list(RESULTS))
def test_the_result_names_what_failed(tmp_path, monkeypatch, run, columns):
    monkeypatch.setenv("COLUMNS", str(columns))
    file = io.StringIO()
    print_runs(Console(file=file, width=columns), [run], ListedPlans(tmp_path), ["checks"])
    assert " ".join(file.getvalue().split()).endswith(f" {run.folder}")
    assert max(map(len, file.getvalue().splitlines())) <= columns


def test_runs_sort_by_their_failed_checks_and_expectations(tmp_path):
    assert sorted_runs(RUNS, ListedPlans(tmp_path), sort_keys_of(["checks,expectations"])) == RUNS[::-1]
