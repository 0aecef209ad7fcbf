# Packet loss slows some requests and fails a few, without a long outage.
name: raft-packet-loss
cluster: {nodes: 3}
system: {raft: {pre_vote: true}}
workload: {register: {rate: 40/s, timeout: 500ms}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, loss: {nodes: all, share: 5%}}
