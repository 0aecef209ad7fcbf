name: released-carts
cluster: {latency: aws-2025}
services:
  browser: {regions: &regions {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}, browser: {}}
  resolver: {regions: *regions, resolver: {}}
  directory: {regions: {us-east-1: 1}, directory: {lifetime: 1s, check_every: 500ms, failures: 1}}
  store: {regions: *regions, use: carts.py:StrictCarts, with: {conflicts: merge, clock: hybrid}}
  likes: {regions: *regions, typed-replica: {type: counter}}
workload:
  - {service: browser, carts: {clients: 9, rate: 30/s, removes: 0%, settle: 2s}}
duration: 5s
chaos: [{at: 1s, crash: {nodes: store2}, for: 1s}]
check: [replicas-agree of store, caught-up of store]
