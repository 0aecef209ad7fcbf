"""Retries and queues over time, from the record."""

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.pipeline.run_pages import page_of_run
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.views.report.load import load

RUSH = """\
name: rush
services: {shop: {api: {request: 20ms, cores: 1, workers: 1}}}
workload: {calls: {clients: 300, rate: 30/s, mix: {read: 100%}, timeout: 1s, retry: {attempts: 2, after: 400ms}}}
duration: 4s
chaos: [{at: 1s, surge: {factor: 5}, for: 1s}]
"""


@pytest.mark.costly
def test_what_was_sent_again_and_what_waited_is_drawn_from_the_record(tmp_path):
    splitbrain("run", write(tmp_path, RUSH), store=tmp_path / "s")
    stored = find_run(tmp_path / "s", "@last")
    with opened(stored) as source:
        found = load(source)
        page = page_of_run(source).html()
    metrics, seconds = stored.summary.metrics, found["width"] / 1e9
    assert round(sum(found["retries"]["retries"]) * seconds) == metrics["retries"] > 0
    (line,) = found["queues"].values()
    before = [one or 0 for one in line[: round(1 / seconds)]]
    assert max(before) < 10 < max(one or 0 for one in line) <= metrics["in_flight_max"] + metrics["retries"]
    assert {"Retries a second", "Requests that wait for a worker"} <= {
        part.split("</h3>")[0] for part in page.split("<h3>")
    }


@pytest.mark.costly
def test_a_run_without_retries_and_workers_has_no_such_charts(tmp_path):
    calm = RUSH.replace(", workers: 1", "").replace(", retry: {attempts: 2, after: 400ms}", "")
    splitbrain("run", write(tmp_path, calm), store=tmp_path / "s")
    with opened(find_run(tmp_path / "s", "@last")) as source:
        found = load(source)
        page = page_of_run(source).html()
    assert (found["retries"], found["queues"]) == ({}, {})
    assert "<h3>Retries a second" not in page
