# Only the few clients of a region without servers are cut off.
name: dynamo-small-region
cluster: {regions: {us-east-1: 2, eu-west-1: 1}}
system: dynamo
workload: {register: {rate: 50/s, timeout: 1s, client_regions: {us-east-1: 85%, eu-central-1: 15%}}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, partition: {isolate: clients in eu-central-1}}
