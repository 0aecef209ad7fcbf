# Needs etcd on the PATH, which runs in virtual time. Each variant is one fault; choose one with --variant.
name: faults-vs-etcd
description: >-
  Is the emulated Raft down as long as real etcd under the same fault? Election timeouts are random, so outages vary
  with the seed; compare the two with `--repeat 9` or more.
cluster: {nodes: 3, transport: tcp, tcp_timeout: 5s} # etcd closes a stream to a peer that is silent for 5 s
workload: {register: {rate: 20/s, keys: 16, timeout: 2s, routing: {choose: spread}}}
duration: 14s
warm_up: 4s
repeat: 3
matrix:
  system:
    - raft: {like: etcd}
    - etcd: {clock: virtual, election_timeout: 1s, heartbeat: 100ms, pre_vote: true}
variants:
  kill-follower: {chaos: [{at: 5s, for: 4s, kill: {nodes: follower}}]}
  kill-leader: {chaos: [{at: 5s, for: 4s, kill: {nodes: leader}}]}
  kill-all: {chaos: [{at: 5s, for: 4s, kill: {nodes: all}}]}
  power-follower: {chaos: [{at: 5s, for: 4s, power_loss: {nodes: follower}}]}
  power-leader: {chaos: [{at: 5s, for: 4s, power_loss: {nodes: leader}}]}
  pause-follower: {chaos: [{at: 5s, for: 4s, pause: {nodes: follower}}]}
  pause-leader: {chaos: [{at: 5s, for: 4s, pause: {nodes: leader}}]}
  isolate-follower: {chaos: [{at: 5s, for: 4s, partition: {isolate: follower}}]}
  isolate-leader: {chaos: [{at: 5s, for: 4s, partition: {isolate: leader}}]}
  one-link: {chaos: [{at: 5s, for: 4s, partition: {between: [leader, follower]}}]}
  loss: {chaos: [{at: 5s, for: 4s, loss: {nodes: all, share: 20%}}]}
  slow-leader: {chaos: [{at: 5s, for: 4s, delay: {nodes: leader, time: 300ms}}]}
  stalled-leader-disk: {chaos: [{at: 5s, for: 4s, slow_fsync: {nodes: leader, time: 3s}}]}
  stalled-follower-disk: {chaos: [{at: 5s, for: 4s, slow_fsync: {nodes: follower, time: 3s}}]}
check: [linearizable, election-safety]
