"""The built-in names: the tables behind `list WHAT` and `explain TERM`, read from docstrings.

Each list imports its table on demand, and only the requested rows, so explaining a fault imports no checker and no
protocol.
"""

import inspect
import re
import textwrap
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.settings import Settings, file_key
from splitbrain.cluster.models.latency import load_profile, profile_names
from splitbrain.experiments.define.spec.catalogue import CATALOG, names_of_experiments
from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.messages import LIKE, PAPER, SYSTEM_OF_PRODUCT, like_line
from splitbrain.experiments.define.spec.setting_text import allowed_values, default_text, purposes
from splitbrain.experiments.views.reference.terms import METRIC_OF_HEAD, TERMS

Names: TypeAlias = Collection[str] | None
"""The requested names of a list; None means all."""


class Term(NamedTuple):
    """A named thing with its explanation."""

    kind: str  # singular: fault, checker, ...
    name: str
    line: str  # in one sentence
    paragraph: str
    settings: type[Settings] | None = None
    keys: tuple[SettingRow, ...] = ()  # instead of `settings`, for a part of the file such as `cluster`

    def rows(self) -> list[SettingRow]:
        """One row for each of its settings."""
        return list(self.keys if self.settings is None else settings_rows(self.settings))


def systems(only: Names = None) -> Iterator[Term]:
    """The systems that servers can run."""
    from splitbrain.actors.systems import SYSTEMS

    for name in _among(SYSTEMS, only):
        kind = SYSTEMS[name]
        module = inspect.getmodule(kind)
        term = term_from_docstring("system", name, (module and module.__doc__) or kind.__doc__, kind.settings_type)
        pointers = [
            f"`{like_line(product)}` is the model of {_in_sentence(product)}; "
            f"`splitbrain explain {product}` lists its settings."
            for product, system in SYSTEM_OF_PRODUCT.items()
            if name in (product, system)
        ]
        yield term._replace(paragraph="\n\n".join((term.paragraph, *pointers)))


def _in_sentence(product: str) -> str:
    return "the paper's algorithm" if product == PAPER else product


def products(only: Names = None) -> Iterator[Term]:
    """The products that `like` selects, with their files."""
    for name in _among(SYSTEM_OF_PRODUCT, only):
        from splitbrain.experiments.define.spec.products import file_of

        line = f"The settings with which {SYSTEM_OF_PRODUCT[name]} behaves like {_in_sentence(name)}."
        usage = (
            f"To use them: `{like_line(name)}`. Your own keys win. Those under `workload` apply to each workload that "
            "calls the system."
        )
        text = textwrap.indent(file_of(name).read_text(encoding="utf-8").rstrip(), "    ", lambda _: True)
        yield Term("product", name, line, f"{line} {usage}\n\n{text}")


def faults(only: Names = None) -> Iterator[Term]:
    """The faults that a schedule can inject."""
    from splitbrain.actors.real.faults import DIFFERENCES
    from splitbrain.chaos.faults import FAULTS

    for name in _among(FAULTS, only):
        text = inspect.cleandoc(FAULTS[name].__doc__ or "")
        if name in DIFFERENCES:
            text += f"\n\nOn a real server: {DIFFERENCES[name]}"
        yield term_from_docstring("fault", name, text, FAULTS[name])


def workloads(only: Names = None) -> Iterator[Term]:
    """The workloads that clients can run."""
    from splitbrain.experiments.measure.workloads import WORKLOADS

    selected = _among(WORKLOADS, only)
    modules = Counter(map(inspect.getmodule, WORKLOADS.values())) if selected else {}
    for name in selected:
        kind, module = WORKLOADS[name], inspect.getmodule(WORKLOADS[name])
        has_own_module = modules[module] == 1  # then the module's docstring has more detail
        yield term_from_docstring(
            "workload", name, (has_own_module and module and module.__doc__) or kind.__doc__, kind
        )


def checkers(only: Names = None) -> Iterator[Term]:
    """The checkers that can judge a run."""
    from splitbrain.experiments.measure.checkers import CHECKERS

    for name in _among(CHECKERS, only):
        yield term_from_docstring("checker", name, CHECKERS[name].function.__doc__)


def models(only: Names = None) -> Iterator[Term]:
    """The sequential models of one object, for `linearizable` and for `splitbrain check FILE --model`."""
    from splitbrain.experiments.measure.checkers.linearizable.models import MODELS

    for name in _among(MODELS, only):
        term = term_from_docstring("model", name, MODELS[name].__doc__)
        use = f"Use it: check: [{{linearizable: {{model: {name}}}}}], or splitbrain check FILE --model {name}"
        yield term._replace(paragraph=f"{term.paragraph}\n\nFunctions: {model_functions(name)}.\n\n{use}")


def model_functions(name: str) -> str:
    """A model's functions, each with its aliases in brackets."""
    from splitbrain.experiments.measure.checkers.linearizable.models import MODELS

    model, texts = MODELS[name](), []
    for function in sorted(model.functions):
        aliases = ", ".join(f"`{alias}`" for alias, meant in model.aliases.items() if meant == function)
        texts.append(f"`{function}` ({aliases})" if aliases else f"`{function}`")
    return ", ".join(texts)


def metrics(only: Names = None) -> Iterator[Term]:
    """The metrics of a run."""
    from splitbrain.experiments.measure.metric_titles import title_of
    from splitbrain.experiments.measure.metrics import METRICS
    from splitbrain.experiments.measure.metrics.queries import whole_query

    for name in _among(METRICS, only):
        metric = METRICS[name]
        labels = f"; also by {', '.join(metric.labels)}" if metric.labels else ""
        better = f" {metric.better.capitalize()} is better." if metric.better else ""
        least = f"{metric.least:.3g}" if metric.least_is == "absolute" else f"{metric.least:.1%}"
        threshold = f" A comparison of this metric ignores changes below {least}." if metric.least else ""
        first, _, second = metric.formula.partition(". ")
        line, rest = f"{first} ({metric.unit}{labels})", f"{second}." if second else ""
        parts = [
            f'Output and reports call it "{title_of(name)}".{better}',
            f"{line}.",
            f"{rest}{threshold}".strip(),
            metric.more,
        ]
        if query := whole_query(name):
            parts += ["This query for `splitbrain sql` gives it:", textwrap.indent(query, "    ")]
        yield Term("metric", name, line, "\n\n".join(filter(None, parts)))


def metrics_by_title() -> dict[str, str]:
    """The metric that each title or column header stands for, spelt as by `named`."""
    from splitbrain.experiments.measure.metric_titles import title_of
    from splitbrain.experiments.measure.metrics import METRICS

    return METRIC_OF_HEAD | {named(title_of(name)).lower(): name for name in METRICS}


def profiles(only: Names = None) -> Iterator[Term]:
    """The built-in latency profiles."""
    for name in _among(profile_names(), only):
        profile = load_profile(name)
        regions = ", ".join(profile.regions)
        more = f"{profile.description} Source: {profile.source} ({profile.date}). Regions: {regions}."
        yield Term("profile", name, f"{profile.description} {len(profile.regions)} regions.", more)


def mutants(only: Names = None) -> Iterator[Term]:
    """The mutants: deliberately broken variants of systems."""
    from splitbrain.chaos.zoo import FACTS, MUTANTS
    from splitbrain.chaos.zoo.needs import NEEDS

    for system, kinds in MUTANTS.items():
        for name in _among(kinds, only):
            term, fact = _mutant_term(name, kinds[name]), FACTS[system][name]
            number = f"zoo {fact.number}" if fact.number is not None else "beside the zoo's list"
            details = f"Breaks: {fact.breaks}. Source: {fact.source} ({number})."
            if not fact.hunted:
                details += " No general hunt is known to find it."
            if name in NEEDS[system]:
                details += f" Does nothing without {NEEDS[system][name].text}."
            summary = f"{system}: {mutant_summary(kinds[name])}"
            yield term._replace(
                line=f"{summary} Breaks: {fact.breaks}. Source: {fact.source}.",
                paragraph=f"A wrong {system}. {term.paragraph}\n\n{details}",
            )


def _mutant_term(name: str, kind: type) -> Term:
    return term_from_docstring("mutant", name, re.sub(r"^Zoo \d+[^.]*\. ", "", kind.__doc__ or ""))


def mutant_summary(kind: type) -> str:
    """A mutant's first sentence, without the property in brackets at its end."""
    return re.sub(r"\s*\([^()]*\)(?=\.$)", "", _mutant_term("", kind).line)


def experiments(only: Names = None) -> Iterator[Term]:
    """The experiments of the catalogue. If a description opens with a question, lists show only that."""
    for name in _among(names_of_experiments(), only):
        described = read_tree(CATALOG / f"{name}.yaml").plain().get("description", "")
        question, mark, _ = described.partition("?")
        yield Term("experiment", name, question + mark, f"{described}\n\nRun it: splitbrain run {name}")


def targets(only: Names = None) -> Iterator[Term]:
    """The words that select the nodes a fault hits."""
    from splitbrain.chaos.targets import CLIENT_WORDS, RACK_WORDS, STEP_WORDS, TARGET_WORDS

    words = TARGET_WORDS | STEP_WORDS | RACK_WORDS | CLIENT_WORDS
    for word in _among(words, only):
        yield Term("target", word, words[word], f"As a target, {word} means {words[word]}.")


def conditions(only: Names = None) -> Iterator[Term]:
    """The conditions that `when`, `until`, `steady_state` and `stop_when` can use."""
    from splitbrain.chaos.conditions import CONDITIONS

    for name in _among(CONDITIONS, only):
        yield Term("condition", name, CONDITIONS[name], f"True when: {CONDITIONS[name]}.")


def mixes(only: Names = None) -> Iterator[Term]:
    """The built-in fault schedules."""
    from splitbrain.experiments.define.spec.mixes import FOLDER, names

    for name in _among(names(), only):
        path = FOLDER / f"{name}.yaml"
        described = str(read_tree(path).plain()["description"])
        yield Term("mix", name, described, f"{described}\n\nTo use it: `chaos: {name}`. Its steps: {path}")


def scenarios(only: Names = None) -> Iterator[Term]:
    """The built-in files of scenarios, with their texts."""
    lines = {
        "common": "The failures that most systems meet, each injected at every distinct target.",
        "thorough": "The common failures, and six more in which designs often differ.",
    }
    for name in _among(tuple(lines), only):
        from splitbrain.experiments.define.spec.points import BUILT_IN

        line, path = lines[name], BUILT_IN[name]
        text = textwrap.indent(path.read_text(encoding="utf-8").rstrip(), "    ")
        usage = f"To use it: `splitbrain run FILE --set scenarios={name}`."
        yield Term("scenarios", name, line, f"{line} {usage} Its file: {path}\n\n{text}")


def anomalies(only: Names = None) -> Iterator[Term]:
    """The anomalies that checkers find."""
    from splitbrain.experiments.views.reference.anomalies import ANOMALIES

    for name in _among(ANOMALIES, only):
        anomaly = ANOMALIES[name]
        by = ", ".join(anomaly.checkers) or "no checker here"
        yield Term("anomaly", name, anomaly.meaning, f"{anomaly.meaning} Found by: {by}.")


def terms(only: Names = None) -> Iterator[Term]:
    """Technical terms, and the column headers of tables."""
    for name in _among(TERMS, only):
        yield Term("term", name, TERMS[name], TERMS[name])


def keys(only: Names = None, *, without: Collection[str] = ()) -> Iterator[Term]:
    """The keys of an experiment file, each with its nested settings if it has any.

    Args:
        without: the systems and workloads whose settings are left out.
    """
    from splitbrain.experiments.views.reference.file_keys import explanations, key_names, nested_settings
    from splitbrain.experiments.views.reference.key_tables import model_rows

    meanings = explanations(without) if _among(key_names(), only) else {}
    nested = nested_settings() if meanings else {}
    for name in _among(meanings, only):
        term, kind = Term("key", name, *meanings[name]), nested.get(name)
        if kind is None:
            yield term
        elif issubclass(kind, Settings):
            yield term._replace(settings=kind)
        else:
            yield term._replace(keys=tuple(model_rows(kind)))


def _among(names: Iterable[str], only: Names) -> list[str]:
    """Filter names by `only`."""
    return [name for name in names if only is None or name in only]


LISTS: Mapping[str, Callable[..., Iterator[Term]]] = {
    "systems": systems,
    "products": products,
    "faults": faults,
    "workloads": workloads,
    "checkers": checkers,
    "models": models,
    "anomalies": anomalies,
    "metrics": metrics,
    "profiles": profiles,
    "mutants": mutants,
    "targets": targets,
    "conditions": conditions,
    "mixes": mixes,
    "scenarios": scenarios,
    "experiments": experiments,
    "terms": terms,
    "keys": keys,
}


LATE = ("keys", "mutants")
"""Lists that import all systems for one lookup, and so are searched last. Mutant names are unique across lists."""

_KEYS_FIRST = {
    *("calm", "check", "claim", "fault", "hunt", "latency", "mix", "mutant", "order"),
    *("store", "system", "wait", "workload"),
}
"""Concepts that are keys too. The key is the first entry, which scripts read from `--json`."""

_METRIC_FIRST = ("answered", "downtime")
"""The same for those that they explained only as the titles of metrics."""

KEYS_TOO = {
    *("after", "during"),
    *("accounts", "because", "clients", "commit", "group", "keeper", "lag", "lease", "log", "measured"),
    *("messages", "metric", "monitor", "partitions", "queue", "quorum", "raft", "random", "region", "run", "says"),
    *_KEYS_FIRST,
    *("kind", "program", "seed", "sender", "setting", "size", "staleness", "value", "verdict", "when"),
}
"""Keys whose names also occur in another list. A test keeps this set in line with the lists."""


def find(name: str) -> list[Term]:
    """All glossary entries with this name, and then the metric that has it as its title."""
    if name == LIKE:
        return [*keys([name]), *products()]
    spellings = {name, named(name), name.replace(" ", "_")}
    entries = [term for what, terms in LISTS.items() if what not in LATE for term in terms(spellings)]
    if not entries or not spellings.isdisjoint(KEYS_TOO):
        entries = [*keys(spellings), *entries] if name in _KEYS_FIRST else [*entries, *keys(spellings)]
    metric = metrics_by_title().get(named(name.partition(",")[0]).lower())  # labels follow a comma
    if metric is not None and metric not in spellings:
        entries = [*metrics([metric]), *entries] if name in _METRIC_FIRST else [*entries, *metrics([metric])]
    return entries or list(mutants(spellings))


def inflections(name: str) -> list[str]:
    """The possible singulars and plurals of a word, the likeliest first."""
    if name.endswith("ies"):
        return [f"{name[:-3]}y", name[:-1]]
    if name.endswith("s"):
        return [name[:-1], name.removesuffix("es") if name.endswith("es") else f"{name}es"]
    return [f"{name}s", f"{name[:-1]}ies" if name.endswith("y") else f"{name}es"]


def named(text: str) -> str:
    """Normalise a term or column header for lookup: `read repair` gives `read-repair`, `p99 ms` gives `p99`."""
    return text.strip().removesuffix(" ms").replace(" ", "-")


def names() -> list[str]:
    """All names and titles, each once."""
    return list(dict.fromkeys((*(term.name for terms in LISTS.values() for term in terms()), *metrics_by_title())))


class SettingRow(NamedTuple):
    """One setting as documents show it."""

    key: str
    what: str  # the allowed values
    default: str
    purpose: str


def settings_rows(kind: type[Settings]) -> Iterator[SettingRow]:
    """One row for each setting."""
    purpose_of = purposes(kind)
    for field in msgspec.structs.fields(kind):
        yield SettingRow(
            file_key(field.name), allowed_values(field.type), default_text(field), purpose_of.get(field.name, "")
        )


def brief(row: SettingRow) -> SettingRow:
    """Shorten a row that holds all settings of another system, since that system's own table lists them."""
    from splitbrain.actors.systems import SYSTEMS

    is_system = row.key in SYSTEMS and row.what.startswith("{")
    return row._replace(what=f"settings of {row.key}", default="its defaults") if is_system else row


def term_from_docstring(kind: str, name: str, text: str | None, settings: type[Settings] | None = None) -> Term:
    """Build a glossary entry from a docstring. Its first sentence becomes the one-line summary."""
    paragraph = re.split(r"\n\n(?:Args|Returns|Raises):", inspect.cleandoc(text or ""))[0]  # the rest is for callers
    sentence, stop, _ = " ".join(paragraph.split("\n\n")[0].split()).partition(". ")
    return Term(kind, name, sentence + stop.rstrip(), paragraph, settings)
