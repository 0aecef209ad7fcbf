# Both sides of a cut accept writes, and keep them as siblings.
name: dynamo-siblings
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {dynamo: {n: 3, r: 1, w: 1}}
workload: {siblings: {rate: 12/s, keys: 2, client_regions: [us-east-1, eu-west-1]}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, region_cut: {region: eu-west-1}}
check: [writes-kept]
