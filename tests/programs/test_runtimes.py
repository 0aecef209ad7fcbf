"""Go, Node.js and Java under the stepper: timers, threads and random numbers depend only on the seed."""

import os
import shlex
import subprocess

import pytest
from support.requirements import require
from support.toolchains import needs_stepper

from splitbrain.actors.programs.process import Launch
from splitbrain.cluster.processes.program import start_process

pytestmark = [needs_stepper, pytest.mark.slow]

# Each prints a random text in a second thread or a callback, one minute after it has read a line.
GO = """package main
import ("bufio"; "fmt"; "os"; "time")
func main() {
    for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
        time.AfterFunc(time.Minute, func() {
            numbers := map[int]bool{}
            for n := 0; n < 50; n++ { numbers[n] = true }
            for n := range numbers { fmt.Print(n, " ") }
        })
    }
}"""
JAVASCRIPT = "process.stdin.on('data', () => setTimeout(() => console.log(Math.random()), 60000))"
JAVA = """import java.util.concurrent.*;
public class Main {
    public static void main(String[] arguments) throws Exception {
        var timers = Executors.newScheduledThreadPool(2);
        for (var lines = new java.util.Scanner(System.in); lines.hasNextLine(); lines.nextLine())
            timers.schedule(() -> System.out.println(java.util.UUID.randomUUID()), 1, TimeUnit.MINUTES);
    }
}"""
RUNTIMES = {  # tool -> file, source, build command, command
    "go": ("main.go", GO, "go build main.go", "{folder}/main"),
    "node": ("main.js", JAVASCRIPT, "true", "node {folder}/main.js"),
    "javac": ("Main.java", JAVA, "javac Main.java", "java -cp {folder} Main"),
}


def first_output(command, seed):
    """The second in which a program first prints something, and the text."""
    process = start_process(Launch(command, "virtual", seed), None)
    try:
        now_ns, output = 0, process.step(0, 0, b"\n")
        while not output.printed:
            assert output.wake_ns is not None, (output, process.last_errors())
            now_ns = output.wake_ns
            output = process.step(now_ns, now_ns, b"")
        return now_ns // 10**9, output.printed
    finally:
        process.kill()


@pytest.mark.parametrize("tool", RUNTIMES)
def test_a_timer_fires_in_virtual_time_and_the_seed_decides_on_random_numbers(tool, tmp_path):
    name, source, build, command = RUNTIMES[tool]
    require(tool, "fixed-addresses")
    (tmp_path / name).write_text(source)
    subprocess.run(build.split(), cwd=tmp_path, env={**os.environ, "CGO_ENABLED": "0"}, check=True)
    command = command.format(folder=shlex.quote(str(tmp_path)))
    first, again, other = (first_output(command, seed) for seed in (1, 1, 2))
    assert first == again != other
    assert first[0] == 60
