name: released-transactions
defaults: 9
cluster: {nodes: 1}
system: {transactions: {level: serializable}}
workload: {list-append: {rate: 15/s, keys: 3, timeout: 500ms}}
duration: 2s
final: {}
check: [serializable]
