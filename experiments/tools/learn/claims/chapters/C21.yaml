title: A thousand buyers and fifty items
question: Can two buyers get the same last item?
answer: Yes, at read committed. Serializable transactions, a row lock or a conditional update prevent it.
picture: oversold
charts:
  - title: Orders of an item that was already sold
    bars:
      Read committed: read-committed
      Serializable: serializable
      A lock on the row: for-update
      A conditional update: conditional
text:
  - Each buyer checks that an item is left and then takes it. At read committed, the default isolation level of many databases,
    two buyers can see the same last item and both get it. At the serializable level, one of them is aborted and must retry. A
    lock on the row (for-update), or an update that checks the stock itself (conditional), makes the second buyer wait.
  - All buyers write the same row, so they queue for it. Several products spread the load over several rows. A counter in memory
    is faster still, but if it crashes before saving its sales to the database, it sells the same items again.
  - Once the 50 items are gone, buyers get a quick "sold out", so the median latency of all buyers says little about a sale. The
    metric sale_latency_p50_ms counts only those who get an item.
look_at: read-committed
questions:
  - ask: Does the counter lose its speed advantage if it writes each sale to its disk?
    run: run flash-sale --variant durable-dies
    look: sale_latency_p50_ms
  - ask: Which of a shop's operations need which isolation level?
    run: run isolation-strategy
    look: wrong_totals
  - ask: How much faster are buyers served with ten products than with one?
    run: run flash-sale --variant ten-rows
    look: sale_latency_p50_ms
