# R + W > N makes read and write quorums overlap. With less, the chance of a stale read depends on how soon it follows a
# write. The measured shares are shown, by age of the write, beside what PBS (VLDB 2012) predicts from the same run's
# round trips.
name: quorums
description: >-
  When do reads miss the last write? Reads wait for R of three replicas, and writes for W. With r1-w1, reads soon after
  a write often miss it. With r1-w2 that is very unlikely. R + W > 3 (r2-w2, r1-w3) rules it out, but is slower.
cluster: {regions: {us-east-1: 1, us-west-2: 1, eu-west-1: 1}, latency: aws-2025, fsync: 0ms}
system:
  dynamo: {n: 3, quorum: strict, read_repair: none, anti_entropy: none, trace_trips: true}
workload:
  siblings: {rate: 300/s, keys: 15, mix: {get: 60%, put: 40%}, timeout: 1s}
duration: 16s
warm_up: 1s
seed: 1
variants:
  r1-w1: {system.dynamo.r: 1, system.dynamo.w: 1}
  r1-w2: {system.dynamo.r: 1, system.dynamo.w: 2}
  r2-w2: {system.dynamo.r: 2, system.dynamo.w: 2}
  r1-w3: {system.dynamo.r: 1, system.dynamo.w: 3}
expect:
  - "r1-w1: writes-visible is invalid"
  - "r1-w1: stale_share >= 30%" # a read within 10 ms of a write elsewhere
  - "r1-w1.stale_share[age=0-10ms] <= r1-w1.pbs_stale_share[age=0-10ms] + 15%"
  - "r1-w1.stale_share[age=20-40ms] <= r1-w1.pbs_stale_share[age=20-40ms] + 15%"
  - "r1-w1.pbs_stale_share[age=20-40ms] <= r1-w1.stale_share[age=20-40ms] + 15%"
  - "r2-w2: writes-visible is valid"
  - "r1-w3: writes-visible is valid"
