# Claim C04, second half: a larger cluster does not scale, but many groups do. The machines and the work are those of
# raft-scaling. Only the number of Raft groups changes; each has three replicas and its own leader.
name: multi-raft
description: >-
  Do more Raft groups on the same nine servers give more throughput? Yes, because each group has its own leader. The
  improvement levels off at about one group per server.
cluster: {nodes: 9, latency: lan, cpu: {message: 1ms, byte: 2us}, bandwidth: 10MB/s}
system:
  multi-raft: {groups: 1, election_timeout: 2s..4s, batch: 16} # well above what a saturated leader needs for a heartbeat
workload:
  register: {clients: 128, keys: 512, mix: {write: 100%}, timeout: 5s}
duration: 8s
warm_up: 5s # the first elections
seed: 1
check: [raft-safety]
variants:
  groups-1: {system.multi-raft.groups: 1}
  groups-2: {system.multi-raft.groups: 2}
  groups-4: {system.multi-raft.groups: 4}
  groups-8: {system.multi-raft.groups: 8}
  groups-16: {system.multi-raft.groups: 16}
  groups-32: {system.multi-raft.groups: 32}
claim:
  - id: C04
    headline: true
    says: independent Raft groups scale beyond one
    shown_by: groups-8.throughput_ops_s >= 1.5 * groups-1.throughput_ops_s
    measures: throughput of 8 groups against 1, on the same 9 servers
expect:
  - "groups-2.throughput_ops_s >= 1.2 * groups-1.throughput_ops_s"
  - "groups-4.throughput_ops_s >= 1.2 * groups-2.throughput_ops_s"
  - "groups-8.throughput_ops_s >= 1.2 * groups-4.throughput_ops_s"
  - "groups-8.throughput_ops_s >= 1.5 * groups-1.throughput_ops_s"
  # From here on every server leads a group, so no machine has spare capacity.
  - "groups-32.throughput_ops_s >= 0.8 * groups-8.throughput_ops_s"
