# A log and its consumers: a crash delays the effects, and not the senders.
name: broker-consumer-crash
services:
  shop: {sender: {}}
  log: {nodes: 3, broker: {partitions: 2}}
  keeper: {keeper: {}}
  consumer: {nodes: 2, worker: {group: {faster: 10}}}
  inbox: {inbox: {}}
workload: {messages: {rate: 20/s, settle: 3s}}
duration: 8s
warm_up: 1s
chaos:
  - {at: 3s, for: 1s, crash: {nodes: consumer1}}
check: [delivered]
