# The algorithm in figure 2 of Ongaro and Ousterhout's paper, with the timeouts that it recommends.
system:
  raft:
    election_timeout: 150ms..300ms
    early_election: false
    pre_vote: false
    check_quorum: false
