title: Detecting concurrent writes
question: Can a store keep all concurrent writes without a counter for every client?
answer: Yes, with dotted version vectors.
shown_by:
  - "dvvset: writes-kept is valid"
  - "dvvset.clock_entries_mean < vv-client.clock_entries_mean"
picture: clock_entries_mean
charts:
  - title: Acknowledged writes that are gone
    metric: writes_lost
    bars:
      Latest timestamp wins: lww
      A counter for each client: vv-client
      Dotted version vectors: dvvset
  - title: Counters stored with a key, over all its versions
    bars:
      Latest timestamp wins: lww
      A counter for each client: vv-client
      Dotted version vectors: dvvset
text:
  - Two clients change the same shopping cart at the same time, on two servers. Neither has seen the other's change, so neither
    write should replace the other. A vector clock detects this by storing, with each value, a write counter for each client. If
    each of two vectors is ahead of the other in some counter, the writes conflict. The price is one entry for every client that
    ever wrote.
  - Amazon's Dynamo pruned old entries, which produces false conflicts (the variant vv-pruned). Dotted version vectors (dvv and
    dvvset) count per server instead, and identify each write by a dot, which is a server and a counter. Their size depends on the
    number of replicas, not of clients, and they still detect every conflict.
look_at: dvvset
questions:
  - ask: Do per-client vectors grow with 80 clients instead of 40?
    run: run conflict-detection --variant vv-client --set workload.siblings.clients=80
    look: vector_entries_mean
  - ask: How many false conflicts arise if each vector is pruned to its ten latest entries?
    run: run conflict-detection --variant vv-pruned --full
    look: false_conflicts
  - ask: This command gives you a system with one small bug. Can you find it?
    run: mystery --level medium
