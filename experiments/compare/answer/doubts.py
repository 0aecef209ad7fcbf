"""The one line on what a comparison's runs leave open, with its remedy.

Of these *doubts*, the first that applies to any side is shown:

1. The machine's lag can explain a change.
2. Too few requests were sent during a fault to show its harm.
3. A check or an expectation changed, but that does not count.
4. The speed differs, and so do the regions of the first leaders.
5. The seeds are too few.
"""

from collections.abc import Sequence

from splitbrain.experiments.compare.answer.findings import findings_of, judged_title
from splitbrain.experiments.compare.comparison import UNDECIDED, Comparison, MetricRow
from splitbrain.experiments.compare.metrics.estimate import FEWEST
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.measures import MEDIAN, TAIL, THROUGHPUT
from splitbrain.experiments.compare.users.user_changes import Undecided
from splitbrain.experiments.compare.words import judgement
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.text.plurals import counted

DUE_TO_LAG = "scheduling delay can explain a change; repeat the runs on an idle machine"
FEW_REQUESTS = "too few requests to tell who was affected; raise the workload's `rate`, or give it time without faults"
ONE_SEED = "one seed is too few to estimate the noise; run with --repeat 8"


def doubt_of(comparison: Comparison, *, with_seeds: bool = True) -> str:
    """The gravest doubt; empty if there is none. `with_seeds`: a lack of seeds counts too."""
    parts_and_letters = comparison.tables
    due_to_lag: list[str] = []
    for part, letter in parts_and_letters:
        due_to_lag += [change.title for change in part.due_to_lag if change.of == letter]
    if due_to_lag:
        return f"only an idle machine can show whether {listed(list(dict.fromkeys(due_to_lag)), most=2)} changed"
    if any(has_few_requests(part, letter) for part, letter in parts_and_letters):
        return FEW_REQUESTS
    for doubt_on in (_doubt_on_checks, _doubt_on_first_leaders):
        for part, letter in parts_and_letters:
            if doubt := doubt_on(part, letter):
                return doubt
    return _doubt_on_seeds(parts_and_letters) if with_seeds else ""


def has_few_requests(part: Comparison, letter: str) -> bool:
    """Whether a side or the baseline sent too little during a fault to show its harm. Identical runs need no more."""
    if part.identical:
        return False
    for side in part.sides:
        if side.letter in (BASELINE, letter) and any(harm.kind == "failed" and harm.is_unknown for harm in side.harms):
            return True
    return False


def lacks_seeds(part: Comparison, letter: str) -> bool:
    """Whether the seeds are too few to decide what a side's users saw."""
    return lacks_intervals(part, letter) or bool(part.undecided.get(letter, Undecided()).titles)


def lacks_intervals(part: Comparison, letter: str) -> bool:
    """Whether a side's users are judged, with too few seeds to estimate any noise."""
    differs = not part.identical and any(row.word != "identical" for row in part.shown if row.of == letter)
    return bool(part.users) and fewest_seeds(part, letter) < FEWEST and differs


def fewest_seeds(comparison: Comparison, letter: str) -> int:
    """The number of seeds of a side or of the baseline, whichever has fewer."""
    return min(len(set(side.seeds)) for side in comparison.sides if side.letter in (BASELINE, letter))


def _doubt_on_checks(part: Comparison, letter: str) -> str:
    """The first check or expectation whose change does not count: `check x failed on new, which may be chance`."""
    for row in part.judged:
        if row.of != letter or not row.note:  # a note says why the change does not count
            continue
        if row.b is False:  # the side failed it
            result = f"{judgement(row, 'b')} on {part.title(letter)}"
        else:
            result = f"{judgement(row, 'a')} on {part.title(BASELINE)}"
        return f"{judged_title(row)} {result}, which {row.note}"
    return ""


def _doubt_on_first_leaders(part: Comparison, letter: str) -> str:
    """The doubt on a side whose speed differs, and whose first leader never fell where the baseline's did."""
    baseline_regions = part.first_leaders.get(BASELINE, ())
    side_regions = part.first_leaders.get(letter, ())
    if not baseline_regions or not side_regions or set(baseline_regions) & set(side_regions):
        return ""
    if not any(finding.measure in (MEDIAN, TAIL, THROUGHPUT) for finding in findings_of(part, letter)):
        return ""
    regions = f"{listed(side_regions)} ({part.title(BASELINE)}: {listed(baseline_regions)})"
    return f"the first leader was elected in {regions}, which changes the latency; set `first_leader`"


def _doubt_on_seeds(parts_and_letters: Sequence[tuple[Comparison, str]]) -> str:
    """What the seeds can't decide: the voting metrics, or else what the users of some side saw."""
    undecided_rows: list[MetricRow] = []
    for part, letter in parts_and_letters:
        undecided_rows += [row for row in part.voting if row.of == letter and row.word in UNDECIDED]
    if undecided_rows:
        return _why_undecided(undecided_rows)
    for part, letter in parts_and_letters:
        if doubt := _doubt_on_users(part, letter):
            return doubt
    return ""


def _doubt_on_users(part: Comparison, letter: str) -> str:
    """Why the seeds can't decide what a side's users saw; empty if they can."""
    findings = [finding for finding in findings_of(part, letter) if finding.measure]
    # A possible change raises no doubt if another one in the same direction is confirmed.
    confirmed_words = {finding.word for finding in findings if finding.is_confirmed}
    unsure_titles = [finding.title for finding in findings if finding.word not in confirmed_words]
    if not unsure_titles and not lacks_seeds(part, letter):
        return ""
    if any(len(set(side.seeds)) == 1 for side in part.sides):
        return ONE_SEED
    undecided_rows = [row for row in part.shown if row.of == letter and row.word in UNDECIDED]
    if due_to_leader := [row for row in undecided_rows if row.depends_on_leader]:
        return _why_undecided(due_to_leader)
    titles = list(dict.fromkeys((*unsure_titles, *part.undecided[letter].titles)))
    return f"more seeds are needed for {listed(titles, most=2)}" if titles else "more seeds are needed"


def _why_undecided(rows: Sequence[MetricRow]) -> str:
    """Why the seeds can't decide these metrics, such as `more seeds are needed for latency p99`."""
    if all(row.word == "no noise estimate" for row in rows):
        return ONE_SEED
    titles = list(dict.fromkeys(title_of(row.name) for row in rows))
    metrics = listed(titles) if len(titles) <= 2 else counted(len(titles), "metric")
    due_to_leader = [row for row in rows if row.depends_on_leader and not row.looks]
    if due_to_leader:
        because = "because" if len(due_to_leader) == len(rows) else "partly because"
        return f"the seeds can't decide {metrics}, {because} their first leaders are in different regions"
    return f"more seeds are needed for {metrics}"
