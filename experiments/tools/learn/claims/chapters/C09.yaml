title: Once, or twice, or never
question: Can each message have exactly one effect, although consumers crash?
answer: Yes, with idempotency keys or transactions.
shown_by:
  - "idempotency-keys, transactions: lost_messages <= 0"
picture: doubled_messages
charts:
  - title: Messages without an effect
    metric: lost_messages
    bars:
      Commit first: at-most-once
      Commit last: at-least-once
      Idempotency keys: idempotency-keys
      Transactions: transactions
  - title: Messages with two effects
    bars:
      Commit first: at-most-once
      Commit last: at-least-once
      Idempotency keys: idempotency-keys
      Transactions: transactions
text:
  - A consumer reads a message from a log, processes it, and commits its position to record that the message is done. It may crash
    between the last two steps, so their order matters. If it commits first, the message is lost (at-most-once delivery). If it
    commits last, the message is processed again (at-least-once delivery).
  - No network can guarantee exactly one delivery, but a message can have exactly one effect. One way is an idempotency key. The
    receiver stores each message's id with its effect and ignores a second message with that id. The other way is to make the
    effect and the commit one transaction.
look_at: at-least-once
questions:
  - ask: Does committing ten times as often prevent duplicates?
    run: run delivery-guarantees --variant at-least-once --set services.consumer.worker.commit_every=5ms
    look: doubled_messages
  - ask: How does the latency of transactions compare with that of idempotency keys?
    run: run delivery-guarantees --variant transactions --full
    look: latency_p50_ms
  - ask: How many messages are lost if the log's leader acknowledges them before its replicas have them?
    run: run delivery-guarantees --variant at-least-once --set services.shop.sender.acks=leader
    look: lost_messages
