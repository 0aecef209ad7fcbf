# A lease is safe only while clock drift stays within its assumed bound. Here the leader's clock runs at 55% of its rate while
# its region is cut off. Its lease therefore lasts 1.8 s, but the others elect a new leader after 1 to 1.2 s. Clients in its
# region then read stale values from it.
name: lease-drift
description: >-
  Are lease reads safe if the leader is cut off and its clock is slow? Only if the lease allows for the drift (bounded);
  otherwise some reads are stale (naive). Asking a majority instead (read-index) is safe too.
cluster:
  regions: {north: 1, south: 1, east: 1}
  latency: {north: {south: 2ms, east: 2ms}, south: {east: 2ms}}
system:
  raft: {election_timeout: 1s..1200ms, reads: lease}
workload:
  register: {rate: 300/s, keys: 2, mix: {read: 90%, write: 10%}, timeout: 300ms}
duration: 32s
warm_up: 3s # the first election
seed: 1
chaos:
  beyond_fault_model: true # the first variant does not survive this much drift
  steps:
    - {every: 5s, clock_drift: {nodes: leader, ppm: -450000}, for: 3s}
    - {every: 5s, region_cut: {region: leader}, for: 3s}
variants:
  naive: {system.raft.clock_drift: 0%} # what a lease of one election time-out assumes
  bounded: {system.raft.clock_drift: 46%}
  read-index: {system.raft.reads: read-index} # uses no clock
check: [raft-safety]
expect:
  - "naive: linearizable is invalid"
  - "bounded: linearizable is valid"
  - "read-index: linearizable is valid"
