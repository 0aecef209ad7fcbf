# Followers and a cut-off leader serve stale reads, so a check fails with a proof.
name: raft-stale-reads
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {raft: {first_leader: us-east-1, reads: stale, election_timeout: 500ms..1s}}
workload: {register: {rate: 20/s, keys: 2, mix: {read: 60%, write: 40%}, timeout: 1s}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, region_cut: {region: us-east-1}}
check: [linearizable]
