# What `splitbrain hunt` searches for wrong sagas and their participants. Customers are few, so that their transfers meet. Servers
# are back before anybody misses them, messages are late, lost or duplicated, and clients ask again. After the last fault
# every service must answer again.
name: hunt-saga
description: >-
  Can faults make a saga lose a transfer, or leave it half done for good (check: transfers-kept)? No check fails in this
  one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use `splitbrain
  hunt`.
cluster: {latency: lan}
services:
  bank: {saga: {timeout: 200ms, retry_pause: 20ms}}
  east: {accounts: &accounts {ask_after: 100ms, timeout: 200ms, retry_pause: 20ms}}
  west: {accounts: *accounts}
workload:
  transfers:
    clients: 8
    phases: [{for: 3s, rate: 150/s}, {for: 2s, rate: 50/s}]
    customers: 6
    timeout: 400ms
    settle: 2s
    retry: {attempts: 3, after: 60ms, backoff: 1}
duration: 5s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 2500ms}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 100ms}, for: 2500ms}
  - {random: {between: 300ms}, restart: {nodes: random, down: 10ms}} # back before anybody misses it
  - {random: {between: 500ms, heal: 700ms}, crash: {nodes: random}}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random}}
  - {random: {between: 1s, heal: 1s}, loss: {nodes: all, share: 20%}}
check: [transfers-kept, {liveness: {within: 2s}}]
variants:
  plain: {}
  hasty: # a late message outlasts the coordinator's time-out, but a healthy call does not
    services.bank.saga.timeout: 30ms
    hunt: {vary: {cluster.inside_region: [0.3ms, 5ms], cluster.fsync: [0.2ms, 1ms]}}
  full-queues: # the coordinator refuses requests, and restarts before their second copies arrive
    services.bank.saga.workers: 2
    services.bank.saga.queue: 0
    workload.transfers.retry.attempts: 1
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 100%}, for: 2500ms}
      - {random: {between: 100ms}, restart: {nodes: random of bank, down: 1ms}}
      - {random: {between: 500ms, heal: 1s}, loss: {nodes: east, share: 40%}}
      - {random: {between: 1s, heal: 500ms}, reorder: {nodes: all, share: 20%, time: 100ms}}
    hunt:
      vary:
        cluster.inside_region: [5ms, 20ms]
        services.bank.saga.queue: [0, 2]
        workload.transfers.retry.attempts: [1, 1, 3]
  wide-area: # all times grow with the round trip
    cluster.inside_region: 200ms
    services.bank.saga: {timeout: 1s, retry_pause: 50ms, workers: 8, queue: 2, raft: &raft {election_timeout: 1s..2s, heartbeat: 200ms}}
    services.east.accounts: &far {ask_after: 500ms, timeout: 1s, retry_pause: 50ms, raft: *raft}
    services.west.accounts: *far
    workload.transfers.phases: [{for: 12s, rate: 20/s}, {for: 20s, rate: 4/s}]
    workload.transfers.timeout: 4s
    workload.transfers.settle: 8s
    workload.transfers.retry.after: 1s
    duration: 32s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 50%}, for: 12s}
      - {random: {between: 1s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 4s, heal: 2s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 2s}, partition: {isolate: random}}
      - {random: {between: 4s, heal: 3s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 4s, heal: 3s}, reorder: {nodes: all, share: 20%, time: 500ms}}
    check: [transfers-kept, {liveness: {within: 12s}}]
    hunt:
      calm: 20s
      vary:
        cluster.inside_region: [80ms, 200ms]
        services.bank.saga.workers: [2, 8]
        workload.transfers.retry.attempts: [1, 3]
hunt:
  calm: 2500ms
  vary:
    cluster.inside_region: [0.3ms, 5ms, 20ms]
    cluster.fsync: [0.2ms, 1ms, 10ms]
    services.bank.nodes: [1, 3]
    services.east.nodes: [1, 3]
    workload.transfers.customers: [2, 6, 20]
    workload.transfers.most: [10, 60, 100]
    services.bank.saga.tries: [1, 3]
