# Needs Go 1.27 or later. Copy this file with the server's source, and build that:
#   splitbrain new mine --from real-hashicorp-raft && go build -C raft_store
# The bug is https://github.com/hashicorp/raft/issues/612, in version 1.7.2.
name: real-hashicorp-raft
description: >-
  Does a follower on hashicorp/raft catch up after its disk was slow and then failed? Not if the leader pipelines its
  requests: it sends that follower no more entries, which shows only when the other follower dies (pipelined). With one
  request at a time, it does (no-pipeline).
cluster: {nodes: 3}
system:
  server:
    run: exec "$CLIENT_DIR/raft_store/raft_store"
    variables: {MAX_RPCS_IN_FLIGHT: 2} # the library's default
    client:
      http: 8000
      follow_redirects: true
      ready: GET /ready
      role: {request: GET /status, result: state, leader: Leader, term: term}
      read: "GET /kv/{key}"
      write: {request: "PUT /kv/{key}", body: "{value}"}
    clock: virtual
    clock_functions: [] # for `clock: real`: Go reads the clock without libc
workload:
  register: {rate: 20/s, keys: 4, timeout: 1s, routing: {failover: anywhere}}
duration: 9s
chaos: # n1 bootstraps the cluster, so it leads
  - {at: 1s, for: 1s, slow_fsync: {nodes: n2, time: 300ms}} # the pipeline to n2 fills
  - {at: 1500ms, for: 500ms, failed_fsync: {nodes: n2}} # n2 rejects a request in it
  - {at: 5s, kill: {nodes: n3}} # a quorum now needs n2
check: [linearizable, election-safety]
variants:
  pipelined: {} # the bug
  no-pipeline: {system.server.variables.MAX_RPCS_IN_FLIGHT: 1} # the fix
expect:
  - "pipelined: downtime_ms >= 3s" # from the kill to the end
  - "no-pipeline: downtime_ms == 0ms"
