"""The rules that the chart renders for `prometheusRule.jobs`, evaluated by promtool."""

import json
import pathlib
from typing import Any

import pytest
import yaml
from tests.harness.helm import CHART, Helm
from tests.harness.manual import blocks
from tests.harness.prometheus import RENDER, promtool_test, values_flag, write_rules

HERE = pathlib.Path(__file__).resolve().parent
EVERYTHING = yaml.safe_load((CHART / "ci/everything-values.yaml").read_text())
JOB = {"namespace": "shop", "expectWithin": "25h"}
LEASE = {**JOB, "lease": "billing"}
KEY = {**JOB, "group": "orders", "key": "digest"}


def run_group(rules: pathlib.Path) -> list[dict[str, Any]]:
    """Removes the other group from the file, which saves promtool most of its time."""
    _, group = yaml.safe_load(rules.read_text())["groups"]
    rules.write_text(yaml.safe_dump({"groups": [group]}))
    return group["rules"]


def test_the_alert_fires_for_a_late_or_missing_success_only(
    helm: Helm, tmp_path: pathlib.Path
) -> None:
    run_group(write_rules(helm, tmp_path, EVERYTHING["prometheusRule"]["jobs"]))
    promtool_test(tmp_path, (HERE / "overdue_test.yaml").read_text())


def test_keys_and_names_stay_text(each_helm: Helm, tmp_path: pathlib.Path) -> None:
    keys = ['a"} or b{c="', "{{ $value }} {{{ `", "a\\n\n---\n# b: '", "007", " é😀\x7f\u2028"]
    jobs = [
        {"namespace": "123", "group": "no", "key": key, "expectWithin": "1m", "for": "0s"}
        for key in keys
    ]
    run_group(write_rules(each_helm, tmp_path, jobs))
    read = 'tenure_monitor_last_read_timestamp_seconds{source="tenure-monitor"}'
    series, firing = [{"series": read, "values": "0+60x5"}], []
    for key in keys:
        quoted = json.dumps(key, ensure_ascii=False)
        labels = f'{{source="tenure-monitor",exported_namespace="123",name="no.runs",key={quoted}}}'
        name = "tenure_run_last_success_timestamp_seconds"
        series.append({"series": name + labels, "values": "0x5"})
        labels = f'{{namespace="123",group="no",key={quoted},reason="late"}}'
        firing.append({"labels": labels, "value": 1})
    query = {
        "expr": 'count by (namespace, group, key, reason) (ALERTS{alertstate="firing"})',
        "eval_time": "3m",
        "exp_samples": firing,
    }
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [query]}
    promtool_test(tmp_path, yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": [test]}))


@pytest.mark.parametrize(
    ("jobs", "said"),
    [
        ([{"namespace": "shop", "lease": "billing"}], "expectWithin"),
        ([{"lease": "billing", "expectWithin": "25h"}], "namespace"),
        ([{**LEASE, "expectWithin": "daily"}], "expectWithin"),
        ([{**LEASE, "expectWithin": 25}], "expectWithin"),
        ([{**LEASE, "expectWithin": "0h"}], "must be above 0s"),
        ([{**LEASE, "expectWithin": "99999999d"}], "at most 1000d"),
        ([{**LEASE, "period": "24h"}], "period"),
        ([{**LEASE, "key": "digest"}], "group"),
        ([{**JOB, "group": "orders"}], "key"),
        ([JOB], "jobs[0]: give either `lease`, or `group` and `key`"),
        ([KEY, {**LEASE, **KEY}], "jobs[1]: give either"),
        ([KEY, LEASE, {**KEY, "expectWithin": "1h"}], "jobs[2] is the same job as jobs[0]"),
    ],
)
def test_a_wrong_job_is_refused(
    helm: Helm, tmp_path: pathlib.Path, jobs: list[dict[str, Any]], said: str
) -> None:
    told = helm(*RENDER, values_flag(tmp_path, jobs), fails=True)
    assert "jobs" in told and said in told


def test_values_from_before_the_jobs_still_render(each_helm: Helm) -> None:
    """With `--reuse-values`, the key is absent."""
    text = each_helm(*RENDER, "--set=prometheusRule.enabled=true,prometheusRule.jobs=null")
    assert [group["name"] for group in yaml.safe_load(text)["spec"]["groups"]] == ["tenure"]


def test_a_job_that_the_monitor_does_not_read_is_refused(
    helm: Helm, tmp_path: pathlib.Path
) -> None:
    words = *RENDER, values_flag(tmp_path, [LEASE])
    told = helm(*words, "--set=monitor.namespaces={web}", fails=True)
    assert "jobs[0]" in told and "monitor.namespaces" in told
    helm(*words, "--set=monitor.namespaces={web,shop}")


def test_the_jobs_of_the_manual_render(helm: Helm, tmp_path: pathlib.Path) -> None:
    (_, _, text), *_ = blocks("docs/operations/monitoring.md", "Alert on a missed run")
    jobs = yaml.safe_load(text)["prometheusRule"]["jobs"]
    assert len(run_group(write_rules(helm, tmp_path, jobs))) == 2 * len(jobs)
