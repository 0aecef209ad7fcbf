title: One hot key
question: Can one popular key overload a store whose other shards have little to do?
answer: Yes. Salting the key, or giving it a shard of its own, ends the overload.
shown_by:
  - "salt, split: availability >= 99%"
picture: availability
charts:
  - title: CPU use without a remedy
    bars:
      Busiest shard: {variant: none, metric: "utilisation_max[service=shard]"}
      Least busy shard: {variant: none, metric: "utilisation_min[service=shard]"}
  - title: Requests that are answered in time
    bars:
      No remedy: none
      A cache: cache
      Salting: salt
      A shard of its own: split
text:
  - Keys are spread evenly over four servers, the shards. So is the load, until a celebrity posts something. Every like of that
    post writes the same key, and a key lives on one shard. That shard is overloaded, so requests for its other keys wait too,
    while the other shards have little to do.
  - Each front-end server can detect such a hot key by itself, with 20 counters. The remedy depends on the requests. Salting
    spreads writes over several sub-keys on different shards, but each read must then add them up. Splitting moves the key to a
    shard of its own. A cache can answer reads, with slightly stale values.
look_at: none
questions:
  - ask: Does a dedicated shard help if the key gets more requests than any one server can handle?
    run: run hot-partition --variant hotter-split
    look: availability
  - ask: Why does salting not help when most requests are reads?
    run: run hot-partition --variant reads-salt
    look: "operations[service=shard]"
  - ask: Is the hot key still detected among a hundred times as many keys?
    run: run hot-partition --variant salt --set workload.calls.keys=100000
    look: hot_keys_found
