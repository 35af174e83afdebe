"""The readers that release dd7b0af told users to copy work with this sidecar."""

import sys

import pytest
from tests.harness.guarded_writers import NEEDS, Writer, need
from tests.harness.releases import ROOT

# test_work_done.py also runs the readers that need a compiler.
WRITERS = {"shell": ("sh", "sh"), "python": (sys.executable, "py"), "node": ("node", "mjs")}


@pytest.mark.parametrize("language", WRITERS)
def test_a_reader_sees_a_term_begin_and_end(rig, language):
    need(*NEEDS[language], what=f"the reader for {language}")
    interpreter, suffix = WRITERS[language]
    command = interpreter, ROOT / "examples/readers" / language / f"guarded_writer.{suffix}"
    holder = rig.holder()
    address = "{}:{}".format(*holder.tcp_address())
    # It only watches, so it never uses the second address, that of a store.
    writer = Writer([*command, address, address, "watch"], rig.folder)
    rig.callback(writer.stop)
    assert writer.hear_until("held") == f"held {holder.generation()}"
    holder.kill()
    assert writer.hear().startswith("not held")
