# The second step finds no leader to kill, so it is not tested and the run is not ok.
name: raft-untested-step
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 30/s, timeout: 500ms}}
duration: 6s
warm_up: 1s
chaos:
  - {at: 2s, for: 1s, crash: {nodes: leader}}
  - {at: 2050ms, for: 1s, kill: {nodes: leader}}
