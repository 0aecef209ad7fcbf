# Needs PostgreSQL. The cut separates the servers only: clients still reach the old primary. After the heal it clones the new one.
name: real-postgres-failover
description: >-
  Does real PostgreSQL lose writes when its primary is cut off and replaced? With asynchronous replication it does,
  because the old primary goes on acknowledging them. With synchronous replication there are no lost writes.
cluster: {nodes: 3}
system: {postgres: {replication: asynchronous, failover_after: 1s}}
workload:
  set: {clients: 6, rate: 30/s, timeout: 1s}
duration: 8s
chaos:
  - {at: 2s, partition: {isolate: primary}, for: 5s}
final: {wait: 2s}
check: [set, election-safety]
variants:
  asynchronous: {}
  synchronous: {system.postgres.replication: synchronous}
expect:
  - "elections >= 2"
  - "asynchronous: set is invalid"
  - "asynchronous: writes_missing >= 10"
  - "synchronous: set is valid"
  - "synchronous: writes_missing == 0"
