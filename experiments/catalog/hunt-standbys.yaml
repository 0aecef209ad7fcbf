# What `splitbrain hunt` searches for a database whose standbys lose a confirmed write, answer beside their primary, or
# stop answering. One server may lose its disk: a majority of three survives no more at once.
name: hunt-standbys
description: >-
  Can faults make a primary with standbys lose a confirmed write (check: linearizable)? No check fails in this one
  schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use `splitbrain hunt`.
cluster: {latency: lan}
services:
  db: {nodes: 3, log-shipping: {confirm: majority, resend: 100ms, workers: 100}}
  monitor: {monitor: {session: 300ms, beat_every: 30ms, workers: 100}}
workload: {register: {clients: 12, rate: 100/s, keys: 4, timeout: 400ms, retry_pause: 20ms}}
duration: 4500ms
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 10%}, for: 2s}
  - {at: 0s, reorder: {nodes: all, share: 10%, time: 40ms}, for: 2s}
  - {random: {between: 600ms, heal: 500ms}, partition: {isolate: primary of db}, allow_empty: true}
  - {random: {between: 800ms, heal: 400ms}, crash: {nodes: random of db}}
  - {random: {between: 1s, heal: 400ms}, pause: {nodes: random of db}}
  - {random: {between: 2s, heal: 300ms}, crash: {nodes: monitor}}
  - {random: {between: 800ms}, restart: {nodes: random, down: 10ms}}
  - {random: {between: 1s, heal: 200ms}, wipe: {nodes: db1}, max_affected: all}
check: [linearizable, election-safety of db, invariants, {liveness: {within: 1800ms}}]
hunt:
  calm: 2s
  vary:
    cluster.fsync: [0.2ms, 1ms, 10ms]
    services.db.log-shipping.confirm: [majority, all]
    services.db.log-shipping.workers: [100, 100, 2]
    services.db.log-shipping.queue: [null, 0, 2]
    services.db.log-shipping.first_leader: [null, null, null, db3]
    services.monitor.nodes: [1, 3]
    services.monitor.monitor.workers: [100, 1]
    services.monitor.monitor.queue: [null, 0]
variants:
  local: {}
  wide-area: # timeouts and faults are longer in proportion
    services.db.log-shipping.resend: 500ms
    services.monitor.monitor: {session: 2s, beat_every: 200ms, raft: {election_timeout: 1s..2s}}
    workload.register: {rate: 15/s, timeout: 2s, retry_pause: 100ms}
    duration: 26s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 10%}, for: 12s}
      - {at: 0s, reorder: {nodes: all, share: 10%, time: 200ms}, for: 12s}
      - {random: {between: 3s, heal: 5s}, partition: {isolate: primary of db}, allow_empty: true}
      - {random: {between: 4s, heal: 4s}, crash: {nodes: random}}
      - {random: {between: 5s, heal: 4s}, pause: {nodes: random of db}}
      - {random: {between: 3s}, restart: {nodes: random, down: 50ms}}
      - {random: {between: 5s, heal: 1s}, wipe: {nodes: db1}, max_affected: all}
    check: [linearizable, election-safety of db, invariants, {liveness: {within: 12s}}]
    hunt: {calm: 14s, vary: {cluster.inside_region: [60ms, 120ms, 200ms]}}
