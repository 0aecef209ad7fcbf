"""Choose a design for an objective, read what the fault did to it, and find its breaking point."""

import json
import subprocess
import sys

import splitbrain


def answer(*words):
    done = subprocess.run([sys.executable, "-m", "splitbrain", *words, "--json"], capture_output=True, text=True)
    return done.returncode, json.loads(done.stdout)


code, document = answer("run", "sessions.yaml", "--jobs", "1")
assert code == 1  # it rejects a design
designs = {design["design"]: design for design in document["decision"]["designs"]}
assert (designs["eager"]["meets"], designs["patient"]["meets"]) == (True, False)
(missed,) = [expectation for expectation in designs["patient"]["expectations"] if not expectation["holds"]]
assert missed["budget"]["used"] > 1

worst = splitbrain.load_run(missed["run"]).harms[0]
assert worst.kind == "failed"
print(worst.text, worst.users, worst.share, worst.length_ms, worst.spans_ms, worst.cause, worst.is_unknown)

windows = splitbrain.compare("released-sessions").windows()
downtime = {row["side"]: row["median"] for row in windows if row["metric"] == "downtime_ms"}
assert downtime["eager"] < downtime["patient"]

trigger = ("--trigger", "chaos.0.for=100ms..1s", "--variant", "patient", "--seeds", "1")
code, document = answer("tip", "sessions.yaml", "--by", "expect", *trigger)
(limit,) = document["limits"]
assert (code, limit["design"], limit["expectation"]) == (0, "patient", "availability >= 75%")
assert (limit["tried"][limit["holds_at"]], limit["tried"][limit["fails_at"]]) == ("holds", "fails")
