# What `splitbrain hunt` searches for a wrong log: brokers, their keeper, producers and consumers that restart at any time, and
# messages that are late, lost or duplicated. In the end each acknowledged message must have had one effect. One broker may lose
# its disk: `min_in_sync: 2` survives no more at once.
name: hunt-broker
description: >-
  Can faults make a replicated log and its consumers lose a message, or apply it twice (check: delivered)? No check
  fails in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use
  `splitbrain hunt`.
cluster: {latency: lan}
services:
  producer: {sender: {timeout: 300ms, patience: 1s, workers: 100}}
  log: {nodes: 3, broker: {partitions: 2, lag: 200ms, fetch_every: 50ms, timeout: 300ms, workers: 100}}
  keeper: {keeper: {session: 200ms, beat_every: 50ms, workers: 100}}
  consumer: {nodes: 2, worker: {at_once: 10, timeout: 300ms, group: {faster: 50}}}
  inbox: {inbox: {}}
workload: {messages: {clients: 6, phases: [{for: 6s, rate: 60/s}, {for: 1s, rate: 10/s}], timeout: 1500ms, settle: 1s, keys: 4}}
duration: 7s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 3s}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 3s}
  - {random: {between: 300ms}, restart: {nodes: random of log, down: 10ms}} # back before anybody misses it
  - {random: {between: 700ms, heal: 600ms}, crash: {nodes: random of log}}
  - {random: {between: 1s, heal: 500ms}, crash: {nodes: random}}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random of log}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
  - {random: {between: 1s, heal: 200ms}, wipe: {nodes: log1}, max_affected: all}
check: [delivered, messages of log, invariants, {liveness: {within: 3s}}]
expect: [undelivered_messages == 0] # consumers must catch up too: of one that is stuck, `delivered` says unknown
hunt:
  calm: 4s
  vary:
    cluster.inside_region: [0.3ms, 5ms, 10ms]
    cluster.fsync: [0.2ms, 1ms, 10ms]
    services.keeper.nodes: [1, 3]
    services.producer.sender.workers: [100, 100, 2]
    services.producer.sender.queue: [null, 1]
    services.log.broker.workers: [100, 100, 1]
    services.log.broker.queue: [null, 0, 2]
    services.keeper.keeper.workers: [100, 1]
    services.keeper.keeper.queue: [null, 0]
    services.consumer.worker.commit_every: [0s, 0s, 300ms]
    services.consumer.worker.group.eager: [false, false, true]
    services.consumer.worker.group.static: [false, false, true]
variants:
  two-in-sync: {}
  one-in-sync: # a leader may commit alone, so no disk is lost
    services.log.broker.min_in_sync: 1
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 3s}
      - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 3s}
      - {random: {between: 300ms}, restart: {nodes: random of log, down: 10ms}}
      - {random: {between: 700ms, heal: 600ms}, crash: {nodes: random of log}}
      - {random: {between: 1s, heal: 500ms}, crash: {nodes: random}}
      - {random: {between: 1s, heal: 500ms}, partition: {isolate: random of log}}
      - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
  wide-area: # timeouts and faults are longer in proportion
    services.producer.sender: {timeout: 1500ms, patience: 3s}
    services.log.broker: {lag: 1s, fetch_every: 250ms, timeout: 1500ms}
    services.keeper.keeper: {session: 1500ms, beat_every: 250ms, timeout: 1500ms, raft: {election_timeout: 1s..2s}}
    services.consumer.worker: {at_once: 50, timeout: 1500ms, group: {faster: 4}}
    workload.messages: {phases: [{for: 28s, rate: 6/s}, {for: 6s, rate: 1/s}], timeout: 5s, settle: 6s}
    duration: 34s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 12s}
      - {at: 0s, reorder: {nodes: all, share: 20%, time: 200ms}, for: 12s}
      - {random: {between: 1500ms}, restart: {nodes: random, down: 50ms}}
      - {random: {between: 3s, heal: 4s}, crash: {nodes: random of log}}
      - {random: {between: 5s, heal: 4s}, partition: {isolate: random}}
      - {random: {between: 5s, heal: 4s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 5s, heal: 1s}, wipe: {nodes: log1}, max_affected: all}
    check: [delivered, messages of log, invariants, {liveness: {within: 15s}}]
    hunt: {calm: 22s, vary: {cluster.inside_region: [60ms, 120ms, 200ms]}}
