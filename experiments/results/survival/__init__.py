"""Which design survives which failure: a row for each scenario, and a column for each design. Start with table.py.

A design is a variant or a point of the file's matrix. A scenario is one failure, which may be tried at several places,
such as each region. A calm run has the same design and seed but no fault, and harms are measured against it.

table.py           the runs of each cell and place, and the table's record in JSON
builder.py         makes the table from the summaries of a group's runs (names.py shortens designs and places)
fault_variants.py  makes it for variants that differ only in their faults
strips.py          each cell's requests over time for a terminal, and charts.py for a page (cell_series.py: their types)

`experiments/views/scenarios` has its words and its layout.
"""
