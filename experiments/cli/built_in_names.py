"""The lists of built-in names. Claims and adversaries belong to tools, which the reference cannot import."""

from splitbrain.experiments.views.reference import glossary


def terms_of(what: str, applying_to: str | None = None) -> list[glossary.Term]:
    """The terms of one list, or only those that apply to a system or an experiment."""
    # Each import is lazy, so that a list loads only its own table.
    if what == "claims":
        from splitbrain.experiments.tools.learn.claims.terms import claims

        return list(claims())
    if what == "adversaries":
        from splitbrain.experiments.tools.search.hunt.adversaries.terms import adversaries

        return list(adversaries())
    if applying_to is None:
        return list(glossary.LISTS[what]())
    from splitbrain.experiments.views.reference.scope import scope_of

    return scope_of(applying_to).narrow(glossary.LISTS[what]())
