# Two designs in three scenarios, with a limit for one scenario only.
name: raft-scenarios
cluster: {nodes: 3}
system: raft
variants:
  eager: {system.raft.election_timeout: 150ms..300ms}
  patient: {system.raft.election_timeout: 1s..2s}
workload: {register: {rate: 20/s, timeout: 500ms}}
duration: 8s
warm_up: 3s
scenarios:
  healthy: []
  leader-down: [{at: 4s, for: 3s, crash: {nodes: leader}}]
  slow-network: [{at: 4s, for: 3s, delay: {nodes: all, time: 20ms}}]
expect: [downtime_ms <= 1s, "under healthy: availability >= 99%"]
