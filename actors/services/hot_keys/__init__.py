"""Hot keys: counts of likes on sharded servers, and mitigations for when most requests are for one key.

Read `likes.py` first; `shard.py` holds the counts, and `heavy_hitters.py` finds the hot keys.
"""
