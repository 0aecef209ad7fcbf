title: Why a bigger cluster is no faster
question: Does a Raft group get faster with more servers?
answer: No. Fifteen servers commit fewer writes than three.
picture: throughput_ops_s
charts:
  - title: Writes committed
    bars:
      1 server: nodes-1
      3 servers: nodes-3
      5 servers: nodes-5
      7 servers: nodes-7
      9 servers: nodes-9
      11 servers: nodes-11
      15 servers: nodes-15
text:
  - In Raft every command goes through one server, the leader, which sends it to all the others, the followers. More servers
    tolerate more failures, but each one adds work for the leader. The leader's CPU saturates long before those of the followers,
    so throughput falls as the cluster grows.
  - The advice to stop at 5 to 7 servers is a rule of thumb that weighs this cost against fault tolerance. The runs show no
    threshold there. Without batching, a leader of n servers handles n messages for each command, so throughput falls as 1/n. With
    batching it falls most over the first few servers, and then little, because a busier leader sends larger batches. The size at
    which a leader can no longer keep up depends on your load and on the cost of a message.
  - Large stores therefore run many small Raft groups instead of one big one. Each group holds a range of the keys and has its own
    leader, and the leaders are spread over all servers.
look_at: nodes-15
questions:
  - ask: Batching puts several commands into one message, which hides part of the cost. What throughput do 15 servers reach
      without it?
    run: run raft-scaling --variant unbatched-15
    look: throughput_ops_s
  - ask: What throughput do nine servers reach with 32 groups instead of one?
    run: run multi-raft --variant groups-32
    look: throughput_ops_s
  - ask: Which saturates first, the CPU or the network card? Try ten times the bandwidth.
    run: run raft-scaling --variant nodes-9 --set cluster.bandwidth=100MB/s
    look: throughput_ops_s
