# What goes wrong: invariants failed.
#   assertion failed on n1: no server that lacks a committed entry can be elected (at 186.8 ms, after its
#     replicate timer fired)
#
# Setup: 3 servers running raft with the bug commit-without-majority; seed 0.
# What happens:
#        184.4 ms  n1: timer election fires => saves term=1, voted_for=n1; becomes candidate in term 1
#        185.4 ms  n3: timer election fires => saves term=1, voted_for=n3; becomes candidate in term 1
#        185.6 ms  n1 -> n2: RequestVote(term=1, last_log=(term=0, index=0))
#                    => saves term=1, voted_for=n1; becomes follower in term 1
#        185.6 ms  n1 -> n3: RequestVote(term=1, last_log=(term=0, index=0))
#        186.6 ms  n3 -> n1: Vote(term=1, granted=False) => refusals=[n3] (was [])
#   >    186.8 ms  n2 -> n1: Vote(term=1, granted=True)
#                    => appends Entry(term=1, command=None) to log; becomes leader in term 1
#   >    186.8 ms  n1: timer replicate fires
#                    => commits up to index 1; ASSERTION FAILS: no server that lacks a committed entry can be
#                       elected
# Not shown: 8 other steps. `splitbrain replay FILE --around TIME` shows them.
# The checker's message refers to the lines that are marked with >.
# a -> b: M => ... means that b handles the message M from a, and then what b does.
#
# Faults needed: none. The code fails without any fault.
# The correct code passes with the same file and seed.
# Every similar run that was tried fails too.
#
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay hunt-raft-commit-without-majority-0.yaml
#   splitbrain replay hunt-raft-commit-without-majority-0.yaml --fabric ray --steer      (the same order, on real sockets)
#
# Found in run 1 of a hunt with hunt-raft (variant paper), with seed 0.
# Shrunk from 10 faults to 0 in 120 runs; no change that was tried shrinks it further.
# violation: invariants
# digest: fc877cd5e129c4345e59e28f5ecf265e
# written by: splitbrain 0.9.5
name: hunt-raft-commit-without-majority-0
cluster: {nodes: 3}
system: {raft: {mutant: commit-without-majority}}
workload: {register: {clients: 1, rate: 1/s, keys: 1}}
duration: 1ms
seed: 0
check:
  - invariants
