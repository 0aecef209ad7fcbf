name: released-ray
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s, clients: 2}}
duration: 1s
record: inputs
check: [linearizable]
