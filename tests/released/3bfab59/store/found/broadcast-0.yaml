# What goes wrong: final-reads failed.
#   lost: n1 at 1.804 s lacks 0, which n0 acknowledged at 0.788 s
# The rule: The final read of every server has each element that was acknowledged, or that any earlier read
#   returned.
#
# Setup: 2 servers running program; seed 1.
# What happens:
#          0.0 ms  a partition separates n1 from n0
#   >    788.0 ms  c1/0: broadcast(0) begins (operation 0)
#        788.2 ms  c1 -> n0: broadcast {"message":0}
#   >    788.5 ms  c1/0: broadcast(0) succeeds (operation 0)
#        800.4 ms  n0: timer wake fires => sends gossip {"values":[0]} to n1 (lost)
#        804.0 ms  the workload ends, and all remaining faults end
#       1804.2 ms  c2 -> n0: read
#   >   1804.5 ms  c1/2: read() begins (operation 2)
#       1804.8 ms  c3 -> n1: read
#   >   1805.0 ms  c1/2: read() returns [] (operation 2)
# Not shown: 41 other steps. `splitbrain replay FILE --around TIME` shows them.
# The checker's message refers to the lines that are marked with >.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Faults needed: the partition. The run passes without it.
# It also fails if the final reads wait for 6s.
#
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay broadcast-0.yaml
#
# Found in run 1 of a hunt with broadcast, with seed 0.
# Shrunk from 4 faults to 1 in 20 runs; more runs may shrink it further.
# violation: final-reads
# digest: 899c270219121a63533eb9f5910bf15f
# written by: splitbrain 0.9.5
name: broadcast-0
cluster: {nodes: 2, latency: {distribution: exponential, mean: 50ms}}
system: {program: {command: /tmp/release/programs/broadcast/broadcast.py --mistake}}
workload: {broadcast: {clients: 1, rate: 2/s}}
duration: 804ms
final: {wait: 1s}
check:
  - final-reads
  - servers-answer
seed: 1
chaos:
  - {at: 0s, partition: {isolate: [n1]}}
