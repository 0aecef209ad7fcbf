"""What the end of a run states equals what its history shows, whichever server is behind."""

import json
import re
from itertools import pairwise

import pytest
from support.command import splitbrain, write

pytestmark = pytest.mark.costly

SIBLINGS = """
name: behind
cluster: {nodes: 3}
system: {dynamo: {r: 1, w: 1, quorum: strict, hinted_handoff: false, anti_entropy: none, read_repair: none}}
workload: {siblings: {rate: 60/s, keys: 30, timeout: 500ms}}
duration: 4s
final: {wait: 1s}
chaos: [{at: 2s, for: 2s, kill: %s}]
"""
CARTS = """
name: behind
services:
  store: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}, carts: {conflicts: merge, ask_every: 30s}}
workload: {carts: {rate: 60/s, keys: 4, removes: 20%%, timeout: 500ms}}
duration: 6s
final: {wait: 1ms}
chaos: [{at: 2s, for: 4s, partition: {isolate: %s}}]
"""
LONELY_LEADER = """
name: lonely
services:
  shop: {sender: {acks: all}}
  log: {nodes: 3, broker: {partitions: 1, min_in_sync: 1}}
  keeper: {keeper: {unclean: true}}
  consumer: {worker: {group: {faster: 10}}}
  inbox: {inbox: {}}
workload: {messages: {rate: 50/s, timeout: 2s, settle: 3s}}
duration: 14s
max_affected: all
chaos:
  - {at: 2s, for: 6s, partition: {between: [log1, [log2, log3]]}}
  - {at: 4s, for: 4s, partition: {between: [log1, keeper]}}
final: {}
"""
FINAL_READS = """
    SELECT key, result FROM history JOIN events ON kind = 'FinalReadSent' AND (fields->>'process') = process::VARCHAR
    WHERE outcome = 'ok'"""


def screen_of(file, tmp_path):
    return " ".join(splitbrain("run", write(tmp_path, file), store=tmp_path / "runs").out.split())


def rows_of(query, tmp_path):
    answer = splitbrain("sql", query, "--json", store=tmp_path / "runs")
    assert answer.code == 0, answer.out
    return answer.document["rows"]


@pytest.mark.parametrize("server", ["n1", "n2", "n3"])
def test_a_server_that_lacks_siblings_is_named(server, tmp_path):
    screen = screen_of(SIBLINGS % server, tmp_path)
    lacked = splitbrain("show", "--json", store=tmp_path / "runs").document["metrics"]["writes_lagging"]
    assert f"{server} lacks {lacked:.0f} writes" in screen


@pytest.mark.parametrize("server", ["store1", "store2", "store3"])
def test_the_items_of_carts_count_on_any_server(server, tmp_path):
    screen = screen_of(CARTS % server, tmp_path)
    carts = [(read["key"], set().union(*json.loads(read["result"]))) for read in rows_of(FINAL_READS, tmp_path)]
    changes = rows_of("SELECT function, key, TRY_CAST(value AS INT) AS item, outcome, result FROM history", tmp_path)
    removals = [change for change in changes if change["function"] == "remove"]
    removed = {(removal["key"], removal["item"]) for removal in removals if removal["result"] == "true"}
    added = {(add["key"], add["item"]) for add in changes if (add["function"], add["outcome"]) == ("add", "ok")}
    kept = added - {(removal["key"], removal["item"]) for removal in removals}

    def presence(key, item):
        return {item in items for cart, items in carts if cart == key}

    back = sum(True in presence(*removal) for removal in removed)
    lacked = sum(presence(*add) == {True, False} for add in kept)
    assert f"{back} removed items came back" in screen
    assert re.search(f"lacks? {lacked} items", screen)


def test_the_records_that_a_replaced_leader_goes_on_committing_are_lost(tmp_path):
    screen = screen_of(LONELY_LEADER, tmp_path)
    sends = rows_of("SELECT result FROM history WHERE function = 'send' AND outcome = 'ok' ORDER BY ended_ns", tmp_path)
    offsets = [json.loads(send["result"])[1] for send in sends]
    # The old leader acknowledges all up to the heal. Then the new one begins again from where it was cut off.
    ((last, first_again),) = (pair for pair in pairwise(offsets) if pair[1] < pair[0] - 50)
    assert f"{last + 1 - first_again} records lost" in screen
