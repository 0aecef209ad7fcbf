"""What documents show of commands is what they print today."""

import pytest

from splitbrain.experiments.reference.documents import SAMPLED
from splitbrain.experiments.reference.samples import with_current_output


@pytest.mark.parametrize("page", SAMPLED, ids=lambda path: path.name)
def test_a_page_shows_what_its_commands_print(page):
    assert with_current_output(page.read_text()) == page.read_text(), "run `make docs`"


def test_an_answer_that_has_changed_is_written_anew():
    page = "```console\n$ splitbrain list workloads --json\nsomething else\n```\n"
    assert '"register"' in with_current_output(page)


def test_a_sample_does_not_use_the_store_of_the_environment(tmp_path, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_STORE", str(tmp_path / "mine"))
    experiment = "{name: one, cluster: {nodes: 1}, system: raft, workload: register, duration: 1s}"
    file = f"```yaml\n# one.yaml\n{experiment}\n```\n"
    page = with_current_output(file + "```console\n$ splitbrain run one.yaml\n```\n")
    assert "runs/" in page
    assert not (tmp_path / "mine").exists()
