# What goes wrong: writes-visible failed.
#   k22: operation 100 (get by c1/4, 1212.0-1272.0 ms) does not return 56, although operation 55 (put by
#     c1/3, 682.6-744.7 ms) had written it before
# The rule: Every read shows all writes that were confirmed before it began, or what replaced them.
#
# Setup: 4 servers running dynamo with the bug overlap-without-one; seed 14.
# What happens:
#          0.0 ms  links of n4 begin to lose messages (23.5% lost in bursts of 8)
#        383.0 ms  a one-way partition drops messages from n2 to n1, n3, n4
#        459.0 ms  the partition ends (n2 -x-> n1, n3, n4)
#   >    682.6 ms  c1/3: put(k22, [56]) begins (operation 55)
#        697.6 ms  c1 -> n4: Put(process=3, serial=11, key=k22, value=56, delete=False, context=<0 bytes>)
#                    => saves taken 4 3=[3, 11, None], key
#                       k22=Record(clock=DottedSiblings(versions=[(dot=[132806378192899, 1], past=(),
#                       content=(value=56))]), epoch=2026464511); sends WriteReplica to n1, n2 (all lost)
#        713.6 ms  n4 -> n3: WriteReplica(op=13, key=k22,
#                       clock=DottedSiblings(versions=[(dot=[132806378192899, 1], past=(),
#                       content=(value=56))]))
#                    => saves key k22=Record(clock=DottedSiblings(versions=[(dot=[132806378192899, 1],
#                       past=(), content=(value=56))]))
#        729.6 ms  n3 -> n4: ReplicaWrote(op=13)
#   >    744.7 ms  c1/3: put(k22, [56]) returns [56] (operation 55)
#   >   1212.0 ms  c1/4: get(k22) begins (operation 100)
#       1227.0 ms  c1 -> n1: Get(process=4, serial=19, key=k22) => sends ReadReplica to n4 (lost)
#       1242.0 ms  n1 -> n2: ReadReplica(op=28, key=k22, digest=False)
#       1257.0 ms  n2 -> n1: ReplicaRead(op=28, fingerprint=0, clock=None)
#   >   1272.0 ms  c1/4: get(k22) returns [] (operation 100)
# Not shown: 1,437 other steps. `splitbrain replay FILE --around TIME` shows them.
# The checker's message refers to the lines that are marked with >.
# a -> b: M => ... means that b handles the message M from a, and then what b does.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Faults needed: both. The run passes if any one of them is removed.
# The correct code passes with the same file and seed.
# A similar run passes: the one with the partition starting 5 ms earlier.
#   only in the failing run: 698.6 ms  n4 stores version 1 of k22: one value
#
# To replay it (exit code 1 if it still fails, 0 if it passes):
#   splitbrain replay hunt-dynamo-overlap-without-one-14.yaml
#   splitbrain replay hunt-dynamo-overlap-without-one-14.yaml --around '#1000'      (the steps where the two runs diverge)
#   splitbrain replay hunt-dynamo-overlap-without-one-14.yaml --fabric ray --steer      (the same order, on real sockets)
#
# Found in run 15 of a hunt with hunt-dynamo (variant no-background), with seed 14.
# Shrunk from 14 faults to 2 in 60 runs; more runs may shrink it further.
# violation: writes-visible
# digest: 32dd2446044cdc48558760e3f16eda67
# written by: splitbrain 0.9.5
name: hunt-dynamo-overlap-without-one-14
cluster: {nodes: 4, latency: lan, inside_region: 30ms, fsync: 1ms}
system: {dynamo: {quorum: strict, timeout: 250ms, probe_every: 100ms, probe_timeout: 40ms, suspicion_periods: 2, anti_entropy_every: 300ms, handoff_every: 100ms, hint_lifetime: 400ms, tombstone_grace: 240h, ring_delay: 3s, partitions: 8, anti_entropy: none, mutant: overlap-without-one, n: 4, conflicts: dvv, clock_error: 0ms, ask: all, digest_reads: false, hinted_handoff: false, read_repair: none, batch: 8}}
workload: {siblings: {clients: 6, rate: 80/s, keys: 24, mix: {get: 45%, put: 40%, delete: 15%}, timeout: 500ms, settle: 3s}}
duration: 3703ms
seed: 14
check:
  - writes-visible
chaos:
  - {at: 0s, bursty_loss: {nodes: [n4], share: 23.5%}, for: 3s}
  - {at: 383ms, partition: {isolate: [n2], direction: out}, for: 76ms}
