name: released-shop
services:
  web: {nodes: 2, use: shop.py:Web}
  db: {nodes: 3, raft: {}}
workload: {register: {clients: 4, rate: 30/s, mix: {read: 70%, write: 30%}}}
duration: 3s
chaos: [{at: 1500ms, crash: {nodes: leader of db}, for: 500ms}]
check: [linearizable of db]
