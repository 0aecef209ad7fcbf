"""What a process gets that can't read the sender's files."""

import pickle
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.cluster.ray_fabric.payload import pack
from splitbrain.cluster.user_class import load_class

OWN = "import beside_it\nfrom near_it.by import WORD\n\nclass Own:\n    said = beside_it.WORD + WORD\n"
OPEN = """
import inspect, pickle, sys
from splitbrain.cluster.ray_fabric.payload import unpack
from splitbrain.cluster.user_class import load_class

kind, place = unpack(pickle.loads(sys.stdin.buffer.read()))
print(kind.said, load_class(place) is kind, len(inspect.getsource(kind).splitlines()))
"""
PASS_ON = """
import pickle, sys
from splitbrain.cluster.ray_fabric.payload import pack, unpack

sys.stdout.buffer.write(pickle.dumps(pack(unpack(pickle.loads(sys.stdin.buffer.read())))))
"""


@pytest.mark.slow
def test_files_of_the_users_own_come_with_what_they_imported_from_their_folder(tmp_path: Path) -> None:
    """There is no such folder where they are unpacked: by the coordinator, and then by a host."""
    (tmp_path / "near_it").mkdir()
    files = {
        "own.py": OWN,
        "beside_it.py": "WORD = 'with '",
        "near_it/__init__.py": "",
        "near_it/by.py": "WORD = 'all'",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    place = f"{tmp_path}/own.py:Own"
    parcel = pickle.dumps(pack((load_class(place), place)))
    for name in files:
        (tmp_path / name).unlink()
    parcel = subprocess.check_output([sys.executable, "-c", PASS_ON], input=parcel, cwd="/")
    done = subprocess.run([sys.executable, "-c", OPEN], input=parcel, capture_output=True, check=False, cwd="/")
    assert done.stdout == b"with all True 2\n", done.stderr.decode()
