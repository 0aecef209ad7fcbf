"""What a run must not reset in the user's modules."""

import sys

from splitbrain.cluster.user_class import load_class
from splitbrain.cluster.user_places import MOST_ITEMS, Places
from splitbrain.cluster.user_state import RunState


def test_data_that_an_import_registers_stays_for_later_runs(tmp_path, monkeypatch):
    host = (
        "CODECS, SEEN = {}, []\n\ndef handle():\n    import kept_plugin\n    SEEN.append(CODECS['a'])\n    return SEEN"
    )
    (tmp_path / "kept_host.py").write_text(host)
    (tmp_path / "kept_plugin.py").write_text("from kept_host import CODECS\nCODECS['a'] = 1")
    monkeypatch.syspath_prepend(tmp_path)
    handle = __import__("kept_host").handle
    try:
        for _ in range(2):
            with RunState((handle,)):
                assert handle() == [1]
    finally:
        del sys.modules["kept_host"], sys.modules["kept_plugin"]


def test_a_large_table_is_reported_instead_of_compared():
    found = Places([{key: [key] for key in range(MOST_ITEMS + 1)}])
    assert (found.places, len(found.unreadable)) == ([], 1)


def test_the_annotations_of_a_class_are_no_state(tmp_path):
    """Python keeps them as a function, whose closure holds the class's namespace."""
    (tmp_path / "annotated.py").write_text(
        "from splitbrain.nodes import Actor\nclass Annotated(Actor):\n    store: dict = {}\n    count: int = 0\n"
    )
    kind = load_class(f"{tmp_path}/annotated.py:Annotated")
    holders = [place.holder for place in Places((kind,)).places if type(place.holder) is dict]
    assert kind.store in holders
    assert [holder for holder in holders if "store" in holder] == []
