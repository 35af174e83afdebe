"""A terminal that a test types into and reads from."""

import fcntl
import os
import pty
import select
import signal
import termios
import time

from tests.harness.waiting import GENEROUS


class Terminal:
    """What a person types into, with `program` in its foreground."""

    def __init__(self, program, environment):
        self.master, slave = pty.openpty()
        self.text = ""
        self.pid = os.fork()
        if self.pid == 0:
            os.setsid()
            fcntl.ioctl(slave, termios.TIOCSCTTY, 0)
            for descriptor in (0, 1, 2):
                os.dup2(slave, descriptor)
            os.closerange(3, 100)
            # A shell that runs the tests in the background has them ignored.
            for each in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
                signal.signal(each, signal.SIG_DFL)
            os.execvpe(program[0], program, {**os.environ, **environment})
        os.close(slave)

    def type(self, keys):
        os.write(self.master, keys)

    def read_until(self, wanted):
        deadline = time.monotonic() + GENEROUS
        while wanted not in self.text:
            assert time.monotonic() < deadline, self.text
            if select.select([self.master], [], [], 0.1)[0]:
                self.text += os.read(self.master, 65536).decode()

    def end(self):
        code = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        self.pid = None
        return code

    def stop(self):
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            self.end()
        os.close(self.master)
