# Claim C16. Customers have money at three places, and move it from two of them to the third. Two-phase commit is atomic, but it
# blocks: accounts stay locked while the coordinator is down, unless the coordinator is a Raft group. A saga does not block, but
# readers see partial transfers until it has finished or compensated. If all accounts are at one place, neither is needed. Only a
# participant that has prepared is blocked, so the crash of that coordinator waits for one. Its vote is delayed, because killing a
# real process takes longer than a vote does.
name: distributed-transactions
description: >-
  Should transfers use two-phase commit or a saga? The first blocks accounts if its coordinator crashes. A saga allows
  partial reads, even without a crash. Both stop while the coordinator is down; a Raft group shortens that downtime.
services:
  one-place: {accounts: {}}
  commit: {two-phase-commit: {}}
  commit-group: {nodes: 3, two-phase-commit: {}}
  saga: {saga: {}}
  saga-group: {nodes: 3, saga: {}}
  east: {accounts: &accounts {ask_after: 100ms}}
  west: {accounts: *accounts}
  north: {accounts: *accounts}
workload: {service: commit, transfers: {customers: 50, places: [east, west, north], timeout: 500ms, settle: 1s}}
duration: 4s
seed: 1
chaos:
  - {at: 1500ms, crash: {nodes: commit}, for: 1s}
check: [transfers-kept]
variants:
  one-place:
    workload.service: one-place
    chaos.0.crash.nodes: one-place
  two-phase-commit:
    chaos:
      - at: 1500ms
        sequence:
          - {delay: {nodes: commit, peers: [east, west, north], direction: in, time: 300ms}, until: each Promised}
          - {crash: {nodes: commit}, for: 1s}
  two-phase-commit-group:
    workload.service: commit-group
    chaos:
      - at: 1500ms
        sequence:
          - {delay: {nodes: commit-group, peers: [east, west, north], direction: in, time: 300ms}, until: each Promised}
          - {crash: {nodes: leader of commit-group}, for: 1s}
  saga:
    workload.service: saga
    chaos.0.crash.nodes: saga
  saga-group:
    workload.service: saga-group
    chaos.0.crash.nodes: leader of saga-group
claim:
  - id: C16
    headline: true
    says: two-phase commit blocks while its coordinator is down
    shown_by: "two-phase-commit: blocked_max_ms >= 1s"
    measures: longest wait of a prepared participant for the decision
    input: the coordinator is down for 1 s
  - id: C16
    headline: true
    says: a saga lets readers see half of a transfer
    shown_by: "saga: partial_reads >= 1"
    measures: reads that show a part of a transfer
  - id: C16
    says: a saga compensates what it cannot finish
    shown_by: "saga: compensations >= 1"
    measures: steps that were undone
  - id: C16
    says: two-phase commit is atomic
    metric: two-phase-commit.partial_reads
    at_most: 0
    measures: reads that show a part of a transfer
expect:
  - "two-phase-commit: transfers-whole is valid"
  - "two-phase-commit-group: transfers-whole is valid"
  - "one-place: transfers-whole is valid"
  - "two-phase-commit: blocked_max_ms >= 1s" # participants wait for their coordinator
  - "two-phase-commit-group: blocked_max_ms <= 700ms" # the next leader is elected, and answers them
  # The crash fails some transfers in every variant, so the latencies are those of the answered ones.
  - "two-phase-commit.latency_p50_ms[op=transfer] >= 1.5 * one-place.latency_p50_ms[op=transfer,answered=true]"
  - "saga: partial_reads >= 1"
  - "saga: compensations >= 1" # the second account had too little money
  - "saga-group: partial_reads >= 1"
  # A saga's steps run one after another, so it takes longer than a commit, which asks all places at once.
  - "saga.latency_p50_ms[op=transfer] >= two-phase-commit.latency_p50_ms[op=transfer,answered=true]"
