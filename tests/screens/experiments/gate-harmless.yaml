# The baseline of a gate that exits with 0, undecided, because only the seeds change.
name: gate-harmless
cluster: {nodes: 3}
system: {dynamo: {n: 3, r: 2, w: 2}}
workload: {register: {rate: 40/s, mix: {read: 50%, write: 50%}}}
duration: 4s
warm_up: 1s
repeat: 3
chaos:
  - {at: 2s, for: 1s, crash: {nodes: n3}}
