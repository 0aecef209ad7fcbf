# Needs PostgreSQL. Its repeatable read is the store's snapshot. The store finds a deadlock at once, so PostgreSQL is set to look for
# one after 1 ms instead of 1 s. Each begin, step and commit takes one round trip in both.
name: transactions-vs-postgres
description: >-
  Does the emulated store isolate transactions like real PostgreSQL? Yes. In both, read-committed loses updates, and
  snapshot fails the serializable check. The serializable level passes it, but aborts the most transactions (refused).
cluster: {nodes: 1, inside_region: 50ms}
system: {transactions: {locks_missing: false}}
workload: {predicate: {clients: 8, keys: 8, longest: 4, writes: 30%, writes_per_key: 20, tries: 1}}
duration: 12s
warm_up: 2s # real clients open their connections first
variants:
  emulated-read-committed: {workload.predicate.level: read-committed}
  postgres-read-committed:
    workload.predicate.level: read-committed
    system: &postgres {postgres: {config: [deadlock_timeout = 1ms]}}
  emulated-snapshot: {workload.predicate.level: snapshot}
  postgres-snapshot: {workload.predicate.level: snapshot, system: *postgres}
  emulated-serializable: {workload.predicate.level: serializable}
  postgres-serializable: {workload.predicate.level: serializable, system: *postgres}
expect:
  - "emulated-read-committed, postgres-read-committed: read-committed is valid"
  - "emulated-read-committed, postgres-read-committed: lost_updates >= 1"
  - "emulated-snapshot, postgres-snapshot: snapshot-isolation is valid"
  - "emulated-snapshot, postgres-snapshot: serializable is invalid"
  - "emulated-serializable, postgres-serializable: serializable is valid"
