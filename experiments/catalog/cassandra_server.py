"""Installs and configures the Cassandra of real-cassandra. Its commands:

fetch           downloads Cassandra's jars with Maven; not needed if CASSANDRA_HOME is set
setup REGION    writes a node's configuration
run             starts the node's server
version         prints the name of Cassandra's jar
"""

import ctypes
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

VERSION = "5.0.9"
FETCH = "splitbrain new mine --from real-cassandra && python3 cassandra_server.py fetch"
PR_SET_TIMERSLACK = 29
TIMER_SLACK_NS = 200_000  # well below the whole milliseconds in which the snitch measures reads
TOKENS = 64  # with the usual 16, fixed random tokens would give the servers unequal shares
POM = f"""<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>splitbrain</groupId><artifactId>cassandra</artifactId><version>1</version>
  <dependencies><dependency>
    <groupId>org.apache.cassandra</groupId><artifactId>cassandra-all</artifactId><version>{VERSION}</version>
  </dependency></dependencies>
</project>"""
LOGBACK = """<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%level %date{HH:mm:ss.SSS} %logger{0}: %.-300msg%n</pattern></encoder>
  </appender>
  <logger name="org.apache.cassandra.gms" level="INFO"/>
  <logger name="org.apache.cassandra.hints" level="INFO"/>
  <logger name="org.apache.cassandra.transport" level="INFO"/>
  <logger name="org.apache.cassandra.db.commitlog" level="INFO"/>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>"""
OPENED_PACKAGES = (
    *("java.base/java." + name for name in ("io", "lang", "lang.reflect", "nio", "util", "util.concurrent")),
    *("java.base/jdk.internal." + name for name in ("loader", "math", "misc", "module", "ref", "reflect", "util.jar")),
    *("java.base/java.util.concurrent.atomic", "java.base/sun.nio.ch", "jdk.management/com.sun.management.internal"),
    *("java.rmi/sun.rmi.registry", "java.rmi/sun.rmi.server", "java.management.rmi/com.sun.jmx.remote.internal.rmi"),
)
# As in the cassandra.yaml of Apache's archive. Cassandra's code has other defaults for these, or none.
SHIPPED_SETTINGS = {
    "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
    "commitlog_sync": "periodic",
    "commitlog_sync_period": "10000ms",
    "disk_failure_policy": "stop",
    "internode_compression": "dc",
    "inter_dc_tcp_nodelay": False,
}
# These save memory and CPU time, or name files. None may change a timer or a decision of Cassandra.
JVM_OPTIONS = (
    *("-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"),
    *("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"),
    "-XX:-UseDynamicNumberOfCompilerThreads",
    "-Dorg.apache.cassandra.disable_mbean_registration=true",
    "-Dcassandra-foreground=yes",
    "-Dcassandra.storagedir=data",
    "-Dcassandra.config=file:///run/node/cassandra.yaml",
    "-Dlogback.configurationFile=logback.xml",
    "-Djna.tmpdir=/tmp",
)


def home() -> Path:
    """The folder whose `lib` has Cassandra's jars."""
    return Path(os.environ.get("CASSANDRA_HOME") or Path.home() / ".cache" / "splitbrain" / f"cassandra-{VERSION}")


def jar(pattern: str) -> Path:
    """One of Cassandra's jars. Exits if it is missing."""
    for path in sorted(home().glob(f"lib/{pattern}.jar")):
        return path
    sys.exit(f"no Cassandra in {home()}: set CASSANDRA_HOME to that of Cassandra 5.0, or run: {FETCH}")


def fetch() -> None:
    """Download the jars. `lib` appears only when it is complete."""
    if not (lib := home() / "lib").exists():
        home().mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=home()) as folder:
            Path(folder, "pom.xml").write_text(POM)
            maven = ["mvn", "--batch-mode", "dependency:copy-dependencies", "-DoutputDirectory=lib"]
            try:
                subprocess.run(maven, cwd=folder, check=True)
            except (OSError, subprocess.CalledProcessError) as error:
                sys.exit(f"fetching Cassandra needs Maven (mvn) and Java 17: {error}")
            Path(folder, "lib").rename(lib)
    print(jar("*cassandra*-5.*"))


def configuration(name: str) -> dict[str, object]:
    """A node's cassandra.yaml. Timeouts, hints, the commit log and the failure detector have Cassandra's defaults."""
    tokens = random.Random(name)
    seeds = {"seeds": os.environ["SERVERS"].replace(" ", ",")}
    return {
        **SHIPPED_SETTINGS,
        "cluster_name": "splitbrain",
        "listen_address": os.environ["ADDRESS"],
        "rpc_address": os.environ["ADDRESS"],
        "seed_provider": [{"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": [seeds]}],
        "endpoint_snitch": "GossipingPropertyFileSnitch",
        "num_tokens": TOKENS,
        "initial_token": ",".join(str(tokens.getrandbits(64) - 2**63) for _ in range(TOKENS)),
        "commitlog_segment_size": "8MiB",
        "crypto_provider": [{"class_name": "org.apache.cassandra.security.JREProvider"}],
    }


def setup(region: str) -> None:
    """Fill the node's folder."""
    Path("cassandra.yaml").write_text(json.dumps(configuration(os.environ["NAME"]), indent=2))
    Path("cassandra-rackdc.properties").write_text(f"dc={region}\nrack=rack1\n")
    Path("logback.xml").write_text(LOGBACK)


def run() -> None:
    """Replace this process by the server."""
    # After each request, idle workers poll with sleeps of 10 us, which would be most of a run's CPU time.
    ctypes.CDLL(None).prctl(PR_SET_TIMERSLACK, ctypes.c_ulong(TIMER_SLACK_NS))
    opened = (f"--add-opens={package}=ALL-UNNAMED" for package in OPENED_PACKAGES)
    classes = ["-cp", f".:{home()}/lib/*", "org.apache.cassandra.service.CassandraDaemon"]
    os.execvp("java", ["java", *JVM_OPTIONS, *opened, f"-javaagent:{jar('jamm-*')}", *classes])


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["fetch"]:
            fetch()
        case ["setup", region]:
            setup(region)
        case ["run"]:
            run()
        case ["version"]:
            print(jar("*cassandra*-5.*").stem)
        case _:
            sys.exit(__doc__)
