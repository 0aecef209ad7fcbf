name: raft
cluster: {nodes: 3}
system: {raft: {like: paper, election_timeout: 500ms..1s, first_leader: n1}}
workload: {register: {rate: 20/s, timeout: 600ms}}
variants:
  plain: {}
  check-quorum: {system.raft.check_quorum: true}
  pre-vote: {system.raft: {check_quorum: true, pre_vote: true}}
  five: {cluster.nodes: 5}
  impatient: {workload.register.timeout: 20ms} # shorter than a retransmission
