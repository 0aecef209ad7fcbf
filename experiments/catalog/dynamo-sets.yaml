# In the manner of Jepsen's test of Riak: each add reads a set and writes it back with one more element, on both sides of a
# partition. Clients merge siblings by union. Last-writer-wins leaves them none to merge.
name: dynamo-sets
description: >-
  Does a set keep all concurrent adds? It does if clients merge the versions (union), though a partition makes reads
  stale. Last-writer-wins (lww) loses writes even before the partition, and even with strict quorums (lww-strict).
cluster: {nodes: 5, inside_region: 5ms}
system: dynamo
workload:
  set: {rate: 40/s, keys: 1, routing: session}
duration: 10s
seed: 1
chaos:
  - {at: 2s, partition: {isolate: [n1, n2]}, for: 6s}
variants:
  union: {system.dynamo.conflicts: dvv}
  lww: {system.dynamo.conflicts: lww}
  lww-strict: {system.dynamo.conflicts: lww, system.dynamo.quorum: strict}
expect:
  - "union: final-reads is valid"
  - "union: writes_lost <= 0"
  - "lww: final-reads is invalid"
  - "lww-strict: final-reads is invalid" # two adds that overlap read the same set, whatever the quorums
