# A limit that a longer loss of the majority breaks.
name: raft-breaking-point
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s, timeout: 500ms}}
duration: 6s
warm_up: 1s
chaos:
  - {at: 2s, for: 2s, pause: {nodes: [n1, n2]}}
expect: [downtime_ms <= 1s]
