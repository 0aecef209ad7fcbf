title: Two leaders
question: Can a network partition give a cluster two leaders in the same term?
answer: Yes with a bully election, but not with Raft.
shown_by:
  - "bully: leaders_per_term_max >= 2"
picture: leaders_per_term_max
charts:
  - title: Most leaders in one term
    limit: 1
    bars:
      Bully election: bully
      Raft: raft
  - title: Requests from the smaller side during the partition
    metric: "availability[region=us-east-1,during=partition]"
    bars:
      Bully election: bully
      Raft: raft
text:
  - A cluster that cannot agree on its leader may end up with two, both serving clients. This is called split brain. It takes
    only a network partition, which cuts the servers into two groups, and servers that assume the silent ones have crashed. In the
    variant bully, each side elects a leader from the servers it can reach. Each leader acknowledges writes that the other never
    receives, so clients get contradictory responses.
  - In Raft, a leader needs the votes of a majority of all servers, including the unreachable ones. Elections are numbered in
    terms, and each server votes once per term, so a term has at most one leader. A leader that is cut off may still consider
    itself the leader for a while, but it cannot commit anything without a majority. The price is that the smaller side is not
    served until the partition heals. The few of its requests that count as answered were still waiting then.
look_at: bully
questions:
  - ask: During the partition, the region with fewer servers has no leader. For how long do its clients get no response?
    run: run split-brain --variant raft --full
    look: "longest_outage_ms[region=us-east-1]"
  - ask: If the partition isolates only the leader, for how long are there two leaders, each in a different term?
    run: "run split-brain --variant raft --set 'chaos=[{at: 4s, partition: {isolate: leader}, for: 4s}]'"
    look: leader_overlap_ms
  - ask: This command gives you a system with one small bug. Can you find it?
    run: mystery --level easy
