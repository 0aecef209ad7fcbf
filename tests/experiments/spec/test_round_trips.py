"""A latency matrix as people keep it: whatever program saved the file, the same numbers come out, or the cause."""

import csv
import io
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import splitbrain

from splitbrain.cluster.models.latency import Profile
from splitbrain.experiments.define.plan import encode
from splitbrain.experiments.define.plan.plan import decode
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, Spec, load_spec
from splitbrain.experiments.define.spec.latency import written_profile
from splitbrain.experiments.define.spec.round_trips import read_round_trips

US = 1_000
REGIONS = ("berlin", "Malmö", "us-east-1", "Rio de Janeiro")


class Saved(NamedTuple):
    """How a program saves a table."""

    separator: str = ","
    point: str = "."
    title: tuple[str, ...] = ()
    corner: str = ""
    unit: str = ""  # behind each number
    encoding: str = "utf-8"
    line_end: str = "\r\n"


FORMS = [
    Saved(),
    Saved(line_end="\n", corner="RTT"),
    Saved(";", ",", encoding="utf-8-sig"),
    Saved("\t", ",", encoding="utf-16"),
    Saved(",", ",", unit=" ms"),
    Saved(";", ",", ("Round trips, December", ""), "from / to"),
    Saved(corner="from (us)"),
    Saved(unit="us"),
]


def saved(form: Saved, rows: list[list[str]]) -> bytes:
    out = io.StringIO()
    writer = csv.writer(out, delimiter=form.separator, lineterminator=form.line_end)
    width = len(rows[0])
    writer.writerows([[line, *[""] * (width - 1)] for line in form.title])
    writer.writerows(rows)
    return out.getvalue().encode(form.encoding)


def in_us(form: Saved) -> bool:
    return "us" in form.unit or "us" in form.corner


@given(
    st.lists(st.lists(st.none() | st.integers(0, 400_000), min_size=4, max_size=4), min_size=4, max_size=4),
    st.sampled_from(FORMS),
)
def test_whatever_a_spreadsheet_makes_of_a_matrix_its_numbers_are_the_same(
    tmp_path_factory: pytest.TempPathFactory, trips_us: list[list[int | None]], form: Saved
) -> None:
    trips_us[0][0] = 250  # so that a decimal comma can be told from one between thousands

    def cell(trip_us: int | None) -> str:
        if trip_us is None:
            return ""
        number = str(trip_us) if in_us(form) else f"{trip_us // 1000}{form.point}{trip_us % 1000:03d}"
        return number + form.unit

    rows = [[name, *map(cell, row)] for name, row in zip(REGIONS, trips_us, strict=True)]
    path = tmp_path_factory.mktemp("saved") / "rtt.csv"
    path.write_bytes(saved(form, [[form.corner, *REGIONS], *rows]))
    assert read_round_trips(path) == {
        one: there
        for one, row in zip(REGIONS, trips_us, strict=True)
        if (there := {other: trip * US for other, trip in zip(REGIONS, row, strict=True) if trip is not None})
    }


def written(tmp_path: Path, text: str) -> Path:
    path = tmp_path / "rtt.csv"
    path.write_text(text, encoding="utf-8")
    return path


PAIRS = "provider,from,to,rtt_ms,rtt_max_ms\naws,us,eu,80.5,95\naws,eu,eu,0.4,2\nother,us,eu,90,120\n"


def test_a_table_of_pairs_is_read_by_the_names_of_its_columns(tmp_path: Path) -> None:
    found = read_round_trips(written(tmp_path, PAIRS), {"provider": "aws"})
    assert found == {"us": {"eu": 80_500 * US}, "eu": {"eu": 400 * US}}


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (PAIRS, "line 4: the trip from us to eu has another value in line 2"),
        ("from,to,hops\na,b,3\n", "line 1: no column is called rtt_ms"),
        (",a,b\na,1,\"1,234\"\n", "line 2: '1,234' can mean 1234 or 1.234"),
        (";a;b\na;0,5;1.234\n", "line 2: '1.234' can mean 1234 or 1.234"),
        (",a,b\na,1,fast\n", "line 2: 'fast' is not a round trip"),
        (",a,b\na,1,-5\n", "line 2: '-5' is not a round trip"),
        (",a,b\na,1,5parsecs\n", "there is no unit 'parsecs'"),
        (",a,b\na,1,2,3\n", "line 2: there are more cells than regions in line 1"),
        (",a,\na,1,2\n", "line 2: '2' is in a row or column without a region"),
        ("1,2\n3,4\n", "no regions are named"),
        (",A,b\na,1,2\nb,2,1\n", "a and A are two regions"),
        (",a,b\na,,\n", "no round trips are in it"),
        ("", "no regions are named"),
    ],
)  # fmt: skip
def test_what_cannot_be_read_in_one_way_is_named_with_its_line(tmp_path: Path, text: str, says: str) -> None:
    with pytest.raises(ValueError, match=r"^rtt\.csv: ") as refused:
        read_round_trips(written(tmp_path, text))
    assert says in str(refused.value)


def test_a_file_in_another_code_page_is_named_and_not_guessed(tmp_path: Path) -> None:
    path = tmp_path / "rtt.csv"
    path.write_bytes(",a,b\na,1,2\nMalmö,3,4\n".encode("cp1252"))
    with pytest.raises(ValueError, match=r"not text in UTF-8.*save the file as UTF-8"):
        read_round_trips(path)


def experiment(tmp_path: Path, cluster: str) -> Spec:
    path = tmp_path / "f.yaml"
    path.write_text(
        f"name: t\ncluster: {cluster}\nsystem: raft\nworkload: register\nduration: 5s\ncheck: [linearizable]\n"
    )
    return load_spec(path)


def profile_of(spec: Spec) -> Profile:
    (plan,) = unfold(spec, fabric="sim")
    found = decode(encode(plan)).cluster.latency
    assert isinstance(found, Profile)
    return found


def test_the_numbers_of_a_file_beside_the_experiment_travel_in_the_plan(tmp_path: Path) -> None:
    written(tmp_path, ",a,b\na,40,10\nb,110,1\n")
    profile = profile_of(experiment(tmp_path, "{regions: {a: 2, b: 1}, latency: rtt.csv}"))
    assert (profile.rtt_ms, profile.inside_rtt_ms) == ({"a": {"b": 10}, "b": {"a": 110}}, {"a": 40, "b": 1})
    assert profile.source == "rtt.csv"


@pytest.mark.costly
def test_a_stored_run_needs_the_file_no_more(tmp_path: Path) -> None:
    written(tmp_path, ",a,b\na,40,10\nb,110,1\n")
    experiment(tmp_path, "{regions: {a: 2, b: 1}, latency: rtt.csv}")
    first = splitbrain("run", tmp_path / "f.yaml", "--json", store=tmp_path / "runs").document["runs"][0]
    (tmp_path / "rtt.csv").unlink()
    again = splitbrain("run", "@last", "--json", store=tmp_path / "runs").document["runs"][0]
    assert again["digest"] == first["digest"]
    splitbrain("report", "@last", "-o", tmp_path / "x.html", store=tmp_path / "runs")
    page = (tmp_path / "x.html").read_text()
    assert ("plan.json" in page, "record=messages" in page) == (True, False)


def test_a_missing_file_is_named(tmp_path: Path) -> None:
    with pytest.raises(InvalidFile, match=r"rtt\.csv: the file can't be read: No such file"):
        experiment(tmp_path, "{regions: {a: 2, b: 1}, latency: rtt.csv}")


def test_a_region_written_with_other_signs_for_the_same_letters_is_the_same(tmp_path: Path) -> None:
    """Malmö with one sign for its last letter, and with two, as some systems type it."""
    profile = profile_of(experiment(tmp_path, "{regions: {Malm\u00f6: 2, b: 1}, latency: {Malmo\u0308: {b: 5ms}}}"))
    assert profile.rtt_ms == {"Malm\u00f6": {"b": 5}, "b": {"Malm\u00f6": 5}}


class TestInsideRegions:
    """The trip from a region to itself."""

    def one_way_ns(self, profile: Profile, region: str, inside_ns: int | None = None) -> set[int]:
        return set(profile.trip(region, region, inside_ns).table())

    def test_it_is_half_of_what_the_matrix_says_and_else_of_half_a_millisecond(self) -> None:
        profile = written_profile({"a": {"a": 50_000_000, "b": 80_000_000}})
        assert self.one_way_ns(profile, "a") == {25_000_000}
        assert self.one_way_ns(profile, "b") == {250_000}

    def test_a_plan_of_8c98307_runs_as_it_did(self) -> None:
        """There the trip stood among the others, and did not count."""
        old: dict[str, Any] = {"rtt_ms": {"a": {"a": 50.0}}, "inside_rtt_ms": {}}
        profile = written_profile({"a": {"a": 1}})
        profile = type(profile)(**{name: getattr(profile, name) for name in profile.__struct_fields__} | old)
        assert self.one_way_ns(profile, "a") == {250_000}

    @pytest.mark.parametrize(
        ("cluster", "says"),
        [
            ("{regions: {a: 3}, latency: {a: {a: 50ms}}, inside_region: 2ms}", "this overrides the 50 ms"),
            ("{regions: {a: 3}, latency: {a: {a: 0ms}}}", "messages inside a take no time"),
        ],
    )
    def test_a_number_that_does_not_count_or_was_hardly_meant_is_told(
        self, tmp_path: Path, cluster: str, says: str
    ) -> None:
        assert [says in warning.message for warning in experiment(tmp_path, cluster).warnings] == [True]
