name: released-places
cluster: {regions: {us-east-1: 1, us-west-2: 1, eu-west-1: 1}}
system: raft
workload: {kv: {rate: 10/s, timeout: 1s}}
scenarios: {extends: common, max_places: 1}
