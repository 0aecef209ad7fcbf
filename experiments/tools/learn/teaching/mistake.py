"""The mistake in a failing run, as the teacher knows it."""

import inspect
from pathlib import Path
from typing import NamedTuple

from splitbrain.actors.node import Actor
from splitbrain.chaos.zoo import FACTS, is_own
from splitbrain.experiments.define.plan.actors import class_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.learn.teaching.answer import Answer
from splitbrain.experiments.tools.learn.teaching.obfuscation import obfuscated, obfuscated_mutant
from splitbrain.experiments.tools.learn.teaching.suspects import Suspects, methods_like, mutants_like, sentence
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, at, without
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import mutant_path


class Mistake(NamedTuple):
    """The mutant of a document."""

    place: tuple[str | int, ...]  # the key path at which the document names it
    name: str  # in the zoo, or path/to/file.py:ClassName
    what: str  # its docstring's first sentence
    breaks: str  # the property, if it is known
    source: str  # its code
    sealed: str  # a module that runs the mutant and hides its source
    suspects: Suspects
    file: Path | None  # of a user-defined mutant; None for one of the zoo

    def answer(self, hints: list[str]) -> Answer:
        """The answer that the teacher keeps."""
        return Answer(
            answers=list(self.suspects.guilty),
            mutant=self.name,
            breaks=self.breaks,
            what=self.what,
            hints=hints,
            code=self.source,
        )


def mistake_in(document: Document, *, count: int) -> Mistake | None:
    """The mistake of a document that names a mutant; None if it names none.

    Args:
        count: the number of suspects.
    """
    if (key_path := mutant_path(document)) is None:
        return None
    name, seed = str(at(document, key_path)), int(document["seed"])
    wrong, right = (_class_at(key_path, plan_of(variant)) for variant in (document, without(document, key_path)))
    summary, source = sentence(wrong.__doc__ or ""), inspect.getsource(wrong)
    if not is_own(name):
        system = str(key_path[-2])
        suspects = mutants_like(system, name, count=count, seed=seed)
        code = obfuscated_mutant(system, name)
        return Mistake(key_path, name, summary, FACTS[system][name].breaks, source, code, suspects, None)
    path, _, class_name = name.rpartition(":")
    suspects = methods_like(wrong, right, count=count, seed=seed)
    code = obfuscated(Path(path).read_text("utf-8"), class_name)
    return Mistake(key_path, name, summary, "", source, code, suspects, Path(path).resolve())


def _class_at(key_path: tuple[str | int, ...], plan: Plan) -> type[Actor]:
    """The plan's class for the system or service whose mutant is named at this key path."""
    systems = {part.name: part.system for part in plan.services}
    return class_of(systems[str(key_path[1])] if key_path[0] == "services" else plan.system)
