# Apache Cassandra 5.0 with its default settings, and clients that keep one server and don't retry.
system:
  dynamo:
    conflicts: lww
    timestamps: client
    clients: pinned
    quorum: strict
    r: local-one
    w: local-one
    remote_fallback: false
    timeout: 2s # write_request_timeout
    read_timeout: 5s # read_request_timeout
    drop_expired: all # internode_timeout
    small_ring: 256 # even shares for up to nine servers; more servers have 16 tokens each, as with num_tokens
    relay: random
    ask: needed
    exact_each_quorum: true
    digest_reads: true
    read_repair: blocking
    avoid_silent: false
    forward_lww: false
    dynamic_snitch: true
    speculative_percentile: 99% # speculative_retry
    detector: gossip
    start_delay: 1s # the first round of gossip, in which a server only listens; without the JVM's own start
    shadow_round: 30s # ring_delay_ms
    gossip_settle: 8s # gossip_settle_min_wait_ms, and then three polls
    stop_delay: 4s # shutdown_announce_in_ms, and then Netty's quiet period of 2 s
    sync_every: 10s # commitlog_sync_period
    hint_flush_every: 10s # hints_flush_period
    handoff_every: 10s
    hint_window: 3h # max_hint_window
    hint_lifetime: 239h # hints expire just before tombstones do
    tombstones: grace
    anti_entropy: none
cluster:
  transport: tcp
  tcp_timeout: 30s # internode_tcp_user_timeout
  tcp_reconnect_every: 1s # half of the shortest request timeout
workload:
  routing:
    failover: region # the drivers stay in one data centre
