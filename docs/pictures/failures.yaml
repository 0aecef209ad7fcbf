# The experiment behind failures.png: Raft and Dynamo under eight failures.
name: failures
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
variants:
  raft: {system: {raft: {first_leader: us-east-1}}}
  dynamo: {system: {dynamo: {n: 3, r: 1, w: 1}}}
workload: {set: {rate: 60/s, keys: 8, mix: {add: 50%, read: 50%}}}
duration: 30s
warm_up: 5s
final: {}
scenarios:
  healthy: []
  us-down:
    title: US server crashes
    chaos: [{at: 10s, for: 10s, crash: {nodes: us-east-1}}]
  eu-down:
    title: EU server crashes
    chaos: [{at: 10s, for: 10s, crash: {nodes: eu-west-1}}]
  two-down:
    title: US and EU servers crash
    chaos: [{at: 10s, for: 10s, crash: {nodes: [us-east-1, eu-west-1]}}]
  eu-cut-off:
    title: EU is cut off, with its users
    chaos: [{at: 10s, for: 10s, region_cut: {region: eu-west-1}}]
  all-cut-off:
    title: no server reaches another
    chaos: [{at: 10s, for: 10s, partition: {between: [n1, n2, n3]}}]
  one-way:
    title: US server can't send to the others
    chaos: [{at: 10s, for: 10s, partition: {isolate: all in us-east-1, direction: out}}]
  slow-network:
    title: US server's links are 300 ms slower
    chaos: [{at: 10s, for: 10s, delay: {nodes: us-east-1, time: 300ms}}]
  clock-jump:
    title: US server's clock jumps by 30 s
    chaos: [{at: 10s, for: 10s, clock_jump: {nodes: us-east-1, by: 30s}}]
