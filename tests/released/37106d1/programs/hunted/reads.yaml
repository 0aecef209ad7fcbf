name: released-reads
cluster: {nodes: 3}
system: {raft: {reads: read-index, mutant: local-read}}
workload: {register: {clients: 6, rate: 60/s, keys: 1, mix: {read: 60%, write: 40%}, timeout: 200ms}}
duration: 3s
chaos: [{random: {between: 1s, heal: 1s}, partition: {isolate: leader}, allow_empty: true}]
check: [linearizable]
