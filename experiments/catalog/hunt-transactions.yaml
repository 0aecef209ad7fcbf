# What `splitbrain hunt` searches for wrong transactional stores. Each variant is judged by the level that it promises.
name: hunt-transactions
description: A transactional store whose transactions meet on a few keys, while it crashes and messages are late or lost.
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
    check: [cursor-stability]
    hunt: {vary: {workload.predicate.writes: [100%]}}
  patient: # clients wait for as long as it takes, and only a disk is slow
    system.transactions.level: two-phase-locking
    workload.predicate.timeout: 20s
    workload.predicate.retry.attempts: 1
    chaos: [{random: {between: 1s, heal: 1s}, slow_fsync: {nodes: n1, time: 20ms}}]
    check: [{liveness: {within: 1s}}]
  restarts: # an answer is lost, and the server is back from a restart before the client asks again
    system.transactions.level: two-phase-locking
    chaos:
      - {random: {between: 300ms}, restart: {nodes: n1, down: 10ms}, max_affected: all}
      - {random: {between: 1s, heal: 3s}, loss: {nodes: all, share: 20%}}
    check: [strict-serializable]
    hunt:
      calm: 500ms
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
    check: [strict-serializable]
    duration: 4s
    hunt:
      calm: 500ms
      vary:
        cluster.nodes: [3]
        cluster.inside_region: [15ms, 30ms]
        system.transactions.raft.check_quorum: [false, true]
        workload.predicate.clients: [8, 16] # many short transactions, so that a commit is under way at any time
        workload.predicate.keys: [8, 16]
        workload.predicate.longest: [1, 2]
        workload.predicate.ranges: [0%, 10%]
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
