name: released-groups
services: {db: {nodes: 4, groups: 3, raft: {replicas: 3}}}
workload: {register: {clients: 4, rate: 40/s, keys: 12}}
duration: 3s
chaos: [{at: 1s, crash: {nodes: leader of group 1 of db}, for: 300ms}]
check: [linearizable, raft-safety]
