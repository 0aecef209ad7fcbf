"""A service with decorated functions makes the same run as one in which the decorators are written out."""

import pytest

import splitbrain

SERVICE = """
from functools import wraps
from splitbrain.nodes import Service

def decorated(function):
    @wraps(function)
    {wrapper}
    return wrapper

class Store(Service):
    def start(self):
        self.data = {{}}

    {decorator}
    {kind} on_read(self, {read}):
        return self.data.get(k)

    {decorator}
    {kind} on_write(self, {write}):
        {body}
"""
PLAIN = {
    "wrapper": "def wrapper(self, *args): return function(self, *args)",
    "decorator": "",
    "kind": "def",
    "read": "k",
    "write": "k, v",
    "body": "self.data[k] = v",
}
CALLS = [  # the wrapper's arguments, and the parameters of the two functions
    ("*args", "k", "k, v"),
    ("*args", "k, unused", "k, v=None"),
    ("self.data, *args", "table, k", "table, k, v"),
    ("*args, self.data", "k, value", "k, v, key"),
    ("*args, table=self.data", "k, table=None", "k, v, table=None"),
    ("1, *args, 2", "one, k, two", "one, k, v, two"),
]


def digest_of(folder, **changes):
    folder.mkdir()
    (folder / "store.py").write_text(SERVICE.format(**PLAIN | changes))
    experiment = {
        "name": "store",
        "services": {"s": {"use": f"{folder}/store.py:Store"}},
        "workload": {"register": {"rate": "40/s", "keys": 2, "mix": {"read": "50%", "write": "50%"}}},
        "duration": "500ms",
    }
    return splitbrain.run(experiment, store=folder / "runs").runs[0].stored.summary.digest


@pytest.fixture(scope="module")
def plain(tmp_path_factory):
    return digest_of(tmp_path_factory.mktemp("plain") / "store")


@pytest.mark.costly
@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(("outer", "kind"), [("def", "def"), ("def", "async def"), ("async def", "async def")])
@pytest.mark.parametrize(("arguments", "read", "write"), CALLS)
def test_a_decorator_may_pass_arguments_on_or_add_some(*, outer, kind, arguments, read, write, plain, tmp_path):
    wrapper = f"{outer} wrapper(self, *args): return {'await ' * (outer != 'def')}function(self, {arguments})"
    assert (
        digest_of(tmp_path / "a", wrapper=wrapper, decorator="@decorated", kind=kind, read=read, write=write) == plain
    )


def test_a_decorator_may_spawn_its_function(plain, tmp_path):
    wrapper = "def wrapper(self, k, *v): self.spawn(function(self, k, *v)); return None if v else self.data.get(k)"
    assert digest_of(tmp_path / "a", wrapper=wrapper, decorator="@decorated", kind="async def") == plain


def test_an_error_in_the_function_is_not_retried(tmp_path):
    with pytest.raises(Exception, match="takes 3 positional arguments but 4"):
        digest_of(tmp_path / "a", decorator="@decorated", body="Store.on_write.__wrapped__(self, k, v, 1)")
