"""Keys of the file that no experiment of the catalogue sets: each has the effect that its description states."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

import splitbrain
from splitbrain import Run
from splitbrain.actors.events.queries import SlowQuery
from splitbrain.experiments.measure.recording import of_kinds

FILES = yaml.safe_load("""
api:
  services: {api: {api: {limit: central}}, limiter: {limiter: {}}}
  workload: {calls: {rate: 20/s, mix: {read: 100%}}}
  chaos: [{at: 0s, pause: {nodes: limiter}, for: 2s}]
relational:
  services: {db: {relational: {read: 1ms}}}
  workload: {register: {clients: 8}}
  duration: 300ms
scans:
  services: {db: {relational: {}}}
  workload: {register: {rate: 20/s}}
  chaos: [{at: 0s, buggify: {nodes: db, point: no-index, share: 100%}, for: 2s}]
left-open:
  services: {db: {relational: {}}}
  workload: {register: {rate: 20/s}}
  chaos: [{at: 0s, buggify: {nodes: db, point: left-open, share: 100%}, for: 2s}]
balances:
  services: {balances: {balances: {look: 20ms}}, events: {event-store: {}}}
  workload: {ledger: {clients: 4, mix: {look: 100%}}}
ledger:
  services: {ledger: {ledger: {}}, events: {event-store: {}}}
  workload: {ledger: {rate: 20/s, mix: {move: 100%}}}
queue:
  services:
    front: {forwarder: {queue_name: jobs}}
    jobs: {queue: {}}
    handler: {handler: {queue_name: jobs, work: 20ms}}
    inbox: {inbox: {}}
  workload: {messages: {rate: 100/s, settle: 200ms}}
copies:
  services:
    shop: {sender: {timeout: 500ms}}
    log: &log {broker: {partitions: 1, replicas: 1, min_in_sync: 1}}
    keeper: {keeper: {}}
    consumer: {worker: {group: {faster: 50}, named_by: place}}
    inbox: {inbox: {}}
  workload: {messages: {rate: 5/s, settle: 200ms}}
  duration: 4s
  chaos: [{at: 500ms, loss: {nodes: log, peers: shop, direction: out, share: 100%}, for: 1s}]
unclean:
  services:
    shop: {sender: {acks: leader}}
    log: {nodes: 3, broker: {partitions: 1, replicas: 2, min_in_sync: 1, lag: 300ms}}
    keeper: {keeper: {session: 300ms}}
    inbox: {inbox: {}}
  workload: {messages: {rate: 20/s, settle: 200ms}}
  duration: 5s
  chaos: [{at: 500ms, crash: {nodes: log2}, for: 2s}, {at: 2400ms, loss: {nodes: log1, share: 100%}, for: 3s}]
log-client:
  services: {client: {log-client: {group: {faster: 50}}}, log: *log, keeper: {keeper: {}}}
  workload: {kafka: {clients: 1, partitions: 1, sends: 0%}}
log-away:
  services: {client: {log-client: {group: {faster: 50}}}, log: *log, keeper: {keeper: {}}}
  workload: {kafka: {clients: 1, rate: 10/s, partitions: 1, sends: 100%, timeout: 5s}}
  duration: 4s
  chaos: [{at: 1s, crash: {nodes: log}, for: 2s}]
regions:
  cluster: {latency: {us: {eu: 20ms}}}
  services:
    store: {regions: {us: 1, eu: 1}, carts: {ask_every: 200ms}}
    directory: {regions: {us: 1}, directory: {check_every: 100ms, check_timeout: 50ms}}
  workload: {carts: {rate: 100/s, settle: 200ms}}
  duration: 4s
  chaos: [{at: 500ms, crash: {nodes: store2}, for: 1500ms}]
ring:
  cluster: {nodes: 5}
  system: {dynamo: {spares: 2, join_after: 200ms, ring_delay: 200ms}}
  workload: {siblings: {rate: 50/s, keys: 50}}
  duration: 4s
swim:
  cluster: {nodes: 5}
  system: dynamo
  workload: {siblings: {rate: 5/s}}
  duration: 5s
  chaos: [{at: 0s, loss: {nodes: n1, peers: n2, share: 100%}, for: 5s}]
likes:
  services: {likes: {likes: {cure: salt}}, shard: {nodes: 2, shard: {}}}
  workload: {calls: {rate: 200/s, keys: 3, mix: {like: 100%}}}
registers:
  services: {store: {nodes: 3, registers: {stamps: hybrid}}}
  workload: {register: {rate: 50/s}}
  chaos: [{at: 0s, clock_jump: {nodes: store1, by: 300ms}, for: 2s}]
early:
  services: {web: {web: {cure: early}}, cache: {cache: {lifetime: 500ms}}, db: {database: {query: 10ms}}}
  workload: {register: {rate: 200/s, keys: 1, mix: {read: 100%}}}
shop:
  services: {db: {transactions: {level: snapshot}}}
  workload: {shop: {method: reserve, clients: 8, products: 1, tries: 5}}
  duration: 300ms
smear:
  services: {store: {registers: {}}}
  workload: {register: {rate: 50/s}}
  chaos: [{at: 0s, leap_second: {nodes: store, by: smear}, for: 2s}]
""")


def metric(name: str) -> Callable[[Run], float]:
    return lambda run: run.metrics.get(name, 0)


def slow_queries(run: Run) -> int:
    return len(list(of_kinds(run.recording().events, SlowQuery)))


def largest_move(run: Run) -> int:
    return max(abs(one.value) for one in run.recording().history)


def most_steps(run: Run) -> int:
    return max(len(one.value) for one in run.recording().history)


P50 = metric("latency_p50_ms")
TAKEN = metric("ok[op=take,service=inbox]")  # a record that was written twice is taken twice

RAISES: list[tuple[str, str, Any, Any, Callable[[Run], float]]] = [
    ("api", "services.api.api.limiter_timeout", "10ms", "200ms", P50),
    ("relational", "services.db.relational.cores", 8, 1, P50),
    ("relational", "services.db.relational.query", "1ms", "5ms", P50),
    ("relational", "services.db.relational.slow_query", "1s", "1ms", slow_queries),
    ("scans", "services.db.relational.rows", 1_000, 100_000, P50),
    ("scans", "services.db.relational.row", "10ns", "200ns", P50),
    ("left-open", "services.db.relational.left_open", "1ms", "100ms", metric("latency_max_ms")),
    ("balances", "services.balances.balances.cores", 4, 1, P50),
    ("ledger", "workload.ledger.most", 1, 50, largest_move),
    ("queue", "services.handler.handler.at_once", 10, 1, metric("calls_made[service=handler]")),
    ("copies", "services.shop.sender.idempotent", True, False, TAKEN),
    ("copies", "services.log.broker.producer_expiry", "100s", "100ms", TAKEN),
    ("unclean", "services.keeper.keeper.unclean", False, True, metric("ok")),
    ("log-client", "services.client.log-client.wait", "10ms", "100ms", P50),
    ("log-client", "workload.kafka.longest", 1, 4, most_steps),
    ("log-away", "services.client.log-client.patience", "10s", "100ms", metric("failed")),
    ("regions", "services.directory.directory.failures", 1, 5, metric("detection_ms")),
    ("regions", "services.store.carts.batch", 500, 1, metric("messages_sent")),
    ("ring", "system.dynamo.join_every", "10s", "0s", metric("keys_moved")),
    ("swim", "system.dynamo.indirect", 0, 3, metric("messages_sent")),
    ("likes", "services.likes.likes.hot", "90%", "10%", metric("hot_keys_found")),
    ("registers", "services.store.registers.most_ahead", "100ms", "500ms", metric("ok")),
    ("early", "services.web.web.beta", 1, 20, metric("operations[service=db]")),
    ("shop", "workload.shop.products", 100, 1, metric("abort_share")),
    ("shop", "workload.shop.try_again", "100ms", "1ms", metric("aborts")),
    ("smear", "chaos.0.leap_second.over", "100s", "2s", metric("stamp_error_max_ms")),
]
"""A file, a key, two of its values, and a figure that is larger with the second."""


def run_of(name: str, store: Path, sets: dict[str, str]) -> Run:
    file = {"name": name, "duration": "2s", "warm_up": "0s", **FILES[name]}
    return splitbrain.run(file, sets=sets, store=store).runs[0]


@pytest.mark.costly
@pytest.mark.sampled(every=9)
@pytest.mark.parametrize(("name", "path", "low", "high", "figure"), RAISES, ids=[row[1] for row in RAISES])
def test_a_key_moves_its_figure(name, path, low, high, figure, tmp_path):
    less, more = (figure(run_of(name, tmp_path, {path: str(value).lower()})) for value in (low, high))
    assert less < more


def test_forwarders_and_handlers_use_the_queue_that_queue_name_names(tmp_path):
    assert run_of("queue", tmp_path, {}).metrics["ok[service=inbox]"] > 50


def test_chaos_waits_for_the_condition_of_a_steady_state(tmp_path):
    steps = [{"at": "0s", "pause": {"nodes": "n1"}, "for": "10ms"}]
    file = {"name": "steady", "cluster": {"nodes": 3}, "system": "raft", "workload": {"register": {"rate": "10/s"}}}
    file |= {"duration": "2s", "chaos": {"steady_state": {"condition": "leader elected"}, "steps": steps}}
    run = splitbrain.run(file, store=tmp_path).runs[0]
    (fault,) = run.recording().faults
    assert fault.injected_ns >= run.metrics["first_leader_ms"] * 1e6 > 0
