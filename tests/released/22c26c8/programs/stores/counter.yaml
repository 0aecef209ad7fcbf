name: released-counter
defaults: 9
cluster: {nodes: 1}
system: {program: {command: ./node.py}}
workload: {pn-counter: {clients: 2, rate: 10/s}}
duration: 1s
final: {wait: 1s}
check: [pn-counter]
