# Run it:      splitbrain run first.yaml
# On Ray:      splitbrain run first.yaml --fabric ray
# Check it:    splitbrain validate first.yaml --plan
# Look it up:  splitbrain list faults | systems | workloads | checkers | metrics; splitbrain explain partition
name: first
description: A leader is cut off from the others. Do they elect a new one, and is any acknowledged write lost?

cluster:
  regions: {us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1} # servers by region; or nodes: 5
  latency: aws-2025 # measured round trips; splitbrain list profiles

system:
  raft: {election_timeout: 1s..2s} # well above the longest round trip

workload:
  register: # reads, writes and compare-and-sets of single keys
    rate: 50/s # operations in total; without it, 10 clients in a closed loop
    # client_regions: {us-east-1: 80%, eu-west-1: 20%} # where the load comes from; by default all regions equally
    keys: 8
    mix: {read: 50%, write: 40%, cas: 10%}
    timeout: 2s # how long a client waits for a response
    # retry: {attempts: 3, after: 500ms} # retry without a response; by default clients send once
    # phases: [{for: 5s, rate: 50/s}, {for: 15s, rate: 200/s}] # rates that change, in place of rate

duration: 20s
warm_up: 4s # the first election; left out of the metrics
seed: 1 # the same seed gives the same run on the simulator, bit for bit
repeat: 3 # with seeds 1, 2, 3

chaos: # the faults, and when they happen
  - {at: 6s, partition: {isolate: leader}, for: 5s}
  - {at: 14s, crash: {nodes: random}, for: 3s}

check: [linearizable, raft-safety] # checkers that must pass

expect: # what else must hold, in every run
  - availability >= 50%
  - leaders_per_term_max == 1
  - recovery_max_ms <= 10s in 90% of runs

# variants: # the same experiment with other settings; then: splitbrain compare
#   log: {}
#   lease: {system.raft.reads: lease}
# matrix: {cluster.fsync: [0ms, 5ms]} # every combination of these values

# A store without a leader: system: dynamo, and
# workload: {siblings: {settle: 2s}} # in the last 2 s clients only read, which shows what was lost
