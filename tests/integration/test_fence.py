"""The command line of `tenure fence`. tests/fences runs the SQL that it prints."""

import re

import pytest
from tests.harness.process import run

FLAGS = ["--lease", "billing", "--table", "invoice"]
ACCOUNTS = ["--lease=billing", "--role=writer", "--login=job"]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (FLAGS, "expected the store postgres or mysql, found none"),
        (["oracle", *FLAGS], 'found "oracle"'),
        (["mysql", *FLAGS], "--table is for PostgreSQL's triggers"),
        (["postgres", *ACCOUNTS, "--group=shop"], "--group needs --lock"),
        (["mysql", *ACCOUNTS, "--lock=k"], "--lock needs one --group"),
        (["mysql", *ACCOUNTS, "--lock=k", "--group=Shop"], "--group: expected"),
        (["mysql", *ACCOUNTS, "--lock=" + "é" * 50, "--group=shop"], "at most 253 bytes"),
        (["postgres", *FLAGS, "--lock=k"], "--table is for PostgreSQL's triggers"),
        (["mysql", "--lease=a", "--login=job"], "--role is missing"),
        (["postgres", "--lease=a", "--role=writer"], "--login is missing"),
        (["mysql", "--role=writer", "--login=job"], "--lease is missing"),
        (["mysql", *ACCOUNTS, "--lease=Billing"], "--lease: "),
        (["mysql", *ACCOUNTS, "--role=other"], "--role: expected one"),
        (["mysql", "--lease=a", "--role=job", "--login=job"], "must differ"),
        (["postgres", "--table", "invoice"], "--lease is missing"),
        (["postgres", "--lease=billing", "--mode=shared"], "--table is missing"),
        (["postgres", "--lease=billing", "--login-trigger"], "--table is missing"),
        (["postgres", *FLAGS, "--table", ""], "--table: expected a name"),
        (["postgres", *FLAGS, "--lease", "a,"], "--lease: expected a name"),
        (["postgres", *FLAGS, "--table", "a\nb"], "without control characters"),
        (["postgres", *FLAGS, "--table", "a\udcff"], "UTF-8"),
        (["postgres", *FLAGS, "--table", "a" * 513], "at most 512 bytes"),
        (["postgres", *FLAGS, "--mode", "strict"], "expected exclusive or shared"),
        (["postgres", *FLAGS, "--lease", "b", "--resource", "r"], "one lease only"),
    ],
)
def test_wrong_usage_prints_no_sql(words, message):
    done = run("fence", *words)
    assert (done.returncode, done.stdout) == (64, "") and message in done.stderr


@pytest.mark.quick
@pytest.mark.parametrize(
    "flags",
    [
        [*FLAGS, "--login-trigger", "--table"],
        [*FLAGS, "--remove", "--table"],
        ["--group=shop", "--lease=a", "--remove", "--lease"],
        ["--lease=a", "--login=job", "--role"],
        ["--lease=a", "--remove", "--role"],
        ["--group=a", "--login=job", "--role=writer", "--lock"],
    ],
)
def test_the_sql_has_nothing_that_a_driver_takes_for_a_parameter(flags):
    done = run("fence", "postgres", *flags, "%s ? :a ${b} $tenure$ '")
    assert (done.returncode, done.stderr) == (0, "")
    assert re.findall(r"[%?]|(?<![:\w]):\w|\$\{", done.stdout) == []
    assert done.stdout.count("$tenure$") == 2


def test_the_sql_without_tables_is_a_plain_migration():
    done = run("fence", "postgres", "--group=shop")
    assert (done.returncode, done.stderr) == (0, "")
    assert re.findall(r"(?m)[%?]|(?<![:\w]):\w|\$\{|^\s*\\|EVENT TRIGGER", done.stdout) == []


def test_a_name_that_no_lease_can_have_gets_a_warning():
    done = run("fence", "postgres", "--lease", "Billing", "--table", "invoice")
    assert done.returncode == 0 and 'no Lease can be named "Billing"' in done.stderr


def test_the_store_is_completed():
    assert run("complete-line", "fence", "p").stdout.split() == ["postgres"]
    assert run("complete-line", "exec", "--fence", "m").stdout.startswith("mysql\t")


@pytest.mark.parametrize(
    "words", [["postgres", *FLAGS], ["postgres", *ACCOUNTS], ["mysql", *ACCOUNTS]]
)
def test_the_header_names_what_runs_as_the_installer_and_a_removal_installs_nothing(words):
    sql = run("fence", *words).stdout
    listed = re.search(r"(?s)Creates:.*?installer's rights:([^.]*).*?Grants:", sql)[1]
    definers = re.findall(r"(?:FUNCTION|PROCEDURE) tenure\w*\.(\w+)\([^$;/]*SECURITY DEFINER", sql)
    assert set(re.findall(r"\w+", listed)) == set(definers) - {"check_installer"}
    removal = run("fence", *words, "--remove").stdout
    assert removal.splitlines()[1].startswith("-- Removes the fence")
    created = re.findall(r"CREATE.*(?:FUNCTION|PROCEDURE|TABLE) ([\w.]+)", removal)
    assert all(f"DROP PROCEDURE {name};" in removal for name in created)
