"""A service in a file of the user's own: each mistake is told with the line that it stands in."""

from pathlib import Path

import pytest

from splitbrain.cluster.user_class import NoSuchClass, load_class

HEAD = """from splitbrain.actors.service import Service

class Mine(Service):
    async def fetch(self, key):
        return await self.call("db", "read", key)

"""


def written(folder: Path, body: str) -> str:
    """A place of the class, with this for its other methods."""
    path = folder / "mine.py"
    path.write_text(HEAD + "\n".join(f"    {line}" for line in body.splitlines()) + "\n")
    return f"{path}:Mine"


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("async def on_read(self, key):\n    self.fetch(key)", r"mine.py:8: nothing of self.fetch\(...\) runs"),
        ("def start(self):\n    self.fetch('k')", r"mine.py:8: nothing of self.fetch\(...\) runs"),
        ("def on_read(self, key):\n    return hash(key) % 4", r"mine.py:8: hash\(...\) of a string differs"),
        ("def on_take(self, key):\n    self.node.append('taken', [key])", r"mine.py:8: .* what its log 'taken' holds"),
        ("def call(self, key):\n    pass", "every service has a 'call' already"),
    ],
)
def test_a_mistake_that_python_lets_pass_is_told_with_its_line(tmp_path, body, message):
    with pytest.raises(NoSuchClass, match=message):
        load_class(written(tmp_path, body))


@pytest.mark.parametrize(
    "body",
    [
        "async def on_read(self, key):\n    return await self.fetch(key)",
        "async def on_read(self, key):\n    self.spawn(self.fetch(key))",
        "async def on_read(self, key):\n    self.call('db', 'read', key)",
        "logs = {'taken': str}\ndef on_take(self, key):\n    self.node.append('taken', [key])",
    ],
)
def test_what_runs_is_no_mistake(tmp_path, body):
    assert load_class(written(tmp_path, body)).__name__ == "Mine"
