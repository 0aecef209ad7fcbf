# Claim C02. Measures the anomalies that each isolation level allows. Ten clients concurrently read, write and create a few keys,
# and each anomaly in the history is counted. Each cell of the table is an expectation: forbidden anomalies must not occur, and
# allowed ones must, or the run would prove nothing. Clients roll back one transaction in twenty, as applications do. Without that
# there would be no aborted writes to read.
name: isolation-levels
description: >-
  Which anomalies does each isolation level allow? Read uncommitted allows all five, and the next three allow some. Only
  serializable and two-phase-locking allow none, but they refuse many transactions.
services:
  db: {transactions: {level: serializable}}
workload: {predicate: {clients: 10, keys: 4, longest: 8, writes: 30%, roll_back: 5%}}
duration: 6s
seed: 1
check: [predicate]
variants:
  read-uncommitted: {services.db.transactions.level: read-uncommitted}
  read-committed: {services.db.transactions.level: read-committed}
  repeatable-read: {services.db.transactions.level: repeatable-read} # locks on the keys that were read
  snapshot: {services.db.transactions.level: snapshot} # what several databases call repeatable read
  serializable: {services.db.transactions.level: serializable} # snapshots, and dangerous structures abort
  two-phase-locking: {services.db.transactions.level: two-phase-locking} # locks on ranges, too
claim:
  - id: C02
    headline: true
    says: read uncommitted allows dirty reads
    shown_by: "read-uncommitted: dirty_reads >= 1"
    measures: dirty reads
  - id: C02
    says: read committed has no dirty reads
    metric: read-committed.dirty_reads
    at_most: 0
    measures: dirty reads
  - id: C02
    headline: true
    says: read committed allows non-repeatable reads
    shown_by: "read-committed: nonrepeatable_reads >= 1"
    measures: non-repeatable reads
  - id: C02
    says: repeatable read has no non-repeatable reads
    metric: repeatable-read.nonrepeatable_reads
    at_most: 0
    measures: non-repeatable reads
  - id: C02
    headline: true
    says: repeatable read allows phantoms
    shown_by: "repeatable-read: phantom_reads >= 1"
    measures: phantom reads
    input: repeatable read locks the keys that it reads, but no ranges
  - id: C02
    says: serializable has no phantoms
    metric: serializable.phantom_reads
    at_most: 0
    measures: phantom reads
  - id: C02
    kind: beyond
    says: snapshot isolation has no non-repeatable reads
    metric: snapshot.nonrepeatable_reads
    at_most: 0
    measures: non-repeatable reads
  - id: C02
    kind: beyond
    says: snapshot isolation has no phantoms
    metric: snapshot.phantom_reads
    at_most: 0
    measures: phantom reads
  - id: C02
    kind: beyond
    headline: true
    says: snapshot isolation allows write skew
    shown_by: "snapshot: write_skews >= 1"
    measures: write skews
  - id: C02
    kind: beyond
    says: serializable has no write skew
    metric: serializable.write_skews
    at_most: 0
    measures: write skews
expect:
  # Anomalies that a level allows do occur.
  - "read-uncommitted: dirty_reads >= 1"
  - "read-uncommitted: nonrepeatable_reads >= 1"
  - "read-uncommitted: phantom_reads >= 1"
  - "read-uncommitted: lost_updates >= 1"
  - "read-uncommitted: write_skews >= 1"
  - "read-committed: nonrepeatable_reads >= 1"
  - "read-committed: phantom_reads >= 1"
  - "read-committed: lost_updates >= 1"
  - "read-committed: write_skews >= 1"
  - "repeatable-read: phantom_reads >= 1"
  - "snapshot: write_skews >= 1"
  # Anomalies that a level forbids never occur.
  - "read-committed: dirty_reads <= 0"
  - "repeatable-read: dirty_reads <= 0"
  - "repeatable-read: nonrepeatable_reads <= 0"
  - "repeatable-read: lost_updates <= 0"
  - "repeatable-read: write_skews <= 0"
  - "snapshot: dirty_reads <= 0"
  - "snapshot: nonrepeatable_reads <= 0"
  - "snapshot: phantom_reads <= 0"
  - "snapshot: lost_updates <= 0"
  - "serializable: dirty_reads <= 0"
  - "serializable: nonrepeatable_reads <= 0"
  - "serializable: phantom_reads <= 0"
  - "serializable: lost_updates <= 0"
  - "serializable: write_skews <= 0"
  - "two-phase-locking: dirty_reads <= 0"
  - "two-phase-locking: nonrepeatable_reads <= 0"
  - "two-phase-locking: phantom_reads <= 0"
  - "two-phase-locking: lost_updates <= 0"
  - "two-phase-locking: write_skews <= 0"
  # The dependency graph of the transactions agrees.
  - "read-uncommitted: predicate is invalid"
  - "read-committed: predicate is invalid"
  - "repeatable-read: predicate is invalid"
  - "snapshot: predicate is invalid"
  - "serializable: predicate is valid"
  - "two-phase-locking: predicate is valid"
