name: released-switches
defaults: 9
cluster: {regions: [us-east-1a, us-east-1b, us-east-1c]}
system: {raft: {reads: stale}}
workload: {register: {clients: 3, rate: 30/s, keys: 1, mix: {read: 60%, write: 40%}, timeout: 200ms, read_at: near}}
duration: 3s
chaos:
  - {at: 500ms, for: 500ms, partition: {isolate: follower, clients: true}}
  - {at: 1100ms, for: 200ms, bursty_loss: {nodes: random, share: 50%}}
  - {at: 1400ms, for: 200ms, region_outage: {region: follower}}
  - {at: 1800ms, rolling_restart: {nodes: [n3, n1], down: 100ms, pause: 100ms}}
check: [linearizable]
