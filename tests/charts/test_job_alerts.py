"""The alerts that read the monitor, through its restarts and failures. promtool evaluates them."""

import json

import pytest
import yaml
from scrapes import WAYS, Scrapes
from tests.harness.prometheus import promtool_test, write_rules

ANY = 'alertname!=""'
PAGE = 'alertname="TenureJobNotDone",severity="critical"'
DOWN = 'alertname="TenureMonitorDown"'
LISTED = 'alertname="TenureRunOverdue"'
PROBLEMS = "undecodable", "stalled", "overdue", "failing", "missed", "abandoned"
STATES = *PROBLEMS, "unknown", "retrying", "paused", "ok"
SUCCESS = "tenure_run_last_success_timestamp_seconds"
THIRD = "tenure_job_third_failure_timestamp_seconds"
FAILURE = "tenure_run_last_failure_timestamp_seconds"
BILL = {"exported_namespace": "shop", "name": "orders.runs", "key": "bill"}


class MonitorPod:
    """`reads(at)`: whether its reading has worked. `forbidden(at)`: whether that was refused."""

    def __init__(self, scrapes, name, *life, reads=None, forbidden=None, job="monitor"):
        self._scrapes, self._life = scrapes, life
        self._labels = {"source": "tenure-monitor", "job": job, "instance": name}
        self._labels |= {"namespace": "tenure-system", "pod": name}
        reads, forbidden = reads or (lambda at: True), forbidden or (lambda at: False)
        self._sees = lambda at: reads(at) and not forbidden(at)

        def last_read(at):
            return max(filter(reads, range(life[0] if life else 0, at + 1, 15)), default=0)

        self.own("tenure_monitor_up_to_date", lambda at: int(reads(at)))
        self.own("tenure_monitor_last_read_timestamp_seconds", last_read)
        self.own("tenure_monitor_forbidden", lambda at: 1 if forbidden(at) else None,
                 exported_namespace="*")  # fmt: skip

    def own(self, metric, value, **labels):
        self._scrapes.add(metric, value, *self._life, **self._labels, **labels)

    def add(self, metric, value, **labels):
        self.own(metric, lambda at: value(at) if self._sees(at) else None, **labels)

    def job(self, key, state, kind="schedule", namespace="shop"):
        """`state`: a name, or a function of the time that gives one or None."""
        now = state if callable(state) else lambda at: state
        labels = {"exported_namespace": namespace, "kind": kind, "name": f"{kind}/{key}"}
        if kind in ("schedule", "key"):
            labels |= {"name": f"orders/{key}", "group": "orders", "key": key}
        for one in {now(at) for at in range(self._scrapes.until + 1)} - {None}:
            self.add("tenure_job_state", lambda at, one=one: 1 if now(at) == one else None,
                     state=one, problem=str(one in PROBLEMS).lower(), **labels)  # fmt: skip

    def healthy_schedule(self):
        self.job("bill", "ok")
        self.add(SUCCESS, lambda at: at // 60 * 60, **BILL)


@pytest.fixture(scope="module")
def rules(helm, tmp_path_factory):
    """Those that read the monitor."""
    job = {"namespace": "shop", "group": "orders", "key": "bill", "expectWithin": "3m", "for": "1m"}
    return monitor_rules(helm, tmp_path_factory.mktemp("rules"), [job])


def monitor_rules(helm, folder, jobs):
    path = write_rules(helm, folder, jobs)
    groups = yaml.safe_load(path.read_text())["groups"]
    for group in groups:
        group["rules"] = [one for one in group["rules"] if "tenure-monitor" in one["expr"]]
    path.write_text(yaml.safe_dump({"groups": groups}))
    return path


@pytest.fixture(params=[WAYS[1], pytest.param(WAYS[2], marks=pytest.mark.thorough)], ids=str)
def scrapes(request):
    return Scrapes(*request.param, until=1200)


@pytest.fixture
def expect(scrapes, rules, tmp_path):
    return lambda *spans: scrapes.expect(tmp_path, rules, spans)


def test_each_problem_pages_or_warns_and_nothing_else_does(scrapes, expect):
    monitor = MonitorPod(scrapes, "a")
    monitor.healthy_schedule()
    spans = []
    for kind in "schedule", "cronjob", "key", "lease":
        for state in STATES:
            monitor.job(state, state, kind, namespace=kind)
        pages = "undecodable|stalled|overdue|failing|missed"
        if kind in ("key", "lease"):
            pages, _, warnings = pages.partition("|")
            warning = 'alertname="TenureJobNotDone",severity="warning"'
            spans.append((f'{warning},namespace="{kind}",name=~".*/({warnings})"', 180, 300, 4))
        count = len(pages.split("|"))
        spans.append((f'{PAGE},namespace="{kind}",name=~".*/({pages})"', 180, 300, count))
    expect(
        *spans,
        ('alertname="TenureJobAbandoned",severity="warning",name=~".*/abandoned"', 180, 300, 4),
        (f'{PAGE},namespace="schedule",group="orders",key="failing",pod=""', 180, 300, 1),
        (ANY, 180, 300, 4 * len(PROBLEMS)),
    )


def test_a_page_lasts_through_changes_of_state_until_the_problem_ends(scrapes, expect):
    monitor = MonitorPod(scrapes, "a")
    monitor.job("mended", lambda at: ("failing", "overdue", "ok")[min(at // 300, 2)])
    monitor.job("forgotten", lambda at: "overdue" if at < 600 else None)
    monitor.job("deleted", lambda at: "failing" if at < 600 else "abandoned", "cronjob")
    # One wrong reading is served for at most two minutes.
    monitor.job("misread", lambda at: "failing" if 300 <= at <= 420 else "ok", "cronjob")
    expect((PAGE, 180, 585, 3), (PAGE, 600, 1200, 0))


def test_a_replaced_monitor_neither_repeats_a_page_nor_raises_one(scrapes, expect):
    for monitor in MonitorPod(scrapes, "a", 0, 301), MonitorPod(scrapes, "b", 375):
        monitor.healthy_schedule()
        monitor.job("failing", "failing")
        monitor.job("brief", lambda at: "failing" if 240 <= at < 360 else "ok")
    expect((ANY, 180, 1200, 1), (f'{PAGE},key="failing"', 180, 1200, 1))


@pytest.mark.parametrize("fault", ["dead", "out of date", "forbidden"])
def test_a_blind_monitor_pages_for_itself_and_changes_no_other_alert(scrapes, expect, fault):
    def blind(at):
        return 300 < at < 900

    monitors = {
        "dead": lambda: [MonitorPod(scrapes, "a", 0, 301), MonitorPod(scrapes, "b", 900)],
        "out of date": lambda: [MonitorPod(scrapes, "a", reads=lambda at: not blind(at))],
        "forbidden": lambda: [MonitorPod(scrapes, "a", forbidden=blind)],
    }[fault]()
    # That of another release must not hide it.
    MonitorPod(scrapes, "other", job="other").job("failing", "ok", namespace="web")
    for monitor in monitors:
        monitor.healthy_schedule()
        monitor.job("failing", lambda at: "failing" if at < 800 else "ok")
        monitor.job("mended", lambda at: "failing" if at < 240 else "ok")
        monitor.job("by-key", lambda at: "failing" if at < 800 else "succeeded", "key")
        monitor.job("deleted", lambda at: "abandoned" if at < 800 else None, "cronjob")
    expect(
        (DOWN, 0, 465, 0), (DOWN, 600, 885, 1), (DOWN, 960, 1200, 0),
        (PAGE, 240, 885, 1), (PAGE, 900, 1200, 0),
        ('severity="warning"', 180, 885, 2), ('severity="warning"', 900, 1200, 0),
        ('alertname!~"TenureMonitorDown|TenureJobNotDone|TenureJobAbandoned"', 0, 1200, 0),
    )  # fmt: skip


def test_an_absent_monitor_pages_and_other_exporters_do_not(scrapes, expect):
    """Such as kube-state-metrics, whose source is no longer written, and the sidecars."""
    for name in SUCCESS, THIRD, FAILURE:
        scrapes.add(name, 1, **BILL)
    for name, value in ("undone_firing_timestamp_seconds", 9), ("attempts_failed_total", 1):
        scrapes.add(f"tenure_job_{name}", value, namespace="shop", group="orders", key="bill")
    scrapes.add("tenure_job_done_firing_timestamp_seconds", 1, namespace="shop", group="orders")
    MonitorPod(scrapes, "a", 600).healthy_schedule()
    expect((DOWN, 180, 645, 1), (ANY, 180, 645, 1), (ANY, 660, 1200, 0))


def test_omitted_jobs_page(scrapes, expect):
    monitor = MonitorPod(scrapes, "a")
    monitor.add("tenure_monitor_omitted_jobs", lambda at: 5 * (at >= 300))
    expect((DOWN, 0, 465, 0), (DOWN, 480, 1200, 1))


@pytest.mark.parametrize(("good", "bad"), [(120, 60), (120, 120), (60, 120), (60, 180), (120, 180)])
def test_a_monitor_that_fails_again_and_again_does_not_silence_a_job(scrapes, expect, good, bad):
    monitor = MonitorPod(scrapes, "a", reads=lambda at: at % (good + bad) < good)
    monitor.job("bill", "failing")
    expect((PAGE if good > 60 else DOWN, 240, 1200, 1))


@pytest.mark.parametrize("reason", ["late", "missing"])
def test_failed_readings_do_not_delay_the_page_of_a_listed_job(scrapes, expect, reason):
    monitor = MonitorPod(scrapes, "a", reads=lambda at: at % 180 < 120 and not 600 < at < 1020)
    if reason == "late":
        monitor.add(SUCCESS, lambda at: 0, **BILL)
    expect((LISTED, 0, 225, 0), (f'{LISTED},reason="{reason}"', 300, 825, 1))


def test_a_listed_job_does_not_page_again_for_its_schedule(helm, scrapes, tmp_path):
    period = {"namespace": "shop", "expectWithin": "3m", "for": "1m"}
    jobs = [period | {"group": "orders", "key": key} for key in ("bill", "sync", "unscheduled")]
    jobs += [period | {"lease": name} for name in ("report", "other")]
    for monitor in MonitorPod(scrapes, "a", 0, 601), MonitorPod(scrapes, "b", 900):
        monitor.job("bill", "overdue")
        monitor.add(SUCCESS, lambda at: 0, **BILL)
        monitor.job("unscheduled", "failing", "key")
        for name, uses in ("report", "report"), ("sync", "orders/sync"), ("other", "other"):
            monitor.job(name, "ok" if name == "other" else "failing", "cronjob")
            labels = {"exported_namespace": "shop", "name": f"cronjob/{name}", "uses": uses}
            monitor.add("tenure_cronjob_info", lambda at: 1, **labels)
    spans = (PAGE, 180, 1200, 3), (f'{LISTED},key=~"bill|sync"', 0, 1200, 0), (LISTED, 255, 1200, 2)
    spans += ((f'{LISTED},lease="report"', 0, 1200, 0),)
    scrapes.expect(tmp_path, monitor_rules(helm, tmp_path, jobs), spans)


def test_a_page_says_the_state_and_how_to_forget_a_job_without_pods(scrapes, rules, tmp_path):
    monitor = MonitorPod(scrapes, "a", 0, 601)
    monitor.job("bill", lambda at: "failing" if at < 300 else "overdue")
    monitor.job("bill", "ok", namespace="web")
    command = "tenure runs -n shop --group=orders --lock=bill forget"
    labels = {"exported_namespace": "shop", "name": "orders/bill", "command": command}
    monitor.add("tenure_job_removal_info", lambda at: 1 if at >= 300 else None, **labels)
    lead = "It cannot start, or a firing has failed or is late, and none has succeeded since."
    cause = "`tenure runs -n shop` shows the cause."
    advice = "Repair its pods or roll back. If you have retired it, run"
    no_pod = f"{cause} No pod runs it. {advice} `{command}`."
    tests = [
        {"eval_time": at, "alertname": "TenureJobNotDone", "exp_alerts": [{
            "exp_labels": {"namespace": "shop", "name": "orders/bill", "group": "orders",
                           "key": "bill", "severity": "critical"},
            "exp_annotations": {
                "summary": f"The job orders/bill in shop has not done its work{state}",
                "description": f"{lead} {end}",
            },
        }]}
        for at, state, end in (("4m", ": failing", cause), ("8m", ": overdue", no_pod),
                               ("19m", "", cause))
    ]  # fmt: skip
    test = {"interval": "15s", "input_series": scrapes.series, "alert_rule_test": tests}
    promtool_test(tmp_path, json.dumps({"rule_files": [str(rules)], "tests": [test]}))


def test_three_failures_in_an_hour_warn_unless_they_have_paged(rules, tmp_path):
    scrapes = Scrapes(60, True, until=4400)
    for monitor in MonitorPod(scrapes, "a", 0, 901), MonitorPod(scrapes, "b", 1500):
        monitor.healthy_schedule()
        monitor.job("flaky", lambda at: "failing" if at % 300 == 60 else "ok")
        monitor.job("paged", lambda at: "failing" if at < 600 else "ok")
        for key, third in ("flaky", 100), ("paged", 540), ("bill", -3000):
            labels = {"exported_namespace": "shop", "name": f"orders/{key}", "group": "orders"}
            value = lambda at, third=third: third if at >= 600 else None  # noqa: E731
            monitor.add(THIRD, value, **labels, key=key)
    alert = 'alertname="TenureJobFailed"'
    named = f'{alert},namespace="shop",name="orders/flaky",group="orders",key="flaky"'
    spans = (alert, 0, 585, 0), (alert, 600, 3690, 1), (named, 600, 3690, 1), (alert, 3705, 4400, 0)
    scrapes.expect(tmp_path, rules, spans)
