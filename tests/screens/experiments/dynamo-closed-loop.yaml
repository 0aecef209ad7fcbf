# A closed loop of many clients, of which a paused server blocks only some.
name: dynamo-closed-loop
cluster: {regions: {us-east-1: 1, eu-west-1: 1, us-west-2: 1}}
system: {dynamo: {n: 3, r: 2, w: 2}}
workload: {register: {clients: 6, timeout: 1s, mix: {read: 50%, write: 50%}}}
duration: 7s
warm_up: 1s
chaos:
  - {at: 3s, for: 2s, pause: {nodes: n2}}
