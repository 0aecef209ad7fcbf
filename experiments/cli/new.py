"""`splitbrain new`: write a commented experiment file, or a copy of a built-in one."""

import re
import shlex
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import click
from rich.console import Console

from splitbrain.cluster.whole_files import draft_of_output
from splitbrain.experiments.cli import new_actor, new_program, new_server, new_tests
from splitbrain.experiments.define.examples import SUFFIXES
from splitbrain.experiments.define.spec.catalogue import CATALOG, names_of_experiments
from splitbrain.experiments.define.spec.document import scalar
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.terminal.output import STORE, Answer, answering, store_option

TEMPLATE = """\
# Run it:      splitbrain run {file}
# On Ray:      splitbrain run {file} --fabric ray
# Check it:    splitbrain validate {file} --plan
# Look it up:  splitbrain list faults | systems | workloads | checkers | metrics; splitbrain explain partition
name: {name}
description: A leader is cut off from the others. Do they elect a new one, and is any acknowledged write lost?

cluster:
  regions: {{us-east-1: 2, eu-west-1: 2, ap-southeast-1: 1}} # servers by region; or nodes: 5
  latency: aws-2025 # measured round trips; splitbrain list profiles

system:
  raft: {{}} # its settings, such as reads: lease; splitbrain explain raft

workload:
  register: # reads, writes and compare-and-sets of single keys
    rate: 50/s # operations in total; without it, 10 clients in a closed loop
    # client_regions: {{us-east-1: 80%, eu-west-1: 20%}} # where the load comes from; by default all regions equally
    keys: 8
    mix: {{read: 50%, write: 40%, cas: 10%}}
    timeout: 2s # how long a client waits for a response
    # retry: {{attempts: 3, after: 500ms}} # retry without a response; by default clients send once
    # phases: [{{for: 5s, rate: 50/s}}, {{for: 15s, rate: 200/s}}] # rates that change, in place of rate

duration: 20s
warm_up: 4s # the first election; left out of the metrics
seed: 1 # the same seed gives the same run on the simulator, bit for bit
repeat: 3 # with seeds 1, 2, 3

chaos: # the faults, and when they happen
  - {{at: 6s, partition: {{isolate: leader}}, for: 5s}}
  - {{at: 14s, crash: {{nodes: random}}, for: 3s}}

check: [linearizable, raft-safety] # checkers that must pass

expect: # what else must hold, in every run
  - availability >= 50%
  - leaders_per_term_max == 1
  - recovery_max_ms <= 10s in 90% of runs

# variants: # the same experiment with other settings; then: splitbrain compare
#   log: {{}}
#   lease: {{system.raft.reads: lease}}
# matrix: {{cluster.fsync: [0ms, 5ms]}} # every combination of these values

# A store without a leader: system: dynamo, and
# workload: {{siblings: {{settle: 2s}}}} # in the last 2 s clients only read, which shows what was lost
"""

SERVICES = """\
# Run it:      splitbrain run {file}
# On Ray:      splitbrain run {file} --fabric ray
name: {name}
description: Web servers that cache what they read from a database. Which service returns stale values?

services:
  web: {{nodes: 2, use: "{code}:Web"}} # a class of your own
  db: {{nodes: 3, raft: {{}}}}

workload:
  register: # clients call the first service
    rate: 100/s
    mix: {{read: 90%, write: 10%}}

duration: 10s
warm_up: 2s # the first election; left out of the metrics

chaos: # the faults, and when they happen
  - {{at: 5s, crash: {{nodes: leader of db}}, for: 2s}}

check: [linearizable of db] # what the callers of the database saw

expect:
  - linearizable is invalid # each web server caches values that the other one has since changed
  - "latency_p50_ms[service=db] <= 50ms"
"""

CODE = (
    '"""The web servers of {file}. A function `read` is a method `on_read`."""\n\nfrom splitbrain.nodes import '
    'Service\n\n\nclass Web(Service):\n    """Responds from memory. Unknown keys are read from the database."""\n\n   '
    " def start(self):\n        self.known = {{}}\n\n    async def on_read(self, key):\n        if key not in "
    'self.known:\n            self.known[key] = await self.call("db", "read", key)\n        return '
    'self.known[key]\n\n    async def on_write(self, key, value):\n        await self.call("db", "write", key, '
    "value)\n        self.known.pop(key, None)\n"
)


def _yaml_string(name: str) -> str:
    """A name as a YAML string: names such as 123 and null need quotes."""
    return name if scalar(name) == name else f'"{name}"'


def _copy_of(experiment: str, path: Path) -> dict[Path, str]:
    """The text of a built-in experiment under another name, and of the files that it needs. Raises BadRequest."""
    text = _copied(CATALOG / f"{experiment}.yaml")
    renamed = re.sub(r"^name: .*$", f"name: {_yaml_string(path.stem)}", text, count=1, flags=re.MULTILINE)
    texts = {path.parent / file.relative_to(CATALOG): _copied(file) for file in _named_in(text)}
    if path in texts:
        raise BadRequest(f"{experiment} builds on a file {path.name}; choose another name")
    return {path: renamed} | texts


def _of_run(name: str, path: Path, store: Path, *, force: bool, trust: bool) -> Answer:
    """Write the file of a stored run. Raises BadRequest, StoreError."""
    from splitbrain.experiments.results.opening import find_run  # lazy: only for a run
    from splitbrain.experiments.results.store import StoreError
    from splitbrain.experiments.results.store.errors import DamagedRun

    try:
        run = find_run(store, name)
    except DamagedRun:
        raise
    except StoreError as error:
        if name.startswith("@"):
            raise
        hint = did_you_mean(name, names_of_experiments(), "splitbrain list experiments")
        raise BadRequest(f"--from {name}: no built-in experiment has this name; {hint}. As a run: {error}") from error
    from splitbrain.experiments.cli.new_from_run import files_of_run, run_options  # lazy: it imports all systems

    texts = files_of_run(run, path, trust=trust)
    for copy in list(texts)[1:]:
        with writing(copy):
            copy.parent.mkdir(parents=True, exist_ok=True)
    _write(texts, force=force)
    document = dict(zip(("file", "code"), map(str, texts), strict=False)) | {"run": run.origin.run}
    return _answer(document, list(texts), f"splitbrain run {path}{run_options(run.plan)}")


def _answer(document: dict[str, str], files: list[Path], command: str) -> Answer:
    def view(out: Console) -> None:
        *others, last = map(str, files)
        written = f"{', '.join(others)} and {last} are written" if others else f"{last} is written"
        out.print(f"{written}; run it: {command}", soft_wrap=True)

    return Answer(document, view)


def _copied(file: Path) -> str:
    """A file of the catalogue. An experiment loses its description, which states results that an edit may refute."""
    text = file.read_text("utf-8")
    return re.sub(r"^description:.*\n(?: .*\n)*", "", text, flags=re.MULTILINE) if file.suffix == ".yaml" else text


def _named_in(text: str) -> Iterator[Path]:
    """The catalogue's files that an experiment needs: its code, the experiment that it extends, and that one's."""
    yield from (file for file in sorted(CATALOG.glob("*.py")) if file.name in text)
    for module in sorted(file.parent for file in CATALOG.glob("*/go.mod") if f"/{file.parent.name}/" in text):
        yield from (*sorted(module.glob("*.go")), module / "go.mod", module / "go.sum")
    if base := re.search(r"^extends: (\S+)", text, flags=re.MULTILINE):
        yield CATALOG / base[1]
        yield from _named_in((CATALOG / base[1]).read_text("utf-8"))


def _filled(path: Path, *, services: bool, server: bool, actor: bool = False) -> dict[Path, str]:
    """The text of each file to write: the experiment, then the code that it names, then a real server."""
    code = path.with_name(f"{path.stem}_client.py") if server else path.with_suffix(".py")
    program = path.with_name(f"{path.stem}_server.py")
    templates = {path: SERVICES, code: CODE} if services else {path: TEMPLATE}
    if actor:
        templates = {path: new_actor.EXPERIMENT, code: new_actor.CODE}
    if server:
        templates = {path: new_server.EXPERIMENT, code: new_server.CLIENT, program: new_server.SERVER}
    values = {"name": _yaml_string(path.stem), "file": path, "code": code.name, "server": program.name}
    return {file: template.format(**values) for file, template in templates.items()}


def _write(texts: dict[Path, str], *, force: bool) -> None:
    """Write all files or none; scripts become executable. Raises BadRequest."""
    for file in texts:
        guard_output(file, None)
        if file.exists() and not force:
            raise BadRequest(f"{file} is there already; choose another name, or replace it with --force")
    with ExitStack() as drafts:  # no file is renamed until all are written
        for file, text in texts.items():
            drafts.enter_context(writing(file))
            draft = drafts.enter_context(draft_of_output(file))
            draft.write_text(text, "utf-8")
    for file, text in texts.items():
        if text.startswith("#!") and file.is_file():
            with writing(file):
                mode = file.stat().st_mode
                file.chmod(mode | (mode & 0o444) >> 2)  # for whoever may read it


def _project(folder: Path, *, force: bool) -> Answer:
    """Write the project of `--tests`. Raises BadRequest."""
    texts = new_tests.files(folder)
    for file in texts:
        with writing(file):
            file.parent.mkdir(parents=True, exist_ok=True)
    _write(texts, force=force)

    def view(out: Console) -> None:
        out.print(f"{folder} now has {', '.join(new_tests.FILES)}", soft_wrap=True)
        out.print(f"one test fails until you fix payments.py: cd {shlex.quote(str(folder))} && pytest", soft_wrap=True)

    paths = list(map(str, texts))
    return Answer({"file": paths[0], "code": paths[1], "tests": paths[2], "files": paths}, view)


@click.command
@click.argument("name")
@click.option(
    "--from",
    "source",
    metavar="EXPERIMENT|RUN",
    help="Copy this built-in experiment, with its comments. For a run, write its file with its variant, seed and "
    "--set applied.",
)
@click.option("--trust", is_flag=True, help="With --from RUN, execute the Python files stored with the run, if any.")
@click.option("--actor", is_flag=True, help="Start a protocol of your own from chain replication, a subclass of Actor.")
@click.option("--services", is_flag=True, help="Write several services that call one another, one of them in Python.")
@click.option(
    "--server",
    is_flag=True,
    help="Write a real server in Python, and its client. You can replace the server with any program.",
)
@click.option(
    "--program",
    "language",
    type=click.Choice(tuple(SUFFIXES)),
    is_flag=False,
    flag_value="python",
    help="Write a broadcast node and an echo node that speak Maelstrom's protocol; by default in Python.",
)
@click.option(
    "--tests", is_flag=True, help="Write a folder NAME with a faulty design, its pytest tests and a CI workflow."
)
@click.option("--force", is_flag=True, help="Replace existing files.")
@store_option
@answering
def new(
    name: str,
    services: bool,
    force: bool,
    source: str | None = None,
    server: bool = False,
    language: str | None = None,
    tests: bool = False,
    actor: bool = False,
    store: Path = Path(STORE),
    trust: bool = False,
) -> Answer:
    """Write an experiment file NAME.yaml, commented and ready to run.

    \b
    splitbrain new first
    splitbrain run first.yaml
    splitbrain new mine --from raft-vs-dynamo
    splitbrain new winner --from @last
    splitbrain new chain --actor
    splitbrain new gossip --program go
    splitbrain new shop --tests
    """
    given = {"--from": source is not None, "--services": services, "--server": server, "--program": language}
    given |= {"--tests": tests, "--actor": actor}
    if len(chosen := [option for option, is_given in given.items() if is_given]) > 1:
        raise BadRequest(f"{chosen[0]} and {chosen[1]} each choose what to write; leave one of them out")
    if tests:
        return _project(Path(name), force=force)
    path = Path(name if name.endswith((".yaml", ".yml")) else f"{name}.yaml")
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]{0,79}", path.stem):
        raise BadRequest(f"{path.stem!r} is not a name for an experiment; use a to z, A to Z, digits, dots and dashes")
    if source is not None and source not in names_of_experiments():
        return _of_run(source, path, store, force=force, trust=trust)
    keys, build = ["file", "code", "server"], None
    if language is not None:
        texts = new_program.files(path, _yaml_string(path.stem), language)
        keys, build = ["file", "code", "echo"], new_program.build_command(path, language)
    elif source is not None:
        texts = _copy_of(source, path)
        for module in (file.parent for file in texts if file.name == "go.mod"):
            with writing(module):
                module.mkdir(exist_ok=True)
            keys, build = ["file", "code"], shlex.join(["go", "build", "-C", str(module)])
    else:
        texts = _filled(path, services=services, server=server, actor=actor)
    _write(texts, force=force)
    command = f"{f'{build} && ' if build else ''}splitbrain run {path}"
    return _answer(dict(zip(keys, map(str, texts), strict=False)), list(texts), command)
