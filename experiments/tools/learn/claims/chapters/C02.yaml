title: What transactions see of each other
question: Does snapshot isolation prevent every anomaly?
answer: No. It allows write skew, which serializable transactions prevent.
shown_by:
  - "serializable: write_skews <= 0"
picture: write_skews
charts:
  - title: Write skew
    bars:
      Read uncommitted: read-uncommitted
      Read committed: read-committed
      Repeatable read: repeatable-read
      Snapshot isolation: snapshot
      Serializable: serializable
  - title: A range changes between two reads
    metric: phantom_reads
    bars:
      Read uncommitted: read-uncommitted
      Read committed: read-committed
      Repeatable read: repeatable-read
      Snapshot isolation: snapshot
      Serializable: serializable
  - title: A row changes between two reads
    metric: nonrepeatable_reads
    bars:
      Read uncommitted: read-uncommitted
      Read committed: read-committed
      Repeatable read: repeatable-read
      Snapshot isolation: snapshot
      Serializable: serializable
  - title: A read sees an uncommitted write
    metric: dirty_reads
    bars:
      Read uncommitted: read-uncommitted
      Read committed: read-committed
      Repeatable read: repeatable-read
      Snapshot isolation: snapshot
      Serializable: serializable
text:
  - Running transactions one at a time is slow, so most databases run them concurrently and allow some anomalies. The isolation
    level says which. The SQL standard names three. A dirty read sees a write that is not committed and may be rolled back. A
    non-repeatable read reads a row twice and gets two different values. A phantom is a row that appears in a range between two
    queries of that range.
  - A level without these three is not necessarily safe. Under snapshot isolation each transaction reads the database as it was at
    one moment, so none of the three occurs. Yet two doctors can each see that the other is on call, and both go home. This
    anomaly is called write skew. Serializable transactions prevent it.
look_at: snapshot
questions:
  - ask: With 40 keys instead of 4, do the anomalies of read committed disappear, or only become rarer?
    run: run isolation-levels --variant read-committed --set workload.predicate.keys=40
    look: nonrepeatable_reads
  - ask: Two-phase locking locks ranges of keys, while the variant serializable uses snapshots and aborts risky transactions. What
      do the locks cost in latency?
    run: run isolation-levels --variant two-phase-locking --full
    look: latency_p99_ms
  - ask: Is write skew rarer with two clients than with ten?
    run: run isolation-levels --variant snapshot --set workload.predicate.clients=2
    look: write_skews
