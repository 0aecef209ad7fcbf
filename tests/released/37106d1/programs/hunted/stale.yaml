name: released-stale
cluster: {nodes: 3}
system: {raft: {mutant: commit-without-majority}}
workload: {register: {rate: 20/s}}
duration: 1s
check: [invariants]
