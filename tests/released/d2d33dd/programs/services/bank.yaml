name: released-bank
services: {db: {transactions: {level: snapshot}}}
workload: {list-append: {clients: 6, rate: 60/s, keys: 4}}
duration: 2s
chaos: [{at: 1s, crash: {nodes: db}, for: 200ms}]
check: [list-append]
