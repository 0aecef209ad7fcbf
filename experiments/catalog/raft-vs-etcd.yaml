# Needs etcd on the PATH. The leader is cut off twelve times during the warm-up, which metrics of elections include.
# Then n1 takes over, so that latencies are measured with the leader in the same region in all variants.
# The variants with slow disks have no cuts.
name: raft-vs-etcd
description: >-
  Is the emulated Raft as fast as real etcd? Its writes are a little faster, also on slow disks, and a cut-off leader
  steps down about as soon. Leaders are cut off only in the warm-up, which does not count towards downtime.
cluster:
  regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}
  latency: aws-2025
workload: # `clients` limits the connections to the real servers
  register: {clients: 36, rate: 24/s, keys: 16, read_at: near, mix: {read: 25%, write: 75%}}
duration: 102s
warm_up: 92s
chaos: # without the jitter, cuts would be in step with the timers of the last election
  - {every: 7s, jitter: 1s, count: 12, partition: {isolate: leader}, for: 4s, allow_empty: true}
  - {at: 91s, transfer: {to: n1}}
variants:
  raft:
    cluster.transport: tcp
    cluster.tcp_timeout: 5s # etcd closes a stream to a peer that is silent for this long
    system: &raft
      raft: {election_timeout: 1s..2s, heartbeat: 100ms, pre_vote: true, check_quorum: shortest, forward: true,
             reads: follower, parallel_write: true}
  etcd:
    system: &etcd {etcd: {election_timeout: 1s, heartbeat: 100ms, pre_vote: true}}
  raft-slow-disks: # writes rarely overlap
    cluster.transport: tcp
    system: *raft
    workload.register.rate: 3/s
    duration: 46s
    warm_up: 6s
    chaos: &slow-disks
      - {at: 4s, transfer: {to: n1}}
      - {at: 5s, slow_fsync: {nodes: all, time: 30ms}, for: 41s}
  etcd-slow-disks:
    system: *etcd
    workload.register.rate: 3/s
    duration: 46s
    warm_up: 6s
    chaos: *slow-disks
check: [linearizable, election-safety]
expect: # wide enough for a busy machine
  - "latency_p50_ms[region=us-east-1,op=write] < latency_p50_ms[region=ap-southeast-1,op=write]"
  - "latency_p50_ms[region=eu-west-1,op=write] > 130ms" # two round trips across the Atlantic
  - "raft: reelection_p50_ms < 5s"
  - "etcd: reelection_p50_ms < 5s"
  - "raft: step_down_p50_ms < 2.5s"
  - "etcd: step_down_p50_ms < 2.5s"
  - "raft: rejoin_p50_ms > 200ms" # TCP has backed off during the cut
  - "etcd: rejoin_p50_ms > 200ms"
  - "raft-slow-disks: latency_p50_ms[region=us-east-1,op=write] > 95ms" # a round trip across the Atlantic, and a sync
  - "etcd-slow-disks: latency_p50_ms[region=us-east-1,op=write] > 95ms"
  - "raft-slow-disks: latency_p50_ms[region=us-east-1,op=write] < 125ms" # but not two syncs
