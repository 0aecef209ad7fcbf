# Cloudflare, "A Byzantine failure in the real world" (2020): a switch drops the traffic between node 1 of an etcd cluster and its
# leader, node 3. Both still reach node 2. The timers are assumed: etcd's defaults.
name: cloudflare-2020
description: >-
  Can one cut link between a follower and the leader disrupt the paper's Raft, as at Cloudflare in 2020? Briefly
  (plain), and for minutes if the old leader keeps winning (preferred). Pre-vote or CheckQuorum prevents it.
cluster: {nodes: 3, latency: lan}
system:
  raft: {like: paper, election_timeout: 1s..2s, heartbeat: 100ms}
workload:
  register:
    rate: 5/s
    mix: {write: 100%}
    timeout: 500ms
duration: 370s
warm_up: 5s
seed: 1
chaos:
  - {at: 10s, partition: {between: [leader, follower]}, for: 360s}
variants:
  plain: {}
  preferred: {system.raft.preferred: n3} # node 3 tends to win again, so node 1 never hears a leader
  pre-vote: {system.raft.pre_vote: true}
  check-quorum: {system.raft.check_quorum: shortest}
  both: {system.raft.pre_vote: true, system.raft.check_quorum: shortest}
check: [raft-safety]
expect:
  - "plain: elections >= 2"
  - "plain: availability >= 95%" # the elections end when node 2 wins one
  - "preferred: elections >= 60"
  - "preferred: leaderless_ms >= 120s"
  - "pre-vote: leaderless_ms == 0ms"
  - "check-quorum: leaderless_ms == 0ms"
  - "both: leaderless_ms == 0ms"
