# Five ways to read from a Raft over three continents, and what each costs and promises.
name: reads-compared
description: >-
  Which Raft reads are both fast and linearizable? Only lease reads near the leader, in us-east-1. Log, read-index and
  follower reads wait for a majority. Stale reads have a low latency everywhere, but are not linearizable.
cluster:
  regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}
  latency: aws-2025
system:
  raft: {election_timeout: 1s..2s, preferred: us-east-1}
workload:
  register: {rate: 60/s, keys: 2, mix: {read: 70%, write: 30%}, timeout: 2s}
duration: 26s
warm_up: 6s # the first election, over the ocean
seed: 1
chaos:
  - {at: 20s, partition: {isolate: leader}, for: 4s}
variants:
  log: {system.raft.reads: log}
  read-index: {system.raft.reads: read-index}
  lease: {system.raft.reads: lease}
  follower: {system.raft.reads: follower}
  stale: {system.raft.reads: stale}
check: [raft-safety]
expect:
  - "log: linearizable is valid"
  - "read-index: linearizable is valid"
  - "lease: linearizable is valid"
  - "follower: linearizable is valid"
  - "stale: linearizable is invalid"
  - "lease.latency_p50_ms[region=us-east-1,op=read] <= 0.2 * log.latency_p50_ms[region=us-east-1,op=read]"
  - "stale.latency_p50_ms[region=ap-southeast-1,op=read] <= 0.1 * follower.latency_p50_ms[region=ap-southeast-1,op=read]"
