name: released-clocks
services:
  desk: {nodes: 2, use: notes.py:Desk}
  notes: {use: notes.py:Notes}
  time: {time-server: {}}
workload: {calls: {clients: 5, rate: 40/s, mix: {write: 100%}}}
duration: 3s
warm_up: 500ms
chaos: [{at: 1s, clock_jump: {nodes: desk1, by: 10s}, for: 1s}]
expect: ["unknown_outcomes >= 1"]
