# What `splitbrain hunt` searches for a wrong outbox or inbox: crashes between any two steps, messages that come late or twice,
# full queues, and round trips of up to 200 ms. In the end each order's event has arrived, and requests are answered again.
name: hunt-events
description: >-
  Can faults make an outbox and an inbox lose an order's event, or record it twice (check: events-told)? No check fails
  in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use
  `splitbrain hunt`.
cluster: {latency: lan}
services:
  outbox: {outbox: {timeout: 200ms, retry_pause: 20ms, poll: 20ms, workers: 100}}
  inbox: {inbox: {workers: 100}}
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
  wide-area: # timeouts and faults are longer in proportion
    services.outbox.outbox: {timeout: 1s, retry_pause: 100ms, poll: 100ms, raft: {election_timeout: 1s..2s}}
    services.inbox.inbox: {raft: {election_timeout: 1s..2s}}
    workload.orders:
      phases: [{for: 12s, rate: 10/s}, {for: 18s, rate: 2/s}]
      timeout: 3s
      settle: 8s
      retry: {attempts: 3, after: 400ms, backoff: 1}
    duration: 30s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 12s}
      - {at: 0s, reorder: {nodes: all, share: 20%, time: 300ms}, for: 12s}
      - {random: {between: 1s}, restart: {nodes: random, down: 50ms}}
      - {random: {between: 3s, heal: 2s}, crash: {nodes: random}}
      - {random: {between: 5s, heal: 3s}, partition: {isolate: random}}
      - {random: {between: 5s, heal: 4s}, loss: {nodes: all, share: 20%}}
    check: [events-told, {liveness: {within: 12s}}]
    hunt:
      calm: 18s
      vary: {cluster.inside_region: [60ms, 120ms, 200ms], services.outbox.outbox.publish: [polling, log]}
hunt:
  calm: 2500ms
  vary:
    cluster.inside_region: [0.3ms, 5ms, 20ms]
    cluster.fsync: [0.2ms, 1ms, 10ms]
    services.outbox.nodes: [1, 3]
    services.inbox.nodes: [1, 3]
    services.outbox.outbox.workers: [100, 100, 1]
    services.outbox.outbox.queue: [0, 2] # without a bound, retries would overload one worker for good
    services.inbox.inbox.workers: [100, 1]
    services.inbox.inbox.queue: [null, 0, 2]
