# What `splitbrain hunt` searches for a wrong outbox or inbox: crashes between any two steps, and messages that come late or twice.
name: hunt-events
description: Orders whose events must reach another service once each, by both relays, under every fault of the model.
cluster: {latency: lan}
services:
  outbox: {outbox: {timeout: 200ms, retry_pause: 20ms, poll: 20ms}}
  inbox: {inbox: {}}
workload:
  orders:
    clients: 8
    phases: [{for: 3s, rate: 150/s}, {for: 2s, rate: 10/s}]
    timeout: 400ms
    settle: 2s
    retry: {attempts: 3, after: 60ms, backoff: 1}
duration: 5s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 2s}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 2s}
  - {random: {between: 200ms}, restart: {nodes: random, down: 10ms}} # back before anybody misses it
  - {random: {between: 500ms, heal: 300ms}, crash: {nodes: random}}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
check: [events-told, {liveness: {within: 2s}}]
variants:
  polling: {}
  log: {services.outbox.outbox.publish: log}
  wide-area: # all times grow with the round trip; the outbox has few workers, and restarts between the copies of a request
    cluster.inside_region: 200ms
    services.outbox.outbox: {timeout: 1s, poll: 100ms, workers: 1, queue: 0, raft: {election_timeout: 1s..2s, heartbeat: 200ms}}
    workload.orders.phases: [{for: 12s, rate: 20/s}, {for: 14s, rate: 2/s}]
    workload.orders.timeout: 3s
    workload.orders.settle: 6s
    workload.orders.retry.after: 1s
    duration: 26s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 50%}, for: 12s}
      - {random: {between: 1s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 4s, heal: 2s}, partition: {isolate: random}}
      - {random: {between: 4s, heal: 3s}, loss: {nodes: all, share: 20%}}
    check: [events-told, {liveness: {within: 10s}}]
    hunt:
      calm: 14s
      vary:
        cluster.inside_region: [80ms, 200ms]
        services.outbox.nodes: [1, 3]
        services.outbox.outbox.publish: [polling, log]
        workload.orders.retry.attempts: [1, 3]
hunt:
  calm: 2500ms
  vary:
    cluster.inside_region: [0.3ms, 5ms, 20ms]
    cluster.fsync: [0.2ms, 1ms, 10ms]
