# Claim C03, the storms: lost messages, crashes and one-way cuts, with the plain election and with pre-vote, leader stickiness
# and CheckQuorum. There are never two leaders in one term, and the additions avoid needless elections.
name: election-storms
description: >-
  Do crashes, cut links or lost messages give the paper's Raft two leaders in one term? No, but they cause elections and
  downtime. Pre-vote and CheckQuorum reduce both: compare guarded with plain, and flapping-guarded with flapping.
cluster: {nodes: 5, latency: lan}
system:
  raft: {like: paper, election_timeout: 300ms..600ms}
workload:
  register:
    rate: 100/s
    keys: 16
    mix: {read: 50%, write: 50%}
    timeout: 1s
    retry: {attempts: 3, after: 250ms, backoff: 1}
duration: 30s
warm_up: 2s # the first election
seed: 1
chaos:
  - {at: 3s, partition: {isolate: follower, direction: in}, for: 4s} # it receives nothing, and keeps starting elections
  - {at: 9s, partition: {isolate: leader, direction: in}, for: 4s} # no replies reach it
  - {every: 7s, crash: {nodes: leader}, for: 1s, allow_empty: true} # in a storm there may be no leader just then
variants:
  plain: {}
  lossy-10: {chaos: [{at: 0s, loss: {nodes: all, share: 10%}}, {every: 7s, crash: {nodes: leader}, for: 1s, allow_empty: true}]}
  lossy-30: {chaos: [{at: 0s, loss: {nodes: all, share: 30%}}, {every: 7s, crash: {nodes: leader}, for: 1s, allow_empty: true}]}
  guarded: {system.raft.pre_vote: true, system.raft.check_quorum: true}
  flapping: # a follower's links come and go
    chaos: &flapping
      - {every: 2s, partition: {isolate: n5}, for: 1s}
  flapping-guarded:
    system.raft.pre_vote: true
    system.raft.check_quorum: true
    chaos: *flapping
check: [raft-safety, linearizable]
claim:
  - id: C03
    headline: true
    says: a term has at most one leader even when 30% of the messages are lost
    shown_by: leaders_per_term_max == 1
    measures: most leaders in one term, over all variants
expect:
  - leaders_per_term_max == 1
  - "lossy-30: availability >= 20%"
  - "plain: elections >= 3"
  - "guarded: availability >= 50%"
  - "flapping-guarded.candidacies <= 0.5 * flapping.candidacies"
