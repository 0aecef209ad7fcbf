"""Resolves the key `like`: `dynamo: {like: cassandra}` pastes the keys of products/cassandra.yaml under a file's own.

The law: a file with `like` has the plans of the file in which the product's keys are written wherever it has none of
its own. They are pasted last, after all overrides, so a variant that replaces the system inherits nothing.

A product's file has up to three keys. `system` has its settings under the system's name, `cluster` is as in any file,
and `workload` has the keys for each workload that calls the system. The paper's Raft needs no model, so a subclass of
`Raft` may be like it too.
"""

import copy
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path as FilePath
from typing import Annotated, Any, NamedTuple

from splitbrain.actors.settings import Settings
from splitbrain.actors.systems import SYSTEMS
from splitbrain.actors.workload import Workload
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.spec.document import Tree, read_tree
from splitbrain.experiments.define.spec.fields import reading, settings_model
from splitbrain.experiments.define.spec.file_model import Key, fields_of
from splitbrain.experiments.define.spec.kinds import Maybe
from splitbrain.experiments.define.spec.messages import LIKE, PAPER, SYSTEM_OF_PRODUCT, like_choices, shown
from splitbrain.experiments.define.spec.overrides import ENTRIES, SETTINGS, TIMES
from splitbrain.experiments.define.spec.paper_defaults import with_paper_defaults
from splitbrain.experiments.define.spec.problem import Path, Problem, path_text
from splitbrain.experiments.define.spec.short_forms import long_choice
from splitbrain.experiments.define.spec.systems import own_system
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.measure.workloads.named import load_workload

FOLDER = FilePath(__file__).parent.parent / "products"
PURPOSE = "a product whose settings apply to the system, the cluster and the clients, wherever the file has none"
PRECEDENCE = ("etcd", "cassandra", PAPER)  # the keys of a shared cluster come from the first product that has them
SHORT_FORMS = {"routing": "choose"}  # a key that may have a word in place of its mapping -> the key of that word
ONE_VALUE = (*TIMES, *ENTRIES)  # a distribution or a mapping of names is one value, and does not merge


class Like(NamedTuple):
    """A key `like` that names a product, and what it has set."""

    path: Path  # of the system's settings
    product: str
    inherited: dict[Path, Any]  # the values that the file leaves to the product


class Resolved(NamedTuple):
    """A file's values with its products' in place of the keys `like`."""

    document: dict[str, Any]
    likes: tuple[Like, ...] = ()


def file_of(product: str) -> FilePath:
    """The file of a product in SYSTEM_OF_PRODUCT."""
    return FOLDER / f"{product}.yaml"


@cache
def _keys_of(product: str) -> dict[str, Any]:
    keys: dict[str, Any] = read_tree(file_of(product)).plain()
    return keys


def products_of(system: str) -> list[str]:
    """The products that a system can be like."""
    return [product for product, own in SYSTEM_OF_PRODUCT.items() if own == system]


def like_key(system: str) -> dict[str, tuple[Any, Key]]:
    """The key `like` for the model of a system's settings, if it has products. `resolved` removes the valid ones."""

    def product(value: Any) -> Any:
        if value not in products:
            raise ValueError(f"{system} can't be like {shown(value)}; write {like_choices()}")
        return value

    if not (products := products_of(system)):
        return {}
    kind = Maybe(reading(product, {"type": "string", "enum": products}))
    return {LIKE: (Annotated[Any, kind], Key(default=None, description=PURPOSE))}


def resolved(document: dict[str, Any]) -> Resolved:
    """Paste the products into a file of one configuration, which is not changed.

    What is malformed, a wrong `like` too, stays for the file's model to report.
    """
    document = with_paper_defaults(document)
    if not (named := list(_named_products(document))):
        return Resolved(document)
    document = copy.deepcopy(document)
    likes = []
    for path, product, kind_of_settings in sorted(named, key=lambda like: PRECEDENCE.index(like[1])):
        settings, keys = document, _keys_of(product)
        for key in path:
            settings = settings[key]
        del settings[LIKE]
        inherited = _paste(settings, _taken_by(kind_of_settings, keys["system"][SYSTEM_OF_PRODUCT[product]]), path)
        for where, kind, own in _workloads_calling(document, path):
            inherited |= _paste(own, _taken_by(kind, keys.get("workload", {})), where)
        if (cluster := _cluster_keys(keys, document)) and isinstance(document.get("cluster", {}), dict):
            inherited |= _paste(document.setdefault("cluster", {}), cluster, ("cluster",))
        likes.append(Like(path, product, inherited))
    return Resolved(document, tuple(likes))


def pasted(document: dict[str, Any]) -> dict[str, Any]:
    """A valid file that needs no product's file, for those who edit its keys or keep it."""
    return resolved(document).document


def origin_of(path: Path, likes: Iterable[Like]) -> Like | None:
    """The `like` that has set the value at a path; None if it is the file's own, or a default."""
    return next((like for like in likes for key in like.inherited if path[: len(key)] == key), None)


def problem_at(tree: Tree, likes: Iterable[Like], path: Path, message: str, name: str = "") -> Problem:
    """`Tree.problem`, except that one about a product's value is at the line of its `like`, and says so."""
    if (like := origin_of(path, likes)) is None:
        return tree.problem(path, message, name)
    note = f"`{LIKE}: {like.product}` sets this key unless you do"
    return Problem(*tree.mark_of((*like.path, LIKE)), path_text(path), f"{message}; {note}", name)


def _named_products(document: Mapping[str, Any]) -> Iterator[tuple[tuple[str, ...], str, type[Settings]]]:
    """The path of each system's settings that name a product of that system, the product, and their class."""
    services = document.get("services")
    parts = {("services", name): part for name, part in services.items()} if isinstance(services, dict) else {}
    for path, part in ((("system",), document.get("system")), *parts.items()):
        if isinstance(part, dict) and part.get("groups") is None:  # with groups, `raft` stands for multi-raft
            for product, system in SYSTEM_OF_PRODUCT.items():
                if isinstance(settings := part.get(system), dict) and settings.get(LIKE) == product:
                    yield (*path, system), product, SYSTEMS[system].settings_type
            if kind := _settings_of_subclass_like_paper(part):
                yield (*path, SETTINGS), PAPER, kind


def _settings_of_subclass_like_paper(part: Mapping[str, Any]) -> type[Settings] | None:
    """The class of the settings if a user's subclass of Raft has `like: paper`, and no setting of that name."""
    settings, place = part.get(SETTINGS), part.get("mutant") or part.get("use")
    if not (isinstance(settings, dict) and settings.get(LIKE) == PAPER and isinstance(place, str)):
        return None
    try:
        kind = own_system(place)
    except NoSuchClass:
        return None
    is_raft = issubclass(kind, SYSTEMS[SYSTEM_OF_PRODUCT[PAPER]])
    return kind.settings_type if is_raft and LIKE not in kind.settings_type.__struct_fields__ else None


def _paste(own: dict[str, Any], given: Mapping[str, Any], path: Path) -> dict[Path, Any]:
    """Add the given keys that a mapping lacks, at any depth. Returns them by path."""
    added = {}
    for key, value in given.items():
        if key not in own:
            own[key] = added[*path, key] = copy.deepcopy(value)
            continue
        inner, value = _long_form(key, own[key]), _long_form(key, value)
        if isinstance(inner, dict) and isinstance(value, dict) and key not in ONE_VALUE:
            own[key] = inner
            added |= _paste(inner, value, (*path, key))
    return added


def _long_form(key: str, value: Any) -> Any:
    return {SHORT_FORMS[key]: value} if key in SHORT_FORMS and isinstance(value, str) else value


def _cluster_keys(keys: Mapping[str, Any], document: Mapping[str, Any]) -> dict[str, Any]:
    """A product's keys for the cluster. In a run that is an order from its start, that stands in for the transport."""
    is_order = document.get("order") is not None and document.get("order_after") is None
    return {key: value for key, value in keys.get("cluster", {}).items() if not (is_order and key == "transport")}


def _workloads_calling(document: dict[str, Any], system: Path) -> Iterator[tuple[Path, type[Workload], dict[str, Any]]]:
    """The path, class and settings of each workload that calls a system. Short forms become mappings, in place."""
    if isinstance(name := document.get("workload"), str):
        document["workload"] = long_choice(name)
    written = document.get("workload")
    items: dict[Path, Any] = {("workload",): written}
    if isinstance(written, list):
        items = {("workload", index): item for index, item in enumerate(written)}
    for path, item in items.items():
        if not isinstance(item, dict):
            continue
        if system[0] == "services" and (item.get("service") or next(iter(document["services"]))) != system[1]:
            continue
        for name in [name for name in item if name in WORKLOADS and "use" not in item]:
            item[name] = {} if item[name] is None else item[name]
            if isinstance(item[name], dict):
                yield (*path, name), WORKLOADS[name], item[name]
        if isinstance(item.get("use"), str):
            yield from _own_workload(item, path)


def _own_workload(item: dict[str, Any], path: Path) -> Iterator[tuple[Path, type[Workload], dict[str, Any]]]:
    """A user's workload, whose settings may stand both beside `use` and under `with`. The built-in ones move out."""
    try:
        kind = load_workload(item["use"])
    except NoSuchClass:
        return
    if isinstance(nested := item.get(SETTINGS) or {}, dict):
        item |= {key: nested.pop(key) for key in list(nested) if key in _built_in_keys(kind) - item.keys()}
        yield path, kind, item


def _taken_by(kind: type[Settings], keys: Mapping[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in keys.items() if key in _built_in_keys(kind)}


def _built_in_keys(kind: type[Settings]) -> set[str]:
    """The keys of some settings, without those that a user's class declares: they have its meaning and its default."""
    try:
        fields = fields_of(settings_model(kind)).values()
    except TypeError:  # a field that no file can express, which is reported elsewhere
        return set()
    return {one.name for one in fields if one.key.source and one.key.source[0].__module__.startswith("splitbrain.")}
