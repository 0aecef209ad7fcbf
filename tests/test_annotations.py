"""Python 3.14 evaluates annotations late, when the members of a class may hide the names of its module."""

import ast

import pytest
from support.command import ROOT


def hidden_names(kind):
    """The names in a class's annotations that it binds only later."""
    later = set()
    for member in reversed(kind.body):
        annotations = []
        if isinstance(member, ast.FunctionDef):
            later.add(member.name)
            annotations = [member.returns, *(getattr(part, "annotation", None) for part in ast.walk(member.args))]
        elif isinstance(member, ast.AnnAssign):
            later.update([member.target.id] if member.value else [])
            annotations = [member.annotation]
        for annotation in filter(None, annotations):
            yield from (part for part in ast.walk(annotation) if isinstance(part, ast.Name) and part.id in later)


@pytest.mark.slow
def test_no_member_hides_a_name_that_an_annotation_uses():
    hidden = [
        f"{path.relative_to(ROOT)}:{name.lineno}: {name.id}"
        for package in ("actors", "cluster", "chaos", "experiments", "splitbrain")
        for path in (ROOT / package).rglob("*.py")
        for kind in ast.parse(path.read_text()).body
        if isinstance(kind, ast.ClassDef)
        for name in hidden_names(kind)
    ]
    assert not hidden, "\n".join(hidden)
