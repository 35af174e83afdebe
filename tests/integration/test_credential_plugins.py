"""Credential plugins: tokens that expire under running jobs, and logins at a terminal."""

import os
import pty
import select
import subprocess
import time

import pytest
from pseudo_terminal import Terminal
from tests.harness.certificates import CertificateAuthority
from tests.harness.kubeconfig_text import kubeconfig, shell_plugin
from tests.harness.process import BINARY
from tests.harness.recording_server import UNAUTHORIZED, RecordingServer
from tests.harness.waiting import GENEROUS, eventually

DIRECT = ("exec", "--direct", "--watch=false", "--absent-lease=take")
LIFETIME = 3  # seconds
# Like `kubectl oidc-login`, it returns the same token until that has expired.
CACHING = (
    f"end=$(( ($(date +%s) / {LIFETIME} + 1) * {LIFETIME} )); token=$JOB-$end; "
    "expiry=$(date -u -d @$end +%FT%TZ)"
)


@pytest.fixture
def server(tmp_path, dev, started):
    pair = CertificateAuthority(tmp_path).issue("s", "/CN=s", "serverAuth", "IP:127.0.0.1")
    started.append(RecordingServer(pair, behind=dev.address))
    return started[-1]


def configure(folder, server, user):
    path = folder / "config"
    path.write_text(kubeconfig(f"server: '{server.url}', certificate-authority: ca.crt", user))
    return str(path)


@pytest.mark.parametrize(
    "jobs, each, announced",
    [(3, 2, True), (2, 2, False), pytest.param(20, 10, True, marks=pytest.mark.thorough)],
)
def test_no_job_is_lost_when_its_token_expires(jobs, each, announced, server, process, tmp_path):
    """An expiry counts once a job that was running has renewed with a later token."""
    renewed_with = {f"job{i}": set() for i in range(jobs)}

    def authenticate(request):
        job, end = request.headers["Authorization"].removeprefix("Bearer ").split("-")
        if time.time() >= int(end):
            return UNAUTHORIZED
        if request.command == "PUT" and (tmp_path / job / "running").exists():
            renewed_with[job].add(end)
            if len(renewed_with[job]) > each:
                (tmp_path / job / "running").unlink()
        return None

    server.answer = authenticate
    config = configure(tmp_path, server, shell_plugin(CACHING + ("" if announced else "; expiry=")))
    flags = ("--kubeconfig", config, "--lease-duration=8s")
    work = 'cd "$HOME/$JOB"; touch running; while test -e running; do sleep 0.5; done'
    running = [
        process(job, *DIRECT, *flags, "-l", job, "--", "sh", "-c", work, environment={"JOB": job})
        for job in renewed_with
    ]
    lost = [one.stderr for one in running if one.wait(GENEROUS + 3 * each * LIFETIME) != 0]
    survived = sum(max(len(tokens) - 1, 0) for tokens in renewed_with.values())
    print(f"{len(lost)} of {jobs} jobs lost; {survived} token expiries survived")
    assert not lost and survived == jobs * each


def test_an_outage_causes_no_new_login(server, sidecar, tmp_path):
    config = configure(tmp_path, server, shell_plugin('echo >> "$HOME/logins"; token=t'))
    trusted = (tmp_path / "ca.crt").read_text()
    CertificateAuthority(tmp_path)  # replaces ca.crt, so connections fail
    one = sidecar("one", "--kubeconfig", config, "--watch=false", "--absent-lease=take")
    eventually(lambda: "certificate was refused" in one.stderr)
    (tmp_path / "ca.crt").write_text(trusted)
    one.wait_for("held")
    assert (tmp_path / "logins").read_text() == "\n"


@pytest.mark.parametrize("command", [("list",), (*DIRECT, "-l", "job", "--", "true")])
@pytest.mark.parametrize(
    "mode, script",
    [
        ("IfAvailable", "echo Code: >&2; read token"),
        ("Always", "echo $KUBERNETES_EXEC_INFO | grep -q :true && echo Code: >&2; read token"),
        ("Never", "test -t 0 || exec < /dev/tty; stty -echo; echo Code: > /dev/tty; read token"),
    ],
)
def test_a_plugin_prompts_at_the_terminal(command, mode, script, server, tmp_path):
    config = configure(tmp_path, server, shell_plugin(script, mode))
    ours, theirs = pty.openpty()
    tenure = subprocess.Popen(
        ["setsid", "--ctty", BINARY, *command],
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
        env={"PATH": os.environ["PATH"], "KUBECONFIG": config},
    )
    try:
        shown = b""
        while b"Code:" not in shown:
            assert select.select([ours], [], [], GENEROUS)[0], shown
            shown += os.read(ours, 4096)
        os.write(ours, b"123456\n")
        assert tenure.wait(GENEROUS) == 0
    finally:
        tenure.kill()
        tenure.wait()
        os.close(ours)
        os.close(theirs)
    assert server.requests[0][1]["authorization"] == ["Bearer 123456"]


@pytest.fixture
def terminal(started):
    def start(config, *arguments):
        """The script around Tenure shows its exit code, unless it is stopped with it."""
        script = ["sh", "-c", '"$@"; echo "code=$?."', "sh", str(BINARY), *DIRECT, *arguments]
        started.append(Terminal(script, {"KUBECONFIG": config, "HOME": os.path.dirname(config)}))
        return started[-1]

    return start


PROMPTS = {
    "IfAvailable": "echo Code$n: >&2; read token",
    "Always": "echo Code$n: >&2; read token",
    "Never": "stty -echo < /dev/tty && echo Code$n: > /dev/tty && read token < /dev/tty",
}
COUNT_RUNS = 'echo >> "$HOME/runs"; n=$(wc -l < "$HOME/runs"); '


@pytest.mark.parametrize("mode", PROMPTS)
def test_a_refresh_leaves_the_terminal_to_the_command(mode, server, terminal, tmp_path):
    config = configure(tmp_path, server, shell_plugin(COUNT_RUNS + PROMPTS[mode], mode))
    work = 'echo Running; until test -e "$HOME/go"; do sleep 0.05; done; read a; echo "got $a."'
    shown = terminal(config, "-l", "job", "--", "sh", "-c", work)
    shown.read_until("Code1:")
    shown.type(b"123456\n")
    shown.read_until("Running")
    shown.type(b"input\n")
    refusals = [UNAUTHORIZED]
    server.answer = lambda _: refusals and refusals.pop()
    shown.read_until("first login")
    (tmp_path / "go").touch()
    shown.read_until("code=0.")
    assert "got input." in shown.text


@pytest.mark.parametrize("mode", PROMPTS)
def test_each_of_several_leases_can_prompt(mode, server, terminal, tmp_path):
    config = configure(tmp_path, server, shell_plugin(COUNT_RUNS + PROMPTS[mode], mode))
    shown = terminal(config, "-l", "a,b,c", "--", "sh", "-c", 'echo Name:; read a; echo "got $a."')
    for prompt, answer in (("Code1:", "a"), ("Code2:", "b"), ("Code3:", "c"), ("Name:", "d")):
        shown.read_until(prompt)
        shown.type(f"{answer}\n".encode())
    shown.read_until("code=0.")
    assert "got d." in shown.text
    tokens = {who["authorization"][0] for _, who in server.requests}
    assert tokens == {"Bearer a", "Bearer b", "Bearer c"}


@pytest.mark.parametrize(
    "end", ["were refused", pytest.param("expired", marks=pytest.mark.thorough)]
)
def test_a_hung_early_refresh_is_restarted(end, server, sidecar, tmp_path):
    """Run 1 gives a token that is soon due, run 2 hangs, and run 3 is slow."""
    lifetime = 15 if end == "expired" else 37
    script = (
        f'case $n in 1) expiry=$(date -u -d "{lifetime} sec" +%FT%TZ);; '
        '2) touch "$HOME/hangs"; sleep 600;; 3) sleep 2.5;; esac; token=t$n'
    )
    config = configure(tmp_path, server, shell_plugin(COUNT_RUNS + script))
    if end == "were refused":
        server.answer = lambda asked: (
            (tmp_path / "hangs").exists()
            and asked.headers["Authorization"] == "Bearer t1"
            and UNAUTHORIZED
        )
    one = sidecar("one", "--kubeconfig", config, "--watch=false", "--absent-lease=take")
    eventually(lambda: any(who["authorization"] == ["Bearer t3"] for _, who in server.requests), 55)
    said = f"sh: the credential plugin had not answered when the old credentials {end}"
    eventually(lambda: said in one.stderr)
    assert end == "expired" or "waiting for the credential plugin sh" in one.stderr
