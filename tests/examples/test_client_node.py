"""clients/node: AbortSignal, CommonJS and the TypeScript declarations."""

import shutil
import signal
import subprocess

import false_sidecar as says
import pytest
from tests.harness.guarded_writers import CLIENTS, Writer, call, need
from tests.harness.waiting import eventually

pytestmark = pytest.mark.thorough

STOP = """
const tenure = require('tenure');
const stop = new AbortController();
process.on('SIGUSR2', () => stop.abort(new Error('stop')));
const { signal } = stop;
const report = (error) => console.log(`${error.name}: ${error.message}`);
"""
TYPED = """
import { eachTerm, held, NotHeld, once, type Term } from 'tenure';
once('a', (run) => run.complete(), { key: 'k', lapse: true });
once('a', (term: Term) => term.generation());
const lease: Promise<string> = held('a', (term: Term) => term.lease, { signal: undefined });
const loop: Promise<void> = eachTerm('a', async () => {}, { signal: AbortSignal.abort() });
// @ts-expect-error A generation is a number.
const wrong: Promise<string> = held('a', (term) => term.generation());
export const used = [lease, loop, wrong, new NotHeld()];
"""


@pytest.fixture
def project(tmp_path):
    need("node", what="the client for node")
    shutil.copytree(CLIENTS / "node", tmp_path / "node_modules/tenure")
    return tmp_path


@pytest.fixture
def program(project, false, started):
    def start(text):
        # Without the flag, new versions of Node would hide a missing CommonJS entry.
        flag = "--no-experimental-require-module"
        known = flag.removeprefix("--no-") in call("node", "--help", folder=project)
        command = ["node", *([flag] if known else []), "-e", STOP + text]
        started.append(made := Writer(command, project, {"TENURE_SOCKET": false.address}))
        return made

    return start


@pytest.mark.ci
def test_require_and_import_give_the_same_objects(program):
    one = program("""import('tenure').then((module) => {
        const names = Object.keys(tenure).sort();
        console.log(names.join(' '));
        console.log(names.every((name) => module[name] === tenure[name]));
    });""")
    classes = "Busy Claim FakeRun FakeSidecar Lock NotHeld Reader Run ScheduledRun SetupError"
    calls = "ask eachTerm held lock once oncePer schedule shards watch"
    assert one.hear() == f"{classes} Shard Term {calls}"
    assert one.hear() == "true"


@pytest.mark.parametrize(("waiting", "target"), [
    ("tenure.held('', () => console.log('began'), { signal })", "/v1/term"),
    ("(async () => { for await (const _ of tenure.watch('', { signal })); })()", "/v1/watch"),
])  # fmt: skip
def test_an_abort_ends_a_wait_and_lets_the_process_exit(program, false, waiting, target):
    false.act = says.whole(says.standby())
    one = program(f"{waiting}.catch(report);")
    eventually(lambda: any(each.startswith(target) for each in false.targets))
    one.signal(signal.SIGUSR2)
    assert one.hear(10) == "Error: stop"  # a wait without a cue takes 20 s
    assert one.wait() == 0


@pytest.mark.ci
def test_an_abort_ends_the_term(program):
    one = program("""tenure.held('', async (term) => {
        console.log('began');
        await require('node:events').once(term.signal, 'abort');
        await term.generation();
    }, { signal }).catch(report);""")
    assert one.hear() == "began"
    one.signal(signal.SIGUSR2)
    assert one.hear() == "NotHeld: this term was aborted"
    assert one.wait() == 0


def test_a_signal_that_is_already_aborted_sends_no_request(program, false):
    one = program("""stop.abort(new Error('stop'));
        tenure.held('', () => console.log('began'), { signal }).catch(report);
        tenure.ask('', { signal }).catch(report);""")
    assert [one.hear(), one.hear(), one.wait(), false.asked] == ["Error: stop"] * 2 + [0, 0]


def test_aborting_one_call_leaves_the_term_and_other_calls_alone(program, false):
    false.act = says.late(0.2, says.held())
    one = program("""tenure.held('', async (term) => {
        const calls = [term.generation({ signal }).catch(report), term.generation()];
        stop.abort(new Error('stop'));
        console.log(String((await Promise.all(calls))[1]), String(term.signal.aborted));
    });""")
    assert [one.hear(), one.hear()] == ["Error: stop", "42 false"]


def test_finished_calls_leave_no_listener_on_the_signal(program):
    one = program("""(async () => {
        for (let i = 0; i < 20; i++) {
          await tenure.held('', (term) => term.generation({ signal }), { signal });
        }
        console.log(String(require('node:events').getEventListeners(signal, 'abort').length));
    })();""")
    assert one.hear() == "0"


@pytest.mark.parametrize("module,files", [("node16", "a.cts a.mts"), ("commonjs", "a.ts")])
def test_typescript_finds_the_types(project, module, files):
    need("npm", what="the check of the TypeScript declarations")
    finder = CLIENTS.parent / "tools/find_tool.sh"
    tsc = subprocess.check_output([finder, "tsc"], text=True).strip()
    for name in files.split():
        (project / name).write_text(TYPED, encoding="utf-8")
    options = "--noEmit", "--strict", "--target", "es2022", "--module", module
    assert call(tsc, *options, *files.split(), folder=project) == ""


@pytest.mark.ci
@pytest.mark.parametrize("form", ["esm", "cjs"])
def test_a_bundled_program_gets_its_generation(project, false, form):
    need("esbuild", what="the bundle")
    (project / "a.mjs").write_text(
        "import { held } from 'tenure';\n"
        "held('', async (term) => console.log(await term.generation()));",
        encoding="utf-8",
    )
    bundle = "bundle.mjs" if form == "esm" else "bundle.cjs"
    options = "--bundle", "--platform=node", f"--format={form}", f"--outfile={bundle}"
    call("esbuild", "a.mjs", *options, folder=project)
    said = call("env", f"TENURE_SOCKET={false.address}", "node", bundle, folder=project)
    assert said.strip() == "42"


@pytest.mark.parametrize("wrong,named", [
    ("lock('a', () => {}, { holdAtLeast: 1 })", "holdAtLeastMs"),
    ("lock('a', () => {}, 5000)", "timeoutMs"),
    ("lock('a', { holdAtLeast: 1 })", "holdAtLeastMs"),
    ("lock('a', Promise.resolve())", "function"),
    ("lock('a', undefined)", "function"),
    ("lock('a', { timeoutMs: 1 }, () => {})", "function"),
    ("once('a', () => {}, { timeout: 1 })", "timeoutMs"),
    ("shards(1, () => {}, { socket: 'a' })", "controlSocket"),
    ("eachTerm('', () => {}, { timeoutMs: 1 })", "signal"),
    ("held('', () => {}, { timeout: 1 })", "timeoutMs"),
    ("held('', () => {}, { timeoutMs: '5s' })", "a number"),
    ("held(() => {})", "lease"),
    ("held('', function* () {})", "generator"),
    ("lock('a', () => {}, { timeoutMs: NaN })", "a number"),
    ("lock('a', async function* () {})", "generator"),
    ("once('a', () => {}, { signal: stop })", "AbortSignal"),
    ("once('a', () => {}, { key: 7 })", "a string"),
    ("shards(undefined, () => {})", "count"),
    ("ask('', { timeoutMs: 1 })", "signal"),
])  # fmt: skip
def test_a_wrong_option_is_refused_with_the_known_ones(program, false, wrong, named):
    said = program(f"process.env.TENURE_CONTROL_SOCKET = 'none'; tenure.{wrong}.catch(report);")
    name, _, message = said.hear().partition(": ")
    assert (name, false.targets) == ("TypeError", []) and named in message


@pytest.mark.ci
@pytest.mark.parametrize("timeout", ["'500'", "null"])
def test_digits_and_null_are_timeouts_that_end(program, member, timeout):
    socket = member("one").control_socket
    one = program(f"""
        const controlSocket = '{socket}';
        const options = {{ controlSocket, timeoutMs: {timeout} }};
        const name = (error) => error.constructor.name;
        tenure.lock('a', async () => {{
          console.log(await tenure.lock('a', () => {{}}, options).catch(name));
          console.log(await tenure.once('r', () => {{}}, {{ ...options, key: 'a' }})
            .catch((error) => error instanceof tenure.NotHeld));
        }}, {{ controlSocket, holdAtLeastMs: null }});""")
    assert [one.hear(), one.hear()] == ["Busy", "true"]


def test_a_setup_error_is_still_a_range_error(program):
    one = program("""tenure.lock('a', () => {}, { controlSocket: 'none' }).catch((error) =>
        console.log(`${error instanceof tenure.SetupError} ${error instanceof RangeError}`));""")
    assert one.hear() == "true true"


def test_work_that_uses_up_the_descriptors_crashes_nothing_and_keeps_no_key(project, member):
    text = """
        const fs = require('fs'), { once } = require('tenure');
        const files = [];
        async function exhaust() {
          try { for (;;) files.push(fs.openSync('/dev/null')); } catch {}
          await new Promise((resolve) => setTimeout(resolve, 2500));
        }
        once('r1', exhaust, { key: 'a' }).catch((error) => console.log(error.name))
          .then(() => files.forEach((file) => fs.closeSync(file)))
          .then(() => once('r2', () => {}, { key: 'a', timeoutMs: 20000 })).then(console.log);
    """
    socket = f"TENURE_CONTROL_SOCKET={member('one').control_socket}"
    said = call("prlimit", "--nofile=64", "env", socket, "node", "-e", text, folder=project)
    assert said.split() in (["true"], ["NotHeld", "true"])


@pytest.mark.parametrize(("call", "code", "keeps"), [
    ("held('', work)", 0, True),
    ("held('', work)", 1, False),
    ("held('', work, { release: true })", 0, False),
    ("eachTerm('', work)", 0, False),
])  # fmt: skip
def test_an_exit_with_0_leaves_a_term_as_a_return_does(
    project, sidecar, started, call, code, keeps
):
    times = "--lease-duration", "120s", "--renew-interval", "0.5s", "--step-aside-after", "100s"
    text = f"""const work = () => new Promise(() => {{
        console.log('began');
        process.stdin.on('data', () => process.exit({code}));
    }});
    require('tenure').{call};"""

    def replica(name, state):
        pod = sidecar(name, "--absent-lease", "take", times=times)
        pod.wait_for(state)
        started.append(Writer(["node", "-e", text], project, {"TENURE_SOCKET": pod.status_socket}))
        return pod, started[-1]

    pod, working = replica("first", "held")
    assert working.hear() == "began"
    _, waiting = replica("second", "standby")
    eventually(lambda: pod.status().get("wantedBy"))
    working.tell("exit")
    assert working.wait() == code
    assert waiting.is_silent(2) if keeps else waiting.hear() == "began"


def test_shards_that_stop_as_asked_log_no_loss(project, member):
    text = """const { shards } = require('tenure');
    (async () => {
        for (let round = 0; round < 10; round++) {
            const stop = new AbortController();
            await shards(1, async () => {
                stop.abort();
                await new Promise((resolve) => setTimeout(resolve, 200));
            }, { signal: stop.signal });
        }
        console.log('stopped');
    })();"""
    socket = {"TENURE_CONTROL_SOCKET": member("one").control_socket}
    assert call("node", "-e", text, folder=project, environment=socket) == "stopped\n"
