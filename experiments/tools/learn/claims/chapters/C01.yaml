title: Three guarantees that sound alike
question: Is a serializable store always linearizable, or the other way round?
answer: No. A store can give either guarantee without the other.
picture: latency_p50_ms
checks: [linearizable, serializable]
text:
  - Linearizability is a guarantee about single objects. Each operation appears to happen at one moment between its call and its
    reply, so a read that starts after a write has finished sees that write or a newer one. Serializability is a guarantee about
    transactions on many objects. They appear to run one after another, but not necessarily in the order in which clients saw them
    finish.
  - A store can give either guarantee without the other. In the variant stale-reads, read-only transactions use a replica that
    lags behind. They still fit into a serial order, but miss finished writes. In separate-steps, every single read returns the
    latest committed value, but the steps of different transactions interleave. Strict serializability, the variant strict, is
    both guarantees at once.
look_at: stale-reads
questions:
  - ask: Under snapshot isolation each transaction reads from one moment, and two transactions may both commit although each
      changed what the other read. Is that still serializable?
    run: run consistency-models --variant strict --set services.db.transactions.level=snapshot
    look: serializable
  - ask: If transactions can read uncommitted writes, is each key still linearizable?
    run: run consistency-models --variant separate-steps --set services.db.transactions.level=read-uncommitted
    look: linearizable
  - ask: This command gives you a system with one small bug. Can you find it?
    run: mystery --level easy --seed 2
