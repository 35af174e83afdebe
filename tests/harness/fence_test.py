"""Runs `tenure exec --test-fence` on a database of account_database.py."""

import json
import subprocess

from tests.harness.process import BINARY


def command(db, dev, *flags):
    direct = ["--direct", f"--kubeconfig={dev.kubeconfig}", "--absent-lease=take"]
    return [BINARY, "exec", *direct, f"--fence={db.STORE}", *(flags or ["--lease=billing"])]


def run_test(db, dev, *flags, **variables):
    return subprocess.run(
        [*command(db, dev, *flags), "--test-fence", "-o", "json"],
        env={**db.environment, **variables}, capture_output=True, text=True, timeout=300,
    )  # fmt: skip


def notes(db, dev, **variables):
    """The detail of the check `server`, in a test that passes."""
    done = run_test(db, dev, **variables)
    assert done.returncode == 0, done.stdout + done.stderr
    return next(c["detail"] for c in json.loads(done.stdout)["checks"] if c["name"] == "server")


def warnings(db, dev, **variables):
    """The warnings of a test that passes, each as "DETAIL. REMEDY" by its check's name."""
    done = run_test(db, dev, **variables)
    assert done.returncode == 0, done.stdout + done.stderr
    checks = json.loads(done.stdout)["checks"]
    return {c["name"]: "{detail}. {remedy}".format(**c) for c in checks if c["result"] == "warning"}


def objections(db, dev, *flags, skip="", **variables):
    """The checks that fail or are untested, each as "RESULT: DETAIL. REMEDY" by its name."""
    if skip:
        flags = (*(flags or ["--lease=billing"]), f"--skip-check={skip}")
    done = run_test(db, dev, *flags, **variables)
    assert done.stdout, done.stderr
    report = json.loads(done.stdout)
    assert {"takeover", "old-connections", "old-login"} <= {c["name"] for c in report["checks"]}
    skipped = {c["name"] for c in report["checks"] if c["result"] == "skipped"}
    assert skipped <= {"program", *skip.split(",")}
    others = [check for check in report["checks"] if check["result"] in ("fail", "untested")]
    assert all(check["remedy"] for check in others)
    assert (done.returncode, report["passed"]) == ((1, False) if others else (0, True)), done.stderr
    assert db.environment[db.PASSWORD] not in done.stdout + done.stderr
    return {check["name"]: "{result}: {detail}. {remedy}".format(**check) for check in others}
