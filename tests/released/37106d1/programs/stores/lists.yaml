name: released-program
cluster: {nodes: 1}
system: {program: {command: ./node.py}}
workload: {txn-list-append: {clients: 2, rate: 10/s}}
duration: 2s
chaos: [{at: 500ms, for: 200ms, pause: {nodes: all}, max_affected: all}]
final: {wait: 500ms}
check: [serializable]
