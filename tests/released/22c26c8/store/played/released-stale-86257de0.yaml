# What goes wrong: invariants failed.
#   assertion failed on n3: no server that lacks a committed entry can be elected (at 859.2 ms, after its
#     replicate timer fired)
#
# Setup: 3 servers running raft with the bug commit-without-majority; seed 1.
# What happens:
#      246.878 ms  n3: timer election fires
#                    => saves term=1, voted_for=n3; role=candidate (was follower); votes=[n3] (was []);
#                       becomes candidate in term 1; sends RequestVote to n1, n2
#      271.240 ms  n2: timer election fires
#                    => saves term=1, voted_for=n2; role=candidate (was follower); votes=[n2] (was []);
#                       becomes candidate in term 1; sends RequestVote to n1, n3
#      271.241 ms  n3 -> n2: RequestVote(term=1, last_log=(term=0, index=0)) (late: sent at 246.878 ms)
#                    => sends Vote to n3
#      271.244 ms  n1: timer election fires
#                    => saves term=1, voted_for=n1; role=candidate (was follower); votes=[n1] (was []);
#                       becomes candidate in term 1; sends RequestVote to n2, n3
#      271.245 ms  n3 -> n1: RequestVote(term=1, last_log=(term=0, index=0)) (late: sent at 246.878 ms)
#                    => sends Vote to n3
#      271.246 ms  n2 -> n1: RequestVote(term=1, last_log=(term=0, index=0)) => sends Vote to n2
#      271.247 ms  n2 -> n3: RequestVote(term=1, last_log=(term=0, index=0)) => sends Vote to n2
#      271.248 ms  n2 -> n3: Vote(term=1, granted=False) => refusals=[n2] (was [])
#      271.249 ms  n1 -> n2: RequestVote(term=1, last_log=(term=0, index=0)) => sends Vote to n1
#      271.250 ms  n1 -> n3: RequestVote(term=1, last_log=(term=0, index=0)) => sends Vote to n1
#      271.251 ms  n1 -> n3: Vote(term=1, granted=False) => refusals += [n1]
#      271.252 ms  n1 -> n2: Vote(term=1, granted=False) => refusals=[n1] (was [])
#      271.253 ms  n3 -> n2: Vote(term=1, granted=False) => refusals += [n3]
#      271.254 ms  n2 -> n1: Vote(term=1, granted=False) => refusals=[n2] (was [])
#      271.255 ms  n3 -> n1: Vote(term=1, granted=False) => refusals += [n3]
#      271.256 ms  c1/0: write(k8, 1) begins (operation 0)
#      271.257 ms  c1 -> n3: write(k8, 1) => answers c1: not here
#      271.258 ms  n3 -> c1: the answer to write(k8, 1): not here
#      271.259 ms  n3 crashes
#      271.260 ms  n3 restarts with term=1, voted_for=n3 on its disk
#                    => in memory it now has heard_ns=271.3 ms (was 0.0 ms), refusals=[] (was [n2, n1]),
#                       role=follower (was candidate), timeout_ns=202.8 ms (was 172.0 ms), votes=[] (was [n3])
#      271.261 ms  c1/1: write(k7, 2) begins (operation 1)
#      271.262 ms  c1/2: read(k8) begins (operation 2)
#      561.736 ms  n1: timer election fires
#                    => saves term=2, voted_for=n1; refusals=[] (was [n2, n3]); becomes candidate in term 2;
#                       sends RequestVote to n2, n3
#      561.737 ms  c1: timer pause fires
#      561.738 ms  c1/3: write(k1, 4) begins (operation 3)
#      561.739 ms  c1/4: read(k2) begins (operation 4)
#      561.740 ms  n3: timer election fires
#                    => saves term=2, voted_for=n3; role=candidate (was follower); votes=[n3] (was []);
#                       becomes candidate in term 2; sends RequestVote to n1, n2
#      561.741 ms  c1 -> n3: write(k8, 1) => answers c1: not here
#      859.153 ms  n3: timer election fires
#                    => saves term=3, voted_for=n3; becomes candidate in term 3; sends RequestVote to n1, n2
#      859.154 ms  n2: timer election fires
#                    => saves term=2, voted_for=n2; refusals=[] (was [n1, n3]); becomes candidate in term 2;
#                       sends RequestVote to n1, n3
#      859.155 ms  c1 -> n2: read(k2) (late: sent at 561.739 ms) => answers c1: not here
#      859.156 ms  c1 -> n1: write(k7, 2) (late: sent at 271.261 ms) => answers c1: not here
#      859.157 ms  n3 -> n1: RequestVote(term=2, last_log=(term=0, index=0)) (late: sent at 561.740 ms)
#                    => sends Vote to n3
#      859.158 ms  n1: timer election fires
#                    => saves term=3, voted_for=n1; becomes candidate in term 3; sends RequestVote to n2, n3
#      859.159 ms  n3 -> n1: RequestVote(term=3, last_log=(term=0, index=0)) => sends Vote to n3
#      859.160 ms  c1 -> n3: read(k8) (late: sent at 271.262 ms) => answers c1: not here
#      859.161 ms  n1 -> n2: RequestVote(term=2, last_log=(term=0, index=0)) (late: sent at 561.736 ms)
#                    => sends Vote to n1
#      859.162 ms  n1 -> n3: RequestVote(term=2, last_log=(term=0, index=0)) (late: sent at 561.736 ms)
#                    => sends Vote to n1
#      859.163 ms  c1 -> n2: write(k1, 4) (late: sent at 561.738 ms) => answers c1: not here
#      859.164 ms  n3 -> n2: RequestVote(term=2, last_log=(term=0, index=0)) (late: sent at 561.740 ms)
#                    => sends Vote to n3
#      859.165 ms  n3 -> n2: RequestVote(term=2, last_log=(term=0, index=0)) (a duplicate of the one at
#                       859.164 ms)
#                    => sends Vote to n3
#      859.166 ms  n3 -> c1: the answer to write(k8, 1): not here (late: sent at 561.741 ms)
#      859.167 ms  n3 -> n2: RequestVote(term=3, last_log=(term=0, index=0))
#                    => saves term=3, voted_for=n3; role=follower (was candidate); becomes follower in term 3;
#                       sends Vote to n3
#      859.168 ms  n2 -> n1: RequestVote(term=2, last_log=(term=0, index=0))
#                    => sends Vote(term=3, granted=False) to n2 (not delivered)
#      859.169 ms  n2 -> n3: RequestVote(term=2, last_log=(term=0, index=0))
#                    => sends Vote(term=3, granted=False) to n2 (not delivered)
#      859.170 ms  n2 -> n3: RequestVote(term=2, last_log=(term=0, index=0)) (a duplicate of the one at
#                       859.169 ms)
#                    => sends Vote(term=3, granted=False) to n2 (not delivered)
#      859.171 ms  n2 -> c1: the answer to read(k2): not here
#      859.172 ms  n1 -> c1: the answer to write(k7, 2): not here
#      859.173 ms  n1 -> n3: Vote(term=2, granted=False)
#      859.174 ms  n1 -> n2: RequestVote(term=3, last_log=(term=0, index=0))
#                    => sends Vote(term=3, granted=False) to n1 (not delivered)
#      859.175 ms  n1 -> n3: RequestVote(term=3, last_log=(term=0, index=0))
#                    => sends Vote(term=3, granted=False) to n1 (not delivered)
#      859.176 ms  n1 -> n3: Vote(term=3, granted=False) => refusals=[n1] (was [])
#      859.177 ms  n3 -> c1: the answer to read(k8): not here
#      859.178 ms  n2 -> n1: Vote(term=2, granted=False)
#      859.179 ms  n3 -> n1: Vote(term=3, granted=False) => refusals=[n3] (was [])
#      859.180 ms  n2 -> c1: the answer to write(k1, 4): not here
#      859.181 ms  n2 -> n3: Vote(term=2, granted=False)
#      859.182 ms  n2 -> n3: Vote(term=2, granted=False)
#      859.183 ms  n2 -> n3: Vote(term=3, granted=True)
#                    => appends Entry(term=3, command=None) to log; leader=n3 (was None);
#                       progress[n1]=(active=True, bytes_in_flight=0, flights=[[1, 0]], losses=0, match=0,
#                       next=2, probing=False, round=0, snapshot=None, taken=0); progress[n2]=(active=True,
#                       bytes_in_flight=0, flights=[[1, 0]], losses=0, match=0, next=2, probing=False,
#                       round=0, snapshot=None, taken=0); role=leader (was candidate); votes += [n2]; becomes
#                       leader in term 3; sends AppendEntries(term=3, previous=(term=0, index=0),
#                       entries=[(term=3, command=None)], commit=0) to n1, n2 (none delivered)
#   >  859.184 ms  n3: timer replicate fires
#                    => applied=1 (was 0); commit=1 (was 0); commits up to index 1; ASSERTION FAILS: no server
#                       that lacks a committed entry can be elected
# Now n1 has role=candidate, leader=None, term=3, voted_for=n1, commit=0, applied=0.
# Now n2 has role=follower, leader=None, term=3, voted_for=n3, commit=0, applied=0.
# Now n3 has role=leader, leader=n3, term=3, voted_for=n3, commit=1, applied=1.
# This is false: not peer.can_win(peers), where peer is n1
#   peer.can_win(peers) = True
#   in can_win, won = True
#   in can_win, peers.values() = [(answered_round=0, applied=0, asked={}, commit=0, compacts=False,
#       configuration=Configuration(voters=[n1, n2, n3]), configurations=[[0, Configuration(voters=[n...
# The checker's message refers to the lines that are marked with >.
# a -> b: M => ... means that b handles the message M from a, and then what b does.
# c1/4 means process 4 of client c1. A process sends one operation at a time.
#
# Played by hand in `splitbrain ui`.
#   splitbrain replay released-stale-86257de0.yaml
#   splitbrain ui released-stale-86257de0.yaml
#
# finding: 1
# violation: invariants
# reason: assertion failed on n3: no server that lacks a committed entry can be elected (at 859.2 ms, after its
#   replicate timer fired)
# story lines: 7-118
# plan: be257a1b86087801
# digest: 86257de0773bd35692baf7537355c68b
# written by: splitbrain 0.17.0.dev0
defaults: 9
name: released-stale
cluster: {nodes: 3}
system: {raft: {mutant: commit-without-majority}}
workload: {register: {rate: 20/s, clients: 76}}
duration: 2s
check:
  - invariants
seed: 1
order:
  - {timer: election, node: n3}
  - {timer: election, node: n2}
  - {deliver: RequestVote, from: n3, to: n2}
  - {cut: c1, to: n3}
  - {heal: c1, to: n3}
  - {timer: election, node: n1}
  - {deliver: RequestVote, from: n3, to: n1}
  - {deliver: RequestVote, from: n2, to: n1}
  - {deliver: RequestVote, from: n2, to: n3}
  - {deliver: Vote, from: n2, to: n3}
  - {deliver: RequestVote, from: n1, to: n2}
  - {deliver: RequestVote, from: n1, to: n3}
  - {deliver: Vote, from: n1, to: n3}
  - {deliver: Vote, from: n1, to: n2}
  - {deliver: Vote, from: n3, to: n2}
  - {deliver: Vote, from: n2, to: n1}
  - {deliver: Vote, from: n3, to: n1}
  - {request: next, to: n3}
  - {deliver: call write, from: c1, to: n3}
  - {deliver: redirect of write, from: n3, to: c1}
  - {crash: n3}
  - {start: n3}
  - {request: next, to: n1}
  - {request: next, to: n3}
  - {timer: election, node: n1}
  - {timer: pause, node: c1}
  - {request: next, to: n2}
  - {request: next, to: n2}
  - {timer: election, node: n3}
  - {deliver: call write, from: c1, to: n3, nth: 2}
  - {timer: election, node: n3}
  - {timer: election, node: n2}
  - {deliver: call read, from: c1, to: n2}
  - {deliver: call write, from: c1, to: n1}
  - {deliver: RequestVote, from: n3, to: n1, nth: 2}
  - {timer: election, node: n1}
  - {deliver: RequestVote, from: n3, to: n1, nth: 3}
  - {deliver: call read, from: c1, to: n3}
  - {deliver: RequestVote, from: n1, to: n2, nth: 2}
  - {deliver: RequestVote, from: n1, to: n3, nth: 2}
  - {deliver: call write, from: c1, to: n2}
  - {deliver: RequestVote, from: n3, to: n2, nth: 2}
  - {deliver: RequestVote, from: n3, to: n2, nth: 2}
  - {deliver: redirect of write, from: n3, to: c1, nth: 2}
  - {deliver: RequestVote, from: n3, to: n2, nth: 3}
  - {deliver: RequestVote, from: n2, to: n1, nth: 2}
  - {deliver: RequestVote, from: n2, to: n3, nth: 2}
  - {deliver: RequestVote, from: n2, to: n3, nth: 2}
  - {deliver: redirect of read, from: n2, to: c1}
  - {deliver: redirect of write, from: n1, to: c1}
  - {deliver: Vote, from: n1, to: n3, nth: 2}
  - {deliver: RequestVote, from: n1, to: n2, nth: 3}
  - {deliver: RequestVote, from: n1, to: n3, nth: 3}
  - {deliver: Vote, from: n1, to: n3, nth: 3}
  - {deliver: redirect of read, from: n3, to: c1}
  - {deliver: Vote, from: n2, to: n1, nth: 2}
  - {deliver: Vote, from: n3, to: n1, nth: 2}
  - {deliver: redirect of write, from: n2, to: c1}
  - {deliver: Vote, from: n2, to: n3, nth: 2}
  - {deliver: Vote, from: n2, to: n3, nth: 3}
  - {deliver: Vote, from: n2, to: n3, nth: 4}
  - {timer: replicate, node: n3}
  - {deliver: Vote, from: n1, to: n2, nth: 2}
  - {deliver: Vote, from: n3, to: n2, nth: 2}
  - {deliver: Vote, from: n3, to: n2, nth: 3}
  - {deliver: Vote, from: n2, to: n1, nth: 3}
  - {deliver: Vote, from: n3, to: n1, nth: 3}
  - {deliver: AppendEntries, from: n3, to: n1}
  - {deliver: AppendEntries, from: n3, to: n2}
  - {deliver: Appended, from: n1, to: n3}
  - {deliver: Appended, from: n2, to: n3}
