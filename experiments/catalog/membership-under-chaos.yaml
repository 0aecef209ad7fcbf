# The membership changes while messages are lost, leaders crash and links are cut: by one voter, by joint consensus, and
# back again, with a leadership transfer in between. No acknowledged write is lost, and no two configurations decide
# independently.
name: membership-under-chaos
description: >-
  Can Raft change its members during faults? Yes. It grows from three servers to five, swaps the first three for a
  sixth, and stays linearizable. Two leaders overlap briefly, but never in one term.
cluster: {nodes: 6, latency: lan}
system:
  raft: {election_timeout: 300ms..600ms, voters: 3, snapshot_every: 300, trailing: 30}
workload:
  register:
    rate: 200/s
    keys: 32
    mix: {read: 40%, write: 50%, cas: 10%}
    timeout: 1s
    retry: {attempts: 3, after: 300ms, backoff: 1}
duration: 34s
warm_up: 2s
seed: 1
chaos:
  - {at: 0s, loss: {nodes: all, share: 1%}}
  - {at: 4s, members: {voters: [n1, n2, n3, n4]}} # n4 catches up first
  - {at: 8s, members: {voters: [n1, n2, n3, n4, n5]}}
  - {at: 9s, crash: {nodes: leader}, for: 2s}
  - {at: 13s, transfer: {to: n5}}
  - {at: 16s, members: {voters: [n4, n5, n6]}} # three at once: joint consensus
  - {at: 18s, partition: {isolate: leader}, for: 2s}
  - {at: 22s, members: {voters: [n4, n5, n6]}} # again, in case the leader that was asked is gone
  - {at: 25s, crash: {nodes: [n1, n2, n3]}} # they are no longer members
check: [linearizable, raft-safety]
expect:
  - availability >= 80%
  - configurations_committed >= 5
  - leaders_per_term_max == 1
