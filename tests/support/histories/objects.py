"""Correct histories of each model of `linearizable`, of counters, sets, identifiers, siblings and carts."""

import random
from collections.abc import Iterator
from typing import Any

from msgspec.structs import replace
from support.histories.small import MACHINES, made_by, operation

from splitbrain.actors.history import Operation, Outcome


def of_model(model: str, seed: int, start: Any = None) -> list[Operation]:
    """Three objects of a machine that begin in a state, each with its own processes; one for `multi-register`."""
    rng, machine = random.Random(seed), MACHINES[model]
    machine = machine if start is None else machine._replace(start=start)
    history = [
        replace(one, key=f"k{number}", process=one.process + 10 * number)
        for number in range(1 if model == "multi-register" else 3)
        for one in made_by(machine, rng, 20)
    ]
    return sorted(history, key=lambda one: (one.invoke_ns, one.intended_ns))


class Timeline:
    """Operations of four processes that overlap; each takes effect, if at all, in the order in which they are added."""

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.now_ns = 100
        self._history: list[Operation] = []
        self._free_ns = dict.fromkeys(range(4), 0)

    def turns(self, count: int) -> Iterator[tuple[int, str, Outcome, bool]]:
        """(number from 1, key, outcome, whether it takes effect) of operations."""
        for number in range(1, count + 1):
            outcome: Outcome = self.rng.choices(("ok", "info", "fail"), (8, 1, 1))[0]
            acts = outcome == "ok" or (outcome == "info" and self.rng.random() < 0.5)
            yield number, f"k{self.rng.randrange(2)}", outcome, acts

    def process(self) -> int:
        """The one that runs the next operation."""
        return min(self._free_ns, key=self._free_ns.__getitem__)

    def add(self, function: str, key: str, value: Any, result: Any, outcome: Outcome = "ok") -> None:
        process = self.process()
        start_ns = self.rng.randint(max(self._free_ns[process], self.now_ns - 20), self.now_ns)
        self._free_ns[process] = end_ns = self.now_ns + self.rng.randrange(30)
        what = {"function": function, "key": key, "value": value, "result": result if outcome == "ok" else None}
        self._history.append(operation(self.now_ns, process, start_ns, end_ns, outcome, ended_ns=end_ns, **what))
        self.now_ns += 10

    def pause(self) -> None:
        """Let all operations end."""
        self.now_ns += 100

    def history(self) -> list[Operation]:
        return sorted(self._history, key=lambda one: one.invoke_ns)


def leases(seed: int) -> list[Operation]:
    """Leases that are acquired, renewed and released, and that expire."""
    line, held = Timeline(seed), dict[str, tuple[int, int]]()
    for _, key, outcome, acts in line.turns(60):
        holder, until_ns = held.get(key, (None, 0))
        is_mine, ttl_ns = holder == line.process(), line.rng.choice((20, 200))
        function = line.rng.choice(("renew", "release")) if is_mine else "acquire"
        if not is_mine and until_ns > line.now_ns:
            outcome = "fail"
        elif acts:
            held[key] = (-1, 0) if function == "release" else (line.process(), line.now_ns + ttl_ns)
        line.add(function, key, None if function == "release" else ttl_ns, None, outcome)
    return line.history()


def fenced_leases(seed: int) -> list[Operation]:
    """Leases with tokens, which any process may use once an answer has told them."""
    line, held, told = Timeline(seed), dict[str, tuple[int, int, int]](), dict[str, int]()
    for number, key, outcome, acts in line.turns(60):
        token, ttl_ns, until_ns = held.get(key, (-1, 0, 0))
        function = line.rng.choice(("acquire", "renew", "release")) if key in told else "acquire"
        value = line.rng.choice((20, 200)) if function == "acquire" else told[key]
        if until_ns > line.now_ns if function == "acquire" else value != token:
            outcome = "fail"
        elif acts and function == "release":
            del held[key]
        elif acts:
            token, ttl_ns = (number, value) if function == "acquire" else (token, ttl_ns)
            held[key] = token, ttl_ns, line.now_ns + ttl_ns
        if is_granted := function == "acquire" and outcome == "ok":
            told[key] = token
        line.add(function, key, value, token if is_granted else None, outcome)
    return line.history()


def transactions(seed: int, function: str, initial: Any) -> list[Operation]:
    """Strictly serializable transactions that read, and `append` or write (`w`). Empty lists are nil or []."""
    line, state = Timeline(seed), dict[str, Any]()
    for number, _, outcome, acts in line.turns(25):
        mine, done = dict(state), []
        for value in range(10 * number, 10 * number + line.rng.randint(1, 4)):
            key = f"k{line.rng.randrange(3)}"
            found = mine.get(key, initial)
            if line.rng.random() < 0.5:
                done.append(("r", key, line.rng.choice((None, ())) if function == "append" and not found else found))
            else:
                mine[key] = (*(found or ()), value) if function == "append" else value
                done.append((function, key, value))
        state = mine if acts else state
        line.add(
            "txn", "", tuple((f, key, None if f == "r" else value) for f, key, value in done), tuple(done), outcome
        )
    return line.history()


def counters(seed: int, initial: int, *, least: int, stale: bool) -> tuple[list[Operation], dict[str, int]]:
    """Counters and their sums. The last four operations are reads of the sums; with `stale` others show old values."""
    line, sums = Timeline(seed), {"k0": [initial], "k1": [initial]}
    for _, key, outcome, acts in line.turns(50):
        if line.rng.random() < 0.4:
            line.add("read", key, None, line.rng.choice(sums[key]) if stale else sums[key][-1], outcome)
            continue
        amount = 2 * line.rng.randint(least, 5)  # even, so that an odd difference fits no choice of them
        sums[key].append(sums[key][-1] + amount * acts)
        is_named = amount < 0 and line.rng.random() < 0.5
        line.add("decrement" if is_named else "add", key, -amount if is_named else amount, None, outcome)
    line.pause()
    for key in (*sums, *sums):
        line.add("read", key, None, sums[key][-1])
    return line.history(), {key: values[-1] for key, values in sums.items()}


def sets(seed: int, initial: tuple[Any, ...]) -> tuple[list[Operation], dict[str, tuple[Any, ...]]]:
    """Sets and their elements. Reads may be stale, but for the last ones; some elements are added twice."""
    line, there = Timeline(seed), {"k0": list(initial), "k1": list(initial)}
    for number, key, outcome, acts in line.turns(50):
        if line.rng.random() < 0.3:
            line.add("read", key, None, tuple(there[key][: line.rng.randint(len(initial), 50)]), outcome)
            continue
        element = line.rng.choice((number, number, line.rng.randint(1, number)))
        there[key] += [element] if acts and element not in there[key] else []
        line.add(line.rng.choice(("add", "broadcast")), key, element, None, outcome)
    line.pause()
    for key, elements in there.items():
        line.add("read", key, None, tuple(line.rng.sample(elements, len(elements))))
    return line.history(), {key: tuple(elements) for key, elements in there.items()}


def identifiers(seed: int) -> list[Operation]:
    """Identifiers of several types; one that reached no client is given out again."""
    line, given = Timeline(seed), 0
    for _, _, outcome, _ in line.turns(30):
        line.add("generate", "", None, line.rng.choice((given, str(given), ("n1", given))), outcome)
        given += outcome == "ok"
    return line.history()


def converging(seed: int, initial: Any) -> list[Operation]:
    """Registers whose reads show any old value until 500 ns after the last write. Only k0 has unanswered writes."""
    line, values = Timeline(seed), {"k0": [initial], "k1": [initial]}
    for number, key, outcome, acts in line.turns(40):
        function = line.rng.choice(("read", "write", "cas", "delete"))
        if function == "read":
            line.add(line.rng.choice(("read", "get", "load")), key, None, line.rng.choice(values[key]), outcome)
            continue
        new = None if function == "delete" else number
        outcome = "ok" if outcome == "info" and key == "k1" else outcome
        line.add(function, key, (values[key][-1], new) if function == "cas" else new, None, outcome)
        values[key] += [new] if acts or outcome == "ok" else []
    line.now_ns += 1_000
    for key in ("k0", "k0", "k1", "k1"):
        line.add(line.rng.choice(("read", "get", "load")), key, None, values[key][-1])
    return line.history()


def siblings(seed: int) -> list[Operation]:
    """A store whose gets show any values that were put, and whose puts and deletes name those that they had seen."""
    line, stored = Timeline(seed), {"k0": list[int](), "k1": list[int]()}
    for number, key, outcome, acts in line.turns(40):
        some = tuple(line.rng.sample(stored[key], min(len(stored[key]), line.rng.randint(0, 3))))
        function = line.rng.choice(("get", "get", "put", "put", "delete"))
        line.add(
            function, key, None if function == "get" else (number, *some), some if function == "get" else None, outcome
        )
        stored[key] += [number] if function == "put" and acts else []
    return line.history()


def carts(seed: int) -> tuple[list[Operation], dict[str, tuple[int, ...]]]:
    """Carts and their items. Reads show them in one version or two; a remove may miss its item."""
    line, items = Timeline(seed), {"k0": list[int](), "k1": list[int]()}

    def versions(key: str) -> tuple[tuple[int, ...], ...]:
        cut = line.rng.randint(0, len(items[key]))
        return line.rng.choice(((tuple(items[key]),), (tuple(items[key][:cut]), tuple(items[key][cut // 2 :]))))

    for number, key, outcome, acts in line.turns(50):
        function = line.rng.choice(("add", "add", "remove", "read"))
        if function == "add":
            items[key] += [number] * acts
            line.add("add", key, number, None, outcome)
        elif function == "remove" and items[key]:
            item, is_found = line.rng.choice(items[key]), line.rng.random() < 0.8
            items[key] = [one for one in items[key] if one != item or not (acts and is_found)]
            line.add("remove", key, item, is_found, outcome)
        else:
            line.add("read", key, None, versions(key), outcome)
    line.pause()
    for key in items:
        line.add("read", key, None, versions(key))
    return line.history(), {key: tuple(found) for key, found in items.items()}


def changes(seed: int) -> tuple[list[Operation], dict[str, int]]:
    """The counters of `counters` as the workload `changes` has them, beside keys of other types."""
    history, sums = counters(seed, 0, least=-5, stale=True)
    signs = {"add": 1, "decrement": -1}
    history = [
        one
        if one.function == "read"
        else replace(one, function="change", value=("add", signs[one.function] * one.value))  # type: ignore[operator]
        for one in history
    ]
    others = [
        operation(0, 8, 0, 1, "ok", function="change", key="set", value=("add", "apple")),
        operation(0, 8, 2, 3, "ok", function="read", key="set", value=None, result=("apple",)),
        operation(0, 8, 4, 5, "ok", function="read", key="unchanged-set", value=None, result=()),
    ]
    return [*others, *history], sums
