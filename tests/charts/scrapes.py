"""Series for promtool that end as those of a vanished pod do. Times are in seconds."""

import dataclasses
import json
import pathlib
from collections.abc import Callable, Iterable
from typing import Any

from tests.harness.prometheus import promtool_test

STEP = 15
Value = float | Callable[[int], float | None]


@dataclasses.dataclass
class Scrapes:
    """`marks`: whether Prometheus marks a vanished target stale. After a restart it does not."""

    interval: int
    marks: bool
    until: int = 900
    series: list[dict[str, str]] = dataclasses.field(default_factory=list)

    def add(self, name: str, value: Value, begin: int = 0, end: int = 0, /, **labels: str) -> None:
        """The target exists from `begin` until before `end`. A scrape lacks a value of None."""
        values = ["_"] * ((self.until + 300) // STEP)
        times = range(begin, end or self.until + STEP, self.interval)
        for at in times:
            number = value(at) if callable(value) else value
            values[at // STEP] = "stale" if number is None else str(number)
        if self.marks:
            values[(times[-1] + 2 * self.interval) // STEP + 1] = "stale"
        text = ",".join(f"{key}={json.dumps(one)}" for key, one in labels.items())
        self.series.append({"series": f"{name}{{{text}}}", "values": " ".join(values)})

    def expect(
        self, folder: pathlib.Path, rules: pathlib.Path, spans: Iterable[tuple[str, int, int, int]]
    ) -> None:
        """Each span is a selector of ALERTS, two times, and how many fire throughout them."""
        queries: list[dict[str, Any]] = []
        for selector, begin, end, count in spans:
            firing = f'(count(ALERTS{{alertstate="firing",{selector}}}) or vector(0))'
            for extreme in "min", "max":
                expression = f"{extreme}_over_time({firing}[{end - begin + 1}s:{STEP}s])"
                sample = {"labels": "{}", "value": count}
                queries.append(dict(expr=expression, eval_time=f"{end}s", exp_samples=[sample]))
        test = {"interval": f"{STEP}s", "input_series": self.series, "promql_expr_test": queries}
        tests = {"rule_files": [str(rules)], "evaluation_interval": f"{STEP}s", "tests": [test]}
        promtool_test(folder, json.dumps(tests))


# The usual and the slowest interval with stale markers, and one without.
WAYS = [(15, True), (60, True), (30, False)]
