name: released-transfers
services:
  bank: {two-phase-commit: {}}
  east: {accounts: {}}
  west: {accounts: {}}
workload: {transfers: {clients: 5, rate: 40/s, retry: {attempts: 5, after: 200ms}, settle: 1s}}
duration: 3s
chaos: [{at: 1s, crash: {nodes: bank}, for: 300ms}]
check: [transfers-whole, transfers-kept]
