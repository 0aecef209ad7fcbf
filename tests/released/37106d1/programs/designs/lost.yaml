name: released-lost
cluster: {nodes: 3}
system: raft
workload: {set: {rate: 10/s, timeout: 500ms}}
duration: 3s
warm_up: 500ms
scenarios:
  healthy: []
  leader-down: [{at: 1500ms, for: 500ms, crash: {nodes: leader}}]
expect: [writes_lost == 0]
final: {wait: 1s}
