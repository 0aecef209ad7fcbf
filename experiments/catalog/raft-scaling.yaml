# Claim C04, first half: a larger cluster is no faster. Each command goes to every follower, so the leader is the bottleneck.
# The clients keep it busy at every size, so throughput falls from the first follower on, and no size is a threshold.
name: raft-scaling
description: >-
  Is a larger Raft cluster faster? No. Throughput halves from 1 to 9 servers, because the leader sends each entry to
  every follower. It falls more steeply without batches (unbatched).
cluster: {nodes: 3, latency: lan, cpu: {message: 1ms, byte: 2us}, bandwidth: 10MB/s}
system:
  raft: {election_timeout: 2s..4s, batch: 16} # well above what a saturated leader needs for a heartbeat
workload:
  register: {clients: 32, keys: 32, mix: {write: 100%}, timeout: 5s}
duration: 8s
warm_up: 5s # the first election
seed: 1
check: [raft-safety]
variants:
  nodes-1: {cluster.nodes: 1}
  nodes-3: {cluster.nodes: 3}
  nodes-5: {cluster.nodes: 5}
  nodes-7: {cluster.nodes: 7}
  nodes-9: {cluster.nodes: 9}
  nodes-11: {cluster.nodes: 11}
  nodes-15: {cluster.nodes: 15}
  unbatched-3: {cluster.nodes: 3, system.raft.batch: 1}
  unbatched-5: {cluster.nodes: 5, system.raft.batch: 1}
  unbatched-15: {cluster.nodes: 15, system.raft.batch: 1}
claim:
  - id: C04
    headline: true
    says: a large group commits less than a small one
    shown_by: nodes-15.throughput_ops_s <= 0.8 * nodes-3.throughput_ops_s
    measures: throughput of 15 servers against 3
    input: a message costs its receiver 1 ms of CPU time, and 32 clients write without a pause
  - id: C04
    headline: true
    says: the leader is a large group's bottleneck
    shown_by: nodes-15.utilisation_max >= 4 * nodes-15.utilisation_min
    measures: CPU use of the busiest of 15 servers against the least busy
  - id: C04
    kind: beyond
    says: "5 to 7 servers is a rule of thumb, not a threshold: 5 already commit less than 3"
    shown_by: unbatched-5.throughput_ops_s <= 0.8 * unbatched-3.throughput_ops_s
    measures: throughput of 5 servers against 3, without batching
expect:
  # Batching hides part of the effect: the busier the leader, the more commands share a message and its reply. The batch size is
  # partly up to chance, so 5 servers commit 450 to 690 a second, and 15 commit 290 to 470: only without batching is their
  # order certain.
  - "nodes-3.throughput_ops_s <= 1 * nodes-1.throughput_ops_s"
  - "nodes-15.throughput_ops_s <= 0.8 * nodes-3.throughput_ops_s"
  - "nodes-15.latency_p50_ms >= 1.25 * nodes-3.latency_p50_ms"
  - "nodes-15.utilisation_max >= 4 * nodes-15.utilisation_min"
  # Without batching, a leader of n handles a request and n - 1 replies per commit: 15 messages against 3, so a fifth of the
  # throughput. 5 servers have three fifths.
  - "unbatched-15.throughput_ops_s <= 0.5 * unbatched-5.throughput_ops_s"
  - "unbatched-5.throughput_ops_s <= 0.8 * unbatched-3.throughput_ops_s"
  - "unbatched-15.throughput_ops_s <= 0.3 * unbatched-3.throughput_ops_s"
