# Three designs face the same limits: the decision accepts one and rejects two.
name: decision-accepts
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
variants:
  raft: {system: {raft: {first_leader: us-east-1, election_timeout: 1s..2s}}}
  dynamo-quorum: {system: {dynamo: {n: 3, r: 2, w: 2}}}
  dynamo-one: {system: {dynamo: {n: 3, r: 1, w: 1}}}
workload: {register: {rate: 21/s, keys: 5, mix: {read: 70%, write: 30%}, timeout: 1s}}
duration: 8s
warm_up: 2s
repeat: 2
chaos:
  - {at: 4s, for: 1s, delay: {nodes: eu-west-1, time: 20ms}}
expect: [availability >= 98%, latency_p95_ms < 260ms, stale_reads_share < 1%]
