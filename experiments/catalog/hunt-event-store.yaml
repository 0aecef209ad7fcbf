# What `splitbrain hunt` searches for a wrong event store, ledger or read model: servers restart at any time, clocks jump, queues are
# full, and messages are late, lost or duplicated. All reports of a balance agree, and in the end requests are answered again.
name: hunt-event-store
description: >-
  Can faults make an event store and its read model report balances that fit no single history (check: ledger)? No check
  fails in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use
  `splitbrain hunt`.
cluster: {latency: lan}
services:
  ledger: {nodes: 2, ledger: {snapshot_every: 4, timeout: 100ms, retry_pause: 20ms, workers: 100}}
  events: {event-store: {page: 7, timeout: 100ms, retry_pause: 20ms, workers: 100}}
  balances: {balances: {timeout: 200ms, retry_pause: 20ms}}
workload:
  - name: tellers
    service: ledger
    ledger:
      clients: 4
      rate: 50/s
      accounts: 3
      deposits: 40%
      ago: 5ms
      mix: {move: 60%, balance: 10%, past: 30%}
      timeout: 400ms
      retry: {attempts: 3, after: 100ms, backoff: 1}
  - {name: screens, service: balances, ledger: {clients: 2, rate: 20/s, accounts: 3, mix: {look: 100%}, timeout: 400ms}}
duration: 6s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 2500ms}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 2500ms}
  - {random: {between: 300ms}, restart: {nodes: random, down: 10ms}} # back before anybody misses it
  - {random: {between: 500ms, heal: 300ms}, crash: {nodes: random}}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
  - {random: {between: 500ms, heal: 500ms}, clock_jump: {nodes: random, by: 300ms}}
check: [ledger, streams of events, invariants, {liveness: {within: 2s}}]
variants:
  local: {}
  wide-area: # timeouts and faults are longer in proportion
    services.ledger.ledger: {timeout: 1500ms, retry_pause: 100ms}
    services.events.event-store: {timeout: 1500ms, raft: {election_timeout: 1s..2s}}
    services.balances.balances: {timeout: 1500ms, retry_pause: 100ms}
    workload.0.ledger: {rate: 3/s, timeout: 4s, retry: {attempts: 3, after: 1s, backoff: 1}}
    workload.1.ledger: {rate: 2/s, timeout: 2s}
    duration: 36s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 15s}
      - {at: 0s, reorder: {nodes: all, share: 20%, time: 300ms}, for: 15s}
      - {random: {between: 1500ms}, restart: {nodes: random, down: 50ms}}
      - {random: {between: 3s, heal: 2s}, crash: {nodes: random}}
      - {random: {between: 5s, heal: 3s}, partition: {isolate: random}}
      - {random: {between: 5s, heal: 4s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 3s, heal: 3s}, clock_jump: {nodes: random, by: 300ms}}
    check: [ledger, streams of events, invariants, {liveness: {within: 15s}}]
    hunt: {calm: 20s, vary: {cluster.inside_region: [60ms, 120ms, 200ms]}}
hunt:
  calm: 3s
  vary:
    cluster.inside_region: [0.3ms, 5ms, 10ms]
    cluster.fsync: [0.2ms, 1ms, 5ms]
    services.events.nodes: [1, 3]
    services.events.event-store.workers: [100, 1]
    services.events.event-store.queue: [null, 0, 2]
    services.ledger.ledger.workers: [100, 1]
    services.ledger.ledger.queue: [0, 2]
