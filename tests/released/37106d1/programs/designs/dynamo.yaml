name: released-dynamo
cluster: {regions: {us-east-1: 2, us-east-2: 1, ca-central-1: 1}}
system: {dynamo: {partitions: 4}}
workload: {siblings: {rate: 15/s, keys: 3, timeout: 500ms}}
duration: 3s
chaos:
  - {at: 500ms, for: 700ms, partition: {between: [us-east-1, us-east-2], clients: true}}
  - {at: 1500ms, for: 300ms, crash: {nodes: n2}}
check: [invariants]
