# What `splitbrain hunt` searches for wrong transactional stores. Each variant is checked at the level that it promises.
name: hunt-transactions
description: >-
  Can faults make a transactional store break its isolation level (checks: serializable and the other levels)? No check
  fails in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use
  `splitbrain hunt`.
cluster: {nodes: 1, latency: lan}
system: {transactions: {level: serializable, idle: 300ms}}
workload:
  predicate:
    clients: 8
    keys: 4
    longest: 6
    writes: 40%
    roll_back: 5%
    timeout: 500ms
    retry: {attempts: 4, after: 110ms, backoff: 1} # a commit is asked for again, until somebody knows
duration: 5s
seed: 1
chaos:
  - {random: {between: 1s, heal: 3s}, crash: {nodes: n1}}
  - {random: {between: 2s, heal: 3s}, loss: {nodes: all, share: 20%}}
check: [serializable, {liveness: {within: 1200ms}}]
variants:
  read-committed: {system.transactions.level: read-committed, check: [read-committed, {liveness: {within: 1200ms}}]}
  repeatable-read: {system.transactions.level: repeatable-read, check: [repeatable-read, {liveness: {within: 1200ms}}]}
  snapshot: {system.transactions.level: snapshot, check: [snapshot-isolation, {liveness: {within: 1200ms}}]}
  serializable: {}
  two-phase-locking: {system.transactions.level: two-phase-locking, check: [strict-serializable, {liveness: {within: 1200ms}}]}
  for-update: # whoever replaces a value has locked it before he read it, so that no update is lost at any level
    system.transactions.level: read-committed
    workload.predicate.for_update: true
    workload.predicate.writes: 100% # a transaction that also reads without a lock may lose an update
    check: [cursor-stability, {liveness: {within: 1200ms}}]
    hunt: {vary: {workload.predicate.writes: [100%]}}
  patient: # clients wait for as long as it takes, and only a disk is slow
    system.transactions.level: two-phase-locking
    workload.predicate.timeout: 20s
    workload.predicate.retry.attempts: 1
    chaos: [{random: {between: 1s, heal: 1s}, slow_fsync: {nodes: n1, time: 20ms}}]
    check: [{liveness: {within: 1s}}]
  restarts: # a response is lost, and the server is back from a restart before the client asks again
    system.transactions.level: two-phase-locking
    chaos:
      - {random: {between: 300ms}, restart: {nodes: n1, down: 10ms}, max_affected: all}
      - {random: {between: 1s, heal: 3s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 1s, heal: 2s}, duplicate: {nodes: all, share: 50%}}
    check: [strict-serializable, {liveness: {within: 1200ms}}]
    duration: 6s
    hunt:
      vary:
        cluster.inside_region: [10ms]
        workload.predicate.keys: [8, 16]
        workload.predicate.longest: [1, 2]
  replicated: # by three servers: clients still reach a leader that is cut off, and ask the next one for what was under way
    system.transactions.level: two-phase-locking
    chaos:
      - {random: {between: 1s, heal: 1s}, partition: {isolate: leader}, allow_empty: true}
      - {random: {between: 2s, heal: 500ms}, crash: {nodes: leader}, allow_empty: true}
      - {random: {between: 2s, heal: 500ms}, crash: {nodes: random}}
      - {random: {between: 4s}, transfer: {to: random}}
      - {random: {between: 4s, heal: 1s}, reorder: {nodes: random, share: 30%, time: 60ms}}
    check: [strict-serializable, {liveness: {within: 2s}}]
    duration: 5700ms
    hunt:
      calm: 2200ms
      vary:
        cluster.nodes: [3]
        cluster.inside_region: [15ms, 30ms]
        system.transactions.raft.check_quorum: [false, true]
        system.transactions.raft.first_leader: [null, null, null, n1]
        system.transactions.raft.leader_priority: [null, null, null, [n1]]
        workload.predicate.clients: [8, 16] # many short transactions, so that a commit is under way at any time
        workload.predicate.keys: [8, 16]
        workload.predicate.longest: [1, 2]
        workload.predicate.ranges: [0%, 10%]
  wide-area: # all times grow with the round trip; servers have few workers, and restart between the copies of a request
    cluster.inside_region: 200ms
    system.transactions: {level: serializable, idle: 2s, workers: 1, queue: 0, raft: {election_timeout: 1s..2s, heartbeat: 200ms}}
    workload.predicate.timeout: 5s
    workload.predicate.retry.after: 1s
    duration: 30s
    chaos:
      - {at: 0s, duplicate: {nodes: all, share: 50%}, for: 15s}
      - {random: {between: 2s}, restart: {nodes: random, down: 10ms}, max_affected: all}
      - {random: {between: 5s, heal: 3s}, loss: {nodes: all, share: 20%}}
      - {random: {between: 5s, heal: 3s}, reorder: {nodes: all, share: 20%, time: 500ms}}
    check: [serializable, {liveness: {within: 12s}}]
    hunt:
      calm: 15s
      vary:
        cluster.nodes: [1, 3]
        cluster.inside_region: [80ms, 200ms]
        system.transactions.level: [serializable, two-phase-locking]
        system.transactions.queue: [0, 2]
        workload.predicate.keys: [4, 16]
        workload.predicate.longest: [2, 3]
        workload.predicate.retry.attempts: [1, 4]
hunt:
  calm: 1500ms
  vary:
    # The nearer, the more is done in a run, and hardly more is found. At 60ms a transaction takes most of its time-out:
    # on one key each in turn gets the lock too late, and the right store may answer nobody for longer than the bound.
    cluster.inside_region: [10ms, 30ms, 30ms]
    cluster.fsync: [0.2ms, 1ms, 5ms]
    system.transactions.checkpoint_every: [20, 10000]
    workload.predicate.clients: [3, 8, 16]
    workload.predicate.keys: [1, 2, 4, 8]
    workload.predicate.longest: [3, 6]
    workload.predicate.writes: [20%, 40%, 60%]
