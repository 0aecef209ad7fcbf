"""Lines that differ only in their values count as one."""

import pytest

from splitbrain.cluster.processes.distinct_lines import MOST_LINES, DistinctLines, masked


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("8e9e05c52164694d became leader at term 2", "fdbacefd became leader at term 31"),
        ("7:M 01 Jan 2035 00:00:01.250 * Replica 10.0.0.2:6379", "12:S 02 Jan 2035 10:20:00.001 * Replica n3:6379"),
        ('{"ts":"2035-01-01T00:00:01Z","took":"1.5ms"}', '{"ts":"2035-01-01T00:01:00.25+01:00","took":"200µs"}'),
        ("voters=(11 12 13)", "voters=(11)"),
        ("INFO  at 0x7ffe index -1", "INFO at 0xc000 index 5"),
    ],
)
def test_values_are_masked(one, other):
    assert masked(one) == masked(other)


def test_each_kind_of_line_is_kept_with_its_first_time():
    lines = DistinctLines()
    for time_ns, line in enumerate(["n1 leads", "n2 follows", "n2 leads", "", "\tat Main.run(Main.java)"]):
        lines.add(time_ns, 0, line)
    assert lines.first == {"N leads": (0, 0), "N follows": (1, 0)}


def test_the_number_of_lines_is_bounded():
    lines = DistinctLines()
    for number in range(MOST_LINES + 5):
        lines.add(number, 0, f"{number:b}".replace("0", "x").replace("1", "y"))
    assert len(lines.first) == MOST_LINES
