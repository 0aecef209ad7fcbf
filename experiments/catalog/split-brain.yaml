# Claim C03, the naive side: an election without a quorum gives each side of a partition a leader of its own, and each
# leader answers the clients of its side.
name: split-brain
description: >-
  What happens when two regions are cut off from each other? A bully election gives each a leader, and their responses
  are not linearizable. Raft stays linearizable, at the cost of downtime for the smaller region (us-east-1).
cluster: {regions: {eu-west-1: 3, us-east-1: 2}, latency: aws-2025}
system: {bully: {heartbeat: 100ms, timeout: 500ms}}
workload:
  register: {rate: 50/s, keys: 8, mix: {read: 50%, write: 50%}, timeout: 1s}
duration: 10s
warm_up: 2s
seed: 1
chaos:
  - {at: 4s, partition: {halves: regions, clients: true}, for: 4s}
check: [linearizable, election-safety]
variants:
  bully: {}
  raft: {system: {raft: {election_timeout: 300ms..600ms}}}
claim:
  - id: C03
    kind: beyond
    says: without a quorum both sides of a partition have a leader
    shown_by: "bully: leaders_per_term_max >= 2"
    measures: most leaders in one term of a bully election
  - id: C03
    headline: true
    says: Raft never has two leaders in a term
    metric: raft.leaders_per_term_max
    at_most: 1
    measures: most leaders in one term, during a partition
expect:
  - "bully: election-safety is invalid"
  - "bully: linearizable is invalid" # one side never sees the writes that the other has confirmed
  - "bully: leaders_per_term_max >= 2"
  - "bully: leader_overlap_ms >= 1s" # both sides are served by a leader of their own while the partition lasts
  - "raft: election-safety is valid"
  - "raft: leaders_per_term_max == 1"
  - "raft: linearizable is valid"
  - "raft: leader_overlap_ms >= 0ms" # in different terms: a cut-off leader still thinks it leads; measured, not forbidden
