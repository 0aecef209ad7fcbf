# What `splitbrain hunt` searches for wrong transactions of a log: each record of one log is passed on to another one, once, while
# brokers, their keeper and those who pass records on restart at any time, and one broker may lose its disk.
name: hunt-worker
description: >-
  Can faults make a worker between two logs lose or repeat a record (check: delivered)? Use `splitbrain hunt` to find
  out.
cluster: {latency: lan}
services:
  producer: {sender: {timeout: 300ms, patience: 1s}}
  log: {broker: {partitions: 2, replicas: 1, min_in_sync: 1, timeout: 300ms}}
  keeper: {keeper: {session: 200ms, beat_every: 50ms, timeout: 300ms, transaction: 1s, workers: 100}}
  relay: {nodes: 2, worker: {to: out, commit: together, timeout: 300ms, group: {faster: 50}}}
  out: {nodes: 3, broker: {partitions: 2, lag: 200ms, fetch_every: 50ms, timeout: 300ms, workers: 100}}
  consumer: {worker: {log: out, named_by: place, at_once: 10, timeout: 300ms, group: {faster: 50}}}
  inbox: {inbox: {}}
workload: {messages: {clients: 6, phases: [{for: 6s, rate: 30/s}, {for: 1s, rate: 10/s}], timeout: 1500ms, settle: 1s, keys: 4}}
duration: 7s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 3s}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 3s}
  - {random: {between: 300ms}, restart: {nodes: random of out, down: 10ms}} # back before anybody misses it
  - {random: {between: 400ms}, restart: {nodes: random of relay, down: 10ms}}
  - {random: {between: 700ms, heal: 600ms}, crash: {nodes: random of out}}
  - {random: {between: 1s, heal: 500ms}, crash: {nodes: random of keeper}}
  - {random: {between: 1s, heal: 500ms}, pause: {nodes: random of relay}}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random of out}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
  - {random: {between: 1s, heal: 200ms}, wipe: {nodes: out1}, max_affected: all}
check: [delivered, messages of log, messages of out, invariants, {liveness: {within: 3s}}]
expect: [undelivered_messages == 0] # consumers must catch up too: of one that is stuck, `delivered` says unknown
hunt:
  calm: 4s
  vary:
    cluster.inside_region: [0.3ms, 2ms, 8ms]
    cluster.fsync: [0.2ms, 1ms, 10ms]
    services.keeper.nodes: [1, 3]
    services.out.broker.workers: [100, 100, 1]
    services.out.broker.queue: [null, 0, 2]
    services.keeper.keeper.workers: [100, 1]
    services.keeper.keeper.queue: [null, 0]
variants:
  local: {}
  wide-area: # timeouts and faults are longer in proportion
    services.producer.sender: {timeout: 1500ms, patience: 3s}
    services.log.broker: {fetch_every: 250ms, timeout: 1500ms}
    services.keeper.keeper:
      {session: 1500ms, beat_every: 250ms, timeout: 1500ms, transaction: 5s, raft: {election_timeout: 1s..2s}}
    services.relay.worker: {timeout: 1500ms, group: {faster: 4}}
    services.out.broker: {lag: 1s, fetch_every: 250ms, timeout: 1500ms}
    services.consumer.worker: {at_once: 50, timeout: 1500ms, group: {faster: 4}}
    workload.messages: {phases: [{for: 26s, rate: 4/s}, {for: 10s, rate: 1/s}], timeout: 5s, settle: 10s}
    duration: 36s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 12s}
      - {at: 0s, reorder: {nodes: all, share: 20%, time: 200ms}, for: 12s}
      - {random: {between: 1500ms}, restart: {nodes: random, down: 50ms}}
      - {random: {between: 2s}, restart: {nodes: random of relay, down: 50ms}}
      - {random: {between: 3s, heal: 4s}, crash: {nodes: random of out}}
      - {random: {between: 5s, heal: 4s}, pause: {nodes: random of relay}}
      - {random: {between: 5s, heal: 4s}, partition: {isolate: random}}
      - {random: {between: 5s, heal: 4s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 5s, heal: 1s}, wipe: {nodes: out1}, max_affected: all}
    check: [delivered, messages of log, messages of out, invariants, {liveness: {within: 15s}}]
    hunt: {calm: 22s, vary: {cluster.inside_region: [60ms, 120ms, 200ms]}}
