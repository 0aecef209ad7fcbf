# The partial partitions of "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (EuroSys 2023), as its artifact sets them
# up: a time-out of 500 ms, five heartbeats in that time, and a cut of one minute. n1 leads at first.
name: omni-paxos-scenarios
description: >-
  Does the paper's Raft recover from the partial partitions of Omni-Paxos? It does in quorum-loss and chained. In
  constrained, the only server that reaches a majority has an old log, so Raft stays down, even with pre-vote and
  CheckQuorum (guarded).
cluster: {nodes: 5, latency: lan}
system:
  raft: {like: paper, election_timeout: 500ms..1s, heartbeat: 100ms}
workload:
  register:
    rate: 40/s
    mix: {write: 100%}
    timeout: 50ms # as in the artifact, so that clients soon find a new leader
duration: 65s
warm_up: 4s
seed: 1
variants:
  quorum-loss: # only the links of n2 are left
    chaos: &quorum-loss
      - &lead {every: 3s, count: 1, jitter: 500ms, transfer: {to: n1}} # so that the cut is not in step with its timers
      - {at: 5s, partition: {between: [n1, [n3, n4, n5]]}, for: 60s}
      - {at: 5s, partition: {between: [n3, [n4, n5]]}, for: 60s}
      - {at: 5s, partition: {between: [n4, n5]}, for: 60s}
  quorum-loss-guarded:
    chaos: *quorum-loss
    system.raft: &guarded {pre_vote: true, check_quorum: shortest}
  constrained: # the same, but n2 lost the leader half a time-out earlier, so its log is behind
    chaos: &constrained
      - *lead
      - {at: 4750ms, partition: {between: [n1, n2]}, until: 65s}
      - {at: 5s, partition: {between: [n1, [n3, n4, n5]]}, for: 60s}
      - {at: 5s, partition: {between: [n3, [n4, n5]]}, for: 60s}
      - {at: 5s, partition: {between: [n4, n5]}, for: 60s}
  constrained-guarded:
    chaos: *constrained
    system.raft: *guarded
  chained: # n1 - n2 - n3
    cluster.nodes: 3
    chaos: &chained
      - *lead
      - {at: 5s, partition: {between: [n1, n3]}, for: 60s}
  chained-guarded:
    cluster.nodes: 3
    chaos: *chained
    system.raft: *guarded
check: [raft-safety]
expect:
  - "quorum-loss: longest_outage_ms >= 500ms"
  - "quorum-loss: availability >= 75%"
  - "quorum-loss-guarded: longest_outage_ms >= 500ms"
  - "quorum-loss-guarded: longest_outage_ms <= 2.5s"
  - "constrained: longest_outage_ms >= 59s"
  - "constrained-guarded: longest_outage_ms >= 59s"
  - "chained: leaderless_ms > 0ms"
  - "chained: availability >= 75%"
  - "chained-guarded: leaderless_ms == 0ms"
