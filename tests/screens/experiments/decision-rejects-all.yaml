# No design meets the limits while a region is cut off.
name: decision-rejects-all
cluster: {regions: {us-east-1: 1, eu-west-1: 1, us-west-2: 1}}
variants:
  raft: {system: {raft: {first_leader: us-east-1, pre_vote: true}}}
  dynamo: {system: {dynamo: {n: 3, r: 1, w: 1}}}
workload: {register: {rate: 21/s, keys: 3, mix: {read: 70%, write: 30%}, timeout: 1s}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, region_cut: {region: eu-west-1}}
expect: [availability >= 99%, stale_reads_share < 0.1%]
