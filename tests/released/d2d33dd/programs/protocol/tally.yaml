name: released-tally
services: {tally: {use: tally.py:Tally}}
workload: {use: tally.py:Counting, clients: 3, rate: 20/s}
duration: 1s
seed: 1
check: [invariants]
