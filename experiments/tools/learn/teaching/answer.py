"""The teacher's answer file: the mistake, its code, and the hints."""

import textwrap
from pathlib import Path

import msgspec
import yaml

from splitbrain.experiments.text.bad_request import BadRequest


class Answer(msgspec.Struct, frozen=True, kw_only=True):
    """The solution of a mystery."""

    answers: list[str]  # any of them is right
    mutant: str
    breaks: str  # the property; "" for a user-defined class
    what: str  # the mutant in a sentence
    hints: list[str]
    code: str


def answer_path(folder: Path) -> Path:
    """The path of the answer file, which is next to the mystery's folder."""
    folder = folder.resolve()
    return folder.with_name(f"{folder.name}-answer.yaml")


def text_of(answer: Answer) -> str:
    """The answer as YAML, with the code as a literal block."""
    facts = {key: value for key, value in msgspec.to_builtins(answer).items() if key != "code"}
    head = yaml.safe_dump(facts, sort_keys=False, width=110, allow_unicode=True)
    return f"{head}code: |\n{textwrap.indent(answer.code.rstrip(), '  ')}\n"


def read_answer(folder: Path) -> Answer:
    """The answer beside a mystery's folder. Raises BadRequest if it is not there, or can't be read."""
    path = answer_path(folder)
    if not path.is_file():
        raise BadRequest(f"the answer is not here: the author of this mystery keeps {path}")
    try:
        return msgspec.convert(yaml.safe_load(path.read_text("utf-8")), Answer)
    except RecursionError as error:
        raise BadRequest(f"{path} can't be read: its values are nested too deeply") from error
    except (OSError, ValueError, yaml.YAMLError) as error:
        raise BadRequest(f"{path} can't be read: {' '.join(str(error).split())}") from error
