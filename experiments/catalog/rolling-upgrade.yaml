# A cluster whose servers use version 1 of the messages is upgraded under load, one server after another. Then one
# server is downgraded to version 1 and upgraded again. Servers of both versions form quorums together throughout.
name: rolling-upgrade
description: >-
  Can Raft's servers be upgraded one by one under load? Yes: clients retry, and all requests are answered. The error
  compare-failed is the normal response to a compare-and-set (cas) that finds another value.
cluster: {nodes: 5, latency: lan}
system:
  raft: {election_timeout: 300ms..600ms, reads: read-index, upgrade: true}
workload:
  register:
    rate: 100/s
    keys: 16
    mix: {read: 50%, write: 40%, cas: 10%}
    timeout: 1s
    retry: {attempts: 3, after: 300ms, backoff: 1}
duration: 30s
warm_up: 2s
seed: 1
chaos:
  - {at: 0s, loss: {nodes: all, share: 1%}}
  - {at: 4s, upgrade: {nodes: all, to: 2, down: 500ms, pause: 1s}} # it takes a process some time to start
  - {at: 20s, upgrade: {nodes: follower, to: 1}, for: 5s}
check: [linearizable, raft-safety]
expect:
  - availability >= 80%
  - leaders_per_term_max == 1
