# etcd 3.4 with its default settings, except that pre-vote is on, as it is from 3.5.
system:
  raft:
    election_timeout: 1s..2s
    early_election: false
    heartbeat: 100ms
    pre_vote: true
    reads: follower
    # Together, these three turn on the model of how etcd waits for its disk and for a leader.
    forward: true
    parallel_write: true
    check_quorum: shortest
    hold_until_ready: true # a starting member takes no request until it has a leader
    join_as: voter # `member add` without --learner
    strict_reconfig_check: true
cluster:
  transport: tcp
  tcp_timeout: 5s # etcd closes a stream to a peer that is silent for 5 s
