name: released-ranges
defaults: 9
cluster: {nodes: 4}
system: {multi-raft: {groups: 2}}
workload: {append: {rate: 15/s, keys: 6, timeout: 500ms}}
duration: 3s
chaos: [{at: 1s, for: 500ms, crash: {nodes: n1}}]
check: [linearizable, raft-safety]
