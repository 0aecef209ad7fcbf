name: pinned
cluster: {nodes: 3}
workload: {register: {rate: 10/s}}
duration: 2s
chaos:
  - {at: 500ms, for: 500ms, partition: {isolate: random}}
  - {at: 1s, sequence: [{for: 100ms, kill: {nodes: n1}}, {for: 100ms, pause: {nodes: n2}}]}
variants: {raft: {system: raft}, dynamo: {system: dynamo, workload.set.rate: 10/s}}
check: [invariants]
