# A majority crashes for good: the outage reaches the run's end, and an expectation fails.
name: raft-no-quorum
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 6s
warm_up: 1s
chaos:
  - {at: 3s, crash: {nodes: [n1, n2]}}
expect: [availability >= 99%]
