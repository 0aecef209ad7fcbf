name: released-services
services:
  web: {nodes: 2, use: "shop.py:Web"}
  db: {nodes: 3, raft: {}}
workload: {register: {rate: 15/s, keys: 3, timeout: 500ms}}
duration: 2s
chaos: [{at: 1s, for: 300ms, crash: {nodes: leader of db}}]
check: [linearizable of db]
