# A sweep from the command line, over the speed of the disks.
name: dynamo-sweep
cluster: {nodes: 3}
system: {dynamo: {n: 3, r: 2, w: 2}}
workload: {register: {rate: 30/s, mix: {read: 50%, write: 50%}}}
duration: 3s
warm_up: 1s
