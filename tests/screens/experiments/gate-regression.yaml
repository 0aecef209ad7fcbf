# The baseline of a gate that fails, because slower disks slow every request.
name: gate-regression
cluster: {nodes: 3, fsync: 1ms}
system: raft
workload: {register: {rate: 40/s}}
duration: 3s
warm_up: 1s
repeat: 3
