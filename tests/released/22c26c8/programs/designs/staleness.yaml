name: released-staleness
defaults: 9
cluster: {nodes: 3}
system: {raft: {reads: stale, staleness: 100ms}}
workload: {register: {rate: 10/s, keys: 3, timeout: 500ms, read_at: near}}
duration: 2s
warm_up: 500ms
check: [{staleness: {within: 200ms}}]
