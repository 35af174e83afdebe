"""A terminal of a user other than root, without XDG_RUNTIME_DIR, as after `su`."""

import os
import pathlib
import shlex

from tests.harness.manual import Terminal
from tests.harness.process import Process

NOBODY = 65534
# It may read everything, because the checkout and Python can be in root's home folder. It can
# write only its own files. The security bit lets access(2) see that too.
AS_NOBODY = (
    f"setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups --pdeathsig=keep"
    " --inh-caps=+dac_read_search --ambient-caps=+dac_read_search --securebits=+no_setuid_fixup"
)


class OrdinaryTerminal(Terminal):
    def __init__(self, folder: pathlib.Path, started: list[Process]) -> None:
        super().__init__(folder, started)
        self._change_user = ""
        if os.geteuid() == 0:
            os.chown(folder, NOBODY, NOBODY)
            self._change_user = AS_NOBODY

    def _shell(self, script: str, **variables: str) -> Process:
        shell = f"env -u XDG_RUNTIME_DIR bash -euo pipefail -c {shlex.quote(script)}"
        return super()._shell(f"exec {self._change_user} {shell}", **variables)
