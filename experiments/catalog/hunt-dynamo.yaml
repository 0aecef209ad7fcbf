# What `splitbrain hunt` and `bench hunt` search for wrong Dynamo-style stores. Each variant promises what it can: where
# nothing works in the background replicas need not agree, so that quorums alone must overlap; a sloppy quorum may read
# old values, and so may who hears late of a change of the ring; a store in memory forgets what it had until others tell
# it again. Where hints and read repair are off, what a write missed is for the trees alone to find.
# All variants check progress in the calm. Where it is no longer than `settle`, clients only read in it, so that no later
# write hides a loss.
name: hunt-dynamo
description: >-
  Can faults make a Dynamo-style store lose a write, or bring back a deleted value (checks: writes-kept, deletes-final)?
  No check fails in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try
  many, use `splitbrain hunt`.
cluster: {nodes: 5, latency: lan}
system:
  dynamo:
    quorum: strict
    timeout: 250ms
    probe_every: 100ms
    probe_timeout: 40ms
    suspicion_periods: 2
    anti_entropy_every: 150ms
    handoff_every: 100ms
    hint_lifetime: 400ms
    tombstone_grace: 450ms # so no message is late by more than a third of it; see `vary` for those that are
    ring_delay: 3s # longer than anybody is cut off, for else reads may go by an old ring
    partitions: 8
workload:
  siblings: {clients: 6, rate: 40/s, keys: 6, mix: {get: 45%, put: 40%, delete: 15%}, timeout: 500ms, settle: 3s}
duration: 6s
seed: 1
chaos:
  mixes: [everything]
  steps: # outages that outlast hints and the grace of tombstones
    - {random: {between: 4s, heal: 10s}, partition: {isolate: random}}
    - {random: {between: 4s, heal: 10s}, crash: {nodes: random}}
    - {random: {between: 8s, heal: 10s}, loss: {nodes: random, share: 30%}}
check: [values-written, writes-kept, deletes-final, deletes-visible, no-false-siblings, writes-visible, {replicas-agree: {within: 2500ms}}, {liveness: {within: 2s}}]
variants:
  strict: {}
  trees-only:
    hunt: {vary: {system.dynamo.hinted_handoff: [false], system.dynamo.read_repair: [none]}}
  no-background:
    system.dynamo.anti_entropy: none
    hunt: {vary: {system.dynamo.hinted_handoff: [false], system.dynamo.read_repair: [none]}}
    check: [values-written, writes-kept, deletes-final, deletes-visible, no-false-siblings, writes-visible, {liveness: {within: 2s}}]
  sloppy:
    system.dynamo.quorum: sloppy
    system.dynamo.hint_lifetime: 5s # two stand-ins may be all that have a write, until its owners are back
    system.dynamo.tombstone_grace: 6s
    system.dynamo.ring_delay: 400ms
    hunt: {vary: {system.dynamo.tombstone_grace: [6s]}}
    check: [values-written, writes-kept, deletes-final, no-false-siblings, {replicas-agree: {within: 2500ms}}, {liveness: {within: 2s}}]
  memory:
    system.dynamo.storage: memory
    check: [values-written, writes-kept, deletes-final, no-false-siblings, {replicas-agree: {within: 2500ms}}, {liveness: {within: 2s}}]
  ring: # an operator who never rests, and waits for nobody
    system.dynamo.ring_delay: 100ms
    system.dynamo.spares: 1
    chaos: [{random: {between: 1s}, remove_node: {nodes: random}}]
    check: [{commands: {within: 2s}}, {liveness: {within: 2s}}]
    hunt: {vary: {cluster.nodes: [5, 6, 7], cluster.inside_region: [0.3ms, 5ms], system.dynamo.n: [2, 3]}}
  ring-with-dead: # a change waits for a dead member, is taken back, or its server dies
    system.dynamo.ring_delay: 100ms
    system.dynamo.spares: 1
    chaos:
      - {random: {between: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 200ms}, partition: {isolate: random}}
    check: [{commands: {within: 5s}}, {liveness: {within: 3s}}]
    duration: 8s
    hunt:
      calm: 6s
      themes: [remove_dead, take_back, die_leaving, die_leaving, die_joining, replace_leaver, recall_removed]
      vary:
        cluster.nodes: [6, 7]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [2, 3, 3, 6] # with 6 every member has all keys, and none moves when one leaves
        workload.siblings.rate: [10/s]
  crossed: # two changes begin at once, one waits for a dead member, or two sides of a partition disagree on one
    system.dynamo: {ring_delay: 100ms, spares: 1, anti_entropy: none}
    chaos:
      - {random: {between: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, partition: {isolate: random}}
    check: [{commands: {within: 5s}}, {liveness: {within: 3s}}]
    duration: 8s
    hunt:
      calm: 6s
      themes: [cross_changes, cross_changes, cross_changes, remove_dead, recall_removed, recall_removed]
      vary: {cluster.nodes: [6, 7], cluster.inside_region: [0.3ms, 5ms], system.dynamo.n: [2, 3], workload.siblings.rate: [2/s]}
  missed-leave: # a member misses a leave, and must fetch for the join at that seat: not on a ring of tokens
    system.dynamo: {ring_delay: 300ms, spares: 1, anti_entropy: none, partitioner: hash, racks: 3, probe_every: 300ms}
    chaos:
      - {random: {between: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, partition: {isolate: random}}
    check: [{commands: {within: 4s}}, {liveness: {within: 3s}}]
    duration: 9s
    hunt:
      calm: 5s
      themes: [replace_removed_apart]
      vary: {cluster.nodes: [7, 8], cluster.inside_region: [0.3ms, 5ms], system.dynamo.n: [2, 3], workload.siblings.rate: [2/s]}
  absent: # a server misses every copy of a command
    system.dynamo: {ring_delay: 300ms, spares: 1, anti_entropy: none}
    chaos:
      - {random: {between: 4s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
    check: [{commands: {within: 2s}}, {liveness: {within: 3s}}]
    duration: 20s
    hunt:
      calm: 5s
      themes: [miss_command, outdate_first]
      vary: {cluster.nodes: [4, 5], cluster.inside_region: [0.3ms, 5ms], system.dynamo.n: [2, 3], workload.siblings.rate: [2/s]}
  last-members: # all are asked to leave: one must refuse, and stay
    system.dynamo: {ring_delay: 100ms, spares: 1, anti_entropy: none}
    chaos:
      - {random: {between: 4s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
    check: [{commands: {within: 2s}}, writes-kept, {liveness: {within: 2s}}]
    duration: 13s
    hunt:
      themes: [remove_all, leave_to_absent, die_replaced]
      vary:
        cluster.nodes: [2, 3, 4, 4]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [2, 3]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.keys: [24, 40]
        workload.siblings.rate: [10/s]
  split: # the sides of a partition take each other for dead while members are removed
    system.dynamo: {ring_delay: 100ms, spares: 1, anti_entropy: none}
    chaos:
      - {random: {between: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, partition: {isolate: random}}
    check: [{commands: {within: 5s}}, {liveness: {within: 3s}}]
    duration: 10s
    hunt:
      calm: 6s
      themes: [remove_all_apart, remove_unreachable]
      vary:
        cluster.nodes: [3, 4, 5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1, 1, 2, 4]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.rate: [4/s]
  moves: # each key has one replica: a change that ends before its keys have moved loses them
    system.dynamo: {ring_delay: 600ms, spares: 1, anti_entropy: none, probe_every: 50ms, probe_timeout: 20ms}
    duration: 8s
    chaos:
      mixes: []
      steps:
        - {random: {between: 1s, heal: 1s}, remove_node: {nodes: random}}
        - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
        - {random: {between: 4s, heal: 200ms}, partition: {isolate: random}}
    check: [writes-kept, writes-visible, {liveness: {within: 2s}}]
    hunt:
      themes: [take_back_unheard, take_back_unheard, leave_together, leave_together, leave_together, follow_at_once]
      answers: [each PlaceChanged]
      vary:
        cluster.nodes: [4, 5, 6]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.keys: [24, 40]
        workload.siblings.rate: [20/s]
  away: # each key has one replica, which is away during a change: a hint or a late write is the only copy
    system.dynamo: &lasting-hints {quorum: sloppy, ring_delay: 600ms, spares: 1, anti_entropy: none, hint_lifetime: 1h, tombstone_grace: 240h}
    workload.siblings.settle: 9s # with rare probes, all need seconds to see that a partition is over
    duration: 14s
    chaos: &short-outages
      - {random: {between: 4s, heal: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, partition: {isolate: random}}
    check: [writes-kept, {liveness: {within: 8s}}]
    hunt:
      calm: 9s
      themes: [change_in_absence]
      vary:
        cluster.nodes: [4, 5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.partitioner: [modulo] # nearly all keys move, between all servers
        system.dynamo.probe_every: [100ms, 600ms, 600ms, 600ms] # a change is heard of soon, or late
        system.dynamo.hinted_handoff: [true]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [12]
        workload.siblings.keys: [60]
        workload.siblings.rate: [60/s]
        workload.siblings.mix: [{get: 30%, put: 70%}]
  late-hints: # as `away`, but writes to a former owner time out after the change, and other hints wait behind theirs
    system.dynamo: *lasting-hints
    workload.siblings.settle: 4s
    duration: 9s
    chaos: *short-outages
    check: [writes-kept, {liveness: {within: 3s}}]
    hunt:
      calm: 4s
      themes: [fail_after_join]
      vary:
        cluster.nodes: [4, 5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.partitioner: [modulo]
        system.dynamo.partitions: [24]
        system.dynamo.probe_every: [100ms, 200ms]
        system.dynamo.timeout: [1500ms]
        system.dynamo.batch: [1, 2]
        system.dynamo.hinted_handoff: [true]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [12]
        workload.siblings.keys: [60]
        workload.siblings.rate: [60/s]
        workload.siblings.mix: [{get: 30%, put: 70%}]
  unheard: # as `away`, but few keys move, so that changes end without the server that is away
    system.dynamo: *lasting-hints
    workload.siblings.settle: 6s
    duration: 11s
    chaos: *short-outages
    check: [writes-kept, {liveness: {within: 5s}}]
    hunt:
      calm: 6s
      themes: [replace_removed, change_behind_substitute]
      vary:
        cluster.nodes: [4, 5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.partitions: [16]
        system.dynamo.probe_every: [100ms, 600ms, 600ms]
        system.dynamo.hinted_handoff: [true]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [12]
        workload.siblings.keys: [60]
        workload.siblings.rate: [60/s]
        workload.siblings.mix: [{get: 30%, put: 70%}]
  regions: # a replica moves to another region, whose reads ask nobody else; nothing repairs what it has missed
    cluster: {regions: {us-east-1: 3, us-east-2: 1}, latency: aws-2025}
    system.dynamo: {spread: regions, r: local-quorum, w: each-quorum, ring_delay: 600ms, spares: 1, anti_entropy: none}
    duration: 8s
    chaos:
      - {random: {between: 4s, heal: 1s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: random}}
    check: [writes-kept, writes-visible, {liveness: {within: 2s}}]
    hunt:
      themes: [change_in_absence, add_at_return, add_to_stale]
      vary:
        cluster.nodes: [null]
        system.dynamo.n: [3]
        system.dynamo.hinted_handoff: [false]
        system.dynamo.read_repair: [none]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.keys: [24, 40]
        workload.siblings.rate: [20/s]
  timed: # the settings move a server that an operator moves too; each key has one replica
    system.dynamo: {ring_delay: 600ms, spares: 1, leavers: 1, anti_entropy: none, probe_every: 50ms, probe_timeout: 20ms}
    duration: 8s
    chaos: [{random: {between: 1s, heal: 1s}, remove_node: {nodes: random}}]
    check: [writes-kept, writes-visible, {liveness: {within: 2s}}]
    hunt:
      themes: [resettle]
      vary:
        cluster.nodes: [3, 4]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.join_after: [1s, 3s, 4500ms]
        system.dynamo.leave_after: [1s, 3s, 4500ms]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.keys: [24, 40]
        workload.siblings.rate: [20/s]
  newcomer: # each key has one replica, in memory: a key that is skipped while it moves is lost
    system.dynamo: {storage: memory, spares: 1, anti_entropy: none, timeout: 2s, detector: phi, probe_every: 50ms, ring_delay: 60ms}
    chaos:
      beyond_fault_model: true # only the newcomer restarts, and before it owns anything
      mixes: []
      steps:
        - {at: 1s, add_node: {nodes: n2}, for: 5s}
        - {at: 1s, delay: {nodes: n2, time: 50ms}, for: 1s}
        - {every: 1100ms, count: 1, restart: {nodes: n2, down: 1ms}, max_affected: all}
    check: [writes-visible, {liveness: {within: 2s}}]
    hunt:
      themes: [restart_newcomer]
      answers: [each Background]
      vary:
        cluster.nodes: [2]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [1]
        system.dynamo.batch: [1, 2]
        system.dynamo.hinted_handoff: [false]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [24]
        workload.siblings.keys: [60, 120]
        workload.siblings.rate: [80/s]
        workload.siblings.mix: [{get: 20%, put: 80%}]
  hints-only: # each key is written so often that its last hint is young when the owner is back
    system.dynamo: {anti_entropy: none, hint_lifetime: 2s}
    chaos: [{at: 1s, crash: {nodes: random}, for: 2s}]
    check: [{replicas-agree: {within: 2500ms}}, {liveness: {within: 2s}}]
    hunt:
      themes: [keep_away]
      vary:
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [3]
        system.dynamo.conflicts: [lww]
        system.dynamo.clock_error: [0ms]
        system.dynamo.hinted_handoff: [true]
        system.dynamo.read_repair: [none]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [12]
        workload.siblings.keys: [2, 3]
        workload.siblings.rate: [80/s]
        workload.siblings.mix: [{get: 10%, put: 90%}]
  stand-ins: # who kept hints for another comes back when the deletes since are forgotten
    system.dynamo: {quorum: sloppy, ring_delay: 300ms}
    duration: 9s
    chaos: [{at: 1s, pause: {nodes: random}, for: 1s}]
    check: [deletes-final, {liveness: {within: 2s}}]
    hunt:
      themes: [overlap_outages]
      vary:
        system.dynamo.n: [3] # of two both may be away; then only hints hold a delete, and they may expire
        system.dynamo.hinted_handoff: [true]
        system.dynamo.tombstone_grace: [450ms]
        workload.siblings.clients: [24]
        workload.siblings.rate: [80/s]
        workload.siblings.keys: [24, 40]
        workload.siblings.mix: [{get: 20%, put: 40%, delete: 40%}]
  detectors: # one fault at a time, so that it is known who has a cause to suspect whom
    system.dynamo: {anti_entropy: none, phi_threshold: 4}
    chaos:
      - {at: 1s, crash: {nodes: random}, for: 1s}
      - {at: 3s, pause: {nodes: random}, for: 1s}
      - {at: 5s, partition: {between: [n1, n2]}, for: 1s}
    check: [{failure-detector: {within: 2s}}, {liveness: {within: 2s}}] # 20 periods: SWIM needs up to 15 among five servers, phi about 10
    duration: 11s
    hunt:
      calm: 3s
      themes: [repeat_fault]
      vary:
        cluster.nodes: [3, 3, 4, 5]
        cluster.inside_region: [0.3ms, 5ms, 10ms] # a probe by way of a helper fits into a period
        system.dynamo.n: [3]
        system.dynamo.detector: [swim, phi]
        workload.siblings.rate: [2/s]
  retired: # who was removed while it was away comes back when the deletes since are forgotten
    system.dynamo.ring_delay: 300ms
    duration: 9s
    chaos:
      - {random: {between: 8s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, pause: {nodes: random}}
      - {random: {between: 8s, heal: 300ms}, loss: {nodes: random, share: 30%}}
    check: [deletes-final, {liveness: {within: 2s}}]
    hunt:
      themes: [retire, retire, retire, retire, recall_removed]
      vary:
        system.dynamo.partitions: [1, 2] # one write that it has missed makes it compare many keys
        system.dynamo.anti_entropy_every: [50ms, 100ms]
        system.dynamo.batch: [64]
        system.dynamo.tombstone_grace: [450ms]
        workload.siblings.clients: [6, 12]
        workload.siblings.rate: [80/s]
        workload.siblings.keys: [24, 40]
        workload.siblings.mix: [{get: 30%, put: 35%, delete: 35%}]
  regained: # who was away gains keys of which it has copies from before the deletes that are forgotten since
    # As in `cut-off`, it takes the others for dead before a change can end.
    system.dynamo: &quick-phi {ring_delay: 700ms, spares: 1, detector: phi, probe_every: 100ms, phi_threshold: 2, anti_entropy: none}
    workload.siblings.settle: 2500ms
    duration: 11s
    chaos: &long-outages
      - {random: {between: 8s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, partition: {isolate: random}}
    check: [deletes-final, {liveness: {within: 2s}}]
    hunt:
      calm: 2500ms
      themes: [undo_join]
      vary:
        cluster.nodes: [5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [3]
        system.dynamo.partitions: [16]
        system.dynamo.batch: [64]
        system.dynamo.tombstone_grace: [450ms]
        workload.siblings.clients: [3]
        workload.siblings.keys: [60]
        workload.siblings.rate: [100/s]
        workload.siblings.mix: [{get: 30%, put: 30%, delete: 40%}]
  replanned: # the same, with copies that it got for a change that was taken back
    system.dynamo: *quick-phi
    workload.siblings.settle: 2500ms
    duration: 11s
    chaos: *long-outages
    check: [deletes-final, {liveness: {within: 2s}}]
    hunt:
      calm: 2500ms
      themes: [change_plans]
      vary:
        cluster.nodes: [5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.partitioner: [modulo] # members gain keys by a join too
        system.dynamo.n: [3]
        system.dynamo.partitions: [16]
        system.dynamo.batch: [64]
        system.dynamo.tombstone_grace: [450ms]
        workload.siblings.clients: [3]
        workload.siblings.keys: [60]
        workload.siblings.rate: [100/s]
        workload.siblings.mix: [{get: 30%, put: 30%, delete: 40%}]
  returns-twice: # the same, with a restart before anybody has answered its question for the ring
    system.dynamo: *quick-phi
    workload.siblings.settle: 2500ms
    duration: 11s
    chaos:
      - {random: {between: 8s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, crash: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, partition: {isolate: random}}
      - {random: {between: 8s, heal: 300ms}, delay: {nodes: random, time: 100ms}}
    check: [deletes-final, {liveness: {within: 2s}}]
    hunt:
      calm: 2500ms
      themes: [restart_at_return]
      vary:
        cluster.nodes: [5]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.n: [3]
        system.dynamo.partitions: [16]
        system.dynamo.batch: [64]
        system.dynamo.tombstone_grace: [450ms]
        workload.siblings.clients: [3]
        workload.siblings.keys: [60]
        workload.siblings.rate: [100/s]
        workload.siblings.mix: [{get: 30%, put: 30%, delete: 40%}]
  cut-off: # who was cut off during a change hears heartbeats again before any gossip
    # It takes the others for dead before a change can end, or else it might read by its old ring (docs/systems/dynamo.md).
    system.dynamo: {ring_delay: 700ms, spares: 1, detector: phi, probe_every: 100ms, phi_threshold: 2, anti_entropy: none}
    workload.siblings.settle: 1s
    duration: 9s
    chaos:
      - {random: {between: 8s}, remove_node: {nodes: random}}
      - {random: {between: 4s, heal: 10s}, partition: {isolate: random}}
    check: [writes-visible, {liveness: {within: 1500ms}}]
    hunt:
      calm: 2s
      themes: [change_in_absence, undo_join, undo_join]
      vary:
        cluster.nodes: [5, 6]
        cluster.inside_region: [0.3ms, 5ms]
        system.dynamo.partitioner: [ring, ring, modulo]
        system.dynamo.partitions: [16]
        system.dynamo.n: [3]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [12]
        workload.siblings.keys: [12]
        workload.siblings.rate: [80/s]
        workload.siblings.mix: [{get: 75%, put: 25%}]
  restarts: # one server is back again and again before what was on its way to it, and everything comes twice
    system.dynamo.detector: none
    system.dynamo.timeout: 2s
    workload.siblings.timeout: 2s
    chaos:
      - {every: 160ms, count: 18, restart: {nodes: n1, down: 5ms}}
      - {at: 0s, duplicate: {nodes: all, share: 100%}, for: 3s}
    check: [values-written, writes-kept, deletes-final, no-false-siblings, {liveness: {within: 2500ms}}] # above the time-out
    hunt:
      vary:
        cluster.nodes: [3]
        cluster.inside_region: [60ms, 100ms, 160ms]
        system.dynamo.n: [3]
        system.dynamo.tombstone_grace: [240h] # what is late here is later than all else
        workload.siblings.clients: [60]
        workload.siblings.keys: [8, 8, 40]
        workload.siblings.mix: [{get: 20%, put: 50%, delete: 30%}, {get: 60%, put: 30%, delete: 10%}]
        workload.siblings.rate: [120/s]
  far: # wide-area round trips; clients write in the calm too
    system.dynamo: &far {timeout: 1s, probe_every: 500ms, probe_timeout: 250ms, handoff_every: 300ms, hint_lifetime: 1h, tombstone_grace: 240h}
    workload.siblings: {timeout: 2s, settle: 3s}
    duration: 15s
    check: &far-checks [values-written, writes-kept, deletes-final, deletes-visible, no-false-siblings, writes-visible, {liveness: {within: 5s}}]
    hunt:
      calm: 10s
      vary:
        cluster.inside_region: &far-trips [40ms, 100ms, 200ms]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [6, 24]
        workload.siblings.rate: [20/s]
  far-restarts: # a server restarts again and again while messages come twice, and inboxes overflow when it is back
    cluster: {regions: {us-east-1: 2, eu-west-1: 2, ap-northeast-1: 1}, latency: aws-2025}
    system.dynamo: *far
    workload.siblings: {timeout: 2s, settle: 3s}
    duration: 14s
    chaos:
      - {random: {between: 20s}, restart: {nodes: random}}
      - {at: 0s, duplicate: {nodes: all, share: 50%}}
      - {random: {between: 1s, heal: 1s}, bounded_inbox: {nodes: random, messages: 2, time: 5ms}}
      - {random: {between: 1s, heal: 1s}, bounded_inbox: {nodes: all, messages: 8, time: 10ms}}
    check: *far-checks
    hunt:
      calm: 10s
      themes: [outrun + react]
      vary:
        cluster.nodes: [null]
        system.dynamo.spread: [racks, regions]
        system.dynamo.relay: [false, true]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [6, 24]
        workload.siblings.rate: [20/s]
  far-ring: # the same faults while an operator changes the members
    system.dynamo:
      {timeout: 1s, probe_every: 500ms, probe_timeout: 250ms, hint_lifetime: 1h, tombstone_grace: 240h, ring_delay: 1500ms, spares: 1, partitions: 4}
    workload.siblings: {timeout: 2s, settle: 3s}
    duration: 30s
    chaos:
      - {random: {between: 20s}, restart: {nodes: random}}
      - {at: 0s, duplicate: {nodes: all, share: 50%}}
      - {random: {between: 1s, heal: 1s}, bounded_inbox: {nodes: random, messages: 2, time: 5ms}}
      - {random: {between: 1000s, heal: 1s}, remove_node: {nodes: random}}
    check: [values-written, writes-kept, deletes-final, {commands: {within: 24s}}, {liveness: {within: 5s}}]
    hunt:
      calm: 26s
      themes: [outrun + react + resettle]
      vary:
        cluster.nodes: [5]
        cluster.inside_region: *far-trips
        system.dynamo.n: [2, 3]
        system.dynamo.batch: [64]
        system.dynamo.tombstone_grace: [240h]
        workload.siblings.clients: [6]
        workload.siblings.rate: [5/s]
hunt:
  calm: 3s
  vary:
    cluster.nodes: [4, 5, 6]
    cluster.inside_region: [0.3ms, 5ms, 30ms]
    cluster.fsync: [0.2ms, 1ms, 5ms]
    system.dynamo.n: [2, 3, 3, 3, 4, 4]
    system.dynamo.conflicts: [dvv, dvv, dvvset]
    system.dynamo.clock_error: [0ms, 100ms]
    system.dynamo.ask: [all, needed]
    system.dynamo.digest_reads: [false, true]
    system.dynamo.anti_entropy_every: [100ms, 300ms]
    system.dynamo.hinted_handoff: [false, true, true]
    system.dynamo.read_repair: [none, background, blocking]
    system.dynamo.batch: [8, 64]
    system.dynamo.tombstone_grace: [450ms, 240h] # deletes are forgotten soon, or messages may be as late as they like
    workload.siblings.clients: [2, 3, 6, 12]
    workload.siblings.keys: [2, 6, 12, 24, 40]
    workload.siblings.rate: [20/s, 40/s, 80/s]
    workload.siblings.mix:
      - {get: 45%, put: 40%, delete: 15%}
      - {get: 40%, put: 30%, delete: 30%}
      - {get: 50%, put: 20%, delete: 30%}
      - {get: 60%, put: 30%, delete: 10%}
  sometimes:
    - siblings_max >= 2
    - handoff_keys >= 1
    - read_repairs >= 1
    - hints_kept >= 1
    - keys_moved >= 1
