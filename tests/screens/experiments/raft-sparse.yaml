# One request a second: idle time must not look like an outage.
name: raft-sparse
cluster: {nodes: 3}
system: {raft: {first_leader: n1}}
workload: {register: {rate: 1/s}}
duration: 30s
warm_up: 1s
chaos:
  - {at: 10s, for: 10s, crash: {nodes: n3}}
