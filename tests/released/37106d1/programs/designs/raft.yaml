name: released-raft
cluster: {regions: [us-east-1a, us-east-1b, us-east-1c]}
system: raft
workload: {kv: {rate: 10/s, timeout: 500ms}}
duration: 2s
record: messages
chaos: [{at: 1s, for: 500ms, partition: {isolate: leader}}]
check: [linearizable, raft-safety]
