"""The Helm guide from top to bottom, on real pods."""

import re

import guide_images
import pytest
from reader import HELM, Reader
from tests.harness import helm, manual
from tests.harness.waiting import eventually
from traffic import Traffic

pytestmark = pytest.mark.thorough
ONLY_THE_LEADER = "Run the program only in the leader"


@pytest.fixture(params=["3", "4"])
def reader(cluster, shell, pushed, request):
    try:
        program = helm.find(request.param)
    except helm.Missing as missing:
        pytest.skip(str(missing))
    guide_images.push_public(cluster)
    made = Reader(cluster, shell, f"helm-{request.param}")
    made.profile += f"PATH={program.parent}:$PATH\n"
    made.set_up_helm(request.param)
    yield made
    made.delete("deployment", "shop")


def edit_the_chart(reader):
    (_, _, command), *_ = manual.blocks(HELM, ONLY_THE_LEADER)
    deployment = reader.folder(HELM) / "shop/templates/deployment.yaml"
    deployment.write_text(re.sub("(imagePullPolicy.*\n)", rf"\1{command}", deployment.read_text()))


def assert_serves(reader, tag, only_the_leader=False):
    traffic = Traffic(reader, "shop")
    reader.rolled_out("shop")
    reader.until(lambda: not reader.unready() and reader.leader("shop") in reader.names())
    assert [pod["spec"]["containers"][0]["image"] for pod in reader.documents()] == [
        f"nginx:{tag}"
    ] * 2
    expected = {reader.leader("shop")} if only_the_leader else reader.names()
    reader.until(lambda: traffic.servers() == expected)
    reader.run("tenure check --strict")


def test_a_new_chart_is_installed_upgraded_and_rolled_back(reader):
    reader.follow(HELM, "Install a release")
    assert_serves(reader, "1.16.0")
    reader.follow(HELM, "Upgrade")
    assert_serves(reader, "1.28")
    reader.follow(HELM, "Roll back")
    assert_serves(reader, "1.16.0")

    edit_the_chart(reader)
    reader.follow(HELM, ONLY_THE_LEADER)
    assert_serves(reader, "1.16.0", only_the_leader=True)
    reader.follow(HELM, "Upgrade")
    assert_serves(reader, "1.28", only_the_leader=True)

    before, deployment = reader.names(), reader.folder(HELM) / "shop/templates/deployment.yaml"
    deployment.write_text(deployment.read_text().replace("daemon off;", "exit at once"))
    (upgrade,) = manual.commands(HELM, "Upgrade")
    reader.run(f"if {upgrade.strip()} --timeout=40s; then exit 1; fi", HELM)
    assert before <= reader.names()
    traffic = Traffic(reader, "shop")  # the release's second attempt is due about now
    eventually(lambda: traffic.servers() == {reader.leader("shop")} <= before, 20, reader.story)

    reader.run("helm rollback shop 1 --wait")
    assert_serves(reader, "1.16.0")
