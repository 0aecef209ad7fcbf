"""The public names, and their pages docs/reference/api.md and docs/reference/appendix/nodes.md.

All are read from the source. The pages show signatures and the first sentence of each docstring.
"""

import ast
import re
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from inspect import cleandoc, getsource
from typing import NamedTuple

from splitbrain.actors.errors import ERRORS, SERVICE_ERROR_KINDS
from splitbrain.experiments.views.reference.markup import fill_page, link, prose, table

MODULES = ("splitbrain", *(f"splitbrain.{name}" for name in ("nodes", "faults", "checks", "servers", "strategies")))
_NODES, _NODES_PAGE = "splitbrain.nodes", "appendix/nodes.md"

FIELDS = "*"
MEMBERS: dict[str, str] = {
    "Service": "settings_type at_most_once any_order request call spawn sleep promise first",
    "Comparison": "verdict gate text users windows to_frame to_json",
    "Promise": "done end",
    "Failed": "__init__",
    "Workload": "* call final_calls",
    "Client": "functions next_call value_for request_for on_reply",
    "Raft": "is_commit_quorum is_election_quorum propose may_stand drawn_timeout_ns",
    "Dynamo": "",
    "RaftSettings": FIELDS,
    "DynamoSettings": FIELDS,
    "ReplicatedService": "settings_type",
    "Carts": "merge",
    "Producer": "__init__ send open commit abort",
    "Consumer": "__init__ poll commit done leave",
    "Streams": "__init__ append read load follow",
    "States": "__init__ load change",
    "Projection": "__init__ follow row",
    "ProtectedService": "settings_type protect",
    **dict.fromkeys(("Breaker", "Hedging", "Shedding", "RequestCodel", "PacketCodel", "VegasLimit"), "__init__"),
    **dict.fromkeys(("Deadlines", "LastIn"), ""),
    "SyncedClock": "__init__ now now_ns",
    "Control": "rules is_down is_paused lay crash pause slow_fsync impair damage load now_ns deliver",
    "Topology": "regions server_count servers clients name names",
    "Checker": "name function of_run models events within_ns finds properties "
    "any_order why_delay_fails detects_at_once",
    "Recording": "topology duration_ns warm_up_ns end_ns history events faults clock_bound_ns",
    "FinishedRun": "history calls events servers server readings name",
    "Server": "",
    "Model": "functions aliases blind initial together step problem starting_from",
    "Metric": "name unit formula measure better labels",
    "Sample": "recording operations",
    "InvalidFile": "",
    "DamagedRun": "",
    "IntervalClock": "__init__ now pass_by",
    "Simulation": (
        "now_ns servers clients leader step run_until run_for pending hold drop deliver inspect request cut inject "
        "heal finish close"
    ),
    "SentRequest": "done wait",
    "NodeState": "attributes",
    "InjectedFault": "is_active heal",
    "StoredRun": "path state",
    "FaultRecord": "number fault planned_ns injected_ns healed_ns nodes detail step messages declared "
    "traits earliest_ns",
    "PytestFixture": "run hunt simulate load_run load_runs",
    "EtcdConnection": "functions __init__ post",
}
"""Classes that also have internal members -> their public members. FIELDS means all fields."""
FOR_THE_ENGINE = ("engine_type",)
"""Members that are public in no class."""
WITH_FIELD_COMMENTS = ("Runs", "Harm", "Gate", "Verdict", "Operation")
"""The results that most scripts read. The pages omit the comments on the fields of other classes."""
WITH_WHOLE_DOCSTRING = ("Reply",)
"""Its docstring is the only table of the values that each workload sends and expects."""

BUILDING_BLOCKS = (
    *("State machines and hashing", "Logs and event sourcing", "Overload", "Clocks", "Replicated data types"),
    *("Built-in models", "The clients of built-in servers", "Tests"),
)
"""Topics whose classes have a summary, but whose methods have only their signatures."""

_SENTENCE_END = re.compile(r"(?<=\.)\s+(?=[A-Z`(])|\n\n")
_ENCODING_OPTION = re.compile(r", (?:gc|array_like|tag|omit_defaults|repr_omit_defaults)=\w+")


class Definition(NamedTuple):
    """A statement that defines a name, with what documents it."""

    name: str
    node: ast.stmt
    module: str
    doc: str


def topics(module: str) -> dict[str, list[str]]:
    """A public module's `__all__`, under the comments that divide it; without its submodules."""
    listed = getsource(import_module(module)).partition("\n__all__ = [")[2].partition("\n]")[0]
    return {
        title: [name for name in re.findall(r'"(\w+)"', names) if f"{module}.{name}" not in MODULES]
        for title, _, names in (part.partition("\n") for part in listed.split("\n    # ")[1:])
    }


def definition(module: str, name: str) -> Definition:
    """Find where a module's name is defined, following imports. Raises KeyError if it has no such name."""
    if name in (defined := _definitions_in(module)):
        return defined[name]
    for node in ast.walk(_parsed(module)[0]):
        if not isinstance(node, ast.ImportFrom):
            continue
        for alias in node.names:
            if name == (alias.asname or alias.name):
                return definition(node.module or "", alias.name)._replace(name=name)
    raise KeyError(f"{module} neither defines nor imports {name}")


def members(defined: Definition) -> list[Definition]:
    """The public fields and methods that a class itself defines; empty for anything but a class."""
    if not isinstance(defined.node, ast.ClassDef):
        return []
    by_name = _definitions(defined.node.body, defined.module)
    if defined.name not in MEMBERS:
        inherited = {name for base in _public_bases(defined) for name in dir(base)} - {"__init__"}
        names = [name for name in by_name if name == "__init__" or not name.startswith("_")]
        names = [name for name in names if not (_is_function(by_name[name]) and name in inherited)]
        return [by_name[name] for name in names if name not in FOR_THE_ENGINE]
    listed = MEMBERS[defined.name].split()
    fields = [member for member in by_name.values() if not _is_function(member)] if FIELDS in listed else []
    fields = [field for field in fields if not field.name.startswith("_")]
    return [*fields, *(by_name.get(name) or _in_base(defined, name) for name in listed if name != FIELDS)]


def _in_base(defined: Definition, name: str) -> Definition:
    """A member that a class inherits."""
    bases = getattr(import_module(defined.module), defined.name).__mro__
    base = next(base for base in bases if name in vars(base))
    return _definitions(getattr(definition(base.__module__, base.__name__).node, "body", []), base.__module__)[name]


def _public_bases(defined: Definition) -> list[type]:
    """The public bases of a class. The page lists their methods once, and not again with each override."""
    public = {name for module in MODULES for name in import_module(module).__all__}
    cls = getattr(import_module(defined.module), getattr(defined.node, "name", ""))
    return [base for base in cls.__mro__[1:] if base.__name__ in public]


def _is_function(defined: Definition) -> bool:
    return isinstance(defined.node, ast.FunctionDef | ast.AsyncFunctionDef)


def public_definitions(module: str) -> list[Definition]:
    """The definitions of a public module's names."""
    return [definition(module, name) for names in topics(module).values() for name in names]


@cache
def _parsed(module: str) -> tuple[ast.Module, list[str]]:
    source = getsource(import_module(module))
    return ast.parse(source), source.splitlines()


@cache
def _definitions_in(module: str) -> dict[str, Definition]:
    return _definitions(_parsed(module)[0].body, module)


def _definitions(body: list[ast.stmt], module: str) -> dict[str, Definition]:
    by_name = {}
    for node, following in zip(body, [*body[1:], None], strict=False):
        match node:
            case ast.ClassDef() | ast.FunctionDef() | ast.AsyncFunctionDef():
                by_name[node.name] = Definition(node.name, node, module, ast.get_docstring(node) or "")
            case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign(targets=[ast.Name(id=name)]):
                text = getattr(following.value, "value", "") if isinstance(following, ast.Expr) else ""
                by_name[name] = Definition(name, node, module, cleandoc(text) if isinstance(text, str) else "")
    return by_name


def api_md() -> str:
    """The page of all modules, which for `splitbrain.nodes` has only its docstring and a link."""
    parts = []
    for module in MODULES:
        doc = (import_module(module).__doc__ or "").replace("\nfrom splitbrain", "\n    from splitbrain")  # as code
        parts += [f"## `{module}`\n", prose(doc)]
        if module == _NODES:
            parts.append(f"The appendix lists [its names]({_NODES_PAGE}): {_topic_links(module, _NODES_PAGE)}.")
        else:
            parts += _sections(module, "###")
    return fill_page("api", modules=parts, errors=_errors_table())


def _errors_table() -> str:
    """The errors that a `Reply` may carry."""
    errors = ERRORS | {f"{kind}: TEXT": error for kind, error in SERVICE_ERROR_KINDS.items()}
    rows = (
        (f"`{name}`", error.meaning, f"`{error.outcome}`", "yes" if error.answered else "no")
        for name, error in errors.items()
    )
    return table(("error", "meaning", "outcome", "counts as available"), rows)


def nodes_md() -> str:
    """The page of `splitbrain.nodes`."""
    return fill_page("appendix/nodes", names=_sections(_NODES, "##"))


def _topic_links(module: str, page: str) -> str:
    anchors = {title: title.lower().replace("'", "").replace(" ", "-") for title in topics(module)}
    return ", ".join(f"[{title}]({page}#{anchor})" for title, anchor in anchors.items())


def _sections(module: str, heading: str) -> Iterator[str]:
    """A module's topics with their names. A name that an earlier module has too gets only a link."""
    for title, names in topics(module).items():
        if names:
            yield f"{heading} {title}\n"
        repeated = []
        for defined in (definition(module, name) for name in names):
            home = _homes()[defined.node]
            if home == module:
                stub = _stub(defined, summarise_methods=title not in BUILDING_BLOCKS)
                yield from (f"{heading}# `{defined.name}`\n", "\n".join(("```python", *stub, "```")))
            else:
                repeated.append(link(defined.name, _page_of(home, seen_from=module)))
        if repeated:
            yield f"`{module}` also has {', '.join(repeated)}."


@cache
def _homes() -> dict[ast.stmt, str]:
    """A public definition -> the first module that has it, under which it is shown."""
    return {defined.node: module for module in reversed(MODULES) for defined in public_definitions(module)}


def _page_of(module: str, seen_from: str) -> str:
    """The relative path to the page of a module; empty if both modules are on one page."""
    if module == _NODES:
        return _NODES_PAGE
    return "../api.md" if seen_from == _NODES else ""


def _stub(defined: Definition, *, summarise_methods: bool = True) -> Iterator[str]:
    """A definition as in its source, without the bodies of functions and without private members."""
    node = defined.node
    if not isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
        yield from _assignment(defined, with_comment=True)
        yield from _quoted(defined.doc)  # whole, since `help` can't show the docstring of a constant
        return
    decorators = map(ast.unparse, node.decorator_list)
    yield from (f"@{decorator}" for decorator in decorators if decorator != "abstractmethod")
    yield from (_ENCODING_OPTION.sub("", line) for line in _signature(defined, node))
    body = _quoted(defined.doc if defined.name in WITH_WHOLE_DOCSTRING else _summary(defined.doc))
    after_method = True
    for member in members(defined):
        is_method = _is_function(member)
        body += [""] if body and (is_method or after_method) else []
        if is_method:
            body += _stub(member if summarise_methods else member._replace(doc=""))
        else:
            body += _assignment(member, with_comment=defined.name in WITH_FIELD_COMMENTS)
        after_method = is_method
    yield from (f"    {line}".rstrip() for line in body or ["..."])


def _assignment(defined: Definition, *, with_comment: bool) -> Iterator[str]:
    """The lines of a constant or a field."""
    node = defined.node
    for line in _parsed(defined.module)[1][node.lineno - 1 : node.end_lineno]:
        yield line[node.col_offset :] if with_comment else line[node.col_offset :].partition("  # ")[0]


def _summary(doc: str) -> str:
    """A docstring's first sentence, and its section on attributes, since these are public members too."""
    attributes = [paragraph for paragraph in doc.split("\n\n") if paragraph.startswith("Attributes:")]
    return "\n\n".join((_SENTENCE_END.split(doc)[0], *attributes))


def _signature(defined: Definition, node: ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef) -> Iterator[str]:
    """The lines up to the colon, under the public name."""
    for index, line in enumerate(_parsed(defined.module)[1][node.lineno - 1 :]):
        code = line[node.col_offset :].partition("  # ")[0].removesuffix(" ...")
        yield code if index else code.replace(node.name, defined.name, 1)
        if code.endswith(":"):
            return


def _quoted(doc: str) -> list[str]:
    if not doc:
        return []
    return (f'"""{doc}\n"""' if "\n" in doc else f'"""{doc}"""').splitlines()
