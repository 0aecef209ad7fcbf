# What `splitbrain hunt` searches for wrong systems of many groups: ranges that are split and merged all the time, replicas
# that move away from servers that are gone for a moment, and clients that ask again.
name: hunt-multi-raft
description: >-
  Can faults cause a wrong read while Raft groups split, merge and move (check: linearizable)? No check fails in this
  one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use `splitbrain
  hunt`.
cluster: {nodes: 5, latency: lan}
system:
  multi-raft: {groups: 3, split_keys: 8, merge_keys: 4, replace_after: 500ms}
workload:
  append: {clients: 8, rate: 150/s, keys: 20, timeout: 400ms, retry: {attempts: 3, after: 40ms, backoff: 1}}
duration: 8s
seed: 1
chaos:
  - {at: 0s, duplicate: {nodes: all, share: 20%}, for: 4s}
  - {at: 0s, reorder: {nodes: all, share: 20%, time: 40ms}, for: 4s}
  - {random: {between: 600ms}, restart: {nodes: random, down: 10ms}} # back before anybody misses it
  - {random: {between: 1s, heal: 900ms}, crash: {nodes: random}}
  - {random: {between: 2s, heal: 400ms}, crash: {nodes: leader}, allow_empty: true}
  - {random: {between: 1s, heal: 500ms}, partition: {isolate: random}}
  - {random: {between: 2s, heal: 500ms}, bounded_inbox: {nodes: random, messages: 2, time: 2ms}}
check: [linearizable, raft-safety, invariants, {liveness: {within: 3500ms}}]
variants:
  near: {}
  far: # a round trip is about as long as a heartbeat, or longer, so that steps of neighbouring groups overlap
    system.multi-raft.election_timeout: 1s..2s
    system.multi-raft.replace_after: 3s
    system.multi-raft.split_keys: 12
    workload.append: {clients: 60, rate: 20/s, keys: 20, timeout: 2s, retry: {attempts: 2, after: 700ms, backoff: 1}}
    duration: 30s
    chaos:
      - {random: {between: 4s, heal: 4s}, duplicate: {nodes: all, share: 50%}}
      - {random: {between: 6s, heal: 4s}, reorder: {nodes: all, share: 20%, time: 100ms}}
      - {random: {between: 2s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 6s, heal: 4s}, crash: {nodes: random}}
      - {random: {between: 6s, heal: 3s}, partition: {isolate: random}}
      - {random: {between: 4s, heal: 2s}, bounded_inbox: {nodes: random, messages: 2, time: 10ms}}
    check: [linearizable, raft-safety, invariants, {liveness: {within: 14s}}]
    hunt:
      calm: 18s
      vary:
        cluster.inside_region: [60ms, 130ms, 200ms, 200ms]
        system.multi-raft.groups: [3, 8, 16]
        system.multi-raft.heartbeat: [null, null, 50ms]
        system.multi-raft.split_keys: [null, 12]
        system.multi-raft.merge_keys: [4, 6]
        system.multi-raft.split_rate: [null, null, 10/s]
        workload.append.keys: [20]
  merging: # far apart too, and many ranges still merge after the last fault, when no restart ends a hang by chance
    system.multi-raft: {election_timeout: 1s..2s, split_keys: null, replace_after: 3s}
    workload.append: {clients: 60, rate: 20/s, keys: 20, timeout: 2s}
    duration: 26s
    check: [linearizable, raft-safety, {liveness: {within: 12s}}]
    hunt:
      calm: 23s
      vary:
        cluster.inside_region: [130ms, 200ms]
        cluster.nodes: [3, 3, 5]
        system.multi-raft.groups: [16, 24]
        system.multi-raft.split_keys: [null]
        system.multi-raft.merge_keys: [100]
        system.multi-raft.split_rate: [null]
        workload.append.keys: [20]
hunt:
  calm: 4s
  vary:
    cluster.nodes: [3, 4, 5]
    cluster.inside_region: [0.3ms, 5ms, 20ms]
    system.multi-raft.groups: [1, 3, 12]
    system.multi-raft.split_keys: [null, 8, 12]
    system.multi-raft.merge_keys: [null, 2, 4]
    system.multi-raft.split_rate: [null, 30/s]
    system.multi-raft.snapshot_every: [null, 5, 30]
    system.multi-raft.trailing: [0, 4]
    system.multi-raft.leader_priority: [null, null, null, null, null, [n2, n1]]
    system.multi-raft.reads: [log, read-index, lease]
    workload.append.keys: [10, 40]
    workload.append.mix: [{read: 30%, append: 70%}, {read: 60%, append: 40%}]
