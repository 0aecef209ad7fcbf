# One crash of the leader: an election, a short outage, and expectations that hold.
name: raft-leader-crash
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 2s, crash: {nodes: leader}}
check: [linearizable, raft-safety]
expect: [availability >= 80%, downtime_ms <= 2s]
