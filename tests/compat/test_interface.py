"""The last release's interface is unchanged, except for the intended breaks."""

import pytest
import source_interface
from breaks import BREAKS, covers
from group_interface import GroupObserver
from job_history import JobObserver
from program_interface import Observer
from rig import Rig
from tests.harness.process import BINARY
from tests.harness.releases import LAST, ROOT, record


@pytest.fixture(scope="module")
def interface(tmp_path_factory):
    with Rig(tmp_path_factory.mktemp("interface")) as rig:
        found = Observer(rig, BINARY).observe() | source_interface.observe(ROOT)
    with Rig(tmp_path_factory.mktemp("group")) as rig:
        found |= GroupObserver(rig, BINARY).observe()
    with Rig(tmp_path_factory.mktemp("jobs")) as rig:
        return found | JobObserver(rig, BINARY).observe()


@pytest.mark.quick
def test_the_released_interface_is_kept(interface):
    """One test for all sections, because each xdist worker would observe the interface again."""
    broken = {
        f"{section}: {name}": f"was {value!r}, is {interface[section].get(name, 'missing')!r}"
        for section, facts in record(LAST)["interface"].items()
        for name, value in facts.items()
        if interface[section].get(name) != value
    }
    intended = [pattern for one in BREAKS for pattern in one.facts]
    problems = [
        f"{fact}: {change}"
        for fact, change in broken.items()
        if not any(covers(pattern, fact) for pattern in intended)
    ] + [
        f"breaks.py names {pattern!r}, which has not changed"
        for pattern in intended
        if not any(covers(pattern, fact) for fact in broken)
    ]
    assert not problems, "\n".join(problems)


def test_a_pod_uid_with_underscores_does_not_change_the_pod_name(rig):
    holder = rig.holder("--pod-uid", "a_b_c")
    rig.once(holder, "bill-1")
    assert holder.status()["runs"][0].split()[2] == holder.name
