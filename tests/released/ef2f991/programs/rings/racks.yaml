name: released-racks
cluster: {nodes: 12}
system: {dynamo: {racks: 3}}
workload: {siblings: {rate: 40/s, keys: 1200, key_zipf: 0.99, timeout: 500ms}}
duration: 4s
warm_up: 1s
max_affected: all
scenarios:
  healthy: []
  one-rack: [{at: 2s, for: 1s, crash: {nodes: random rack}}]
  two-racks: [{at: 2s, for: 1s, crash: {nodes: [rack1, rack2]}}]
