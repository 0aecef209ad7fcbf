title: A slow consumer looks dead
question: Can a slow consumer cause work to be done twice, although nothing fails?
answer: Yes. It is evicted from its group, and another consumer repeats its messages.
picture: doubled_messages
charts:
  - title: Messages with two effects
    bars:
      Default settings: defaults
      More messages in less time: backwards
      Fewer messages in more time: forwards
      A unique key: unique-key
  - title: Consumers that are evicted
    metric: evictions
    bars:
      Default settings: defaults
      More messages in less time: backwards
      Fewer messages in more time: forwards
      A unique key: unique-key
text:
  - In a log such as Kafka, the consumers of a group divide the log's partitions among themselves. A consumer that does not poll
    for new messages within five minutes is considered dead and is evicted, even if it is only slow. Other consumers take over its
    partitions from its last committed position, and repeat the messages it is still processing. This experiment divides the
    group's time limits by 100.
  - It is sometimes advised to poll more messages with a shorter time limit (the variant backwards). That does not help, while the
    opposite (forwards) does. A unique key that is stored in the same transaction as the effect (unique-key) prevents duplicate
    effects even after an eviction.
look_at: defaults
questions:
  - ask: Here each consumer checks whether a message is already done before processing it. Why is that not enough?
    run: run consumer-rebalance --variant look-first
    look: doubled_messages
  - ask: With a fifth of the messages per poll and twice the time limit, how slow may a consumer be? Try 30 ms per message instead
      of 12.
    run: run consumer-rebalance --variant forwards --set services.slow.worker.work=30ms
    look: evictions
  - ask: Is the slow consumer still evicted if it processes batches of 100 messages in the time of one?
    run: run consumer-rebalance --variant batches
    look: evictions
