"""One cluster for the whole ring, with Tenure installed as the README says. Where there
can be none it is skipped, and counted as skipped, with the reason."""

import contextlib
import os
import pathlib
import signal
import subprocess

import cluster as whole
import daemons
import debians
import dockerfile
import figures
import images
import network
import nights as billing
import psycopg2
import pytest
import tokens
from pods import Shop, deployment, worker
from sight import watching
from soak import LONG
from tests.harness import (
    account_database,
    binaries,
    helm,
    releases,
    store_server,
)
from tests.harness.front_page import INSTALL, PUSH
from tests.harness.postgresql_server import PostgresqlServer
from tests.harness.project import VERSION
from tests.harness.redis_server import RedisServer

HERE = pathlib.Path(__file__).resolve().parent
TESTS = HERE.parent
ROOT = TESTS.parent
RESTRICTED = "pod-security.kubernetes.io/enforce=restricted"


# These files come first. What waits most of the time goes on beside them, and is asked
# for in the last two. Then the others measure times, or hit every pod.
FIRST = "journey", "front_page", "images", "frozen_holder", "billing", "expiring_tokens"
BESIDE = ("nights", "expiring") if LONG else ("nights",)
OUTCOMES = {}  # by test


def pytest_configure(config):
    config.addinivalue_line("markers", "injection: needs MutatingAdmissionPolicy")


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        OUTCOMES[report.nodeid.rpartition("/")[2]] = report.outcome
        figures.note_outcomes(OUTCOMES)


def pytest_collection_modifyitems(config, items):
    def place(item):
        name = item.path.stem.removeprefix("test_")
        return FIRST.index(name) if name in FIRST else len(FIRST)

    items.sort(key=place)
    if not config.option.collectonly:
        figures.clear()


@pytest.fixture(scope="module", autouse=True)
def beside(request):
    """Starts what the chosen tests will ask for later."""
    if request.path.name == "test_journey.py":  # it begins without the chart
        return
    for name in (one for one in BESIDE if _selected(request, one)):
        with contextlib.suppress(Exception):  # the test that asks for it is told
            request.getfixturevalue(name)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    with contextlib.suppress(binaries.Missing):  # `programs` skips the test
        if item.get_closest_marker("injection") and not binaries.injects():
            pytest.skip("this Kubernetes has no MutatingAdmissionPolicy")


@pytest.fixture(scope="session")
def programs(request):
    """Everything that comes over the network, before this process leaves it."""
    reason = whole.unavailable()
    if reason:
        pytest.skip(f"NO POD WAS RUN: {reason}")
    try:
        found = helm.find("4")
    except helm.Missing as missing:
        pytest.skip(f"NO POD WAS RUN: {missing}")
    # Built once here; the README's own `make image` then finds it.
    if not images.OWN_BINARY:
        subprocess.run(["make", "image"], cwd=ROOT, env=_this_machine(), check=True)
    for name, prepare in {
        "last_release": lambda: releases.build("image"),
        "account_server": account_database.install_mysql,
        "test_dockerfile.py": dockerfile.build_images,
        "test_elector.py": lambda: binaries.find("peer"),
        "test_helm_guide.py": lambda: helm.find("3"),
        "test_rollout_events.py": daemons.unpack_powerdns,
    }.items():
        if _selected(request, name):
            # Only the tests that need it are skipped.
            with contextlib.suppress(pytest.skip.Exception, releases.Unavailable, helm.Missing):
                prepare()
    return found


def _selected(request, name):
    """Whether a test of this run is in the file, or uses the fixture, of this name."""
    return any(name in (item.path.name, *item.fixturenames) for item in request.session.items)


def _this_machine():
    return {**os.environ, "ARCH": images.ARCHITECTURE}


@pytest.fixture(scope="session")
def other_debians(programs, request):
    """The archive of each image, or why there is none."""
    return debians.find_all() if _selected(request, "test_images.py") else {}


@pytest.fixture(scope="session")
def cluster(programs, other_debians):
    # Also when CI's patience ends, everything is taken down.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with whole.Cluster(nodes=2) as started:
        images.push_all(started)
        yield started


@pytest.fixture(scope="session")
def shell(cluster, programs):
    """Runs commands as a person at a terminal, who has tenure, helm, kubectl, skopeo and
    the right to change this cluster."""
    home = cluster.folder / "home"
    images.trust(home, network.ADDRESS)
    (home / "bin").mkdir()
    (home / "bin/tenure").symlink_to(cluster.tenure)
    path = f"{home / 'bin'}:{pathlib.Path(cluster.kubectl_program).parent}:{programs.parent}"
    environment = {
        **_this_machine(),
        "HOME": str(home),
        "TENURE_CACHE": str(binaries.cache_root()),
        "KUBECONFIG": str(cluster.admin),
        "PATH": f"{path}:{os.environ['PATH']}",
    }

    def run(text, seconds=300):
        done = subprocess.run(
            ["unshare", "--mount", "bash", "-euo", "pipefail", "-c",
             f"mount --bind {home}/hosts /etc/hosts\n{text}"],
            cwd=ROOT, env=environment, capture_output=True, text=True, timeout=seconds,
            check=False,
        )  # fmt: skip
        assert done.returncode == 0, f"{text}\n{done.stdout}{done.stderr}"
        return done.stdout

    return run


@pytest.fixture(scope="session")
def pushed(cluster, shell):
    """Tenure's image is in the registry."""
    if images.OWN_BINARY:
        images.build_and_push(cluster, f"tenure:{VERSION}", images.own_tenure)
    else:
        shell(PUSH)


@pytest.fixture(scope="session")
def installed(pushed, shell):
    """What the README's installation of the chart printed."""
    return shell(INSTALL)


@pytest.fixture(scope="session")
def last_release(cluster):
    """The last release's tree. Its image is registry.example.com/earlier:VERSION."""
    with releases.skipped_without_history():
        tree = releases.build("image")
    cluster.push(tree / "build/image/tenure.oci.tar", f"earlier:{releases.LAST_VERSION}")
    return tree


@pytest.fixture(scope="session")
def shop(cluster, installed, shell):
    """A namespace under Pod Security `restricted`, where every pod may use every
    Lease."""
    shell(f"kubectl create namespace shop; kubectl label namespace shop {RESTRICTED}")
    shell("helm upgrade tenure charts/tenure --namespace tenure-system --reuse-values "
          "--set 'namespaces={shop}'")  # fmt: skip
    cluster.wait_for_account("shop")
    return Shop(cluster, "shop")


@pytest.fixture
def ledger(shop, stores, sql):
    """Three pods that write while they hold. Some files have one of their own."""
    with shop.running(deployment("ledger", worker(stores))) as app:
        yield app


@pytest.fixture
def sight(cluster, ledger):
    """One pod of the `ledger` holds, and never two."""
    with watching(cluster, ledger) as looking:
        yield looking
    assert looking.violations() == []


@pytest.fixture(scope="session")
def books(cluster, shop, stores, shell):
    """Installs a chart that uses tenure-lib, and upgrades it: books("replicas=3")."""
    chart = helm.copy_with_library(HERE / "books", cluster.folder)
    shell(f"helm dependency update {chart}")

    def upgrade(*settings):
        values = " ".join(f"--set {setting}" for setting in settings)
        shell(f"helm upgrade books {chart} --install --namespace {shop.name} "
              f"--reuse-values --wait --timeout=90s {values}")  # fmt: skip

    upgrade(*(f"{name.lower()}={url}" for name, url in stores.items()))
    return upgrade


class SharedPostgresql(PostgresqlServer):
    def __init__(self, folder):
        super().__init__(folder, network.ADDRESS)


class SharedRedis(RedisServer):
    USER = "redis"

    def __init__(self, folder):
        super().__init__(folder, address=network.ADDRESS)


@pytest.fixture(scope="session")
def stores(cluster):
    """The addresses of a PostgreSQL and a Redis that all pods share."""
    with (
        store_server.running(SharedPostgresql) as postgresql,
        store_server.running(SharedRedis) as redis,
    ):
        yield {"POSTGRESQL": postgresql.url, "REDIS": redis.url}


@pytest.fixture(scope="session")
def fence(stores):
    """Asks the database, which has the fence of the examples."""
    connection = psycopg2.connect(stores["POSTGRESQL"])
    connection.autocommit = True

    def ask(text, *values):
        with connection.cursor() as cursor:
            cursor.execute(text, values or None)
            return cursor.fetchall() if cursor.description else None

    ask((ROOT / "examples/fences/postgresql/fence.sql").read_text())
    ask("CREATE TABLE tried (number bigserial, store text, generation bigint, pod text, "
        "taken boolean, at timestamptz DEFAULT clock_timestamp())")  # fmt: skip
    yield ask
    connection.close()


@pytest.fixture
def sql(fence):
    """The same, with nothing tried yet."""
    fence("TRUNCATE tried")
    return fence


@pytest.fixture(scope="session")
def invoices(fence):
    fence("CREATE TABLE invoice (night text, customer int)")

    def of(night):
        found = fence("SELECT customer FROM invoice WHERE night = %s", night)
        return sorted(customer for (customer,) in found)

    return of


@pytest.fixture(scope="session")
def nights(shop, stores, books, invoices):
    """{scene: the future of its nights of billing}."""
    with billing.played(shop, stores, invoices) as scenes:
        yield scenes


@pytest.fixture(scope="session")
def expiring(cluster, shop):
    """How a pod's token and its lease fare, whose tokens last ten minutes."""
    with tokens.expiring(cluster, shop) as found:
        yield found
