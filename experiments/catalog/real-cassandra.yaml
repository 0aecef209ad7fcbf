# Needs Java 17, the extra `servers`, and Cassandra 5.0: set CASSANDRA_HOME, or let Maven fetch it. The script for
# that comes with a copy of this file (`splitbrain new mine --from real-cassandra`): python3 cassandra_server.py fetch
# Each region is a data centre with REPLICAS replicas of every key.
name: real-cassandra
description: >-
  What do the users of real Cassandra see when a server is paused? Its own clients time out once and leave it, and the
  other two servers are a quorum.
cluster: {nodes: 3}
system:
  server:
    variables: {REPLICAS: 3, READ_LEVEL: quorum, WRITE_LEVEL: quorum} # also one, all, local-one, local-quorum, ...
    setup: '"$PYTHON" "$CLIENT_DIR/cassandra_server.py" setup "$SPLITBRAIN_REGION"'
    run: exec "$PYTHON" "$CLIENT_DIR/cassandra_server.py" run
    version: '"$PYTHON" "$CLIENT_DIR/cassandra_server.py" version'
    bootstrap: '"$PYTHON" "$CLIENT_DIR/cassandra_client.py"'
    client: cassandra_client.py:Client
    inherited_variables: [CASSANDRA_HOME, HOME]
    clock: virtual # as in the model, a start then takes no time for computing
    sync_at_start: true
    probe_every: 100ms
    ready_within: 3min # for `clock: real`
    restart_within: 2min
workload:
  register: {rate: 30/s, keys: 100, timeout: 2s, routing: {choose: nearest, failover: region}}
duration: 20s
chaos:
  - {at: 12s, for: 4s, pause: {nodes: n1}}
expect: ["downtime_ms <= 3s"] # one timeout
