name: released-orders
services:
  shop: {sender: {}}
  log: {nodes: 3, broker: {partitions: 2}}
  bills: {nodes: 3, broker: {partitions: 1}}
  keeper: {keeper: {}}
  billing: {use: billing.py:Billing}
  consumer: {nodes: 2, worker: {}}
  inbox: {inbox: {}}
workload: {messages: {clients: 5, rate: 20/s, settle: 1s}}
duration: 3s
chaos: [{at: 1s, crash: {nodes: log1}, for: 300ms}]
check: [messages of log]
