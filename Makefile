# `make demo` and `make test` are each enough on a fresh clone: both install what they need.
BIN = .venv/bin
PYTHONS := $(shell sed -n 's/.*Python :: \(3\.[0-9]*\)$$/\1/p' setup.cfg)
# Prints the interpreter behind a command or a venv, if its version is supported.
PRINT_BASE = import os, sys; "%d.%d" % sys.version_info[:2] in "$(PYTHONS)".split() or sys.exit(1); print(os.path.realpath(sys._base_executable))
IS_COMPLETE = import ensurepip, sysconfig; open(sysconfig.get_path("include") + "/Python.h")
# Without PYTHON, an existing .venv keeps its own. A new one gets the first that can make a venv and compile, if any.
# The distribution's Python comes first: pyenv's usual build takes a fifth longer.
CANDIDATES = /usr/bin/python3 python3 $(PYTHONS:%=python%) python
first_python = $(shell for python in $(1); do "$$python" -c '$(2); $(PRINT_BASE)' 2>/dev/null && break; done)
VENV_PYTHON := $(call first_python,$(BIN)/python,pass)
FOUND_PYTHON = $(or $(call first_python,$(CANDIDATES),$(IS_COMPLETE)),$(call first_python,$(CANDIDATES),import ensurepip),$(call first_python,$(CANDIDATES),pass))
BASE_PYTHON := $(if $(PYTHON),$(call first_python,"$(PYTHON)",pass),$(or $(VENV_PYTHON),$(FOUND_PYTHON)))
UNSUPPORTED = splitbrain needs Python $(firstword $(PYTHONS)) to $(lastword $(PYTHONS)), and $(if $(PYTHON),$(PYTHON) is none of them,there is none on the PATH); name one with: make PYTHON=/path/to/python
VENV = .venv/pyvenv.cfg
INSTALLED = .venv/.installed
TOOLS = .venv/.tools
PIP = $(BIN)/pip install --quiet --disable-pip-version-check --no-compile --constraint constraints.txt
PRINT_DEV_PACKAGES = import configparser as c; f = c.ConfigParser(); f.read("setup.cfg"); print(*map(f["options.extras_require"].get, ("dev", "docs", "servers")))
LINT = .ci/lint
NICE = nice -n 19
SIDE_BY_SIDE = $(MAKE) --no-print-directory --jobs=3 --keep-going
# For pytest, as in `make test OPTIONS=--random-order`.
OPTIONS =
SELECT = not long
RAY_JOBS = 2
SLICE = $(shell git rev-parse --short=8 HEAD 2>/dev/null || echo 0)
CATALOG = experiments/catalog
PACKAGES = actors cluster chaos experiments benchmarks
COMPILED = $(shell find actors cluster experiments -name '*.py[xd]' -o -name '*.pxi')
STEPPER = cluster/processes/lockstep.c cluster/processes/preload.c $(shell find cluster/processes/stepper -name '*.[ch]')

# Where this is set, as in many containers, each process that a test starts would compile all modules anew.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help install setup demo quick test test-rest test-sim test-ray test-slice test-long test-versions costs lint format docs site claims release layouts clean
help: ## this list
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:[^#]*## /\t/' | expand -t 15

install: $(INSTALLED) ## .venv with splitbrain

setup: $(TOOLS) ## the same, and all that its tests need

# The venv is made again unless it has the chosen Python.
ifneq ($(BASE_PYTHON),$(or $(VENV_PYTHON),none))
.PHONY: $(VENV)
endif
$(VENV):
	$(if $(BASE_PYTHON),,$(error $(UNSUPPORTED)))
	@echo "making .venv with $(BASE_PYTHON)"
	@"$(BASE_PYTHON)" -m venv --clear .venv

# Bytecode is written here, by all cores: where Python may write none, each command would compile all that it imports.
$(INSTALLED): $(VENV) setup.cfg setup.py constraints.txt $(COMPILED) $(STEPPER)
	@echo "installing into .venv and compiling the simulator: a minute or two"
	@test -x $(BIN)/pip || "$(BASE_PYTHON)" -m venv .venv
	@rm -f cluster/processes/lockstep cluster/processes/preload
	@SPLITBRAIN_WERROR=1 $(PIP) --editable .
	@$(BIN)/python -W ignore -m compileall -qq -j0 $(PACKAGES) splitbrain/*.py .venv/lib || true
	@touch $@

# OpenTelemetry's types get a folder of their own: Ray's agent takes any package of that name for the whole of it, and dies.
# Node.js is optional. Without it, `make lint` says what it skips.
$(TOOLS): $(VENV) setup.cfg constraints.txt $(wildcard $(LINT)/package*.json) | $(INSTALLED)
	@echo "installing what the tests need"
	@$(BIN)/python -c '$(PRINT_DEV_PACKAGES)' | $(PIP) --requirement /dev/stdin
	@$(PIP) --no-deps --target .venv/opentelemetry --upgrade opentelemetry-proto
	@command -v npm >/dev/null && npm ci --prefix $(LINT) >/dev/null || echo "going on without ESLint and Prettier"
	@touch $@

# On a busy machine the runs on Ray can't check their times, and exit 1. Their output says so, and the demo goes on.
demo: install ## Raft and Dynamo over three regions, on the simulator and on Ray: three minutes
	$(BIN)/splitbrain run raft-vs-dynamo --quiet
	@echo $(BIN)/splitbrain run raft-vs-dynamo --fabric ray
	@$(BIN)/splitbrain run raft-vs-dynamo --fabric ray $$([ -t 2 ] || echo --quiet) || \
		{ [ $$? = 1 ] && $(BIN)/splitbrain show @last-group --json | grep -c '"machine too small:' >/dev/null; }
	$(BIN)/splitbrain report @last-group~1

# mypy would take types from the user's PYTHONPATH instead of .venv.
lint: setup ## linters and formats of Python, JavaScript and C, import contracts, types
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(NICE) $(BIN)/python $(LINT)/check.py
	$(BIN)/lint-imports
	PYTHONPATH= $(NICE) $(BIN)/mypy

format: setup ## format Python, JavaScript and C as `make lint` expects
	$(BIN)/ruff format .
	$(BIN)/python $(LINT)/check.py --format

# Runs on Ray mostly wait. They are in real time, so all else is nice to them.
test: setup ## lint, the cheap tests and the smoke tests: 5 to 10 minutes
	@SPLITBRAIN_EXAMPLES=few $(SIDE_BY_SIDE) test-ray lint test-sim SELECT="not long and not costly" RAY_JOBS=0

test-rest: setup ## the costly tests, and all properties with more examples
	@$(SIDE_BY_SIDE) test-ray test-sim SELECT="not long and (costly or hypothesis)"

test-sim: setup ## the tests that start no Ray, except the long ones
	@$(NICE) $(BIN)/pytest -n 2 --dist worksteal -m "not ray and $(SELECT)" $(OPTIONS)

test-ray: setup ## the tests on Ray, except the long ones; their output comes at the end
	@output=$$(mktemp); \
	$(BIN)/pytest -n $(RAY_JOBS) --dist loadfile -m "ray and $(SELECT)" $(OPTIONS) >$$output 2>&1; failed=$$?; \
	cat $$output; rm $$output; exit $$failed

quick: setup ## ruff, and the cheap tests of protocols, faults and checkers: a minute
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	SPLITBRAIN_EXAMPLES=few $(BIN)/pytest -q -n 2 -m "not long and not ray and not costly" tests/actors tests/chaos tests/experiments/checkers

test-slice: setup ## some minutes of the long tests, drawn with SLICE, by default the commit
	@echo "to repeat this slice: make test-slice SLICE=$(SLICE)"
	@$(SIDE_BY_SIDE) test-ray test-sim SELECT=long OPTIONS="--slice $(SLICE) $(OPTIONS)"

test-long: setup ## the long searches, test-versions, and all properties with new examples
	@SPLITBRAIN_EXAMPLES=search $(SIDE_BY_SIDE) test-ray test-sim SELECT="(long or hypothesis)"

costs: setup ## measure the tests of test-sim, for tests/costs.txt
	SPLITBRAIN_EXAMPLES=few $(BIN)/pytest -n 2 --dist loadfile -m "not long and not ray" --record-costs $(OPTIONS)

test-versions: setup ## the main commands with the lowest and the newest versions that setup.cfg allows
	$(BIN)/pytest -m long tests/installed/test_versions.py

docs: setup ## write the documents that are made from the code
	$(BIN)/python -m splitbrain.experiments.reference.documents

site: setup ## the manual as a site with search, in build/site; it works offline
	$(BIN)/mkdocs build --config-file docs/site/mkdocs.yml
	@echo "open build/site/index.html"

claims: install ## every claim of the texts, run and measured; then a course to read, in course/
	$(BIN)/splitbrain claims --report course

release: setup ## a wheel and a source distribution, in dist/
	$(BIN)/python -m build

layouts: ## tell the compiled parts which fields the classes have that they read
	$(BIN)/python -m splitbrain.actors.layout $(filter %/layout.pxi,$(COMPILED))

clean: ## remove .venv and caches; runs stay
	rm -rf .venv $(LINT)/node_modules build dist *.egg-info .pytest_cache .mypy_cache .ruff_cache .import_linter_cache .hypothesis
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
	find actors cluster experiments \( -name '*.so' -o -name lockstep -o -name preload \) -delete
	rm -f $(patsubst %.pyx,%.c,$(filter %.pyx,$(COMPILED)))
