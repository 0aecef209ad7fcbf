"""The reference: what every name means, read from the tables in the code, and the documents generated from it.

Start with `glossary.py`, which serves `explain` and `list`. `documents.py` names the writer of each reference page.
The prose of those pages is edited in the manual, where comments mark each generated part.
"""
