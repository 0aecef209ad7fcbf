"""What a snapshot keeps of a JSON document, and how it is laid out."""

import json
from typing import Any

from screens.recording import masked

SIGNIFICANT_DIGITS = 6  # the last digits of a float differ between versions of libm and numpy
DECIMALS = 9  # a difference that should be 0 may be 1e-17 or -1e-17
WIDTH = 120
VARYING = ("versions", "machine", "commit", "sources", "created_ns")
"""The keys of a run's origin whose values depend on the machine, the checkout or the clock."""


def kept(value: Any, *, with_labels: bool) -> Any:
    """A document with rounded floats, and with placeholders for what varies.

    Args:
        with_labels: whether to keep metrics such as `failed[op=read]`. They are four fifths of all JSON, so most
            snapshots only count them.
    """
    if isinstance(value, float):
        return float(f"{round(value, DECIMALS):.{SIGNIFICANT_DIGITS}g}") or 0.0  # never -0.0
    if isinstance(value, str):
        return masked(value)
    if isinstance(value, list):
        return [kept(item, with_labels=with_labels) for item in value]
    if not isinstance(value, dict):
        return value
    result = {}
    for key, item in value.items():
        if key in VARYING:
            result[key] = f"<{key}>"
        elif key == "metrics" and isinstance(item, dict) and not with_labels:
            result[key] = kept(_without_labels(item), with_labels=with_labels)
        else:
            result[key] = kept(item, with_labels=with_labels)
    return result


def _without_labels(metrics: dict[str, Any]) -> dict[str, Any]:
    plain = {name: value for name, value in metrics.items() if "[" not in name}
    return plain | {"<metrics with labels>": len(metrics) - len(plain)}


def laid_out(value: Any, indent: str = "") -> str:
    """JSON in which each list or object that fits is on one line, so that files are short and diffs are small."""
    line = json.dumps(value, ensure_ascii=False)
    if len(line) <= WIDTH or not isinstance(value, dict | list):
        return line
    inner = indent + " "
    if isinstance(value, list):
        items = [inner + laid_out(item, inner) for item in value]
        return "[\n" + ",\n".join(items) + f"\n{indent}]"
    items = [f"{inner}{json.dumps(key, ensure_ascii=False)}: {laid_out(item, inner)}" for key, item in value.items()]
    return "{\n" + ",\n".join(items) + f"\n{indent}}}"
