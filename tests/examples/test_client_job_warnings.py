"""once_per warns of declarations and calls that would silently skip ticks."""

import sys

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import CLIENTS, call, need, variants

# Each calls a job twice, and then one whose runs lapse.
CALLS = {
    "python": """import tenure
def bill(): pass
job = tenure.once_per("366d", key="bill", time_zone="UTC")(bill)
job(), job(), tenure.once_per("1s", key="mail", lapse=True)(bill)()""",
    "asyncio": """import asyncio; from tenure import aio
async def bill(): pass
job = aio.once_per("366d", key="bill", time_zone="UTC")(bill)
for each in job, job, aio.once_per("1s", key="mail", lapse=True)(bill): asyncio.run(each())""",
    "node": f"""const {{ oncePer }} = require({str(CLIENTS / "node")!r});
const job = oncePer('366d', function bill() {{}}, {{ key: 'bill', timeZone: 'UTC' }});
job().then(job).then(oncePer('1s', () => {{}}, {{ key: 'mail', lapse: true }}));""",
}


@pytest.mark.parametrize("language", variants(*CALLS, quick=["python"]))
@pytest.mark.parametrize(
    ("seconds_ago", "warned"), [(5, []), (60, ["mail"]), (600, ["bill", "mail"])]
)
def test_a_job_warns_once_of_a_tick_that_was_used_up(
    language, seconds_ago, warned, false, tmp_path
):
    interpreter = ("node", "-e") if language == "node" else (sys.executable, "-B", "-c")
    command = *interpreter, CALLS[language]
    need(command[0], what="this client")
    false.routes[b"/v1/once"] = says.whole(says.done(seconds_ago * 1000))
    variables = {"PYTHONPATH": str(CLIENTS / "python/src"), "TENURE_CONTROL_SOCKET": false.address}
    logged = call(*command, folder=tmp_path, environment=variables).splitlines()
    assert [line.split("'")[1] for line in logged] == warned
    assert all("used up this tick" in line for line in logged)
    assert [b"Tenure-Key: constant" in one for one in false.requests] == [True, True, False]


@pytest.mark.thorough
def test_a_node_job_that_nothing_will_call_says_so(tmp_path):
    need("node", what="this client")
    program = f"""const {{ oncePer }} = require({str(CLIENTS / "node")!r});
const job = (key) => oncePer('1h', () => {{}}, {{ key }});
globalThis.scheduled = [job('waits')];
(async () => {{
  scheduled.push(await job('twice'), job('twice'));
  console.error("'next'");
  job('dropped');
  for (let round = 0; round < 5; round += 1) await new Promise((go) => setTimeout(go, 10)).then(gc);
  await job('awaited');
}})();"""
    logged = call("node", "--expose-gc", "-e", program, folder=tmp_path).splitlines()
    assert [line.split("'")[1] for line in logged] == ["twice", "next", "dropped", "awaited"]
    assert "never called" in logged[0]
