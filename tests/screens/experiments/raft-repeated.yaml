# One step repeats, over two seeds.
name: raft-repeated
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 25/s, timeout: 500ms}}
duration: 14s
warm_up: 1s
repeat: 2
chaos:
  - {every: 4s, for: 1s, pause: {nodes: leader}}
