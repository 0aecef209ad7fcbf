"""Loads a user-defined model from `path/to/file.py:ClassName`."""

from splitbrain.cluster.user_class import NoSuchClass, load_class
from splitbrain.experiments.measure.checkers.linearizable.models.base import Model, UnusableModel


def load_model(named: str) -> Model:
    """Load a class out of a file and make a model of it.

    The class has `functions`, `initial` and `step` as `Model` documents them; it may but need not inherit from Model,
    whose other methods are then added.

    Raises: UnusableModel.
    """
    try:
        model_class = load_class(named)
    except NoSuchClass as error:
        raise UnusableModel(str(error)) from error
    return model_of(model_class, named)


def model_of(found: type, named: str) -> Model:
    """Instantiate a user's class as `load_model` does. `named` is its name in errors. Raises UnusableModel."""
    missing = [part for part in ("functions", "initial", "step") if not hasattr(found, part)]
    if missing and not issubclass(found, Model):
        raise UnusableModel(f"{named}: the class has no {', '.join(missing)}")
    kind = found if issubclass(found, Model) else type(found.__name__, (found, Model), {})
    try:
        model = kind()
    except Exception as error:
        raise UnusableModel(f"{named}: it can't be made without arguments: {error}") from error
    if not model.functions or not callable(model.step):
        raise UnusableModel(f"{named}: `functions` must name what it understands, and `step` be a method")
    assert isinstance(model, Model)
    return model
