# What goes wrong: linearizable failed.
#   k1: operation 22 (read by c3/8, 900.4-900.9 ms) returned 14, but operation 18 (write of 23 by c2/1,
#     521.7-525.9 ms) had completed before it began, and nothing wrote 14 afterwards
# The rule: Every operation must look as if it happened at one moment between its call and its answer.
#
# Setup: 3 servers running raft; seed 1.
#
# Found in run 1 of a hunt with released-switches, with seed 0. That run had the file's own schedule as written, and its seed 1.
#   splitbrain replay released-switches-0.yaml
#
# finding: 1
# violation: linearizable
# reason: k1: operation 22 (read by c3/8, 900.4-900.9 ms) returned 14, but operation 18 (write of 23 by c2/1,
#   521.7-525.9 ms) had completed before it began, and nothing wrote 14 afterwards
# plan: 11b33c34a7a546c0
# written by: splitbrain 0.17.0.dev0
defaults: 9
name: released-switches-0
cluster: {regions: {us-east-1a: 1, us-east-1b: 1, us-east-1c: 1}}
system: {raft: {reads: stale}}
workload: {register: {clients: 3, rate: 30/s, keys: 1, mix: {read: 60%, write: 40%}, timeout: 200ms, read_at: near}}
duration: 3s
chaos:
  - {at: 500ms, partition: {isolate: [n3], clients: true, spares_bystanders: true}, for: 500ms}
  - {at: 1100ms, bursty_loss: {nodes: [n1], share: 50%, keeps_share: true}, for: 200ms}
  - {at: 1400ms, region_outage: {region: [n1], whole: true}, for: 200ms, max_affected: all}
  - {at: 1800ms, rolling_restart: {nodes: [n3, n1], down: 100ms, pause: 100ms, stop: null, in_order: true}, for: 510ms, name: '3'}
check:
  - linearizable
seed: 1
