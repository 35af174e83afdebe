"""Every fence of examples/fences against its real server."""

import uuid

import direct_clients
import pytest
from adapter import Adapter
from tests.harness.fixtures import dev, nothing_is_left_behind, sidecar, started  # noqa: F401


@pytest.fixture
def observer(adapter):
    """An adapter that the test uses to read the resource."""
    return adapter("observer")


@pytest.fixture
def direct(store, observer):
    """Opens clients that call the fence itself, on the resource of `adapter`."""
    clients = []

    def connect():
        clients.append(direct_clients.connect(store, observer.resource))
        return clients[-1]

    yield connect
    for client in clients:
        client.close()


@pytest.fixture
def adapter(started, store):  # noqa: F811
    """Starts adapters on a resource that no other test has; the module of the
    test has the fixture `store`: adapter("a"), holder "a"."""
    resource = f"r:{uuid.uuid4()}"
    first = Adapter(store, resource, "nobody")
    started.append(first)
    first.reset()

    def start(holder):
        made = Adapter(store, resource, holder)
        started.append(made)
        return made

    return start


@pytest.fixture(scope="module")
def postgres(request):
    """Debian's PostgreSQL; or with the indirect parameter "18", that version."""
    from tests.harness import guarded_database as databases  # needs psycopg2

    newest = getattr(request, "param", "") == "18"
    with databases.serving(databases.Server18 if newest else databases.DebianServer) as server:
        yield server


@pytest.fixture
def db(postgres):
    """A new database with the table invoice (n int), not guarded yet."""
    from tests.harness.guarded_database import Database

    database = Database(postgres)
    yield database
    database.close()


@pytest.fixture(scope="module")
def account_server(request, tmp_path_factory):
    """The server that the indirect parameter names: see account_database.py."""
    from tests.harness import account_database

    with account_database.serving(request.param, tmp_path_factory.mktemp("server")) as make:
        yield make


@pytest.fixture
def accounts(account_server):
    """A new database with its roles, and without a fence."""
    database = account_server()
    yield database
    database.close()


@pytest.fixture
def fenced_accounts(accounts):
    accounts.install()
    return accounts
