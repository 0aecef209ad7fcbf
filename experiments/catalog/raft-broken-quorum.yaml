name: raft-broken-quorum
description: >-
  What if a Raft leader commits without a majority? With this deliberate bug, a cut-off leader keeps responding beside
  the new one. Neither sees the other's writes, so some reads are stale and the linearizable check fails.
cluster: {nodes: 5, latency: lan}
system:
  raft: {election_timeout: 300ms..600ms, mutant: commit-without-majority}
workload:
  register: {rate: 100/s, keys: 16, mix: {read: 60%, write: 40%}, timeout: 1s}
duration: 10s
warm_up: 1s
seed: 1
chaos:
  - {at: 3s, partition: {isolate: leader}, for: 2s} # it keeps acknowledging writes, which are discarded when it returns
  - {at: 7s, partition: {isolate: leader}, for: 2s}
expect:
  - linearizable is invalid
