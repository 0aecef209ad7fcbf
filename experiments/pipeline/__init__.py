"""Leads stored runs through the stages, for all commands: `results` counts, `compare` tests, and `views` gets the data.

A view reads no run. So each function here first reads and counts what its view shows, or takes that from the store's
cache. It calls the view after each design, so that memory holds the requests of only one, and the cache only words.

Tables:
  periods.py         the periods of some designs. Start here
  scenarios.py       designs under scenarios (design_cells.py: the cells of one design)
  cached_cells.py    keeps the cells of both in the cache
  designs.py         the table of three or more designs, and its blocks
  decisions.py       which designs meet the expectations (budgets.py: when they spent their error budgets)

Screens and JSON:
  screens.py         of `run`, `sweep` and `show` (ending.py compares their designs)
  group_answer.py    the JSON and the test cases of a group
  comparisons.py     of `compare` (documents.py: its JSON)

Pages:
  run_pages.py       of one run (requests.py: its requests, which exporters need too)
  side_pages.py      of several runs
  scenario_pages.py  of designs under scenarios
  selection.py       which filters chose the runs of a page
  bundle.py          puts the runs' own pages into the file of several
  plots.py           the trade-off chart of a page, for a notebook
"""
