# Two-phase commit waits for its crashed coordinator, and clients retry.
name: transfers-coordinator-crash
services:
  bank: {two-phase-commit: {}}
  east: {accounts: {}}
  west: {accounts: {}}
workload: {transfers: {rate: 30/s, retry: {attempts: 5, after: 200ms}, settle: 2s}}
duration: 6s
warm_up: 1s
chaos:
  - {at: 2s, for: 1s, crash: {nodes: bank}}
check: [transfers-whole, transfers-kept]
