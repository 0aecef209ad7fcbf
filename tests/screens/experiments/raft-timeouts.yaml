# Two variants over three seeds, which differ in the length of an outage.
name: raft-timeouts
cluster: {nodes: 3}
system: raft
variants:
  eager: {system.raft.election_timeout: 150ms..300ms}
  patient: {system.raft.election_timeout: 1s..2s}
workload: {register: {rate: 20/s, timeout: 500ms}}
duration: 9s
warm_up: 3s
repeat: 3
chaos:
  - {at: 5s, for: 3s, crash: {nodes: leader}}
