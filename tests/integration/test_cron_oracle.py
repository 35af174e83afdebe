"""Generated expressions and zones get the firings of robfig/cron, except where the manual says so.
It has no L or #, so croniter checks those.

TENURE_CRON_SEED  another seed than 1
"""

import datetime
import json
import os
import random
import subprocess
from pathlib import Path

import pytest
from tests.examples.go_programs import go
from tests.harness.guarded_writers import call
from tests.harness.process import BINARY

FIRINGS = BINARY.parents[2] / "tests/integration/cron_firings"
CASES = 100_000


@pytest.mark.ci
def test_schedules_differ_from_robfig_cron_only_as_documented(tmp_path):
    go("build", "-o", tmp_path / "oracle", ".", folder=Path(__file__).parent / "cron_oracle")
    seed = os.environ.get("TENURE_CRON_SEED", "1")
    output = call("./oracle", FIRINGS, seed, CASES, folder=tmp_path, environment={"TZDIR": ""})
    print(output)
    counts = json.loads(output)
    assert sum(count for name, count in counts.items() if name.startswith("case:")) == CASES
    assert counts["case: both accept"] > CASES / 2
    assert counts["case: both refuse"] > CASES / 10
    assert counts["firing: skipped time fires at the change"] > 100
    assert counts["firing: repeated time fires once"] > 100


def monthly_expressions(chance: random.Random) -> tuple[str, list[str]]:
    """Tenure's expression, and one of croniter's for each of its days."""
    names = ["SUN", "Mon", "tue", "WED", "THU", "FRI", "SAT"]
    time = f"{chance.choice(['0', '59', '10,40'])} {chance.randrange(24)}"
    month = chance.choice(["*", "*", "2", "*/3", "jul", "11-12"])
    if chance.random() < 0.25:
        days = ["L", *map(str, chance.sample(range(1, 28), chance.randrange(2)))]
        return f"{time} {','.join(days)} {month} ?", [f"{time} {day} {month} *" for day in days]
    ours, theirs = [], []
    for _ in range(chance.randint(1, 3)):
        day, suffix = chance.randrange(7), chance.choice(["", "#1", "#2", "#3", "#4", "#5", "L"])
        ours.append(names[day] + suffix)
        theirs.append(f"L{day}" if suffix == "L" else f"{day}{suffix}")
    return f"{time} * {month} {','.join(ours)}", [f"{time} * {month} {day}" for day in theirs]


@pytest.mark.ci
def test_last_days_and_nth_weekdays_fire_as_in_croniter() -> None:
    from croniter import croniter  # `make test` does not install it

    def following(expressions: list[str], after: int) -> int:
        start = datetime.datetime.fromtimestamp(after, datetime.UTC)
        return min(int(croniter(one, start).get_next(float)) for one in expressions)

    chance = random.Random(os.environ.get("TENURE_CRON_SEED", "1"))
    cases = [(*monthly_expressions(chance), chance.randrange(2**31, 2**32)) for _ in range(1000)]
    lines = "".join(f"{ours}\nUTC\n{start}\n" for ours, _, start in cases)
    answers = subprocess.check_output([FIRINGS], input=lines, text=True).splitlines()
    for (ours, theirs, start), answer in zip(cases, answers, strict=True):
        times = [int(word) for word in answer.split()]
        assert times[0] <= start < times[1], (ours, start)
        expected = [following(theirs, after) for after in (times[0] - 60, *times[:-1])]
        assert times == expected, (ours, start)
