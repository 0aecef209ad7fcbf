name: released-sessions
cluster: {nodes: 3}
system: raft
variants:
  eager: {system.raft.election_timeout: 150ms..200ms}
  patient: {system.raft.election_timeout: 900ms..1s}
workload: {register: {rate: 20/s, keys: 10, timeout: 200ms}}
duration: 5s
warm_up: 2s
repeat: 2
chaos:
  - {at: 3s, for: 1s, pause: {nodes: leader}}
expect:
  - availability >= 75%
  - latency_p50_ms < 300ms
