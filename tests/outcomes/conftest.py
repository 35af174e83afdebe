"""One control plane for all scenarios, and the account of what ran."""

import os
import signal
import sys
from collections.abc import Iterator

import dimensions
import pytest
from runner import Runner
from servers import Servers
from tests.harness import binaries
from tests.harness.process import favour_session, require_binary


def pytest_configure(config: pytest.Config) -> None:
    # So that fixtures end what they started when the run is told to end.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # Every call of every pod is started by this process.
    favour_session(os.getpid())


@pytest.fixture(scope="session")
def runner() -> Iterator[Runner]:
    require_binary()
    try:
        servers = Servers()
    except binaries.Missing as missing:
        pytest.skip(f"THE OUTCOME SUITE DID NOT RUN: {missing}")
    with servers:
        made = Runner(servers)
        yield made
        made.close()


def pytest_terminal_summary(terminalreporter: "pytest.TerminalReporter") -> None:
    if terminalreporter.config.option.collectonly:
        return
    ran, skipped = [], {}
    for outcome in ("passed", "failed", "xfailed", "skipped"):
        for report in terminalreporter.stats.get(outcome, []):
            name = report.nodeid.partition("test_the_ledger_keeps_the_contract[")[2]
            if name and outcome == "skipped":
                skipped[dimensions.parse(name[:-1])] = report.longrepr[2]
            elif name:
                ran.append(dimensions.parse(name[:-1]))
    for line in dimensions.account(ran, skipped):
        terminalreporter.write_line(line)
