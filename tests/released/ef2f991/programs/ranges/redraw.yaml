name: released-redraw
cluster: {nodes: 6}
system: {multi-raft: {groups: 4, scatter: true}}
workload: {kv: {rate: 20/s, keys: 8, timeout: 500ms}}
duration: 5s
warm_up: 1s
max_affected: 1
chaos:
  - at: 1s
    repeat: 4
    redraw: true
    one_of:
      - {for: 500ms, crash: {nodes: random}}
      - {for: 500ms, pause: {nodes: random}}
check: [linearizable]
