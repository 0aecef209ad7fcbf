"""Checkers that need only the operations of clients, and so apply to any system and to imported histories.

Read `unique_ids.py` first: it is the shortest.
"""
