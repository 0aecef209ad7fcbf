# What goes wrong: linearizable failed.
#   k1: operation 3 (read by c1/6, 697.972-697.979 ms) returned nothing, but operation 2 (read of 4 by c1/6,
#     697.968-697.971 ms) had completed before it began, and nothing removed that value afterwards
# The rule: Every operation must look as if it happened at one moment between its call and its answer.
#
# Setup: 3 servers running raft with the bug local-read; seed 2.
# What happens:
#        0.001 ms  c1/0: write(k1, 4) begins (operation 0)
#      187.742 ms  n2: timer election fires
#                    => saves term=1, voted_for=n2; role=candidate (was follower); votes=[n2] (was []);
#                       becomes candidate in term 1; sends RequestVote to n1, n3 (n1: not delivered)
#      187.743 ms  n2 -> n3: RequestVote(term=1, last_log=(term=0, index=0))
#                    => saves term=1, voted_for=n2; becomes follower in term 1; sends Vote to n2
#      187.744 ms  n3 -> n2: Vote(term=1, granted=True)
#                    => appends Entry(term=1, command=None) to log; leader=n2 (was None);
#                       progress[n1]=(active=True, bytes_in_flight=0, flights=[[1, 0]], losses=0, match=0,
#                       next=2, probing=False, round=0, snapshot=None, taken=0); progress[n3]=(active=True,
#                       bytes_in_flight=0, flights=[[1, 0]], losses=0, match=0, next=2, probing=False,
#                       round=0, snapshot=None, taken=0); role=leader (was candidate); round=1 (was 0);
#                       sent_rounds[1]=187.7 ms; becomes leader in term 1; sends AppendEntries to n1, n3
#      187.745 ms  n2 -> n3: AppendEntries(term=1, previous=(term=0, index=0), entries=[(term=1,
#                       command=None)], commit=0, round=1)
#                    => appends Entry(term=1, command=None) to log; leader=n2 (was None); sends
#                       Appended(term=1, match=1, round=1) to n2 (not delivered)
#      187.746 ms  n2 -> n1: AppendEntries(term=1, previous=(term=0, index=0), entries=[(term=1,
#                       command=None)], commit=0, round=1)
#                    => saves term=1, voted_for=None; appends Entry(term=1, command=None) to log; leader=n2
#                       (was None); becomes follower in term 1; sends Appended(term=1, match=1, round=1) to n2
#                       (not delivered)
#      187.747 ms  c1 -> n2: write(k1, 4) (late: sent at 0.001 ms)
#                    => appends Entry(term=1, command=write(k1, 4)) to log; waiting[2]=(client=c1, process=0,
#                       serial=1)
#      187.748 ms  c1/1: write(k1, 7) begins (operation 1)
#      187.749 ms  n2: timer replicate fires
#                    => progress[n1].flights += [[2, 0]]; progress[n1].next=3 (was 2); progress[n3].flights +=
#                       [[2, 0]]; progress[n3].next=3 (was 2); sends AppendEntries to n1, n3
#      187.750 ms  c1 -> n2: write(k1, 7)
#                    => appends Entry(term=1, command=write(k1, 7)) to log; waiting[3]=(client=c1, process=1,
#                       serial=1)
#      187.751 ms  n2 -> n3: AppendEntries(term=1, previous=(term=1, index=1), entries=[(term=1,
#                       command=write(k1, 4))], commit=0, round=1)
#                    => appends Entry(term=1, command=write(k1, 4)) to log; sends Appended(term=1, match=2,
#                       round=1) to n2 (not delivered)
#      187.752 ms  n2 -> n1: AppendEntries(term=1, previous=(term=1, index=1), entries=[(term=1,
#                       command=write(k1, 4))], commit=0, round=1)
#                    => appends Entry(term=1, command=write(k1, 4)) to log; sends Appended(term=1, match=2,
#                       round=1) to n2 (not delivered)
#      346.370 ms  n1: timer election fires
#                    => saves term=2, voted_for=n1; leader=None (was n2); role=candidate (was follower);
#                       votes=[n1] (was []); becomes candidate in term 2; sends RequestVote to n2, n3 (n2: not
#                       delivered)
#      346.371 ms  n1 -> n3: RequestVote(term=2, last_log=(term=1, index=2))
#                    => saves term=2, voted_for=n1; leader=None (was n2); becomes follower in term 2; sends
#                       Vote to n1
#      346.372 ms  n3 -> n1: Vote(term=2, granted=True)
#                    => appends Entry(term=2, command=None) to log; leader=n1 (was None);
#                       progress[n2]=(active=True, bytes_in_flight=0, flights=[[3, 0]], losses=0, match=0,
#                       next=4, probing=False, round=0, snapshot=None, taken=0); progress[n3]=(active=True,
#                       bytes_in_flight=0, flights=[[3, 0]], losses=0, match=0, next=4, probing=False,
#                       round=0, snapshot=None, taken=0); role=leader (was candidate); round=1 (was 0);
#                       sent_rounds[1]=346.4 ms; becomes leader in term 2; sends AppendEntries to n2, n3 (n2:
#                       not delivered)
#      346.373 ms  n1 -> n3: AppendEntries(term=2, previous=(term=1, index=2), entries=[(term=2,
#                       command=None)], commit=0, round=1)
#                    => appends Entry(term=2, command=None) to log; leader=n1 (was None); sends Appended to n1
#      346.374 ms  n1: timer replicate fires
#      346.375 ms  n3 -> n1: Appended(term=2, match=3, round=1)
#                    => answered_round=1 (was 0); applied=3 (was 0); commit=3 (was 0); machine.values[k1]=4;
#                       progress[n3].flights=[] (was [[3, 0]]); progress[n3].match=3 (was 0); commits up to
#                       index 3
#      697.967 ms  c1/0: write(k1, 4) has an unknown outcome: no answer before the client gave up (operation
#                       0); c1/1: write(k1, 7) has an unknown outcome: no answer before the client gave up
#                       (operation 1)
#   >  697.968 ms  c1/6: read(k1) begins (operation 2)
#      697.969 ms  n1: timer heartbeat fires
#                    => round=2 (was 1); sent_rounds[2]=698.0 ms; sends AppendEntries(term=2,
#                       previous=(term=2, index=3), entries=[], commit=3, round=2) to n2, n3 (none delivered)
#      697.970 ms  c1 -> n1: read(k1)
#                    => answers c1: 4; it has role=leader, leader=n1, term=2, voted_for=n1, commit=3,
#                       applied=3
#   >  697.971 ms  c1/6: read(k1) returns 4 (operation 2)
#   >  697.972 ms  c1/6: read(k1) begins (operation 3)
#      697.973 ms  n3: timer election fires
#                    => saves term=3, voted_for=n3; leader=None (was n1); role=candidate (was follower);
#                       votes=[n3] (was []); becomes candidate in term 3; sends RequestVote to n1, n2 (n1: not
#                       delivered)
#      697.974 ms  n2: timer replicate fires
#                    => progress[n1].flights += [[3, 0]]; progress[n1].next=4 (was 3); progress[n3].flights +=
#                       [[3, 0]]; progress[n3].next=4 (was 3); sends AppendEntries(term=1, previous=(term=1,
#                       index=2), entries=[(term=1, command=write(k1, 7))], commit=0, round=1) to n1, n3 (none
#                       delivered)
#      697.975 ms  n2: timer heartbeat fires
#                    => round=2 (was 1); sent_rounds[2]=698.0 ms; sends AppendEntries(term=1,
#                       previous=(term=1, index=3), entries=[], commit=0, round=2) to n1, n3 (none delivered)
#      697.976 ms  n3 -> n2: RequestVote(term=3, last_log=(term=2, index=3))
#                    => saves term=3, voted_for=n3; leader=None (was n2); deletes progress[n1]; deletes
#                       progress[n3]; role=follower (was leader); round=0 (was 2); deletes sent_rounds[1];
#                       becomes follower in term 3; answers c1: leadership-lost (not delivered); answers c1:
#                       leadership-lost (not delivered); sends Vote to n3
#      697.977 ms  n2 -> n3: Vote(term=3, granted=True)
#                    => appends Entry(term=3, command=None) to log; leader=n3 (was None);
#                       progress[n1]=(active=True, bytes_in_flight=0, flights=[[4, 0]], losses=0, match=0,
#                       next=5, probing=False, round=0, snapshot=None, taken=0); progress[n2]=(active=True,
#                       bytes_in_flight=0, flights=[[4, 0]], losses=0, match=0, next=5, probing=False,
#                       round=0, snapshot=None, taken=0); role=leader (was candidate); round=1 (was 0);
#                       sent_rounds[1]=698.0 ms; becomes leader in term 3; sends AppendEntries(term=3,
#                       previous=(term=2, index=3), entries=[(term=3, command=None)], commit=0, round=1) to
#                       n1, n2 (none delivered)
#      697.978 ms  c1 -> n3: read(k1)
#                    => answers c1: None; it has role=leader, leader=n3, term=3, voted_for=n3, commit=0,
#                       applied=0
#   >  697.979 ms  c1/6: read(k1) returns None (operation 3)
# The checker's message refers to the lines that are marked with >.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Each step of `order` below is a delivery, a timer, a request or a fault. Other messages are late or lost.
# To replay it (exit code 1 if it still fails, 0 if it passes, 3 if it can't be followed):
#   splitbrain replay released-reads-2.yaml
#
# Found in run 3 of a hunt with released-reads, with seed 2. It was a timed run, which the hunt has kept in
# found/timed. Shrunk from 1,842 steps to 26; no single step can be removed.
#
# finding: 1
# violation: linearizable
# reason: k1: operation 3 (read by c1/6, 697.972-697.979 ms) returned nothing, but operation 2 (read of 4 by
#   c1/6, 697.968-697.971 ms) had completed before it began, and nothing removed that value afterwards
# story lines: 8-114
# plan: 42d5eef534e31e52
# digest: 5894f5d4384769e1577fbf82e52214bf
# written by: splitbrain 0.17.0.dev0
defaults: 9
name: released-reads-2
cluster: {nodes: 3}
system: {raft: {reads: read-index, mutant: local-read}}
workload: {register: {clients: 6, rate: 60/s, keys: 1, mix: {read: 60%, write: 40%}, timeout: 200ms}}
duration: 2s
check:
  - linearizable
seed: 2
order:
  - {request: write, key: k1, value: 4, to: n2}
  - {timer: election, node: n2}
  - {deliver: RequestVote, from: n2, to: n3}
  - {deliver: Vote, from: n3, to: n2}
  - {deliver: AppendEntries, from: n2, to: n3}
  - {deliver: AppendEntries, from: n2, to: n1}
  - {deliver: call write, from: c1, to: n2}
  - {request: write, key: k1, value: 7, to: n2}
  - {deliver: call write, from: c1, to: n2, nth: 2}
  - {deliver: AppendEntries, from: n2, to: n3, nth: 2}
  - {deliver: AppendEntries, from: n2, to: n1, nth: 2}
  - {timer: election, node: n1}
  - {deliver: RequestVote, from: n1, to: n3}
  - {deliver: Vote, from: n3, to: n1}
  - {deliver: AppendEntries, from: n1, to: n3}
  - {deliver: Appended, from: n3, to: n1}
  - {wait: 351589556ns}
  - {request: read, key: k1, to: n1}
  - {deliver: call read, from: c1, to: n1}
  - {deliver: reply to read, from: n1, to: c1}
  - {request: read, key: k1, to: n3}
  - {timer: election, node: n3}
  - {deliver: RequestVote, from: n3, to: n2}
  - {deliver: Vote, from: n2, to: n3}
  - {deliver: call read, from: c1, to: n3}
  - {deliver: reply to read, from: n3, to: c1}
