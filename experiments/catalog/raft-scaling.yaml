# Claim C04, first half: a larger cluster is no faster. Each command goes to every follower, so the leader's CPU and
# network card become the bottleneck.
name: raft-scaling
description: One to fifteen servers; throughput falls and commits take longer as the leader's AppendEntries grow in number.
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
  unbatched-15: {cluster.nodes: 15, system.raft.batch: 1}
claim:
  - {id: C04, says: "beyond 5 to 7 servers the leader is the bottleneck", shown_by: "nodes-15.throughput_ops_s <= 0.8 * nodes-3.throughput_ops_s"}
expect:
  # Batching hides part of the effect: the busier the leader, the more commands share a message and its reply. The batch size is
  # partly up to chance, so in some runs 9 servers are faster than 5.
  - "nodes-3.throughput_ops_s <= 1 * nodes-1.throughput_ops_s"
  - "nodes-15.throughput_ops_s <= 1 * nodes-5.throughput_ops_s"
  - "nodes-15.throughput_ops_s <= 0.8 * nodes-3.throughput_ops_s"
  - "nodes-15.latency_p50_ms >= 1.25 * nodes-3.latency_p50_ms"
  # Without batching, a leader of n handles a request and n - 1 replies per commit: 15 messages against 3, so a fifth of the
  # throughput.
  - "unbatched-15.throughput_ops_s <= 0.3 * unbatched-3.throughput_ops_s"
