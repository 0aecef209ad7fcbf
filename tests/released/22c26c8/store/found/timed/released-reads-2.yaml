# What goes wrong: linearizable failed.
#   k1: operation 47 (read by c1/23, 839.1-940.3 ms) returned 4, but operation 24 (read of 6 by c1/11,
#     433.4-433.8 ms) had completed before it began, and nothing wrote 4 afterwards
# The rule: Every operation must look as if it happened at one moment between its call and its answer.
#
# Setup: 3 servers running raft with the bug local-read; seed 2.
#
# Found in run 3 of a hunt with released-reads, with seed 2.
#   splitbrain replay released-reads-2.yaml
#
# finding: 1
# violation: linearizable
# reason: k1: operation 47 (read by c1/23, 839.1-940.3 ms) returned 4, but operation 24 (read of 6 by c1/11,
#   433.4-433.8 ms) had completed before it began, and nothing wrote 4 afterwards
# plan: 1b444a170e0db998
# written by: splitbrain 0.17.0.dev0
defaults: 9
name: released-reads-2
cluster: {nodes: 3}
system: {raft: {reads: read-index, mutant: local-read}}
workload: {register: {clients: 6, rate: 60/s, keys: 1, mix: {read: 60%, write: 40%}, timeout: 200ms}}
duration: 3s
check:
  - linearizable
seed: 2
chaos:
  - {at: 201139360ns, partition: {isolate: [n2]}, for: 532ms}
  - {at: 209ms, partition: {isolate: [n2], direction: out}, for: 28ms}
  - {at: 415294292ns, partition: {isolate: [n2], direction: in}, for: 128ms}
  - {at: 423ms, partition: {isolate: [n3]}, for: 194ms}
  - {at: 425194292ns, partition: {isolate: [n1]}, for: 532ms}
  - {at: 526ms, partition: {isolate: [n2]}, for: 19800us}
  - {at: 579ms, partition: {isolate: [n3]}, for: 58ms}
  - {at: 812ms, partition: {isolate: [n1]}, for: 1300us}
  - {at: 832ms, partition: {isolate: [n1], direction: out}, for: 24ms}
  - {at: 919708716ns, partition: {isolate: [n2], direction: in}, for: 128ms}
  - {at: 929608716ns, partition: {isolate: [n3]}, for: 532ms}
  - {at: 1347414349ns, partition: {isolate: [n3], direction: in}, for: 128ms}
  - {at: 1351ms, partition: {isolate: [n1], direction: in}, for: 79ms}
  - {at: 1357314349ns, partition: {isolate: [n1]}, for: 532ms}
  - {at: 1402ms, partition: {isolate: [n1], direction: out}, for: 15800us}
  - {at: 1553564908ns, partition: {isolate: [n1], direction: in}, for: 128ms}
  - {at: 1563464908ns, partition: {isolate: [n2]}, for: 532ms}
  - {at: 1653ms, partition: {isolate: [n3], direction: in}, for: 72ms}
  - {at: 1738ms, partition: {isolate: [n2]}, for: 96ms}
  - {at: 1836ms, partition: {isolate: [n3]}, for: 23ms}
  - {at: 1947030330ns, partition: {isolate: [n3], direction: in}, for: 128ms}
  - {at: 1956930330ns, partition: {isolate: [n3]}, for: 532ms}
  - {at: 1996ms, partition: {isolate: [n1], direction: out}, for: 14800us}
  - {at: 2167336110ns, partition: {isolate: [n1], direction: in}, for: 128ms}
  - {at: 2177236110ns, partition: {isolate: [n1]}, for: 532ms}
  - {at: 2409ms, partition: {isolate: [n2], direction: out}, for: 100us}
  - {at: 2512ms, partition: {isolate: [n1]}, for: 19800us}
  - {at: 2597ms, partition: {isolate: [n1], direction: in}, for: 103ms}
  - {at: 2670307475ns, partition: {isolate: [n3], direction: in}, for: 128ms}
