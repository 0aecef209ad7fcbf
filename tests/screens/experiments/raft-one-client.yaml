# A closed loop of one client, which a paused leader blocks.
name: raft-one-client
cluster: {nodes: 3, fsync: 15ms}
system: {raft: {first_leader: n1}}
workload: {register: {clients: 1, timeout: 2s}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 2s, pause: {nodes: n1}}
