# Three regions and three seeds, whose elections end differently.
name: raft-regions-seeds
cluster: {regions: {us-east-1: 1, eu-west-1: 1, sa-east-1: 1}}
system: {raft: {pre_vote: true, election_timeout: 500ms..1s}}
workload: {register: {rate: 21/s, timeout: 1s}}
duration: 12s
warm_up: 2s
repeat: 3
chaos:
  - {at: 4s, for: 2s, crash: {nodes: leader}}
