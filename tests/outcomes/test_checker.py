"""Seeded bugs. Each case is a ledger, the rows that break one rule, and rows that keep it."""

import pathlib

import pytest
from checker import RULES, check
from rows import LedgerFile, parse

START = """
0 * setup duration 8
0 * setup patience 40
0 a up healthy
0 b up healthy
0 x up broken
"""


def work(call: str, name: str, generation: int, start: int, end: int, result: str = "ok") -> str:
    rows = [f"{start} {call} start {name} {generation}"]
    rows += [f"{second}.1 {call} write {name} {generation}" for second in range(start, end)]
    rows += [f"{end} {call} end {name} {generation} {result}"] if result else []
    return "\n".join(["", *rows, ""])


def lock(call: str, generation: int, start: int, end: int, hold: int = 0, told: str = "ok") -> str:
    asked = f"\n{start} {call} ask k lock k 0 {hold}"
    return asked + work(call, "k", generation, start, end) + f"{end} {call} told {told}\n"


def run(call: str, generation: int, start: int, result: str = "ok", told: str = "ok") -> str:
    asked = f"\n{start} {call} ask k:1 keyed_run k 60 0"
    done = work(call, "k:1", generation, start, start + 2, result)
    return asked + done + f"{start + 2} {call} told {told}\n"


def waiting_run(start: int, told: str = "repeated") -> str:
    return run("b.1", 6, start, told=told).replace(f"{start} b.1 ask", "2 b.1 ask")


def busy(second: int) -> str:
    return f"\n{second} b.9 ask k lock k 0 0\n{second} b.9 told busy\n"


def fault(who: str, kind: str, start: int, end: int) -> str:
    return f"\n{start} {who} fault {kind}\n{end} {who} heal {kind}\n"


def shards(call: str, numbers: range, start: int, end: int) -> str:
    return "".join(work(call, f"shard-{n}", 10 + n, start, end, "") for n in numbers)


def shown(**places: str) -> str:
    return "".join(f"\n62 b shown {place} {text}\n" for place, text in places.items())


def job(call: str, subject: str, name: str, generation: int, start: int, end: int) -> str:
    asked = f"\n{start} {call} ask {name} {subject} k 60 0"
    return asked + work(call, name, generation, start, end) + f"{end} {call} told ok\n"


def turns(subject: str) -> str:
    return "".join(job(f"a.{n}", subject, f"k:{n}", n, 5 * n, 5 * n + 4) for n in range(1, 10))


def arrivals(count: int) -> str:
    return "".join(
        f"\n{15 * n} p{n} up healthy" + lock(f"p{n}.1", n, 15 * n, 15 * n + 4)
        for n in range(1, count + 1)
    )


REPEAT = run("a.1", 5, 3, told="error") + run("b.1", 6, 8)
RECORDED_LATE = run("a.1", 5, 1).replace("3 a.1 told", "19.9 a.1 told") + "0 * setup slack 3\n"
EXEC = "\n0 * setup supervised 1\n"
LONG = lock("a.1", 5, 1, 30, told="error")
KILLED = "1 a.1 ask k lock k 0 600" + work("a.1", "k", 5, 1, 3, "") + "3 a.1 told killed\n"
WAITS = "\n4 b.1 ask k lock k 100 0\n"
OTHER_SHARDS = "1 a.1 ask - shard - 0 0" + shards("a.1", range(1, 4), 1, 60)
HUNG = work("a.1", "shard-0", 9, 1, 2, "") + "".join(
    f"{second} a.1 hang shard-0 9\n" for second in range(2, 60)
)
QUOTA = fault("*", "quota", 1, 80) + WAITS + "81 b.1 told error\n"
SEEN = {"log": "the Lease quota is full", "metric": "wait=58", "cli": "quota"}

# rule and name: the common rows, the faulty ones, the correct ones
CASES = {
    "O1 a grant within a hold": (
        lock("a.1", 5, 1, 3, hold=20), lock("b.1", 6, 5, 7), lock("b.1", 6, 22, 24),
    ),
    "O1 a grant within the hold of a command": (
        EXEC + lock("a.1", 5, 1, 3, hold=20) + lock("b.1", 6, 5, 7), "4 a stop", "2 a stop",
    ),
    "O1 a grant within the hold of a stopped client": (
        lock("a.1", 5, 1, 3, hold=20) + lock("b.1", 6, 5, 7) + "2 a stop", "", EXEC,
    ),
    "O3 a repeat before the rollback": (
        run("a.1", 5, 1) + job("b.1", "keyed_run", "k:1", 6, 5, 30),
        fault("*", "rollback", 25, 40), fault("*", "rollback", 4, 40),
    ),
    **{
        f"O1 a second pod enters a {subject} after an outage for all": (
            f"1 a.1 ask k {subject} k 0 0" + work("a.1", "k", 5, 1, 3, "") + "30 a.1 end k 5 ok\n"
            + "30 a.1 told error" + job("b.1", subject, "k", 6, 25, 27),
            fault("*", "outage", 3, 20),
            fault("a", "outage", 3, 20),
        )
        for subject in ("lock", "lease")
    },
    "O1 two holders": (LONG, lock("b.1", 6, 9, 11), lock("b.1", 6, 30, 32)),
    "O1 a falling generation": (LONG, lock("b.1", 4, 31, 33), lock("b.1", 6, 31, 33)),
    "O1 one generation in two pods": (LONG, lock("b.1", 5, 31, 33), lock("b.1", 6, 31, 33)),
    "O1 one generation for two grants": (
        job("a.1", "SUBJECT", "k", 5, 1, 3) + job("a.2", "SUBJECT", "k", 5, 4, 6), "lock", "lease",
    ),
    "O1 two runs of one key in a pod": (
        run("a.1", 5, 1, told="error").replace("keyed_run", "SUBJECT")
        + job("a.2", "SUBJECT", "k:2", 6, 2, 4),
        "keyed_run",
        "run",
    ),
    "O1 two runs of one lease in two pods": (
        run("a.1", 5, 1, told="error").replace("keyed_run", "run"),
        job("b.1", "run", "k:2", 6, 2, 4),
        job("a.2", "run", "k:2", 5, 2, 4),
    ),
    "O1 a grant outlives a rollback": (
        fault("*", "rollback", 5, 40) + lock("b.1", 6, 7, 9),
        LONG,
        lock("a.1", 5, 1, 12),
    ),
    "O1 an old member hides a rollback": (
        lock("a.1", 5, 1, 3) + fault("*", "rollback", 5, 40),
        lock("b.1", 2, 7, 9),
        "6 b up healthy" + lock("b.1", 2, 7, 9),
    ),
    "O1 a resumed command goes on": (
        EXEC + "1 a.1 ask k lock k 0 0" + work("a.1", "k", 5, 1, 3, "")
        + fault("a", "frozen", 3, 20) + lock("b.1", 6, 15, 17),
        "26 a.1 write k 5",
        "20.1 a.1 write k 5",
    ),
    "O2 busy after the hold": (lock("a.1", 5, 1, 2, hold=5), busy(15), busy(5)),
    "O2 busy beside a dead owner": (KILLED.replace("600", "0"), busy(20), busy(4)),
    "O2 busy beside a frozen pod": (
        "1 a.1 ask k lock k 0 0" + work("a.1", "k", 5, 1, 3, "") + fault("a", "pod_frozen", 3, 30),
        busy(15),
        busy(4),
    ),
    **{
        f"O2 busy without an owner after {kind}": (
            fault(who, kind, 5, 14) + busy(20), lock("a.1", 5, 0, 1), lock("a.1", 5, 4, 6),
        )
        for who, kind in (("*", "throttled"), ("*", "rollback"), ("a", "outage"))
    },
    "O2 busy behind a finalizer": (
        "1 a.1 ask k lock k 5 0\n2 b.1 ask k lock k 2 0\n5 b.1 told busy\n6 a.1 told error",
        fault("*", "finalizer", 0, 9),
        fault("*", "finalizer", 0, 4),
    ),
    "O2 busy after a failure": (
        "1 a.1 ask k lock k 0 0" + work("a.1", "k", 5, 1, 2, "SUBJECT") + "2 a.1 told error"
        + busy(9),
        "failed",
        "stopped",
    ),
    "O2 a full quota prolongs a hold": (
        EXEC + KILLED + busy(30), fault("*", "quota", 2, 5), fault("*", "outage", 2, 5),
    ),
    "O2 success long after a rollback": (
        "1 a.1 ask k lock k 0 0" + work("a.1", "k", 5, 1, 3, "") + lock("b.1", 6, 15, 17)
        + "20 a.1 end k 5 ok\n20 a.1 told ok",
        fault("*", "rollback", 3, 30),
        fault("*", "rollback", 14, 30),
    ),
    "O2 the hold of a killed command": (KILLED + busy(20), EXEC, ""),
    "O2 success without work": ("1 a.1 ask k lock k 0 0\n", "2 a.1 told ok", "2 a.1 told error"),
    "O2 success of half a run": (
        "", run("a.1", 5, 1, "stopped"), run("a.1", 5, 1, "stopped", "error"),
    ),
    "O2 success after a loss": (
        "1 a.1 ask k lock k 0 0" + work("a.1", "k", 5, 1, 3, "") + lock("b.1", 6, 15, 17)
        + "20 a.1 end k 5 ok\n",
        "20 a.1 told ok",
        "20 a.1 told error",
    ),
    "O2 done after a failure": (
        "9 b.1 ask k:1 keyed_run k 60 0\n9 b.1 told done",
        run("a.1", 5, 1, "failed", "error"),
        run("a.1", 5, 1),
    ),
    "O3 a repeat without a fault": (
        run("a.1", 5, 1, told="error") + run("b.1", 6, 20), "", fault("*", "outage", 2, 15),
    ),
    "O3 both callers told true": (
        fault("*", "outage", 2, 15) + run("b.1", 6, 20),
        run("a.1", 5, 1),
        run("a.1", 5, 1, told="error"),
    ),
    "O3 a waiting caller repeats a recorded run": (
        fault("*", "outage", 2, 15) + waiting_run(20, "error"),
        run("a.1", 5, 1),
        run("a.1", 5, 1, told="error"),
    ),
    **{
        f"O3 a late record is ignored {how}": (
            RECORDED_LATE, rows, fault("a", "outage", 2, 19) + waiting_run(20),
        )
        for how, rows in {
            "after an outage of all pods": fault("*", "outage", 2, 19) + waiting_run(20),
            "after a short outage": fault("a", "outage", 15, 19) + waiting_run(20),
            "by a later start": fault("a", "outage", 2, 19) + waiting_run(24),
            "by a new caller": fault("a", "outage", 2, 19) + run("b.1", 6, 20, told="repeated"),
            "without a warning": fault("a", "outage", 2, 19) + waiting_run(20, "ok"),
        }.items()
    },
    **{
        f"O3 a repeat during {kind}": (REPEAT, fault("*", kind, 1, 6), fault("*", "outage", 1, 6))
        for kind in ("quota", "finalizer", "throttled")
    },
    "O3 throttling that a lease outlasts": (
        REPEAT.replace("keyed_run", "run"),
        fault("*", "throttled", 1, 6),
        fault("*", "throttled", 1, 16),
    ),
    "O3 a frozen client loses its run": (REPEAT + fault("a", "frozen", 4, 5), "", EXEC),
    "O3 an earlier process was stopped": (REPEAT, "1 a stop", "4 a stop"),
    "O3 a run after a rollback is forgotten": (
        run("a.1", 5, 10) + run("b.1", 6, 20),
        fault("*", "rollback", 2, 30),
        fault("*", "rollback", 15, 30),
    ),
    "O3 a run that outlasts an outage": (
        "1 a.1 ask k:1 keyed_run k 60 0" + work("a.1", "k:1", 5, 1, 3, "") + run("b.1", 6, 20)
        + "19 a.1 end k:1 5 completed\n19 a.1 told error",
        fault("*", "outage", 3, 18),
        fault("a", "outage", 3, 18),
    ),
    "O3 exec does not warn of a repeat": (
        EXEC + fault("a", "outage", 2, 25) + "1 a.1 ask k:1 keyed_run k 60 0"
        + work("a.1", "k:1", 5, 1, 3) + run("b.1", 6, 20),
        "26 a.1 told ok",
        "26 a.1 told repeated",
    ),
    "O3 complete() is ignored": (
        "2 a stop" + run("b.1", 6, 20),
        run("a.1", 5, 1, "completed", "error"),
        run("a.1", 5, 1, "ok", "error"),
    ),
    "O4 a free key is not granted": (WAITS, "50 b.1 told error", "30 b.1 told error"),
    "O4 a frozen holder blocks": (
        "1 a.1 ask k SUBJECT k 0 0" + work("a.1", "k", 5, 1, 3, "") + fault("a", "frozen", 3, 60)
        + "4 b.1 ask k SUBJECT k 100 0\n",
        "lease",
        "run",
    ),
    **{
        f"O4 a waiter for a {subject} starves": (
            f"4 b.1 ask k:0 {subject} k 100 0\n50 b.1 told error",
            turns(subject),
            job("a.1", subject, "k:1", 5, 1, 50),
        )
        for subject in ("lease", "run", "keyed_run", "lock")
    },
    "O4 a waiter starves beside a frozen pod": (
        WAITS + "50 b.1 told error" + turns("lock"),
        fault("x", "frozen", 9, 40),
        fault("b", "frozen", 9, 40),
    ),
    "O4 new pods overtake a waiter": (WAITS + "60 b.1 told error", arrivals(3), arrivals(2)),
    "O4 the bound counts from the first overtaking": (
        WAITS + arrivals(3), "60 b.1 told error", "50 b.1 told error",
    ),
    "O4 a worker gets no shard": (
        OTHER_SHARDS + "1 b.1 ask - shard - 0 0",
        shards("a.1", range(1), 1, 60),
        shards("b.1", range(1), 30, 60),
    ),
    "O4 a skip hides a stalled run": (
        run("a.1", 5, 1) + "4 b.1 ask k:2 keyed_run k 100 0\n60 b.1 told error",
        "30 a.2 ask k:1 keyed_run k 60 0\n30 a.2 told done",
        job("a.2", "keyed_run", "k:3", 6, 30, 32),
    ),
    "O4 a passing denial ends a wait": (
        WAITS + fault("*", "forbidden", 10, 50), "12 b.1 told error", "45 b.1 told error",
    ),
    "O4 a short silence stops work": (
        "1 a.1 ask k lock k 0 0" + fault("a", "silence", 2, 20),
        work("a.1", "k", 5, 1, 10, "stopped"),
        work("a.1", "k", 5, 1, 25, "stopped"),
    ),
    "O4 a restarted worker gives up": (
        OTHER_SHARDS + HUNG + "60 a.1 told error\n", "0 a stop", "59 a stop",
    ),
    "O4 a shard stays on a broken pod": (
        OTHER_SHARDS + "1 x.1 ask - shard - 0 0"
        + "".join(work("x.1", "shard-0", 9, n, n, "failed") for n in (1, 2, 4, 8)),
        "",
        shards("a.1", range(1), 10, 60),
    ),
    "O4 a lost shard stays with its hung work": (
        OTHER_SHARDS.replace("a.1", "b.1") + "1 a.1 ask - shard - 0 0" + HUNG,
        fault("a", "outage", 3, 15),
        fault("*", "outage", 3, 15),
    ),
    "O4 other shards wait for a hung one": (
        "1 a.1 ask - shard - 0 0" + HUNG + fault("*", "outage", 3, 10),
        "",
        shards("a.1", range(1, 4), 12, 60),
    ),
    "O4 a worker gives up": (OTHER_SHARDS + HUNG + "60 a.1 told error\n", "", "59 a stop"),
    **{
        f"O5 {what}": ("", f"9 * count {what} 20", f"9 * count {what} 0")
        for what in ("records", "quota", "early_requests", "threads", "descriptors")
    },
    **{
        f"O6 no {place}": (QUOTA, shown(**SEEN | {place: ""}), shown(**SEEN))
        for place in SEEN
    },
    "O6 no cause": (QUOTA, shown(**SEEN | {"log": "still waiting"}), shown(**SEEN)),
}  # fmt: skip


def broken_rules(common: str, rows: str) -> set[str]:
    text = common.replace("SUBJECT", rows) if "SUBJECT" in common else f"{common}\n{rows}"
    return {violation.rule for violation in check(parse(START + text))}


@pytest.mark.parametrize("name", CASES)
def test_the_checker_tells_the_seeded_bug_from_the_correct_ledger(name: str) -> None:
    common, faulty, correct = CASES[name]
    assert broken_rules(common, faulty) == {name.split()[0]}
    assert broken_rules(common, correct) == set()


def test_every_rule_has_a_seeded_bug() -> None:
    assert {name.split()[0] for name in CASES} == RULES.keys()


@pytest.mark.parametrize("row", ["1 a shrug", "1 a.1 ask k lock k 0 0\n2 a.1 write k 5"])
def test_a_malformed_ledger_is_an_error(row: str) -> None:
    with pytest.raises(ValueError, match="the ledger has"):
        check(parse(START + row))


def test_a_half_written_row_is_read_when_it_is_complete(tmp_path: pathlib.Path) -> None:
    ledger = LedgerFile(tmp_path / "ledger")
    with ledger.path.open("ab", buffering=0) as file:
        file.write(b"1 a up hea")
        assert ledger.read() == []
        file.write(b"lthy\n")
    assert ledger.read() == parse("1 a up healthy")
