"""The requests to each service that Prometheus gets are those that the run's metrics and its page count."""

from support.stores.watched import measured

from splitbrain.experiments.views.exporters.openmetrics import series_of

FILE = """
services:
  web: {nodes: 2, web: {cure: lease, timeout: 100ms}}
  cache: {cache: {lifetime: 100ms}}
  db: {database: {query: 20ms}}
workload:
  - {name: users, service: web, register: {clients: 10, rate: 100/s, keys: 3, timeout: 300ms}}
  - {name: web, service: db, register: {clients: 2, rate: 20/s, timeout: 100ms}}
duration: 1s
chaos:
  - {at: 200ms, pause: {nodes: db}, for: 300ms}
  - {at: 400ms, crash: {nodes: web1}, for: 100ms}
"""
METRICS = {"ok": "ok", "info": "unknown_outcomes"}


def test_requests_by_service_caller_and_outcome_are_the_runs_own() -> None:
    found = measured(FILE)
    series = series_of(found.run, {"run": "watched"}, start_ns=0, step_ns=10**9)
    exported = {
        "{}[workload={caller},service={service}]".format(METRICS[dict(labels)["outcome"]], **dict(labels)): steps[-1][
            1
        ][0]
        for (family, labels), steps in series.changes.items()
        if family == "splitbrain_requests" and dict(labels)["outcome"] in METRICS
    }
    counted = {
        name: value
        for name, value in found.metrics.items()
        if value and name.partition("[workload=")[0] in METRICS.values() and ",service=" in name
    }
    assert exported == counted
    assert exported["unknown_outcomes[workload=service web,service=db]"] > 0
