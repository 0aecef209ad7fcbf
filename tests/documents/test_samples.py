"""What documents show of commands is what they print today."""

import pytest

from splitbrain.experiments.views.reference import samples
from splitbrain.experiments.views.reference.documents import SAMPLED
from splitbrain.experiments.views.reference.samples import with_current_output

pytestmark = pytest.mark.costly


@pytest.mark.sampled(every=9)
@pytest.mark.parametrize("page", SAMPLED, ids=lambda path: path.name)
def test_a_page_shows_what_its_commands_print(page):
    assert with_current_output(page.read_text()) == page.read_text(), "run `make docs`"


def test_an_answer_that_has_changed_is_written_anew():
    page = "```console\n$ splitbrain list workloads --json\nsomething else\n```\n"
    assert '"register"' in with_current_output(page)


@pytest.mark.parametrize(
    ("shown", "written"),
    [
        ("...\ncheck failed\n", "...\ncheck passed\n...\n"),
        ("run\n\nfault\n...\n", "run ok\n\nfault crash\n...\n"),
        ("...\ngone\n", "run ok\n\nfault crash\n\ncheck passed\n\nlook here\n"),
    ],
)
def test_an_excerpt_follows_its_paragraphs(shown, written, monkeypatch):
    monkeypatch.setattr(samples, "_stdout_of", lambda *_: "run ok\n\nfault crash\n\ncheck passed\n\nlook here\n")
    page = "```console\n$ splitbrain show @last\n{}```\n"
    assert with_current_output(page.format(shown)) == page.format(written)


def test_a_sample_does_not_use_the_store_of_the_environment(tmp_path, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_STORE", str(tmp_path / "mine"))
    experiment = "{name: one, cluster: {nodes: 1}, system: raft, workload: register, duration: 1s}"
    file = f"```yaml\n# one.yaml\n{experiment}\n```\n"
    page = with_current_output(file + "```console\n$ splitbrain run one.yaml\n```\n")
    assert "splitbrain show" in page
    assert "--store" not in page
    assert not (tmp_path / "mine").exists()


def test_a_command_that_fails_unexpectedly_is_not_shown():
    with pytest.raises(ValueError, match="exits with 2"):
        with_current_output("```console\n$ splitbrain show @last\n```\n")
