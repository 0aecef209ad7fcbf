# Raft with etcd's settings, with and without the model of etcd's loop, in every linearizable read mode. Mutants don't run
# in that model, so this is no variant of hunt-raft.
name: hunt-raft-like-etcd
description: >-
  Can faults cause a wrong read in a Raft with etcd's settings (check: linearizable)? Not in this one schedule. Raft
  refuses one of its steps, so the check `schedule` is unknown. To try many, use `splitbrain hunt`.
cluster: {nodes: 3, latency: lan}
system:
  raft: {election_timeout: 150ms..300ms, pre_vote: true, check_quorum: shortest, forward: true, parallel_write: true}
workload:
  register: {clients: 24, rate: 40/s, keys: 2, mix: {read: 70%, write: 30%}, timeout: 100ms}
duration: 4s
seed: 1
chaos:
  - {random: {between: 2s, heal: 1s}, partition: {between: [leader, follower]}, allow_empty: true}
  - {random: {between: 2s, heal: 500ms}, partition: {isolate: leader}, allow_empty: true}
  - {random: {between: 2s}, restart: {nodes: random, down: 10ms}}
  - {random: {between: 4s, heal: 500ms}, kill: {nodes: leader, grace: 200ms}, allow_empty: true}
  - {random: {between: 6s, heal: 2s}, rolling_restart: {nodes: all, down: 20ms, pause: 50ms}}
  - {random: {between: 4s, heal: 1s}, remove_node: {nodes: random}}
  - {random: {between: 4s}, transfer: {to: random}}
  - {random: {between: 4s, heal: 500ms}, pause: {nodes: random}}
  - {random: {between: 4s, heal: 1s}, slow_fsync: {nodes: random, time: 100ms}}
  - {random: {between: 4s, heal: 1s}, reorder: {nodes: random, share: 30%, time: 60ms}}
check: [linearizable, raft-safety, invariants]
hunt:
  vary:
    cluster.nodes: [3, 3, 4, 5]
    cluster.inside_region: [0.3ms, 5ms]
    system.raft.like_etcd: [auto, auto, auto, false]
    system.raft.reads: [log, read-index, lease, lease, follower]
    system.raft.heartbeat: [15ms, null, 60ms]
    system.raft.pre_vote: [true, true, false]
    system.raft.leader_priority: [null, null, [n2, n1]]
    system.raft.snapshot_every: [null, 20]
    workload.register.timeout: [100ms, 400ms]
