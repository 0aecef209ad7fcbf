name: raft-under-partition
description: >-
  What if Raft's leader is cut off? The others elect a new one in seconds. The old one can't commit, so both runs stay
  linearizable. Their latencies differ because their new leaders happen to be in different regions.
cluster:
  regions: {us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1}
  latency: aws-2025
system:
  raft: {election_timeout: 1s..2s, pre_vote: true} # well above the round trip to Singapore
workload:
  register: {rate: 100/s, keys: 16, mix: {read: 50%, write: 40%, cas: 10%}}
duration: 60s
warm_up: 4s # the first election, over the ocean
seed: 7
chaos:
  - {at: 10s, partition: {isolate: leader}, for: 5s}
  - {every: 20s, crash: {nodes: random minority}, for: 3s}
  - {when: "leader changes", slow_fsync: {nodes: leader, time: 200ms}, for: 2s}
check: [linearizable, raft-safety]
expect:
  - availability >= 85% # three faults may each hit the leader and cost an election of one or two time-outs: 8 s of 56
  - recovery_p99_ms <= 5s
matrix:
  system.raft.pre_vote: [true, false]
