# R + W > N guarantees that a read sees every write acknowledged before it. This is often mistaken for linearizability.
# But a write that failed half-way stays on some replicas, so one read may see it and a later one not. Wall clocks are
# exact here, to rule out other causes. Reads that first write back the value that they found fix this anomaly.
name: quorums-linearizable
description: >-
  Does R + W > N make a store linearizable? No: one read may see an unfinished write, and a later one the old value
  (no-repair). Reads that first write their value back (blocking) are linearizable in this run.
cluster: {nodes: 3, latency: lan}
system:
  dynamo: {n: 3, r: 2, w: 2, quorum: strict, conflicts: lww, anti_entropy: none, hinted_handoff: false, timeout: 300ms}
workload:
  register: {rate: 200/s, keys: 6, mix: {read: 70%, write: 30%}, timeout: 1s}
duration: 20s
warm_up: 1s
seed: 1
chaos:
  - {every: 1s, partition: {isolate: random}, for: 600ms}
variants:
  no-repair: {system.dynamo.read_repair: none}
  blocking: {system.dynamo.read_repair: blocking}
expect:
  - "no-repair: linearizable is invalid"
  - "blocking: linearizable is valid"
