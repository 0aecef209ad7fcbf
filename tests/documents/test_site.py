"""The manual builds as a site that works from disk, with search and without a network."""

import json
import subprocess
import sys

import pytest
from support.command import ROOT
from support.waiting import PATIENCE_S

CONFIG = ROOT / "docs/site/mkdocs.yml"


def build(config, folder):
    command = [sys.executable, "-m", "mkdocs", "build", "--config-file", config, "--site-dir", folder]
    return subprocess.run(command, capture_output=True, text=True)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    built = build(CONFIG, folder)
    assert built.returncode == 0, built.stderr
    return folder


@pytest.mark.costly
@pytest.mark.parametrize("target", ["missing.md", "index.md#missing"])
@pytest.mark.sampled(every=2)
def test_a_broken_link_fails_the_build(target, tmp_path):
    (tmp_path / "docs").mkdir()
    (tmp_path / "docs/index.md").write_text(f"# Home\n\n[link]({target})\n")
    theme = {"custom_dir": str(CONFIG.parent / "theme")}
    config = {"INHERIT": str(CONFIG), "docs_dir": "docs", "nav": ["index.md"], "theme": theme}
    (tmp_path / "mkdocs.yml").write_text(json.dumps(config))
    built = build(tmp_path / "mkdocs.yml", tmp_path / "site")
    assert built.returncode != 0
    assert f"link '{target}'" in built.stderr


@pytest.mark.slow
def test_search_leads_to_a_page_without_any_request_to_a_host(site, chromium):
    with chromium.new_context(viewport={"width": 1280, "height": 900}, offline=True) as context:
        context.set_default_timeout(PATIENCE_S * 1000)
        page, requests, errors = context.new_page(), [], []
        context.on("request", lambda request: requests.append(request.url))
        page.on("pageerror", lambda error: errors.append(error))
        page.goto((site / "index.html").as_uri())
        page.locator(".md-search__input").click()
        page.get_by_text("Type to start searching").wait_for()
        page.keyboard.type("flapping")
        page.locator(".md-search-result__link[href*='faults.html'][href$='#flapping']").first.click()
        page.locator("h2#flapping").wait_for()
    assert errors == []
    assert [url for url in requests if not url.startswith((site.as_uri(), "data:"))] == []


@pytest.mark.slow
def test_no_page_is_wider_than_a_phone(site, chromium):
    with chromium.new_context(
        viewport={"width": 390, "height": 800}, offline=True, java_script_enabled=False
    ) as context:
        page = context.new_page()
        for file in (site / "index.html", *site.glob("start/*.html"), *site.glob("reference/**/*.html")):
            page.goto(file.as_uri())
            assert page.evaluate("document.documentElement.scrollWidth") <= 390, file.name
