name: fenced_lease
cluster: {nodes: 4}
system: {use: fenced_lease.py:FencedLease}
workload: {register: {clients: 6, rate: 50/s, keys: 3, timeout: 300ms}}
duration: 3s
chaos: everything
check: [linearizable]
