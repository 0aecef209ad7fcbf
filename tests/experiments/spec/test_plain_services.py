"""Files whose real services have no Python client."""

import pytest

from splitbrain.actors.real.server import RealServer
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.define.spec.client_dirs import REAL_SYSTEMS
from splitbrain.experiments.define.spec.load import load_spec, read_extended
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.tools.search.counterexample.finding import made_absolute, made_relative
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of

FILE = """\
name: shop
services:
  web:
    server:
      run: exec sleep 9
      variables: [A=1, B=x=y, C=3]
      client:
        http: 8000
        ready: GET /health
        order: POST /{key}
  mailer: {server: {run: exec sleep 9, clock: virtual}}
  db: {postgres: {bootstrap: psql -f "$CLIENT_DIR/schema.sql"}}
  cache: {redis: {}}
workload: {calls: {rate: 5/s, mix: {order: 100%}}}
duration: 1s
"""


@pytest.fixture
def path(tmp_path):
    (path := tmp_path / "shop.yaml").write_text(FILE)
    return path


def planned(path, setting, sets=None):
    (plan,) = unfold(load_spec(path, sets), fabric="sim")
    return [part.system.settings.get(setting) for part in plan.parts]


def test_one_clock_is_enough(path):
    assert planned(path, "clock") == ["virtual"] * 4
    assert "virtual" not in planned(path, "clock", {"services.mailer.server.clock": "real"})


def test_variables_merge(path):
    sets = {"services.web.server.variables": "{A: 2, C: null, D: true}"}
    assert list(planned(path, "variables", sets)[0]) == ["A=2", "B=x=y", "D=true"]


def test_a_service_has_the_folder_of_the_file_that_declares_it(path):
    (child := path.parent / "more" / "child.yaml").parent.mkdir()
    child.write_text("extends: ../shop.yaml\nservices: {web: {server: {mtu: 900}}, job: {server: {run: sleep 9}}}")
    assert planned(child, "client_dir") == [*[str(path.parent)] * 3, None, str(child.parent)]


def test_a_hunt_gives_the_folder_to_a_service_that_a_variant_adds(path):
    path.write_text(FILE + "variants: {more: {services.job: {server: {run: sleep 9}}}}")
    (space,) = swarm_of(path).spaces
    assert space.base["services"]["job"]["server"]["client_dir"] == str(path.parent)


def test_the_folder_is_sent_to_a_cluster_and_is_relative_in_a_finding(path):
    document, found = read_extended(path).plain(), path.parent / "found"
    assert user_files(document).folders == user_files(unfold(load_spec(path), fabric="sim")).folders == {path.parent}
    found.mkdir()
    finding = made_relative(document, found, [path.parent])
    assert str(path.parent) not in repr(finding)
    assert made_absolute(finding, found) == document


def test_all_real_systems_are_listed():
    assert set(REAL_SYSTEMS) == {name for name, kind in SYSTEMS.items() if issubclass(kind, RealServer)}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("old", "new", "line", "message"),
    [
        ("8000", "80000", 8, "is not a port"),
        ("http: 8000", "", 7, "port is missing"),
        ("/health", "/{key}", 9, "{key} has no value here"),
        ("POST /{key}", "POST /{id}", 10, "no placeholder {id}"),
        ("POST /{key}", "/orders", 10, "write a method and a path"),
        ("POST /{key}", "", 10, "the request is missing"),
        ("POST /{key}", "{request: POST /, bdy: x}", 10, "body"),
        ("POST /{key}", "{request: POST /, body: {n: {value}}}", 10, 'in quotes, as "{value}"'),
        ("POST /{key}", '{request: POST /, headers: {A: "x\\ny"}}', 10, "one line of ASCII"),
        ("POST /{key}", "{request: POST /, ok: [200, 103]}", 10, "write ok: [2xx, 302]"),
        ("POST /{key}", "{request: POST /, ok: []}", 10, "not a list of statuses"),
        ("POST /{key}", "{request: POST /, result: [a]}", 10, "not a path into the JSON"),
        ("ready: GET /health", "ok: [200]", 9, "belongs to one function"),
        ("order: POST /{key}", "", 7, "no request for any function"),
        ("order: 100%", "pay: 100%", 14, "web has no function 'pay'; it has order"),
        ("{calls:", "{service: mailer, calls:", 11, "it has no client"),
        ("redis: {}", "redis: {clock: real}", 13, "the same clock"),
        ("[A=1, B=x=y, C=3]", "{A: [1]}", 6, "not a variable's value"),
        ("[A=1, B=x=y, C=3]", "{A: 3.10}", 6, "the number 3.1; write it in quotes"),
    ],
)
def test_a_mistake_gets_one_error_at_its_line(path, old, new, line, message):
    path.write_text(FILE.replace(old, new))
    with pytest.raises(InvalidFile) as raised:
        load_spec(path)
    (problem,) = raised.value.problems
    assert problem.line == line
    assert message in problem.message


@pytest.mark.parametrize("line", ["check: [{}]", "expect: [{} is valid]"])
@pytest.mark.parametrize("checker", ["linearizable", "sessions", "sequential", "causal", "pram", "read-your-writes"])
def test_http_clients_keep_their_servers_only_for_a_check_of_sessions(path, line, checker):
    path.write_text(
        "name: web\ncluster: {nodes: 2}\nduration: 1s\nworkload: {register: {mix: {read: 50%, write: 50%}}}\n"
        "system: {server: {run: exec sleep 9, client: {http: 8000, read: GET /, write: PUT /}}}\n"
        + line.format(checker)
    )
    (plan,) = unfold(load_spec(path), fabric="sim")
    assert plan.workloads[0].settings["routing"]["choose"] == ("nearest" if checker == "linearizable" else "auto")
