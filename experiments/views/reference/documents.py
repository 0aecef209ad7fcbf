"""Write the generated parts of docs/reference/ from the code, and the output that other pages show of commands.

`python -m splitbrain.experiments.views.reference.documents` writes them; a test fails when they are out of date.
"""

from importlib import import_module

from splitbrain.experiments.views.reference.markup import DOCS
from splitbrain.experiments.views.reference.samples import with_current_output

_PAGES = (*DOCS.parent.glob("README.md"), *sorted(DOCS.rglob("*.md")))
SAMPLED = tuple(page for page in _PAGES if "```console" in page.read_text(encoding="utf-8"))
"""Pages that show commands with what they print."""

_WRITERS = {
    "api": "views.reference.api:api_md",
    "appendix/nodes": "views.reference.api:nodes_md",
    "appendix/system-settings": "views.reference.settings_pages:system_settings_md",
    "appendix/workload-settings": "views.reference.settings_pages:workload_settings_md",
    "checkers": "views.reference.checker_page:checkers_md",
    "commands": "cli.manual_pages:commands_md",
    "faults": "views.reference.fault_page:faults_md",
    "file": "views.reference.file_page:file_format_md",
    "formats": "cli.formats_page:formats_md",
    "glossary": "views.reference.glossary_page:glossary_md",
    "limits": "views.reference.limit_table:limits_md",
    "metrics": "views.reference.metric_page:metrics_md",
    "tables": "views.reference.table_page:tables_md",
}
"""Page -> the function that returns its text. Commands are a layer above this package, hence the names."""


def main() -> None:
    """Write all documents."""
    for name, text in documents().items():
        (DOCS / name).write_text(text, encoding="utf-8")
    for page in SAMPLED:
        page.write_text(with_current_output(page.read_text(encoding="utf-8")), encoding="utf-8")


def documents() -> dict[str, str]:
    """The expected content of each page that has generated parts, by its path in docs/."""
    texts = {}
    for name, writer in _WRITERS.items():
        module, _, function = writer.partition(":")
        texts[f"reference/{name}.md"] = getattr(import_module(f"splitbrain.experiments.{module}"), function)()
    return texts


if __name__ == "__main__":
    main()
