"""Metrics of operations, services and traffic, against what clients, services and the simulator's loop really did."""

import math
from collections import Counter
from statistics import fmean
from typing import Any

import pytest
from support.histories.long import lengthened
from support.watched_run import Request, WatchedLoop, watched_run

import splitbrain
from splitbrain.cluster.engine.due import DELIVER
from splitbrain.cluster.models.cpu import size_bytes
from splitbrain.experiments.measure.metrics import columns, measure
from splitbrain.experiments.measure.metrics.phases import PHASE_LABELS
from splitbrain.experiments.measure.recording import Recording, long_history

pytestmark = pytest.mark.costly

OF_REQUESTS = (
    *("operations", "ok", "failed", "rejected", "unknown_outcomes", "unsent", "availability"),
    *("in_flight_max", "in_flight_mean", "throughput_ops_s", "retries", "refused_share"),
    *("latency_mean_ms", "latency_p50_ms", "latency_p90_ms", "latency_p95_ms", "latency_p99_ms"),
    *("latency_p99_9_ms", "latency_max_ms"),
)
WITH_UNSENT = ("operations", "availability", "failed", "refused_share")  # an unsent operation has no true function
COVERS = (
    *OF_REQUESTS,
    *("calls_made", "queue_p99_ms", "work_p99_ms", "utilisation_max", "utilisation_min", "queue_depth_max"),
    *("messages_sent", "messages_dropped", "messages_delivered", "bytes_sent", "bytes_between_regions"),
    *("commits", "messages_per_commit", "host_lag_p99_ms"),
)

MS, SECOND = 10**6, 10**9
WARM_UP_NS, END_NS = SECOND, 4 * SECOND
CODE = """
from splitbrain.actors.service import Service
from splitbrain.actors.flow import Refused

class Front(Service):
    async def on_read(self, key):
        return await self.call("store", "read", key)

    async def on_write(self, key, value):
        if key.endswith("1"):
            raise Refused("read-only")
        await self.call("store", "write", key, value)

class Store(Service):
    def on_read(self, key):
        return None

    def on_write(self, key, value):
        return None
"""
RETRY = {"attempts": 2, "after": "150ms"}
MIX = {"read": "70%", "write": "30%"}


def shop(code: str, seed: int) -> dict[str, Any]:
    """The warm-up has a surge that is still felt after it, and the run ends with an outage."""
    front = {"workers": 6, "queue": 4, "timeout": "300ms", "retry": RETRY}
    many = {"clients": 80, "rate": "450/s", "mix": MIX, "timeout": "400ms", "retry": RETRY}
    return {
        "seed": seed,
        "cluster": {"latency": {"us": {"eu": "20ms"}}},
        "services": {
            "front": {"regions": {"us": 2, "eu": 2}, "use": f"{code}:Front", "with": front, "cpu": {"request": "3ms"}},
            "store": {"regions": {"us": 2}, "use": f"{code}:Store", "cpu": {"request": "2ms", "cores": 2}},
            "spare": {"regions": {"eu": 1}, "use": f"{code}:Store", "cpu": {"request": "1ms"}},
        },
        "workload": [
            {"name": "many", "register": many},
            {"name": "few", "register": {"clients": 2, "rate": "50/s", "mix": {"read": "100%"}, "timeout": "400ms"}},
        ],
        "duration": "4s",
        "warm_up": "1s",
        "chaos": [
            {"at": "300ms", "surge": {"factor": 3}, "for": "400ms"},
            {"at": "900ms", "pause": {"nodes": "store1"}, "for": "200ms"},
            {"at": "2s", "clock_jump": {"nodes": "front1", "by": "1h"}, "for": "1999ms"},
            {"at": "2500ms", "loss": {"nodes": "front3", "share": "20%"}, "for": "300ms"},
            {"at": "3750ms", "crash": {"nodes": "store"}, "for": "249ms"},
        ],
    }  # fmt: skip


@pytest.fixture(scope="module", params=[1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 6))])
def ran(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> tuple[Recording, WatchedLoop]:
    code = tmp_path_factory.mktemp("code") / "shop.py"
    code.write_text(CODE)
    return watched_run(shop(str(code), request.param))


@pytest.fixture(scope="module")
def found(ran: tuple[Recording, WatchedLoop]) -> dict[str, Any]:
    return measure(ran[0])


def rank_ms(times_ns: list[int], share: float, needs: int = 1) -> float | None:
    return sorted(times_ns)[math.ceil(round(share * len(times_ns), 6)) - 1] / MS if len(times_ns) >= needs else None


def those_of(requests: list[Request], labels: dict[str, str]) -> list[Request]:
    fields = {"region": "region", "op": "function", "workload": "caller", "service": "service"}
    those = requests if "service" in labels else [one for one in requests if one.by_client]
    return [one for one in those if all(getattr(one, fields[label]) == value for label, value in labels.items())]


def truth_of(requests: list[Request]) -> dict[str, float | None]:
    counted = [one for one in requests if one.intended_ns >= WARM_UP_NS]
    sent = [one for one in counted if one.function is not None]
    errors = Counter((one.error or "ok").partition(":")[0] for one in sent)
    took = [one.ended_ns - one.intended_ns for one in sent if one.error in (None, "refused: read-only")]
    spans = [(one.sent_ns, one.ended_ns) for one in requests if one.function is not None and one.ended_ns > WARM_UP_NS]
    changes = sorted([(max(begin, WARM_UP_NS), 1) for begin, _ in spans] + [(end, -1) for _, end in spans])
    open_ = most = 0
    for _, change in changes:
        open_ += change
        most = max(most, open_)
    oks = [one for one in requests if one.function is not None and one.error is None]
    return {
        "operations": len(counted),
        "ok": errors["ok"],
        "failed": len(counted) - len(took),
        "refused_share": sum(one.error == "refused: read-only" for one in sent) / len(counted) if counted else None,
        "rejected": errors["busy"],
        "unknown_outcomes": errors["timed-out"] + errors["call-failed"] + errors["copy-refused"],
        "unsent": len(counted) - len(sent),
        "availability": len(took) / len(counted) if counted else None,
        "retries": sum(at_ns >= WARM_UP_NS for one in requests for at_ns in one.again_ns),
        "in_flight_max": most,
        "in_flight_mean": sum(max(0, min(end, END_NS) - max(begin, WARM_UP_NS)) for begin, end in spans) / 3 / SECOND,
        "throughput_ops_s": sum(WARM_UP_NS <= one.ended_ns < END_NS for one in oks) / 3,
        "latency_mean_ms": fmean(took) / MS if took else None,
        "latency_p50_ms": rank_ms(took, 0.5),
        "latency_p90_ms": rank_ms(took, 0.9),
        "latency_p95_ms": rank_ms(took, 0.95),
        "latency_p99_ms": rank_ms(took, 0.99),
        "latency_p99_9_ms": rank_ms(took, 0.999, 1000),
        "latency_max_ms": rank_ms(took, 1),
    }


def test_every_label_of_the_metrics_of_requests(ran: tuple[Recording, WatchedLoop], found: dict[str, Any]) -> None:
    requests, truths, expected = ran[1].requests, {}, {}
    for name in found:
        metric, _, text = name.rstrip("]").partition("[")
        labels = dict(part.split("=") for part in text.split(",") if part)
        if "answered" in labels or not labels.keys().isdisjoint(PHASE_LABELS):  # these have tests of their own
            continue
        if metric in OF_REQUESTS and not ("op" in labels and metric in WITH_UNSENT):
            truths[text] = truths.get(text) or truth_of(those_of(requests, labels))
            expected[name] = truths[text][metric]
    assert [metric for metric in OF_REQUESTS if not expected[metric]] == [], "the run has something of everything"
    assert {"ok[region=eu,op=write]", "ok[workload=few]", "ok[workload=front,service=store]"} <= expected.keys()
    assert {name: found[name] for name in expected} == pytest.approx(expected)


@pytest.mark.slow
def test_a_history_that_is_counted_in_its_file_has_the_same_metrics(
    ran: tuple[Recording, WatchedLoop], found: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(columns, "MOST", 0)
    monkeypatch.setattr(long_history, "HELD", 100)
    with lengthened(ran[0]) as long:
        assert measure(long) == found


def test_calls_and_the_times_of_workers(ran: tuple[Recording, WatchedLoop], found: dict[str, Any]) -> None:
    calls = sum(not one.by_client and one.sent_ns >= WARM_UP_NS for one in ran[1].requests)
    works = [one for one in ran[1].works if one.ended_ns >= WARM_UP_NS]
    for label in ("", "[service=front]"):
        assert found[f"calls_made{label}"] == calls
        assert found[f"queue_p99_ms{label}"] == rank_ms([one.began_ns - one.came_ns for one in works], 0.99) > 0
        assert found[f"work_p99_ms{label}"] == rank_ms([one.ended_ns - one.began_ns for one in works], 0.99)
    assert (found["calls_made[service=store]"], found["queue_p99_ms[service=store]"]) == (0, None)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("service", [None, "front", "store", "spare"])
def test_the_load_of_cpus(ran: tuple[Recording, WatchedLoop], found: dict[str, Any], service: str | None) -> None:
    run, loop = ran
    nodes, label = (run.topology.services[service], f"[service={service}]") if service else (run.topology.servers, "")
    shares = [
        sum(max(0, min(end, END_NS) - max(begin, WARM_UP_NS)) for begin, end in loop.busy[node])
        / (3 * SECOND * (2 if node in run.topology.services["store"] else 1))
        for node in nodes
    ]
    one_message = 0.001 + 1e-9
    assert found[f"utilisation_max{label}"] == pytest.approx(max(shares), abs=one_message)
    assert found[f"utilisation_min{label}"] == pytest.approx(min(shares), abs=one_message)
    depths = [depth for at_ns, node, depth in loop.depths if node in nodes and at_ns >= WARM_UP_NS]
    assert found[f"queue_depth_max{label}"] == max(depths, default=0)


def test_messages_and_bytes(ran: tuple[Recording, WatchedLoop], found: dict[str, Any]) -> None:
    run, loop = ran
    regions, given = run.topology.regions, 2 * len(run.topology.clients)  # the surge's begin and end, by no node
    under_way = sum(due[2] == DELIVER for due in loop.heap)
    assert (found["messages_sent"], found["messages_delivered"]) == (len(loop.letters), loop.handled)
    assert (
        found["messages_dropped"] == len(loop.letters) + given - loop.handled - under_way - loop.lost_in_mailboxes > 0
    )
    assert found["bytes_sent"] == sum(size_bytes(message) for _, _, message in loop.letters)
    crossing = [message for source, target, message in loop.letters if regions[source] != regions[target]]
    assert found["bytes_between_regions"] == sum(map(size_bytes, crossing))
    for kind, count in Counter(type(message) for _, _, message in loop.letters).items():
        assert found[f"messages_sent[type={kind.__name__}]"] == count
        its = [message for _, _, message in loop.letters if type(message) is kind]
        assert found[f"bytes_sent[type={kind.__name__}]"] == sum(map(size_bytes, its))
    assert found["host_lag_p99_ms"] == 0, "the simulator runs each handler at its time"


def test_commits_are_added_up_over_services_and_groups() -> None:
    run, loop = watched_run(
        {
            "services": {"one": {"nodes": 3, "raft": {}}, "many": {"nodes": 3, "groups": 3, "raft": {}}},
            "workload": [
                {"name": name, "service": name, "register": {"clients": 3, "rate": "40/s", "timeout": "500ms"}}
                for name in ("one", "many")
            ],
            "duration": "2s",
            "warm_up": "1s",
            "chaos": [{"at": "1s", "crash": {"nodes": "leader of one"}, "for": "500ms"}],
        }
    )
    found = measure(run)
    one, many = ([loop.nodes[node].actor for node in run.topology.services[name]] for name in ("one", "many"))
    of_one = max(server.commit for server in one)
    of_many = sum(max(server.replicas[group].commit for server in many) for group in many[0].replicas)
    assert [found[f"commits{label}"] for label in ("[service=one]", "[service=many]", "")] == [
        *(of_one, of_many, of_one + of_many)
    ]
    assert found["messages_per_commit"] == len(loop.letters) / (of_one + of_many)
    assert found["bytes_between_regions"] == 0


def test_each_function_has_its_share_of_the_operations_that_were_never_sent() -> None:
    """One client that needs 10 ms for an operation serves 100 of the 400 that arrive in a second."""
    workload = {"clients": 1, "rate": "400/s", "mix": MIX, "timeout": "50ms"}
    api = {"cpu": {"request": "9500us"}, "database": {"query": "0ms"}}
    run, _ = watched_run(
        {"services": {"api": api}, "workload": {"register": workload}, "duration": "4s", "warm_up": "1s"}
    )
    found = measure(run)
    for label in ("", "[op=read]", "[op=write]", "[op=write,service=api]"):
        assert found[f"availability{label}"] == pytest.approx(found["throughput_ops_s"] / 400, rel=0.2)
    assert found["failed[op=read]"] + found["failed[op=write]"] == found["failed"]


def test_a_service_whose_calls_are_not_recorded_has_no_value(tmp_path: Any) -> None:
    services = {"web": {"web": {}}, "cache": {"cache": {}}, "db": {"database": {}}}
    document = {"name": "little", "services": services, "workload": {"register": {"rate": "20/s"}}, "duration": "1s"}
    (run,) = splitbrain.run(document | {"record": "history"}, store=tmp_path).runs
    assert run.metrics["operations[service=web]"] == run.metrics["operations"] > 0
    assert "operations[service=db]" not in run.metrics


def test_a_service_that_clients_and_unrecorded_calls_share_has_values_only_by_workload(tmp_path: Any) -> None:
    services = {"web": {"web": {}}, "cache": {"cache": {}}, "db": {"database": {}}}
    workloads = [{"name": f"to-{name}", "service": name, "register": {"rate": "20/s"}} for name in ("web", "db")]
    document = {"name": "little", "services": services, "workload": workloads, "duration": "1s"}
    whole, little = (splitbrain.run(document | more, store=tmp_path).runs[0] for more in ({}, {"record": "history"}))
    assert whole.metrics["operations[service=db]"] > whole.metrics["operations[workload=to-db]"]
    assert not {"operations[service=db]", "operations[op=read,service=db]"} & little.metrics.keys()
    for name in ("operations[service=web]", "operations[workload=to-db,service=db]"):
        assert little.metrics[name] == whole.metrics[name]


QUEUE = """
from splitbrain.actors.service import Service

class Fixed(Service):
    async def on_read(self, key):
        await self.sleep(10_000_000)

class Exponential(Service):
    async def on_read(self, key):
        await self.sleep(int(self.node.random("work").expovariate(1e-7)))
"""


@pytest.mark.parametrize(("kind", "mean_ms"), [("Exponential", 20), ("Fixed", 15)], ids=["M/M/1", "M/D/1"])
@pytest.mark.sampled(every=2)
def test_the_mean_latency_is_that_of_queueing_theory(tmp_path: Any, kind: str, mean_ms: float) -> None:
    """Pollaczek and Khinchine, for work of 10 ms and a load of a half; Little's law gives the operations in flight."""
    (tmp_path / "queue.py").write_text(QUEUE)
    document = {
        "name": "queue",
        "cluster": {"inside_region": "0ms"},
        "services": {"one": {"use": f"{tmp_path}/queue.py:{kind}", "with": {"workers": 1}}},
        "workload": {"register": {"clients": 100, "rate": "50/s", "mix": {"read": "100%"}}},
        "duration": "300s",
        "record": "history",
    }
    found = splitbrain.run(document, store=tmp_path).runs[0].metrics
    assert found["latency_mean_ms"] == pytest.approx(mean_ms, rel=0.08)
    assert found["in_flight_mean"] == pytest.approx(50 * mean_ms / 1000, rel=0.1)
