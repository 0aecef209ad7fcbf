name: released-like-etcd
defaults: 9
cluster: {regions: {us-east-1: 2, us-east-2: 2, ca-central-1: 1}}
system: {raft: {like: etcd, first_leader: n1}}
workload: {register: {rate: 10/s, keys: 3, timeout: 500ms}}
duration: 8s
chaos:
  - {at: 1s, transfer: {to: n3}}
  - {at: 2s, for: 1s, region_outage: {region: n1}}
  - {at: 3500ms, for: 500ms, bursty_loss: {nodes: n2, share: 95%}}
  - {at: 4500ms, rolling_restart: {nodes: [n3, n1], down: 200ms, pause: 200ms}}
check: [linearizable, raft-safety]
