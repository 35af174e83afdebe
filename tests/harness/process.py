"""Processes of the tests: each dies with the test, whatever becomes of it."""

import contextlib
import ctypes
import os
import pathlib
import resource
import signal
import subprocess

from tests.harness.process_tree import await_effect
from tests.harness.waiting import GENEROUS, boot_now_ns, eventually

_prctl = ctypes.CDLL(None).prctl
PR_SET_PDEATHSIG = 1
FOREVER = 1 << 62  # on the boot clock, in nanoseconds

BINARY = pathlib.Path(
    os.environ.get("TENURE_BINARY")
    or pathlib.Path(__file__).resolve().parents[2] / "build/dev/sidecar/cli/tenure"
)
TESTS = pathlib.Path(__file__).resolve().parents[1]
# Sanitizers report on stderr and with an exit code that nothing else uses.
SANITIZERS = {
    "ASAN_OPTIONS": "exitcode=99:detect_leaks=1:abort_on_error=0",
    "LSAN_OPTIONS": f"suppressions={TESTS / 'lsan.supp'}:print_suppressions=0",
    "UBSAN_OPTIONS": "exitcode=99:print_stacktrace=1",
    "TSAN_OPTIONS": "exitcode=99:second_deadlock_stack=1:"
    + f"suppressions={TESTS / 'tsan.supp'}:print_suppressions=0:"
    # The program ends by _exit, with threads that were not joined.
    + "report_thread_leaks=0",
}
# Parsing the system's CAs takes 70 ms. A development build does it for each report, and
# MariaDB's client library for each TLS connection. No test server has a public certificate.
NO_PUBLIC_CAS = {"SSL_CERT_FILE": os.devnull}
SIGNS_OF_A_FAULT = (
    "AddressSanitizer", "LeakSanitizer", "ThreadSanitizer", "runtime error:",
    "CHECK failed", "terminate called",
)


def die_with_parent(files=None):
    """For `preexec_fn`. The parent is the *thread* that starts the process. A change
    of user undoes this; Popen's `user` does not, because Popen applies it first."""
    _prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    # Who runs the tests in the background may have them ignored.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    if files is not None:
        resource.setrlimit(resource.RLIMIT_NOFILE, files)


def favour_session(pid: int, nice: int = -10) -> None:
    """Gives the session that this process leads more CPU time, where the kernel shares it by
    session. Does nothing for another process, whose session is its caller's."""
    with contextlib.suppress(OSError):
        if os.getsid(pid) == pid:
            pathlib.Path(f"/proc/{pid}/autogroup").write_text(str(nice))


def require_binary():
    """A missing `tenure` is a failure, not a reason to skip."""
    assert os.access(BINARY, os.X_OK), (
        f"no program at {BINARY}: run `make build`, or name one in TENURE_BINARY"
    )


def _environment(home, given):
    """That of the tests, without the variables that would configure `tenure`."""
    inherited = {
        key: value
        for key, value in os.environ.items()
        if not key.startswith(("TENURE_", "KUBE", "POD_"))
    }
    if "HOME" in {**home, **(given or {})}:  # which then has the state too
        inherited.pop("XDG_STATE_HOME", None)
    return {**inherited, **home, **SANITIZERS, **NO_PUBLIC_CAS, **(given or {})}


class Process:
    """One `tenure`, or another program; its stdout and stderr kept in files.

    The kernel kills it when the thread that started it ends, so start it on a
    thread that lives for as long as the process is needed."""

    def __init__(
        self,
        folder,
        name,
        arguments,
        environment=None,
        stdout=None,
        stderr=None,
        files=None,
        program=BINARY,
        prefix=(),
        user=None,
        tied=True,
        stdin=subprocess.DEVNULL,
    ):
        """`stdout`, `stderr`: a descriptor or subprocess.PIPE, in place of the file.
        `files`: soft and hard limit of open files.
        `prefix`: a command that prepares something and then executes the program.
        `user`: the uid to run as.
        `tied`: if False, it does not die with the thread. That saves a fork of
        Python, which takes milliseconds that a benchmark would count."""
        assert tied or files is None, "only a tied process can be given a limit"
        self.name = name
        self.stopped = []  # when it was frozen or killed: (from, to), boot nanoseconds
        self.log = folder / f"{name}.err"
        self.out = folder / f"{name}.out"
        home = {"HOME": str(folder), "XDG_RUNTIME_DIR": str(folder / name)}
        (folder / name).mkdir(exist_ok=True, mode=0o700)
        if user is not None:
            os.chown(folder / name, user, user)
        with open(self.log, "ab") as err, open(self.out, "ab") as out:
            self.popen = subprocess.Popen(
                [str(word) for word in (*prefix, program, *arguments)],
                stdin=stdin,
                stdout=out if stdout is None else stdout,
                stderr=err if stderr is None else stderr,
                env=_environment(home, environment),
                user=user,
                start_new_session=True,  # no terminal, as in a pod
                preexec_fn=(lambda: die_with_parent(files)) if tied else None,
            )
        self.pid = self.popen.pid

    @property
    def running(self):
        return self.popen.poll() is None

    @property
    def stderr(self):
        return self.log.read_text(errors="replace")

    @property
    def said(self):
        return said(self.stderr)

    @property
    def stdout(self):
        return self.out.read_text(errors="replace")

    def signal(self, number):
        """Does nothing once it has ended."""
        self.popen.send_signal(number)
        await_effect([self.pid], number)

    def terminate(self):
        self.signal(signal.SIGTERM)

    def freeze(self):
        self.stopped.append((boot_now_ns(), FOREVER))
        self.signal(signal.SIGSTOP)

    def thaw(self):
        """Returns the boot time just before it went on. A time read afterwards
        could, on a busy machine, be later than its first answers."""
        began = self.stopped.pop()[0]
        resumed = boot_now_ns()
        self.signal(signal.SIGCONT)
        self.stopped.append((began, boot_now_ns() + 100_000_000))
        return resumed

    def wait(self, seconds=GENEROUS):
        return self.popen.wait(seconds)

    def stop(self):
        """Ends it by whatever it takes, and looks for what a sanitizer or a
        CHECK had to say."""
        self.signal(signal.SIGCONT)
        # The second SIGTERM cuts a drain short. It comes after a pause, because the
        # kernel merges two signals that are sent at once.
        for seconds in (0.25, 5):
            self.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.wait(seconds)
        self.signal(signal.SIGKILL)
        self.wait()
        signs = [sign for sign in SIGNS_OF_A_FAULT if sign in self.stderr]
        assert not signs, f"{self.name} reported {signs}:\n{self.stderr[-6000:]}"

    def kill(self):
        self.stopped.append((boot_now_ns(), FOREVER))
        self.signal(signal.SIGKILL)
        self.wait()

    def open_files(self):
        return len(os.listdir(f"/proc/{self.pid}/fd"))

    def threads(self):
        return sorted(int(t) for t in os.listdir(f"/proc/{self.pid}/task"))


def said(stderr):
    """Its lines, without those of an `exec` that waited for more than a second, as
    on a slow machine."""
    waits = ("tenure: waiting for ", "tenure: still waiting ")
    return [line for line in stderr.splitlines() if not line.startswith(waits)]


def run(*arguments, environment=None, folder=None, seconds=GENEROUS):
    """A verb that ends by itself; its exit code, stdout and stderr."""
    place = {"HOME": str(folder), "XDG_RUNTIME_DIR": str(folder)} if folder else {}
    return subprocess.run(
        [str(BINARY), *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=seconds,
        env=_environment(place, environment),
        start_new_session=True,
        check=False,
    )


def refused_to_start(process, seconds=GENEROUS):
    eventually(lambda: not process.running, seconds, f"{process.name} still runs")
    return process.popen.returncode
