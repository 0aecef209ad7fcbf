# Claim C01. Linearizability orders single operations on single objects, in real time. Serializability orders transactions on many
# objects, in any order. Strict serializability requires both. Three systems run the same transactions, and every checker checks
# each history. Linearizability is checked for each key separately.
name: consistency-models
description: >-
  Are serializable and linearizable the same? No: stale-reads passes the check serializable and fails linearizable, and
  separate-steps does the reverse. Only strict, whose transactions all go through the log, passes both.
services:
  db: {nodes: 3, transactions: {level: two-phase-locking}}
workload: {list-append: {clients: 10, keys: 4}}
duration: 5s
seed: 1
variants:
  # Every transaction goes through the log of three servers.
  strict: {}
  # Read-only transactions go to any server, which answers from its own, possibly stale, state.
  stale-reads: {services.db.transactions.raft.reads: stale}
  # Each step sees the latest commit, and the steps of a transaction are not isolated as a whole.
  separate-steps: {services.db.transactions.level: read-committed}
claim:
  - id: C01
    headline: true
    says: a history can fail to be linearizable ...
    shown_by: "stale-reads: linearizable is invalid"
    measures: transactions that read from stale replicas
  - id: C01
    headline: true
    says: ... and still be serializable
    shown_by: "stale-reads: serializable is valid"
    measures: the same history
  - id: C01
    headline: true
    says: a history can fail to be serializable ...
    shown_by: "separate-steps: serializable is invalid"
    measures: transactions at read committed
  - id: C01
    headline: true
    says: ... and still be linearizable for each key
    shown_by: "separate-steps: linearizable is valid"
    measures: the same history
  - id: C01
    headline: true
    says: a strict serializable history is both serializable and linearizable
    shown_by: "strict: strict-serializable is valid"
    measures: transactions under two-phase locking
expect:
  - "strict: strict-serializable is valid"
  - "strict: serializable is valid"
  - "strict: snapshot-isolation is valid"
  - "strict: repeatable-read is valid"
  - "strict: read-committed is valid"
  - "strict: linearizable is valid"
  - "stale-reads: strict-serializable is invalid"
  - "stale-reads: serializable is valid"
  - "stale-reads: snapshot-isolation is valid"
  - "stale-reads: repeatable-read is valid"
  - "stale-reads: read-committed is valid"
  - "stale-reads: linearizable is invalid"
  - "separate-steps: strict-serializable is invalid"
  - "separate-steps: serializable is invalid"
  - "separate-steps: snapshot-isolation is invalid"
  - "separate-steps: repeatable-read is invalid"
  - "separate-steps: read-committed is valid"
  - "separate-steps: linearizable is valid"
