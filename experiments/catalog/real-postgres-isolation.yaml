# Needs PostgreSQL. Each setting holds its level and fails the next; on one server, serializable is strict too. A round trip
# of 10 ms keeps transactions open long enough to overlap, at a load that a small machine can serve.
name: real-postgres-isolation
description: >-
  Which checks (rows) does each isolation level of real PostgreSQL (columns) pass? Read committed gets the bank's totals
  wrong. Repeatable read gets them right, but fails the repeatable-read check, which forbids write skew. Serializable
  passes all its checks.
cluster: {nodes: 1, inside_region: 10ms}
system: {postgres: {level: serializable, config: [deadlock_timeout = 20ms]}}
workload:
  list-append: {clients: 8, keys: 6, longest: 6, writes: 30%, tries: 1}
  bank: {clients: 3}
duration: 15s # a busy machine shows about one write skew a second
variants:
  read-committed: {system.postgres.level: read-committed}
  repeatable-read: {system.postgres.level: repeatable-read}
  serializable: {}
expect:
  - "read-committed: read-committed is valid"
  - "read-committed: snapshot-isolation is invalid"
  - "repeatable-read: snapshot-isolation is valid"
  - "repeatable-read: repeatable-read is invalid"
  - "repeatable-read: serializable is invalid"
  - "serializable: serializable is valid"
  - "serializable: strict-serializable is valid"
  - "read-committed: bank is invalid"
  - "repeatable-read, serializable: bank is valid"
