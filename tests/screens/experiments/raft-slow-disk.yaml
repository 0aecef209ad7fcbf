# Slow disks delay every write and some reads, and nothing fails.
name: raft-slow-disk
cluster: {nodes: 3, fsync: 1ms}
system: {raft: {reads: lease, check_quorum: true}}
workload: {register: {rate: 40/s, keys: 50, mix: {read: 50%, write: 50%}}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 3s, slow_fsync: {nodes: all, time: 30ms}}
