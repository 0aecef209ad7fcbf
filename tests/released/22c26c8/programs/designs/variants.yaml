name: released-variants
defaults: 9
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 10/s, keys: 3, timeout: 500ms}}
duration: 2s
warm_up: 500ms
repeat: 2
variants: {fast: {cluster.fsync: 1ms}, slow: {cluster.fsync: 20ms}}
chaos: [{at: 1s, for: 500ms, crash: {nodes: leader}}]
check: [linearizable]
