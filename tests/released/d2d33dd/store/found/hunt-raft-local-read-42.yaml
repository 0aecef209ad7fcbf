# What goes wrong: linearizable is violated.
#   k1: operation 31 (read by c1/1, 1220.1-1445.2 ms) returned 7, but operation 24 (read of 22 by c1/2,
#     749.3-919.3 ms) had completed before it began, and nothing wrote 7 afterwards
# The rule: Every operation must look as if it happened at one moment between its call and its answer.
#
# Setup: 5 servers running raft with the bug local-read; seed 42.
# What happens:
#        494.0 ms  the operator asks for the configuration: voters n2, n3, n4, n5
#        531.3 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#        699.0 ms  n1, n2, n3, n4, n5 crash
#        730.1 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#   >    759.3 ms  c1/2 retries its request (attempt 2)
#        796.0 ms  the operator asks for the configuration: voters n1, n4
#        847.0 ms  the operator asks for the configuration: voters n2, n3
#        847.0 ms  the operator asks for the configuration: voters n1, n2, n3, n5
#   >    916.8 ms  c1/2: read(k1) returns 22 (operation 24, sent at 749.3 ms),
#                    answered by n5 (leader of term 2, commit index 26, last index 26)
#        932.0 ms  the operator asks for the configuration: voters n1, n3, n4, learners n1, n5
#       1008.0 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#       1051.0 ms  the operator asks for the configuration: voters n2, n3, n4, n5
#       1100.0 ms  the operator asks for the configuration: voters n1, n4, n5
#       1194.0 ms  n1, n2, n3, n4, n5 crash
#       1215.0 ms  the operator asks for the configuration: voters n3, n4
#       1225.1 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#   >   1230.1 ms  c1/1 retries its request (attempt 2)
#       1242.0 ms  the operator asks for the configuration: voters n1, n2, n3, n4
#       1307.0 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#       1329.0 ms  the operator asks for the configuration: voters n1, n3, n4, n5
#       1388.0 ms  n5 crashes
#       1412.0 ms  the operator asks for the configuration: voters n1, n3, n4, n5
#       1421.7 ms  the operator asks for the configuration: voters n1, n2, n3, n4, n5
#   >   1442.7 ms  c1/1: read(k1) returns 7 (operation 31, sent at 1220.1 ms),
#                    answered by n4 (leader of term 3, commit index 20, last index 32)
# The checker's message refers to the lines that are marked with >.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Faults needed: 3 of 45. The run passes if any one of these is removed: the membership change at 286.0 ms, the
#   membership change at 494.0 ms, the crash of n1 and n2 and n3 and n4 and n5 at 1194.0 ms.
# The correct code passes with the same file and seed.
# A similar run passes: the one with the crash of n1 and n2 and n3 and n4 and n5 at 699.0 ms starting 1 ms
#   later.
#   only in the failing run: 1474.8 ms  n4 uses the configuration at index 35: voters n1, n3, n4, n5
#   only in the passing run: 1473.0 ms  n4 uses the configuration at index 34: voters n1, n3, n4, n5
#
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay hunt-raft-local-read-42.yaml
#   splitbrain replay hunt-raft-local-read-42.yaml --around '#1805'      (the steps where the two runs diverge)
#   splitbrain replay hunt-raft-local-read-42.yaml --fabric ray --steer      (the same order, on real sockets)
#
# Found in run 43 of a hunt with hunt-raft, with seed 42.
# Shrunk from 58 faults to 45 in 30 runs; more runs may shrink it further.
# violation: linearizable
# digest: 997e621cfd55d39c88c95f05453fd320
# written by: splitbrain 0.9.5
name: hunt-raft-local-read-42
cluster: {nodes: 5, latency: lan, fsync: 5ms, inside_region: 5ms}
system: {raft: {election_timeout: 150ms..300ms, pre_vote: true, check_quorum: true, clock_drift: 20%, mutant: local-read, voters: 3, learners: 1, reads: read-index, snapshot_every: 20, trailing: 0, chunk: 2, batch: 4, in_flight: 1024, parallel_write: true, forward: true, heartbeat: null}}
workload: {register: {clients: 16, rate: 20/s, keys: 3, mix: {read: 75%, write: 25%}, timeout: 400ms, retry: {attempts: 2, after: 10ms, backoff: 1}, read_at: near}}
duration: 3s
seed: 42
check:
  - linearizable
chaos:
  - {at: 150ms, crash: {nodes: [n1]}, for: 25ms, max_affected: all}
  - {at: 286ms, members: {voters: [n2, n3, n5], joint: true}}
  - {at: 438ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 494ms, members: {voters: [n2, n3, n4, n5]}}
  - {at: 531334901ns, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 699ms, crash: {nodes: [n1, n2, n3, n4, n5]}, for: 100us, max_affected: all}
  - {at: 730100us, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 796ms, members: {voters: [n1, n4]}}
  - {at: 847ms, members: {voters: [n2, n3]}}
  - {at: 847ms, members: {voters: [n1, n2, n3, n5]}}
  - {at: 932ms, members: {voters: [n1, n3, n4], learners: [n1, n5]}}
  - {at: 1008ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1051ms, members: {voters: [n2, n3, n4, n5]}}
  - {at: 1100ms, members: {voters: [n1, n4, n5], joint: true}}
  - {at: 1194ms, crash: {nodes: [n1, n2, n3, n4, n5]}, for: 100us, max_affected: all}
  - {at: 1215ms, members: {voters: [n3, n4]}}
  - {at: 1225100us, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1242ms, members: {voters: [n1, n2, n3, n4]}}
  - {at: 1307ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1329ms, members: {voters: [n1, n3, n4, n5]}}
  - {at: 1388ms, crash: {nodes: [n5]}, for: 2700us, max_affected: all}
  - {at: 1412ms, members: {voters: [n1, n3, n4, n5]}}
  - {at: 1421700us, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1453ms, members: {voters: [n1, n3, n4, n5]}}
  - {at: 1497ms, members: {voters: [n1, n2, n3, n5]}}
  - {at: 1533ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1574ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1763ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 1818ms, slow_cpu: {nodes: [n2], time: 15900us}, for: 76ms}
  - {at: 1952ms, members: {voters: [n1, n5]}}
  - {at: 1988ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2127ms, members: {voters: [n1, n3]}}
  - {at: 2196ms, members: {voters: [n1, n2, n4, n5]}}
  - {at: 2203ms, members: {voters: [n1, n2, n4, n5]}}
  - {at: 2237ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2364010351ns, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2439ms, members: {voters: [n1, n2, n3, n5]}}
  - {at: 2453ms, crash: {nodes: [n4]}, for: 48ms, max_affected: all}
  - {at: 2532ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2558ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2686ms, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2850ms, disk_full: {nodes: [n3]}, for: 6600us}
  - {at: 2859ms, crash: {nodes: [n1, n2, n3, n4, n5]}, for: 100us, max_affected: all}
  - {at: 2890100us, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 2988ms, members: {voters: [n1, n3, n4, n5]}}
