# What goes wrong: raft-safety (leader completeness) failed.
#   leader completeness: n2 became leader of term 6 with command 0/8 of term 3 in place of the empty entry
#     of term 4, committed at index 19 in term 4
#   state machine safety: at index 19 n3 committed the empty entry of term 4 and n2 committed command 0/8 of
#     term 3
# The rule: The five safety rules of the Raft paper (figure 3) hold in the servers' logs, commits and elections.
#
# Setup: 3 servers running raft with the bug commit-without-majority; seed 7.
# What happens:
#         69.0 ms  n1 is killed
#         69.0 ms  n1 crashes
#        151.0 ms  n1 restarts with an empty disk
#        252.0 ms  n1 is killed
#        252.0 ms  n1, n2 crash
#        289.0 ms  n2 is killed
#        360.0 ms  n1 restarts with term=1, voted_for=n2, log of length 3 on its disk
#        378.0 ms  n2 restarts with term=1, voted_for=n2, log of length 4 on its disk
#        468.2 ms  n3 is killed
#        468.2 ms  n3 crashes
#        722.1 ms  n1 -> n2: Vote(term=3, granted=True)
#                    => appends Entry(term=3, command=None) to log; becomes leader in term 3; sends
#                       AppendEntries(term=3, previous=(term=2, index=5), entries=[(term=3, command=None)],
#                       commit=4) to n3 (not delivered)
#        735.2 ms  n3 restarts with term=2, voted_for=n3, log of length 5 on its disk
#        946.0 ms  n3 is killed
#        946.0 ms  n3, n1 crash
#        976.0 ms  n1 is killed
#       1146.0 ms  n3 restarts with term=3, voted_for=None, log of length 14 on its disk
#       1253.0 ms  c1 -> n2: read(k4) => appends Entry(term=3, command=read(k4)) to log
#       1253.0 ms  n2: timer replicate fires
#                    => commits up to index 19; answers c1: None (never leaves, as it waits for the disk);
#                       sends AppendEntries(term=3, previous=(term=3, index=18), entries=[(term=3,
#                       command=read(k4))], commit=18) to n1, n3 (never leaves, as it waits for the disk)
#       1254.0 ms  n2 is killed
#       1254.0 ms  n2 crashes
#       1332.0 ms  n2 restarts with term=3, voted_for=n2, log of length 19 on its disk
#       1413.0 ms  n2 is killed
#       1413.0 ms  n2 crashes
#       1431.0 ms  n1 restarts with term=3, voted_for=n2, log of length 15 on its disk
#       1488.0 ms  n3: timer election fires
#                    => saves term=4, voted_for=n3; becomes candidate in term 4; sends RequestVote to n2 (not
#                       delivered)
#       1489.1 ms  n3 -> n1: RequestVote(term=4, last_log=(term=3, index=18))
#                    => saves term=4, voted_for=n3; becomes follower in term 4
#       1490.3 ms  n1 -> n3: Vote(term=4, granted=True)
#                    => appends Entry(term=4, command=None) to log; becomes leader in term 4; sends
#                       AppendEntries(term=4, previous=(term=3, index=18), entries=[(term=4, command=None)],
#                       commit=18) to n2 (not delivered)
#   >   1490.3 ms  n3: timer replicate fires => commits up to index 19
#       1491.6 ms  n3 is killed
#       1491.6 ms  n3 crashes
#       1515.0 ms  the workload ends, and all remaining faults end
#       1515.0 ms  n3 restarts with term=4, voted_for=n3, log of length 19 on its disk
#       1515.0 ms  n2 restarts with term=3, voted_for=n2, log of length 19 on its disk
#       1667.3 ms  n1: timer election fires => saves term=5, voted_for=n1; becomes candidate in term 5
#       1669.4 ms  n2: timer election fires => saves term=6, voted_for=n2; becomes candidate in term 6
#       1670.6 ms  n2 -> n1: RequestVote(term=6, last_log=(term=3, index=19))
#                    => saves term=6, voted_for=n2; becomes follower in term 6
#   >   1671.7 ms  n1 -> n2: Vote(term=6, granted=True)
#                    => appends Entry(term=6, command=None) to log; becomes leader in term 6
#   >   1671.7 ms  n2: timer replicate fires => commits up to index 20
# Not shown: 543 other steps. `splitbrain replay FILE --around TIME` shows them.
# The checker's message refers to the lines that are marked with >.
# a -> b: M => ... means that b handles the message M from a, and then what b does.
#
# Faults needed: all 9. The run passes if any one of them is removed.
# The correct code passes with the same file and seed.
# A similar run passes: the one without the kill of n1 at 69.0 ms.
#   only in the failing run: 220.4 ms  n2 becomes candidate in term 1
#   only in the passing run: 170.5 ms  n1 becomes candidate in term 1
#
# To replay it (exit code 1 if it still fails, 0 if it passes, 3 if it can't be followed):
#   splitbrain replay released-raft-commit-without-majority-7.yaml
#   splitbrain replay released-raft-commit-without-majority-7.yaml --around '#24'      (the steps where the two runs diverge)
#   splitbrain replay released-raft-commit-without-majority-7.yaml --fabric ray --steer      (the same order, on real sockets)
#
# Found in run 8 of a hunt with released-raft, with seed 7. Not shrunk as an order: the file has no fault that
# delays or loses messages.
# Shrunk from 16 faults to 9 in 60 runs; more runs may shrink it further.
#
# finding: 1
# violation: raft-safety
# reason: leader completeness: n2 became leader of term 6 with command 0/8 of term 3 in place of the empty entry
#   of term 4, committed at index 19 in term 4; state machine safety: at index 19 n3 committed the empty entry
#   of term 4 and n2 committed command 0/8 of term 3
# story lines: 10-64
# plan: 6dab8446741c4040
# digest: d468478d1954c57e3d36ac852a2c1db9
# written by: splitbrain 0.14.0.dev0
defaults: 6
name: released-raft-commit-without-majority-7
cluster: {nodes: 3}
system: {raft: {mutant: commit-without-majority}}
workload: {register: {rate: 10/s, key_zipf: 0.99, timeout: 500ms}}
duration: 1515ms
check:
  - raft-safety
seed: 7
chaos:
  - {at: 69ms, kill: {nodes: [n1], refuses: true}, for: 82ms, max_affected: all}
  - {at: 252ms, kill: {nodes: [n1], refuses: true}, for: 108ms, max_affected: all}
  - {at: 289ms, kill: {nodes: [n2], refuses: true}, for: 89ms, max_affected: all}
  - {at: 468222866ns, kill: {nodes: [n3], refuses: true}, for: 267ms, max_affected: all}
  - {at: 946ms, kill: {nodes: [n3], refuses: true}, for: 200ms, max_affected: all}
  - {at: 976ms, kill: {nodes: [n1], refuses: true}, for: 455ms, max_affected: all}
  - {at: 1254ms, kill: {nodes: [n2], refuses: true}, for: 78ms, max_affected: all}
  - {at: 1413ms, kill: {nodes: [n2], refuses: true}, max_affected: all}
  - {at: 1491592266ns, kill: {nodes: [n3], refuses: true}, max_affected: all}
