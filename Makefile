# `make demo` and `make test` are each enough on a fresh clone: both install what they need.
BIN = .venv/bin
PYTHON_VERSION := $(shell sed -n 's/.*Python :: \(3\.[0-9]*\)$$/\1/p' setup.cfg)
# Prints the interpreter behind a command or a venv, if it has that version.
PRINT_BASE = import os, sys; "%d.%d" % sys.version_info[:2] == "$(PYTHON_VERSION)" or sys.exit(1); print(os.path.realpath(sys._base_executable))
# Without PYTHON, an existing .venv keeps its own. A new one gets the first that can make a venv, if any.
CANDIDATES = python$(PYTHON_VERSION) python3 python
first_python = $(shell for python in $(1); do "$$python" -c '$(2); $(PRINT_BASE)' 2>/dev/null && break; done)
VENV_PYTHON := $(call first_python,$(BIN)/python,pass)
FOUND_PYTHON = $(or $(call first_python,$(CANDIDATES),import ensurepip),$(call first_python,$(CANDIDATES),pass))
BASE_PYTHON := $(if $(PYTHON),$(call first_python,"$(PYTHON)",pass),$(or $(VENV_PYTHON),$(FOUND_PYTHON)))
UNSUPPORTED = splitbrain needs Python $(PYTHON_VERSION), the latest for which Ray has a build, and \
	$(if $(PYTHON),$(PYTHON) is not that version,there is none on the PATH). \
	Get it with `uv python install $(PYTHON_VERSION)` or `pyenv install $(PYTHON_VERSION)`, or name it with `make PYTHON=/path/to/python`
VENV = .venv/pyvenv.cfg
# The steps of the installation, in order. Each file exists once its step is complete.
FIRST_PACKAGES = .venv/.first-packages
DEPENDENCIES = .venv/.dependencies
INSTALLED = .venv/.installed
STEPPER = .venv/.stepper
TOOLS = .venv/.tools
PIP = $(BIN)/pip install --quiet --disable-pip-version-check --no-compile --constraint constraints.txt
# pip may take a package that it has half unpacked for installed, so after an interruption it writes all anew.
install_packages = again=$$(test ! -e $@.begun || echo --ignore-installed); touch $@.begun && $(PIP) $$again $(1) && rm $@.begun
PRINT_DEPENDENCIES = import configparser as c, tomllib as t; f = c.ConfigParser(); f.read("setup.cfg"); print(f["options"]["install_requires"], *t.load(open("pyproject.toml", "rb"))["build-system"]["requires"], sep="\n")
FROM_SOURCE = PYTHONPATH="$(CURDIR)" $(BIN)/python -m splitbrain
PRINT_DEV_PACKAGES = import configparser as c; f = c.ConfigParser(); f.read("setup.cfg"); print(*map(f["options.extras_require"].get, ("dev", "docs", "servers")))
LINT = .ci/lint
NICE = nice -n 19
SUBMAKE = $(MAKE) --no-print-directory
SIDE_BY_SIDE = $(SUBMAKE) --jobs=3 --keep-going
# Each worker of pytest collects all tests, so more than eight gain little.
JOBS = $$($(BIN)/python -c 'from splitbrain.cluster.available_cores import cores; print(min(cores(), 8))')
LINTS = lint-python lint-js-and-c lint-imports lint-types
PARTS = test-ray test-sim $(LINTS)
# Has a file for each part that has passed. Each target has its own, since one may run during another.
PASSED = .venv/passed
FAILED_PARTS = $(filter-out $(shell ls $(PASSED)),$(PARTS))
# For pytest, as in `make test OPTIONS=--random-order`.
OPTIONS =
# What `make test` runs. The other two targets call it with other values.
SELECT = not slow and (smoke or not costly)
EXAMPLES = few
RAY_JOBS = 0
WITH_EXAMPLES = SPLITBRAIN_EXAMPLES=$(or $(SPLITBRAIN_EXAMPLES),$(EXAMPLES))
# For test-slow, as in FOLDERS="tests/cli tests/experiments/compare".
FOLDERS =
WRONG_FOLDERS = $(filter-out $(filter tests tests/% ./tests/% $(CURDIR)/tests/%,$(wildcard $(FOLDERS))),$(FOLDERS))
# pytest exits with 5 if it has selected nothing, and many folders have no test on Ray.
ALLOW_NO_TESTS = $(if $(FOLDERS),|| [ $$? = 5 ])
CATALOG = experiments/catalog
PACKAGES = actors cluster chaos experiments benchmarks
STEPPER_FILES = cluster/processes/lockstep cluster/processes/preload
STEPPER_SOURCES = cluster/processes/lockstep.c cluster/processes/preload.c $(shell find cluster/processes/stepper -name '*.[ch]')

# Where this is set, as in many containers, each process that a test starts would compile all modules anew.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help install setup demo test test-ci test-slow lint format docs site claims release clean
.PHONY: test-parts test-sim test-ray clang-tidy $(LINTS)
help: ## this list
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:[^#]*## /\t/' | expand -t 15

install: $(STEPPER) ## .venv with splitbrain

setup: $(STEPPER) $(TOOLS) ## the same, and all that its tests need

# The venv is made again unless it has the chosen Python.
ifneq ($(BASE_PYTHON),$(or $(VENV_PYTHON),none))
.PHONY: $(VENV)
endif
$(VENV):
	$(if $(BASE_PYTHON),,$(error $(UNSUPPORTED)))
	@echo "making .venv with $(BASE_PYTHON)"
	@"$(BASE_PYTHON)" -m venv --clear .venv

# Enough for a simulated run.
$(FIRST_PACKAGES): $(VENV) constraints.txt
	@test -x $(BIN)/pip || "$(BASE_PYTHON)" -m venv .venv
	@$(call install_packages,arro3-core arro3-io click msgspec numpy PyYAML rich)
	@touch $@

$(DEPENDENCIES): $(FIRST_PACKAGES) setup.cfg pyproject.toml
	@echo "installing Ray and the other dependencies into .venv"
	@$(BIN)/python -c '$(PRINT_DEPENDENCIES)' >$@.txt
	@$(call install_packages,--requirement $@.txt)
	@touch $@

# Bytecode is written here, by all cores: where Python may write none, each command would compile all that it imports.
# The installation removes a stepper that was built from older sources, and gets no compiler for a new one.
$(INSTALLED): $(DEPENDENCIES) setup.py $(STEPPER_SOURCES)
	@$(BIN)/python -W ignore -m compileall -qq -j0 $(PACKAGES) splitbrain/*.py .venv/lib || true
	@export CC=false; $(call install_packages,--no-deps --no-build-isolation --editable .)
	@touch $@

# Warnings are errors only here. After one, the stepper is built at its first use, as it is after `make demo`.
$(STEPPER): $(INSTALLED)
	@$(BIN)/python -P cluster/processes/stepper_build.py cluster/processes -Werror || true
	@touch $@

# OpenTelemetry's types get a folder of their own: Ray's agent takes any package of that name for the whole of it, and dies.
# Node.js is optional. Without it, `make lint` says what it skips.
$(TOOLS): $(VENV) setup.cfg constraints.txt $(wildcard $(LINT)/package*.json) | $(INSTALLED)
	@echo "installing what the tests need"
	@$(BIN)/python -c '$(PRINT_DEV_PACKAGES)' >$@.txt
	@$(call install_packages,--requirement $@.txt)
	@$(PIP) --no-deps --target .venv/opentelemetry --upgrade opentelemetry-proto
	@command -v npm >/dev/null && npm ci --prefix $(LINT) >/dev/null || echo "going on without ESLint and Prettier"
	@touch $@

# The simulated run needs few packages. But it waits for the installation if it would import what an interrupted one
# has left, or if another goal may install at the same time. No run waits for the stepper, which none of them needs.
# The runs on Ray are in real time, so nothing goes on beside them. On a busy machine they may still be unable to check
# their times, and exit 1. Their output says so, and the demo goes on.
OBJECTIVE = expect=[availability >= 75%, stale_reads_share < 1%]
INSTALLS_FIRST = $(strip $(wildcard .venv/.*.begun) $(word 2,$(MAKECMDGOALS)))
demo: $(if $(INSTALLS_FIRST),$(INSTALLED),$(FIRST_PACKAGES)) ## Raft and Dynamo over three regions, on the simulator and on Ray
	@echo splitbrain run raft-vs-dynamo
	@$(FROM_SOURCE) run raft-vs-dynamo --quiet
	@$(SUBMAKE) --silent $(INSTALLED)
	@echo splitbrain run raft-vs-dynamo --fabric ray --jobs 2
	@$(BIN)/splitbrain run raft-vs-dynamo --fabric ray --jobs 2 $$([ -t 2 ] || echo --quiet) >/dev/null || \
		{ [ $$? = 1 ] && $(BIN)/splitbrain show @last-group --json | grep -c '"machine too small:' >/dev/null; } || \
		{ $(BIN)/splitbrain show @last-group; false; }
	@echo splitbrain report @last-group~1
	@$(BIN)/splitbrain report @last-group~1
	@echo splitbrain compare @last-group~1 @last-group
	@$(BIN)/splitbrain compare @last-group~1 @last-group
	@echo "splitbrain run raft-vs-dynamo --set '$(OBJECTIVE)'"
	@$(BIN)/splitbrain run raft-vs-dynamo --set '$(OBJECTIVE)' --quiet || [ $$? = 1 ]
	@echo
	@echo "That command exits with 1, because it rejects a design."
	@echo "To get the splitbrain command, run: source $(BIN)/activate"

lint: $(LINTS) clang-tidy ## linters and formats of Python, JavaScript and C, import contracts, types

lint-python: setup
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

lint-js-and-c: setup
	$(NICE) $(BIN)/python $(LINT)/check.py

lint-imports: setup
	$(NICE) $(BIN)/lint-imports

# mypy would take types from the user's PYTHONPATH instead of .venv.
lint-types: setup
	PYTHONPATH= $(NICE) $(BIN)/mypy

clang-tidy: setup
	$(NICE) $(BIN)/python $(LINT)/check.py --tidy

format: setup ## format Python, JavaScript and C as `make lint` expects
	$(BIN)/ruff format .
	$(BIN)/python $(LINT)/check.py --format

# A failed command would leave the last line to make, hence `error`.
test: test-parts ## lint, types and the fast tests: about 4 minutes
	$(if $(FAILED_PARTS),$(error FAILED: $(FAILED_PARTS); the errors are above))
	@echo "all passed: $(PARTS)"

test-ci: ## the same with clang-tidy and all tests that are not slow: about 25 minutes
	@$(SUBMAKE) test PASSED=$(PASSED)-ci PARTS="$(PARTS) clang-tidy" SELECT="not slow" EXAMPLES=normal RAY_JOBS=2

test-slow: ## the slow tests, or those in FOLDERS="tests/cli tests/ui": about 3 hours
	$(if $(WRONG_FOLDERS),$(error no such folder of tests: $(WRONG_FOLDERS); name one like tests/experiments/metrics))
	@$(SUBMAKE) test PASSED=$(PASSED)-slow PARTS="test-ray test-sim" SELECT=slow EXAMPLES=normal RAY_JOBS=2

test-parts: setup
	@rm -rf $(PASSED) && mkdir $(PASSED)
	@$(SIDE_BY_SIDE) $(PARTS:%=$(PASSED)/%) || true

$(PARTS:%=$(PASSED)/%): $(PASSED)/%: %
	@touch $@

# Runs on Ray mostly wait. They are in real time, so all else is nice to them.
test-sim: setup
	@$(WITH_EXAMPLES) $(NICE) $(BIN)/pytest -n $(JOBS) --dist worksteal -m "not ray and $(SELECT)" \
		$(OPTIONS) $(FOLDERS) $(ALLOW_NO_TESTS)

# The output comes at the end, so that it is not mixed with that of test-sim.
test-ray: setup
	@output=$$(mktemp); \
	$(WITH_EXAMPLES) $(BIN)/pytest -n $(RAY_JOBS) --dist loadfile -m "ray and $(SELECT)" $(OPTIONS) $(FOLDERS) \
		>$$output 2>&1 $(ALLOW_NO_TESTS); failed=$$?; \
	cat $$output; rm $$output; exit $$failed

docs: setup ## write the documents that are made from the code
	$(BIN)/python -m splitbrain.experiments.views.reference.documents

site: setup ## the manual as a site with search, in build/site; it works offline
	$(BIN)/mkdocs build --config-file docs/site/mkdocs.yml
	@echo "open build/site/index.html"

claims: install ## every claim of the texts, run and measured; then a course to read, in course/
	$(BIN)/splitbrain claims --report course

release: setup ## a wheel and a source distribution, in dist/
	$(BIN)/python -m build

clean: ## remove .venv and caches; runs stay
	rm -rf .venv $(LINT)/node_modules build dist *.egg-info .pytest_cache .mypy_cache .ruff_cache .import_linter_cache .hypothesis
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
	rm -f $(STEPPER_FILES)
