name: released-rush
services:
  shop:
    nodes: 2
    use: rush.py:Shop
    with: {queue: 20, workers: 20, important: [look], retry: {attempts: 2, after: 100ms, budget: 10%}}
  db: {database: {query: 40ms, cores: 4, workers: 4, codel: requests, order: last-in}}
workload:
  calls: {clients: 100, rate: 60/s, mix: {look: 100%}, timeout: 250ms, retry: {attempts: 3, after: 100ms}}
duration: 3s
record: messages
chaos: [{at: 1s, surge: {factor: 4}, for: 500ms}]
expect: ["availability <= 90%"]
