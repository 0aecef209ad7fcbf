# What `splitbrain hunt` and `bench hunt` search for wrong Rafts: everything that may happen to one, drawn anew for each
# run. Three to five servers, of which some may begin outside; members change, the lead is handed over, logs are compacted.
name: hunt-raft
description: >-
  Can faults and changes of membership make Raft unsafe, or stop it for good (checks: raft-safety, liveness)? No check
  fails in this one schedule. Its faults last to the end, so checks that need a recovery stay unknown. To try many, use
  `splitbrain hunt`.
cluster: {nodes: 5, latency: lan}
system:
  raft: {election_timeout: 150ms..300ms, pre_vote: true, check_quorum: true, clock_drift: 20%}
workload:
  register:
    clients: 8
    rate: 20/s
    keys: 3
    mix: {read: 40%, write: 45%, cas: 15%}
    wrong_compares: false # a compare that fails leaves no value that a wrong Raft could lose
    timeout: 400ms
    retry: {attempts: 2, after: 60ms, backoff: 1}
duration: 6s
seed: 1
chaos:
  mixes: [everything]
  steps:
    - {random: {between: 1s}, members: {voters: random 3}}
    - {random: {between: 1s}, members: {voters: not random}}
    - {random: {between: 6s}, members: {voters: all}}
    - {random: {between: 12s}, members: {voters: random}}
    - {random: {between: 2s}, members: {voters: random 2}}
    - {random: {between: 8s}, members: {voters: random 3, joint: true}}
    - {random: {between: 8s}, members: {voters: random 2, joint: true}}
    - {random: {between: 12s}, members: {voters: random, joint: true}}
    - {random: {between: 8s}, members: {voters: random 3, learners: random 2}}
    - {random: {between: 8s}, members: {voters: all, witnesses: random}}
    - {random: {between: 6s}, transfer: {to: random}}
    - {random: {between: 8s, heal: 3s}, clock_drift: {nodes: random minority, ppm: 180000}} # it allows for 20%
    - {random: {between: 8s}, crash: {nodes: all}, max_affected: all}
    - {random: {between: 4s, heal: 1s}, crash: {nodes: leader}, allow_empty: true}
    - {random: {between: 6s}, restart: {nodes: random, down: 10ms}} # back before anybody misses it
    - {random: {between: 4s, heal: 2s}, partition: {isolate: leader}, allow_empty: true}
    - {random: {between: 6s, heal: 3s}, partition: {halves: random}}
    - {random: {between: 6s}, bit_rot: {nodes: random}}
    - {random: {between: 9s, heal: 3s}, partition: {bridge: random}, allow_empty: true}
    - {random: {between: 6s, heal: 3s}, partition: {between: [random, random]}, allow_empty: true}
    - {random: {between: 6s, heal: 3s}, delay: {nodes: random, time: 60ms}} # so that responses outlive their election
    - {random: {between: 6s, heal: 3s}, reorder: {nodes: random, share: 30%, time: 60ms}}
    - {random: {between: 6s, heal: 3s}, duplicate: {nodes: random minority, share: 20%}}
    - {random: {between: 8s, heal: 3s}, loss: {nodes: random minority, share: 30%}}
check:
  - linearizable
  - raft-safety
  - invariants
  - {liveness: {within: 2700ms}} # a leader that hears nobody leads for two time-outs, and elections may fail
  - {stable-leader: {within: 1500ms}}
  - {commands: {within: 2500ms}}
variants:
  sticky:
    hunt: {vary: {workload.register.timeout: [100ms, 400ms], system.raft.heartbeat: [null, null, 140ms], cluster.inside_region: [0.3ms, 2ms, 5ms, 10ms]}}
  paper: # without pre-votes and CheckQuorum, removed servers and those that hear nobody unseat leaders for ever
    system.raft.pre_vote: false
    system.raft.check_quorum: false
    check: [linearizable, raft-safety, invariants]
    hunt:
      vary:
        system.raft.reads: [log, read-index, lease]
        system.raft.in_flight: [1, 8, 1024]
        cluster.inside_region: [0.3ms, 10ms, 60ms]
      outside: []
  stale: # reads of any server: as old as their bound at most, the drift of clocks included
    system.raft.pre_vote: false
    system.raft.check_quorum: false
    system.raft.staleness: 100ms
    check: [{staleness: {within: 150ms}}]
    hunt: {vary: {system.raft.reads: [stale], workload.register.read_at: [near]}, outside: []}
  alone: # one server has nobody to ask, and must know after a restart what it said before
    chaos:
      - {random: {between: 500ms, heal: 100ms}, crash: {nodes: random}, max_affected: all}
      - {random: {between: 500ms}, restart: {nodes: random, down: 10ms}, max_affected: all}
      - {random: {between: 2s, heal: 1s}, slow_fsync: {nodes: random, time: 20ms}}
      - {random: {between: 2s}, bit_rot: {nodes: random}}
    check: [monotonic-reads]
    hunt:
      vary:
        cluster.nodes: [1]
        system.raft.voters: [null]
        system.raft.learners: [0]
        system.raft.reads: [stale]
        system.raft.first_leader: [null, null, null, n1]
        system.raft.leader_priority: [null]
      outside: []
  patient: # clients wait for as long as it takes, and nothing gets lost but by a server's own doing
    chaos:
      - {random: {between: 2s}, transfer: {to: random}}
      - {random: {between: 1s}, members: {voters: random}}
      - {random: {between: 1s}, members: {voters: leader}, allow_empty: true}
      - {random: {between: 2s}, members: {voters: random 2}}
      - {random: {between: 2s}, members: {voters: all}}
    check: [{liveness: {within: 2700ms}}]
    hunt:
      vary:
        cluster.nodes: [2, 2, 3, 4]
        cluster.inside_region: [3ms, 10ms]
        system.raft.election_timeout: [150ms..300ms] # so much longer than a round trip that somebody soon wins
        system.raft.reads: [read-index, read-index, follower]
        workload.register.clients: [1, 1, 3]
        workload.register.rate: [20/s, 100/s, 100/s]
        workload.register.timeout: [20s]
        workload.register.retry.attempts: [1] # or they would avoid a server that was slow once, for as long
      outside: []
  far: # servers on several continents, whose queues overflow while requests are duplicated and servers restart
    workload.register.timeout: 2s
    duration: 24s
    chaos:
      - {random: {between: 2s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 3s, heal: 4s}, duplicate: {nodes: all, share: 50%}}
      - {random: {between: 3s, heal: 2s}, bounded_inbox: {nodes: random, messages: 2, time: 10ms}}
      - {random: {between: 6s, heal: 3s}, reorder: {nodes: random, share: 30%, time: 200ms}}
      - {random: {between: 6s, heal: 3s}, crash: {nodes: leader}, allow_empty: true}
      - {random: {between: 6s, heal: 3s}, partition: {isolate: random}}
      - {random: {between: 6s}, members: {voters: random 3}}
      - {random: {between: 8s}, transfer: {to: random}}
    check: [linearizable, raft-safety, invariants, {liveness: {within: 12s}}]
    hunt:
      calm: 14s
      vary:
        cluster.inside_region: [60ms, 130ms, 200ms]
        system.raft.election_timeout: [1s..2s]
        system.raft.batch: [4, 128]
        workload.register.clients: [16, 48]
        workload.register.rate: [3/s, 8/s]
        workload.register.retry.after: [150ms, 700ms]
      outside: []
  late: # the smallest cluster with a third party, and messages that arrive a term late
    check: [linearizable, invariants, {commands: {within: 2500ms}}]
    hunt:
      themes: [overtake, overtake + rush, stall_commands, command_alone, command_anybody, repeat_command, repeat_command, unseat + part_clocks + rush]
      vary:
        cluster.nodes: [3]
        system.raft.reads: [lease]
        system.raft.pre_vote: [false, false, true]
        system.raft.heartbeat: [20ms, null]
      outside: []
  restarts: # a follower asks its leader for each read, and is back from a restart before the response
    chaos:
      - {random: {between: 1s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 2s, heal: 1s}, delay: {nodes: random, time: 60ms}}
      - {random: {between: 2s, heal: 1s}, reorder: {nodes: random, share: 30%, time: 60ms}}
    check: [linearizable]
    hunt:
      themes: [outrun]
      vary:
        cluster.nodes: [3]
        system.raft.voters: [null]
        system.raft.learners: [0]
        system.raft.reads: [follower]
        workload.register.read_at: [near]
        workload.register.clients: [16, 48]
        workload.register.keys: [1, 3]
        workload.register.rate: [20/s]
      outside: []
  learners: # with the leader they outnumber the voters, which may lag behind them
    check: [linearizable, invariants]
    hunt:
      themes: [hold_back, repeat_fault, entrust]
      vary: {cluster.nodes: [5], system.raft.voters: [3], system.raft.learners: [2]}
      outside: []
  witnesses: # servers that have left come back as witnesses, and forget in a restart what is committed
    chaos:
      - {random: {between: 1s}, members: {voters: [n1, n2]}}
      - {random: {between: 1s}, members: {voters: [n1, n2, n3], witnesses: n3}}
      - {random: {between: 2s}, members: {voters: all, witnesses: random}}
      - {random: {between: 2s, heal: 500ms}, crash: {nodes: all}, max_affected: all}
      - {random: {between: 2s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 2s, heal: 1s}, partition: {isolate: random}}
    check: [linearizable, raft-safety, invariants]
    hunt:
      themes: [reorganise + cut_power, reorganise + betray, reorganise + repeat_fault]
      vary: {cluster.nodes: [3, 4], system.raft.voters: [null], system.raft.learners: [0]}
      outside: []
  moving: # the cluster moves to other servers while one hears nothing of it, and then it needs that one
    chaos:
      - {random: {between: 1s}, members: {voters: random 3}}
      - {random: {between: 2s}, members: {voters: random 2}}
      - {random: {between: 4s, heal: 2s}, partition: {isolate: random}}
    check: [{liveness: {within: 2700ms}}]
    hunt:
      themes: [reorganise + keep_away, replace_unseen, replace_unseen, recruit_dead]
      vary: {cluster.nodes: [4, 5], system.raft.voters: [3]}
      outside: [{crash: {nodes: leader}}, {crash: {nodes: random}}]
  hasty: # an operator who waits for no response; `remove_node` and `add_node` repeat their commands; power fails meanwhile
    chaos:
      - {random: {between: 1s}, remove_node: {nodes: leader}, max_affected: all, allow_empty: true}
      - {random: {between: 1s}, remove_node: {nodes: random}, max_affected: all}
      - {random: {between: 2s}, add_node: {nodes: random}}
      - {random: {between: 1s}, members: {voters: not leader, joint: true, leave: false}, allow_empty: true}
      - {random: {between: 1s}, members: {voters: not leader}, allow_empty: true}
      - {random: {between: 2s}, members: {voters: all}}
      - {random: {between: 4s}, leave_joint: {nodes: all}}
      - {random: {between: 4s}, transfer: {to: random}}
      - {random: {between: 8s}, crash: {nodes: all}, max_affected: all}
      - {random: {between: 8s, heal: 1s}, slow_fsync: {nodes: random, time: 20ms}}
    check: [{commands: {within: 2500ms}}]
    hunt:
      themes: [command_hastily, recall_leader, command_alone + cut_power]
      answers: [each MembersChanged, each Committed]
      vary: {system.raft.voters: [null], system.raft.learners: [0]}
      outside: []
  needless: # a quorum is forced though one server at most is lost, so all guarantees hold
    system.raft.pre_vote: false # and a server that has just restarted gives its vote
    system.raft.check_quorum: false
    chaos:
      - {random: {between: 9s}, force_quorum: {nodes: all}}
      - {random: {between: 2s}, members: {voters: random}}
      - {random: {between: 2s}, members: {voters: leader}, allow_empty: true}
    check: [linearizable, {commands: {within: 2500ms}}]
    hunt:
      themes: [force_again, force_unheard, force_unheard, force_unheard, force_unheard, force_unheard]
      vary:
        system.raft.voters: [null]
        system.raft.learners: [0]
        system.raft.reads: [log, read-index]
        system.raft.removal_notices: [false] # so removed servers campaign, as in the paper
      outside: []
  forced-witnesses: # a quorum of all servers is forced while some have not heard yet who has become a witness
    chaos:
      - {random: {between: 9s}, force_quorum: {nodes: all}}
      - {random: {between: 1s}, members: {voters: all, witnesses: n4}}
      - {random: {between: 2s, heal: 2s}, partition: {isolate: random}}
      - {random: {between: 2s, heal: 2s}, delay: {nodes: random, time: 60ms}}
    check: [raft-safety, invariants]
    hunt:
      themes: [force_again + reorganise + keep_away, force_again + reorganise + keep_behind]
      vary: {cluster.nodes: [4], system.raft.voters: [3], system.raft.learners: [0], system.raft.snapshot_every: [null]}
      outside: []
  forced: # a majority is lost for good now and then, and what it alone held with it
    chaos:
      - {random: {between: 9s}, force_quorum: {nodes: random}}
      - {random: {between: 2s}, members: {voters: all}}
      - {random: {between: 4s}, members: {voters: random 3}}
      - {random: {between: 2s}, transfer: {to: random}}
      - {random: {between: 4s, heal: 1s}, crash: {nodes: leader}, allow_empty: true}
      - {random: {between: 4s, heal: 1s}, partition: {isolate: leader}, allow_empty: true}
      - {random: {between: 6s, heal: 3s}, partition: {halves: random}}
      - {random: {between: 6s}, restart: {nodes: random, down: 10ms}}
      - {random: {between: 6s, heal: 3s}, reorder: {nodes: random, share: 30%, time: 60ms}}
    check: [raft-safety, invariants]
    duration: 8s
    hunt:
      vary:
        cluster.nodes: [3, 5, 6, 6, 7, 7]
        cluster.inside_region: [0.3ms, 5ms, 20ms]
        system.raft.snapshot_every: [null, 1, 2, 4, 20] # whoever comes back late gets a snapshot, which tells less than a log
        system.raft.trailing: [0, 0, 2, 64]
        system.raft.in_flight: [1, 1, 8]
        workload.register.rate: [20/s, 20/s, 60/s, 200/s]
      themes:
        - force + reorganise
        - force + topple
        - force + reorganise + betray
        - force + reorganise + betray
        - force + hold_back
        - force_again + hold_back
        - force_twice
        - force_without_latest
      outside: []
hunt:
  calm: 3s
  vary:
    cluster.nodes: [3, 3, 4, 4, 5]
    cluster.fsync: [0.2ms, 1ms, 5ms]
    system.raft.election_timeout: [150ms..300ms, 150ms..200ms, 150ms..165ms] # the last: candidates of one term
    system.raft.voters: [null, null, 3, 4, 4] # the fewer there are, the less do quorums overlap
    system.raft.learners: [0, 1, 2, 2]
    system.raft.reads: [log, read-index, lease, lease, lease, follower]
    system.raft.snapshot_every: [null, 4, 20, 100]
    system.raft.trailing: [0, 2, 64]
    system.raft.chunk: [2, 128]
    system.raft.batch: [1, 1, 4, 128]
    system.raft.in_flight: [8, 1024] # one batch of one entry a round trip would be less than clients ask for
    system.raft.parallel_write: [false, true, true]
    system.raft.forward: [false, true]
    system.raft.first_leader: [null, null, null, null, null, null, null, n2]
    system.raft.leader_priority: [null, null, null, null, null, null, null, [n2, n1]]
    workload.register.clients: [3, 16, 48] # who waits for a leader that is cut off asks nobody else
    workload.register.keys: [1, 3, 10]
    workload.register.mix: [{read: 40%, write: 45%, cas: 15%}, {read: 75%, write: 25%}]
    workload.register.retry.after: [10ms, 60ms]
    workload.register.rate: [3/s, 8/s, 20/s]
    workload.register.read_at: [leader, near, near]
    system.raft.removal_notices: [false, true] # without notices, removed servers campaign
  answers:
    - leader changes
    - no leader
    - node stands
    - node follows
    - node follows
    - node follows
    - each MembersChanged
    - each LogChanged
    - each LogChanged
    - each Committed
    - each Committed
    - each Committed
    - each Compacted
    - node recovers
  outside:
    - {crash: {nodes: random}}
    - {crash: {nodes: leader}}
    - {pause: {nodes: random}}
    - {partition: {isolate: leader, direction: in}}
    - {partition: {isolate: random, direction: in}}
    - {partition: {isolate: random}}
    - {loss: {nodes: follower, share: 50%}}
    - {loss: {nodes: follower, peers: leader, share: 70%, direction: in}}
    - {flapping: {nodes: follower, time: 170ms}}
    - {flapping: {nodes: follower, time: 250ms}}
    - {flapping: {nodes: follower, peers: leader, time: 170ms, direction: in}}
  sometimes:
    - elections >= 3
    - snapshots_installed >= 1
    - configurations_committed >= 2
    - leader_overlap_ms >= 50ms
