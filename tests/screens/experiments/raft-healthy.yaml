# No fault, one region and one seed: the shortest screen.
name: raft-healthy
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s}}
duration: 3s
warm_up: 1s
check: [linearizable]
