# The last writer wins across a partition, so acknowledged writes are lost.
name: dynamo-lost-writes
cluster: {nodes: 3}
system: {dynamo: {n: 3, r: 1, w: 1, conflicts: lww}}
workload: {set: {rate: 30/s, keys: 3, mix: {add: 50%, read: 50%}}}
duration: 5s
warm_up: 1s
chaos:
  - {at: 2s, for: 2s, partition: {isolate: n1, clients: true}}
final: {}
check: [set]
expect: [writes_lost == 0]
