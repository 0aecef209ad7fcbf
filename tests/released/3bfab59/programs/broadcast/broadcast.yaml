name: broadcast
cluster: {nodes: 2}
system: {program: {command: ./broadcast.py --mistake}}
workload: {broadcast: {clients: 2, rate: 10/s}}
duration: 1s
chaos: [{at: 200ms, partition: {isolate: n0}, for: 500ms}]
final: {wait: 1s}
check: [final-reads]
