"""Output for people and for other programs. Views lay out results, and decide nothing.

A view opens no run and starts no comparison: `experiments/pipeline` hands it its data.

terminal/   the screens of `run` and `show`, and how all commands print
notebook/   data frames and plots
report/     self-contained HTML pages and their charts
exporters/  the formats of other tools: Prometheus, Grafana, traces and more
designs/    the tables of a comparison, and its JSON
decision/   which designs meet the expectations, and their error budgets
blocks/     for many designs, a table of numbers for each period or scenario
scenarios/  the words and the layout of the table of scenarios
periods/    those of the table of periods
overview/   what screens and pages show beside those tables
strips/     charts over time, made of characters
tables/     the rows and cells that tables share, and the layout of all tables in a terminal
axes.py     the scales and the round ticks of all charts
reference/  the texts of `splitbrain explain`, and the generator of the manual's reference
"""
