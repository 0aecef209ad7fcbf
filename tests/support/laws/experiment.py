"""Draws clients, runs a drawn experiment, and searches many seeds for one that breaks a law."""

import sys
import time
from itertools import count

import yaml
from support.laws.settings import as_file, draw_settings, time_text

from splitbrain.actors.routing import Routing
from splitbrain.actors.workload import Retry
from splitbrain.experiments.run.trial import plan_of, try_plan


def draw_clients(rng, layout, timeout_ns, *, rate=30):
    """The keys that all workloads share, and their `Routing` and `Retry`. Without a rate, the loop is closed."""
    routing = draw_settings(rng, Routing, layout)
    retry = draw_settings(rng, Retry, layout, given={"after_ns": timeout_ns // rng.choice([2, 4])})
    keys = {"rate": f"{rate}/s"} if rate else {"clients": len(layout.users)}
    keys |= {
        "client_regions": list(layout.users),
        "timeout": time_text(timeout_ns),
        "read_at": rng.choice(["leader", "near"]),
        "routing": as_file(routing),
        "retry": as_file(retry),
    }
    return keys, routing, retry


def scheduled(fault, begin_ns, end_ns):
    """A step of `chaos`. It may hit nobody, as when another fault has stopped its server."""
    return {"at": time_text(begin_ns), "for": time_text(end_ns - begin_ns), "allow_empty": True, **fault.step}


def run(document):
    """The `Trial` of an experiment, with its recording."""
    return try_plan(plan_of(document), with_digest=False, with_recording=True)


def require(holds, problem, document):
    """Fail with a file for `splitbrain run` unless a law holds."""
    assert holds, f"{problem}\n{yaml.safe_dump(document, sort_keys=False, default_flow_style=None, width=120)}"


def search(*laws):
    """Try laws, which are functions of a seed, as a script whose arguments are the first seed and the CPU minutes."""
    first, minutes, broken = int(sys.argv[1]), float(sys.argv[2]), 0
    for seed in count(first):
        for law in laws:
            try:
                law(seed)
            except AssertionError as error:
                broken += 1
                print(f"# {law.__name__}({seed}): {error}", flush=True)
        if time.process_time() > 60 * minutes:
            print(f"seeds {first} to {seed}: {broken} broken")
            sys.exit(bool(broken))
