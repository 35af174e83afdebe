"""The account fence with a second server: a streaming replica, or another Galera node."""

import signal
import subprocess

from tests.harness import store_server

store_server.need("replicated", ["initdb", "psql", "mariadbd"], ["psycopg2", "pymysql"])

import pytest  # noqa: E402
from test_accounts_upgrade import run_released  # noqa: E402
from tests.harness.account_database import STANDING, MysqlAccounts, fails  # noqa: E402
from tests.harness.fence_test import objections  # noqa: E402
from tests.harness.free_port import free_port  # noqa: E402
from tests.harness.mariadb_server import MariadbServer  # noqa: E402
from tests.harness.waiting import eventually  # noqa: E402

INSERT = "INSERT INTO invoice VALUES (1)"
on_postgres = pytest.mark.parametrize("account_server", ["postgres15"], indirect=True)


class Replica(store_server.StoreServer):
    USER, gentle = "postgres", signal.SIGINT

    def __init__(self, folder, db):
        with open(db.server.log.parent / "data/pg_hba.conf", "a") as rules:
            rules.write("host replication postgres all trust\n")
        db.admin("SELECT pg_reload_conf()")
        copy = [db.server.program("pg_basebackup"), "-d", db.server.url, "-RN", "-cfast", "-Ddata"]
        subprocess.run(store_server.as_user(self.USER, copy), cwd=folder, check=True)
        self.port = free_port()
        serve = [db.server.program("postgres"), "-Ddata", "-h127.0.0.1", f"-p{self.port}", "-k", ""]
        serve += ["-F", "--max_prepared_transactions=2"]
        super().__init__(folder, "replica", store_server.as_user(self.USER, serve))
        self.wait_until(lambda: db.connect("postgres", port=self.port))
        self.admin = db.connect("postgres", port=self.port)


@pytest.fixture
def replica(accounts):
    accounts.install(user="postgres")
    with store_server.running(Replica, accounts) as server:
        yield server


def replayed(db, replica):
    ((written,),) = db.admin("SELECT pg_current_wal_lsn()")
    eventually(lambda: replica.admin("SELECT 1 WHERE pg_last_wal_replay_lsn() >= %s", written))


@on_postgres
def test_the_first_term_after_a_promotion_ends_every_older_session(accounts, replica, dev):
    db, sessions = accounts, []
    for generation in (1, 2):
        connect = db.begin(generation)
        replayed(db, replica)
        sessions.append(connect(port=replica.port))
    assert "is a replica" in objections(db, dev, PGPORT=str(replica.port))["fence"]
    replica.admin("SELECT pg_promote()")
    assert objections(db, dev, PGPORT=str(replica.port)) == {}
    assert all(fails(session, INSERT) for session in sessions)


@on_postgres
@pytest.mark.parametrize("past", ["recorded", "forgotten", "released"])
def test_a_promotion_ends_past_terms_but_no_other_dropped_user(accounts, replica, past):
    db, visitor = accounts, f"{accounts.name}_visitor"
    if past == "released":
        db.install("--remove", user="postgres")
        run_released(db, "34f421ad")
        db.admin(f"GRANT pg_signal_backend TO {db.installer}")
    connect = db.begin(1)
    replayed(db, replica)
    old = connect(port=replica.port)
    for generation in range(2, 110 if past == "forgotten" else 3):
        db.begin(generation)
    db.install(user="postgres")
    db.admin(f"CREATE ROLE {visitor} LOGIN PASSWORD 'x'")
    db.begin(200)
    replayed(db, replica)
    stranger = db.connect(visitor, port=replica.port)
    db.admin(f"DROP ROLE {visitor}")
    replayed(db, replica)
    replica.admin("SELECT pg_promote()")
    done = db.attempt(201, PGPORT=str(replica.port))
    assert done.returncode == 0 and ("early terms" in done.stderr) == (past != "recorded")
    assert fails(old, INSERT) and not fails(stranger, "SELECT 1")
    ((comment,),) = db.admin("SELECT shobj_description(%s::regrole, 'pg_authid')", *db.accounts())
    assert comment.count(",") <= 101


@on_postgres
def test_a_replicas_gap_and_the_privilege_for_a_promotion_are_named(accounts, replica, dev):
    db = accounts
    db.install("--remove", user="postgres")
    eventually(lambda: db.admin("SELECT 1 FROM pg_stat_replication"))
    assert "from its promotion" in db.install()
    remedy = f"GRANT pg_signal_backend TO {db.installer}"
    assert remedy in objections(db, dev)["privileges"]
    db.admin(remedy)
    found = objections(db, dev)
    assert "from its promotion" in found.pop("replicas") and not found
    db.admin(f"GRANT SELECT ON invoice TO {db.login}")
    as_advised = f"postgres://{db.login}:{STANDING}@127.0.0.1:{replica.port}/{db.name}"
    assert objections(db, dev, skip="replicas", REPLICA_URL=as_advised) == {}


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_a_promoted_mariadb_replica_ends_a_past_term(accounts, dev):
    db = accounts
    with store_server.running(MariadbServer, ["--server-id=2"]) as server:
        replica = db.connect("root", "", database=None, port=server.port)
        replica(
            f"CHANGE MASTER TO master_host='127.0.0.1', master_port={db.port}, master_user='root'"
        )
        replica("START SLAVE")

        def caught_up():
            ((position,),) = db.admin("SELECT @@gtid_binlog_pos")
            assert replica("SELECT MASTER_GTID_WAIT(%s, 30)", position) == [(0,)]

        db.admin("SET sql_log_bin = 1")
        db.admin(f"ALTER USER {db.login} IDENTIFIED BY '{STANDING}'")
        caught_up()
        assert "from its promotion" in db.install()
        assert "from its promotion" in objections(db, dev)["replicas"]
        assert objections(db, dev, skip="replicas") == {}
        connect = db.begin(100)
        caught_up()
        old = connect(port=server.port)
        db.begin(101)
        caught_up()
        replica("STOP SLAVE")
        db.begin(102, MYSQL_TCP_PORT=str(server.port))(port=server.port)(INSERT)
        assert fails(old, INSERT)


@pytest.mark.parametrize("account_server", ["mariadb"], indirect=True)
def test_a_filtered_mariadb_replica_is_named_and_can_be_repaired(accounts):
    db, tables = accounts, f"{accounts.name}.%"
    options = ["--server-id=2", f"--replicate-wild-do-table={tables}"]
    with store_server.running(MariadbServer, options) as server:
        replica = db.connect("root", "", database=None, port=server.port)
        file, position, *_ = db.admin("SHOW MASTER STATUS")[0]
        replica(
            "CHANGE MASTER TO master_host='127.0.0.1', master_user='root', "
            f"master_port={db.port}, master_log_file='{file}', master_log_pos={position}"
        )
        replica("START SLAVE")
        eventually(lambda: db.admin("SHOW SLAVE HOSTS"))
        assert "replication filter" in db.install()
        eventually(lambda: "Unknown database" in str(replica("SHOW SLAVE STATUS")))
        replica("STOP SLAVE")
        replica("SET GLOBAL replicate_wild_do_table = %s", f"{tables},tenure_account.%")
        replica("CREATE DATABASE tenure_account CHARACTER SET utf8mb4 COLLATE utf8mb4_bin")
        replica("START SLAVE")
        db.begin(7)
        ((position,),) = db.admin("SELECT @@gtid_binlog_pos")
        assert replica("SELECT MASTER_GTID_WAIT(%s, 30)", position) == [(0,)]
        assert replica("SELECT generation FROM tenure_account.lease") == [(7,)]


@on_postgres
def test_a_lagging_replica_stops_no_term_but_fails_the_test(accounts, replica, dev):
    replica.admin("SELECT pg_wal_replay_pause()")
    both = {"PGHOST": "127.0.0.1,127.0.0.1", "PGPORT": f"{replica.port},{accounts.port}"}
    both["PGTARGETSESSIONATTRS"] = "read-write"
    accounts.begin(1, **both)()(INSERT)
    assert str(replica.port) in objections(accounts, dev, **both)["fence"]


@on_postgres
def test_a_commit_that_waits_for_a_replica_has_a_limit(fenced_accounts):
    db = fenced_accounts
    db.admin("ALTER SYSTEM SET synchronous_standby_names = 'absent'")
    db.admin("SELECT pg_reload_conf()")
    try:
        eventually(lambda: db.admin("SHOW synchronous_standby_names") == [("absent",)])
        assert "wait for a replica" in db.refusal(1)
    finally:
        db.admin("ALTER SYSTEM RESET synchronous_standby_names")
        db.admin("SELECT pg_reload_conf()")


def galera_node(port, peer=""):
    provider = f"gmcast.listen_addr=tcp://127.0.0.1:{port};ist.recv_addr=127.0.0.1:{free_port()}"
    return store_server.running(MariadbServer, [
        "--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--binlog-format=ROW",
        f"--wsrep-cluster-address=gcomm://{peer}", f"--wsrep-node-address=127.0.0.1:{port}",
        f"--wsrep-provider-options={provider};gcache.size=8M", "--wsrep-sync-wait=1",
        f"--wsrep-sst-receive-address=127.0.0.1:{free_port()}", "--wsrep-sst-method=rsync",
    ])  # fmt: skip


def test_galera_is_refused_and_an_earlier_fence_fails_the_test(dev):
    port = free_port()
    with galera_node(port) as first, galera_node(free_port(), f"127.0.0.1:{port}") as second:
        db = MysqlAccounts(first)
        assert db.admin("SHOW STATUS LIKE 'wsrep_cluster_size'")[0][1] == "2"
        for _ in range(2):
            done = db.client(db.sql(), "root")
            assert done.returncode != 0 and "several writers" in done.stderr.splitlines()[-1]
        run_released(db, "34f421ad")
        assert "several writers" in db.install()
        assert "several writers" in objections(db, dev, MYSQL_TCP_PORT=str(second.port))["server"]
        db.install("--remove")
        db.close_sessions()
