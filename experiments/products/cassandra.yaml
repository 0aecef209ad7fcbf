# Apache Cassandra 5.0 and its drivers, with their default settings.
system:
  dynamo:
    conflicts: lww
    quorum: strict
    r: local-one
    w: local-one
    ask: needed
    digest_reads: true
    read_repair: blocking
    anti_entropy: none
    tombstones: grace
    detector: phi
    timeout: 2s
cluster:
  transport: tcp
workload:
  routing:
    failover: region # the drivers stay in one data centre
