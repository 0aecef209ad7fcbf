# A sloppy quorum accepts a substitute's reply in place of an unreachable owner's. Writes continue on both sides of a
# partition, and a read may miss an acknowledged write. A strict quorum refuses instead. Neither loses a write in the end.
# Clients reach both sides, and try other servers after a refusal, so even a strict quorum answers most operations.
name: quorums-sloppy
description: >-
  Should other servers stand in for replicas that a partition cuts off? If they do (sloppy), more requests are answered,
  but some reads are stale. A strict quorum has no stale reads, but more of its requests fail.
cluster: {nodes: 6, latency: lan}
system:
  dynamo: {timeout: 500ms, probe_every: 300ms, probe_timeout: 100ms, suspicion_periods: 1}
workload:
  siblings: {rate: 100/s, keys: 10, mix: {get: 50%, put: 50%}, timeout: 1s, settle: 12s}
duration: 30s
warm_up: 1s
seed: 1
chaos:
  - {at: 4s, partition: {halves: random}, for: 10s}
variants:
  strict: {system.dynamo.quorum: strict}
  sloppy: {system.dynamo.quorum: sloppy}
check: [writes-kept, replicas-agree]
expect:
  - "strict: writes-visible is valid"
  - "sloppy: writes-visible is invalid"
  - "sloppy: hints_kept >= 1"
  - "sloppy.availability[during=partition] >= strict.availability[during=partition] + 5%"
