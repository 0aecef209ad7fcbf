# A matrix of quorum sizes gives four designs.
name: dynamo-matrix
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, quorum: strict}}
matrix:
  system.dynamo.r: [1, 2]
  system.dynamo.w: [1, 3]
workload: {register: {rate: 21/s, keys: 5, mix: {read: 70%, write: 30%}, timeout: 1s}}
duration: 6s
warm_up: 1s
chaos:
  - {at: 3s, for: 2s, crash: {nodes: ap-southeast-1}}
