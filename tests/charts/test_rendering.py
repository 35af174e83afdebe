"""What the charts render, in Helm 3 and 4, without a cluster."""

import json
import os
import pathlib
import re

import pytest
import yaml
from tests.harness.helm import CHART, LIBRARY, ROOT, make_chart_with_library
from tests.harness.project import VERSION

GOLDEN = pathlib.Path(__file__).resolve().parent / "golden"
VALUES = sorted((CHART / "ci").glob("*-values.yaml"))
# One for 1.29, the oldest; the others for a cluster that has everything.
VERSIONS = {"no-injection": "1.29"}
KEPT = {
    "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "CustomResourceDefinition",
}
IMAGE = "--set=sidecar.image.repository=registry.example.com/tenure"


class Legible(yaml.SafeDumper):
    """Keeps the lines of an expression."""


def _text(dumper, text):
    style = "|" if "\n" in text else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


Legible.add_representer(str, _text)


@pytest.mark.parametrize("values", VALUES, ids=lambda path: path.stem)
def test_lint_finds_nothing(each_helm, values):
    version = VERSIONS.get(values.stem.removesuffix("-values"), "1.37")
    words = ["--strict", "--kube-version", version, "--values", values]
    if "everything" in values.stem:
        # `helm lint` cannot be told which kinds there are.
        words += ["--set=podMonitor.enabled=false", "--set=prometheusRule.enabled=false"]
    said = each_helm("lint", CHART, *words)
    assert "0 chart(s) failed" in said and "WARNING" not in said


def test_lint_finds_nothing_in_the_library(each_helm):
    assert "0 chart(s) failed" in each_helm("lint", LIBRARY, "--strict")


@pytest.mark.parametrize("values", VALUES, ids=lambda path: path.stem)
def test_each_set_of_values_renders_as_recorded(each_helm, template, values):
    """TENURE_REWRITE_GOLDEN=1 writes them anew; read the diff as code."""
    name = values.stem.removesuffix("-values")
    made = template(
        each_helm, "--values", values, version=VERSIONS.get(name, "1.37")
    )
    made.sort(key=lambda one: (one["kind"], one["metadata"]["name"],
                               one["metadata"].get("namespace", "")))  # fmt: skip
    # It is files/tenures.yaml as it stands.
    made = [one for one in made if one["kind"] != "CustomResourceDefinition"]
    made = json.loads(json.dumps(made).replace(VERSION, "X.Y.Z"))
    text = yaml.dump_all(made, Dumper=Legible, sort_keys=True, width=100)
    path = GOLDEN / f"{name}.yaml"
    if os.environ.get("TENURE_REWRITE_GOLDEN"):
        path.write_text(text, encoding="utf-8")
    same = text == path.read_text(encoding="utf-8")
    assert same, "run `make generate`, and read what git diff shows"


def test_no_template_makes_a_lease(template, helm, shop):
    """Helm would empty it at an upgrade, while a pod holds it."""
    values = CHART / "ci/everything-values.yaml"
    made = [*template(helm, "--values", values), *shop.values()]
    assert "Lease" not in {one["kind"] for one in made}


def test_what_a_draining_pod_needs_stays_after_uninstall(template, helm, shop):
    values = CHART / "ci/everything-values.yaml"
    for one in [*template(helm, "--values", values), *shop.values()]:
        notes = one["metadata"].get("annotations", {})
        # The right to label pods has to go: the policy that bounds it goes as well.
        gone = "helm.sh/hook" in notes or re.search("label-pod|monitor", one["metadata"]["name"])
        if one["kind"] in KEPT and not gone:
            assert notes.get("helm.sh/resource-policy", "").lower() == "keep", one


@pytest.mark.parametrize(
    "word,said",
    [
        ("guard.enable=true", "enable"),
        ("injection.enabled=maybe", "enabled"),
        ("sidecar.imag.tag=x", "imag"),
        ("sidecar.image.pullPolicy=Sometimes", "pullPolicy"),
        ("sidecar.settings.rideOut=soon", "rideOut"),
        ("sidecar.settings.rideout=2m", "rideout"),
        ("leases[0].name=billing", "namespace"),
        ("leases[0]=billing", "leases"),
        ("namespaces={Shop}", "namespaces"),
        ("flowSchema.shares=0", "shares"),
        ("monitor.enabled=on", "enabled"),
        ("monitor.namespaces={Shop}", "namespaces"),
        ("guard=null", "guard"),
        ("sidecar.extraArgs[0]=--ride-out 2m", "extraArgs"),
        ("sidecar.imagePullSecrets={login}", "imagePullSecrets"),
        ("sidecar.image.tag=20261219", "tag"),
        ("validation.enabled=on", "enabled"),
        ("typo=1", "typo"),
        ("sidecar.settings.busyUntilProof=true", "busyUntilProof"),
    ],
)
def test_a_slip_in_the_values_is_refused_by_name(each_helm, word, said):
    told = each_helm("template", CHART, IMAGE, "--set", word, fails=True)
    assert "schema" in told and said in told


@pytest.mark.parametrize(
    "words",
    [
        "leases=null,namespaces=null,sidecar.labelPod=true",
        "sidecar.settings.busyUntilProof=false",
        "sidecar.settings=null,sidecar.extraArgs=null,sidecar.resources=null",
        "dashboard.enabled=true,dashboard.labels=null",
    ],
)
def test_a_key_whose_entries_were_commented_out_has_none(each_helm, template, words):
    made = template(each_helm, IMAGE, "--set", words)
    assert made and "no value" not in str(made)


def test_no_two_leases_share_a_role(template, helm, tmp_path):
    """Whatever hyphens there are in the names of leases and accounts."""
    leases = [
        {"name": "a", "serviceAccount": "b-c"}, {"name": "a-b", "serviceAccount": "c"},
        {"name": "a", "serviceAccount": "c"}, {"name": "a", "slots": 2}, {"name": "a-2"},
    ]  # fmt: skip
    values = tmp_path / "values.yaml"
    values.write_text(yaml.safe_dump({"leases": [{**one, "namespace": "x"} for one in leases]}))
    made = template(helm, IMAGE, "--values", values)
    of = {kind: [one for one in made if one["kind"] == kind
                 and one["metadata"].get("namespace") == "x"]
          for kind in ("Role", "RoleBinding")}  # fmt: skip
    names = {one["metadata"]["name"]: one["rules"][0]["resourceNames"] for one in of["Role"]}
    bound = {
        (one["subjects"][0]["name"], *names[one["roleRef"]["name"]])
        for one in of["RoleBinding"]
    }
    assert len(names) == len(of["Role"]) == 4
    assert len({one["metadata"]["name"] for one in of["RoleBinding"]}) == len(leases)
    assert bound == {
        ("b-c", "a"), ("c", "a-b"), ("c", "a"), ("default", "a-0", "a-1"), ("default", "a-2"),
    }  # fmt: skip


@pytest.mark.parametrize("name", ["a.example/b:1", "https://a.example/b", "a.example/B"])
def test_the_images_name_is_refused_with_what_to_write(each_helm, name):
    image = f"--set=sidecar.image.repository={name}"
    told = each_helm("template", CHART, "--kube-version=1.37", image, fails=True)
    assert "without https:// and without the tag" in told


def test_a_lease_for_all_pods_at_once_is_refused(each_helm):
    words = ["template", CHART, IMAGE, "--kube-version=1.37"]
    told = each_helm(*words, "--set=sidecar.extraArgs={--lease=x}", fails=True)
    assert "extraArgs: remove --lease" in told


def test_without_an_image_it_says_how_to_get_one(each_helm):
    words = ["template", CHART, "--kube-version=1.37", "--set=injection.enabled=true"]
    told = each_helm(*words, fails=True)
    assert "--set sidecar.image.repository=" in told


def test_an_old_cluster_gets_all_that_is_to_be_left_out_at_once(each_helm):
    words = ["template", CHART, IMAGE, "--kube-version=1.29"]
    asked = "--set=sidecar.labelPod=true,injection.enabled=true,guard.enabled=true"
    told = each_helm(*words, asked, fails=True)
    flags = re.findall(r"--set [\w.]+=false", told)
    assert len(flags) == 3
    each_helm(*words, *" ".join(flags).split())


def test_monitoring_without_its_operator_says_what_is_missing(each_helm):
    words = ["template", CHART, IMAGE, "--kube-version=1.37"]
    for key in ("podMonitor", "prometheusRule"):
        told = each_helm(*words, f"--set={key}.enabled=true", fails=True)
        assert "Prometheus Operator" in told and f"--set {key}.enabled=false" in told


@pytest.fixture
def include(helm, tmp_path):
    """Renders a pod through `tenure.pod`, or fails to."""
    make_chart_with_library(tmp_path)

    def render(arguments, pod, *words, **more):
        (tmp_path / "templates/x.yaml").write_text(
            '{{ define "p" }}' + pod + '{{ end }}{{ include "tenure.pod" '
            '(dict "chart" . ' + arguments + ") }}"
        )
        image = "--set=tenure-lib.image.repository=x"
        return helm("template", tmp_path, image, *words, **more)

    return render


POD = "{containers: [{name: a}]}"


@pytest.mark.parametrize(
    "arguments,pod,said",
    [
        ('"pod" "p"', POD, '"lease" is missing'),
        ('"pod" "p" "lease" "x" "exek" "a"', POD, 'found "exek", expected one of'),
        ('"pod" "p" "lease" 7', POD, '"lease" has to be a text in quotes, found 7'),
        ('"pod" "p" "lease" "A_b"', POD, '"A_b" cannot be the name of a Lease'),
        ('"pod" "p" "lease" "x" "exec" "b"', POD, "it can be one of: a"),
        ('"pod" "p" "lease" "x" "exec" "a"', POD, "sets no `command`"),
        (
            '"pod" "p" "lease" "x" "exec" "a"',
            "{containers: [{name: a, command: sh -c true}]}", "as a list",
        ),
        ('"pod" "p" "lease" "x" "direct" true', POD, "direct needs exec"),
        ('"pod" "p" "lease" "x" "flags" "--lease=y"', POD, "flags: remove --lease"),
        ('"pod" "p" "lease" "x" "execFlags" "--run-id \'a b\'"', POD, "remove the quotes"),
        (
            '"pod" "p" "lease" "x" "exec" "a" "direct" "true"', POD,
            "true or false, without quotes",
        ),
        ('"pod" "p" "lease" "x"', "{a: b}", "has no list of `containers`"),
        ('"pod" "p" "lease" "x"', "{containers: [{image: a}]}", "has no `name`"),
        (
            '"pod" "p" "lease" "x"', "{os: {name: windows}, containers: [{name: a}]}",
            "needs Linux",
        ),
        (
            '"pod" "p" "lease" "x"',
            "{containers: [{name: a}], volumes: [{name: tenure-token}]}", "Remove it",
        ),
        (
            '"pod" "p" "lease" "x"',
            "{containers: [{name: a, volumeMounts: [{name: m, mountPath: /run/tenure/}]}]}",
            "Mount it elsewhere",
        ),
    ],
)  # fmt: skip
def test_the_library_says_what_is_wrong_with_a_call(include, arguments, pod, said):
    assert said in include(arguments, pod, fails=True)


def test_the_library_adds_nothing_that_a_container_has(include):
    """Kubernetes refuses two mounts at one path."""
    pod = """
containers:
- name: a
  command: [a]
  env: [{name: POD_NAME, value: x}]
  volumeMounts:
  - {name: mine, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}
  - {name: tenure-bin, mountPath: /tenure}
"""
    made = include('"pod" "p" "lease" "x" "exec" "a" "direct" true', pod)
    (app,) = yaml.safe_load(made)["containers"]
    for key, name in (("env", "name"), ("volumeMounts", "mountPath")):
        names = [one[name] for one in app[key]]
        assert len(names) == len(set(names))
    assert app["env"][0] == {"name": "POD_NAME", "value": "x"}


def test_the_registrys_secret_joins_the_pods_own(include):
    pod = "{containers: [{name: a}], imagePullSecrets: [{name: mine}, {name: ours}]}"
    words = [f"--set=tenure-lib.imagePullSecrets[{i}].name={name}"
             for i, name in enumerate(("ours", "more"))]  # fmt: skip
    made = yaml.safe_load(include('"pod" "p" "lease" "x"', pod, *words))
    assert [one["name"] for one in made["imagePullSecrets"]] == ["mine", "ours", "more"]
    assert "imagePullSecrets" not in include('"pod" "p" "lease" "x"', POD)


def test_several_leases_and_flags_on_several_lines(include):
    pod = "{containers: [{name: a, command: [a]}]}"
    flags = r'"flags" "--ride-out=2m\n  --events=false "'
    made = yaml.safe_load(include(f'"pod" "p" "lease" "x,y" "exec" "a" {flags}', pod))
    given = ["run", "--lease", "x,y", "--ride-out=2m", "--events=false"]
    assert made["initContainers"][0]["args"] == given
    command = ["/tenure/tenure", "exec", "--lease", "x,y", "--", "a"]
    assert made["containers"][0]["command"] == command


def test_the_program_knows_every_setting_of_the_schema():
    schema = json.loads((LIBRARY / "values.schema.json").read_text())
    pages = (ROOT / "docs/reference/configuration.md").read_text()
    for name, rule in schema["properties"]["settings"]["properties"].items():
        assert f"`{name}:`" in pages or rule == {"const": False}, name  # or it is retired


def test_the_schema_and_the_values_have_the_same_keys():
    for chart in (CHART, LIBRARY):
        schema = json.loads((chart / "values.schema.json").read_text())
        values = yaml.safe_load((chart / "values.yaml").read_text())
        # Only a parent chart sets these.
        assert set(schema["properties"]) - {"global", "enabled"} == set(values)
