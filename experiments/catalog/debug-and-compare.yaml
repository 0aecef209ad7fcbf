# Claim C23: runs of one experiment that differ in one setting. The comparison shows what changed, by how much, and whether it
# is more than noise. The leader is busy, so its queue, and with it the 99th percentile, varies from run to run.
#
#   splitbrain run debug-and-compare
#   splitbrain compare @last-group
name: debug-and-compare
description: >-
  Which change slows a busy Raft down? More CPU time per message (slower) raises the median latency, and another
  election timeout (unrelated) does not. The p99 is noisy; `splitbrain compare @last-group` tells change from noise.
cluster: {nodes: 3, latency: lan, cpu: {message: 1700us}}
system:
  raft: {election_timeout: 300ms..600ms}
workload:
  register: {rate: 200/s, keys: 16, mix: {read: 50%, write: 50%}, timeout: 1s}
duration: 4s
warm_up: 1s # the election, the only part that the timeout affects
seed: 1
repeat: 8
variants:
  before: {}
  unrelated: {system.raft.election_timeout: 400ms..800ms}
  slower: {cluster.cpu.message: 1850us}
check: [linearizable, raft-safety]
expect:
  - "slower.latency_p50_ms > before.latency_p50_ms"
