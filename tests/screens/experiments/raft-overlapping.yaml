# Three faults overlap, so periods have several causes.
name: raft-overlapping
cluster: {nodes: 5}
system: {raft: {pre_vote: true, first_leader: n1}}
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 14s
warm_up: 1s
chaos:
  - {at: 2s, for: 4s, delay: {nodes: all, time: 10ms}}
  - {at: 3s, for: 4s, crash: {nodes: n5}}
  - {at: 5s, for: 2s, partition: {isolate: n1}}
check: [linearizable]
