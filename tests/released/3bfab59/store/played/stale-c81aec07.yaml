# Played by hand in `splitbrain ui`.
# The run begins as usual. At `order_after` its schedule and workload stop, and `order` takes over.
# invariants failed: assertion failed on n1: no server that lacks a committed entry can be elected (at 366.5 ms, after its replicate timer fired)
#
#   splitbrain replay stale-c81aec07.yaml
#   splitbrain ui stale-c81aec07.yaml
#
# violation: invariants
# digest: c81aec077f34978618a024148151d0a6
# written by: splitbrain 0.9.5
name: stale
cluster: {nodes: 3}
system: {raft: {mutant: commit-without-majority}}
workload: {register: {rate: 20/s}}
duration: 1s
check:
  - invariants
seed: 1
order_after: 32
order:
  - {deliver: Vote, from: n2, to: n1}
  - {timer: election, node: n3}
  - {drop: AppendEntries, from: n1, to: n2}
  - {deliver: AppendEntries, from: n1, to: n3}
  - {timer: replicate, node: n1}
