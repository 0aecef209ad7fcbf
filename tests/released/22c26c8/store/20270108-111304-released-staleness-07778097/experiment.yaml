name: released-staleness
defaults: 9
cluster: {nodes: 3}
system: {raft: {reads: stale, staleness: 100ms}}
workload: {register: {rate: 10/s, keys: 3, timeout: 500ms, read_at: near}}
duration: 2s
warm_up: 500ms
check: [{staleness: {within: 200ms}}]
# This is the file as it was given: no --set, --seed or sweep is applied, and no variant is chosen.
# `splitbrain new NAME --from RUN` writes the file of exactly one run.
