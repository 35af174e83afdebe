"""With a wide Role, neither the library nor the policy leaves the token in an application.

The library is rendered with `helm template`, and the API server decides who gets a token."""

import json

import pytest
from cluster import SHOP, objects_in
from tests.harness.helm import make_chart_with_library
from tests.harness.manifests import container, pod_template, workload

TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount"
STATES_TRUE = {"automountServiceAccountToken": True}
STATES_FALSE = {"automountServiceAccountToken": False}
EVERY_CONTAINER = {"tenure", "setup", "app", "web"}
GROUP, LEASE = '"group" "orders"', '"lease" "billing"'
ACCEPT = '"accept" "application-token"'
EXISTS = '"serviceAccount" "billing" "createServiceAccount" false'
LABEL_POD = "--set=tenure-lib.labelPod=true"
DIRECT = {"lease": "billing", "exec": "app", "exec-flags": "--direct --lease=other"}


def template_with(notes=None, **spec):
    """The account `billing` exists, and says nothing about its token."""
    own = {"name": "own", "mountPath": "/own"}
    return pod_template(
        notes or {}, container(), container("web", volumeMounts=[own]),
        initContainers=[container("setup")], volumes=[{"name": "own", "emptyDir": {}}],
        **{"serviceAccountName": "billing", **spec},
    )  # fmt: skip


def with_token(cluster, template):
    """The containers that have a token after admission."""
    spec = cluster.create(workload("Pod", template))["spec"]
    assert "own" in [one["name"] for one in spec["containers"][1]["volumeMounts"]]
    return {
        one["name"]
        for one in spec["containers"] + spec["initContainers"]
        if TOKEN in [mount["mountPath"] for mount in one.get("volumeMounts", [])]
    } - {"tenure-install"}


@pytest.fixture
def render(each_helm, tmp_path):
    """Returns the objects of a chart with these calls of the library, or its refusal."""
    make_chart_with_library(tmp_path)

    def run(calls, *words, fails=False, **spec):
        defined = '{{ define "p" }}' + json.dumps(template_with(**spec)["spec"]) + " {{ end }}"
        (tmp_path / "templates/x.yaml").write_text(defined + "\n---\n".join(calls))
        image = "--set=tenure-lib.image.repository=x"
        text = each_helm("template", "own", tmp_path, "-n", SHOP, image, *words, fails=fails)
        return text if fails else {one["kind"]: one for one in objects_in(text)}

    return run


def pod(*arguments):
    call = f'include "tenure.pod" (dict "chart" . "pod" "p" {" ".join(arguments)})'
    return f"apiVersion: v1\nkind: Pod\nmetadata: {{}}\nspec: {{{{ {call} | nindent 2 }}}}"


def rights(*arguments):
    return f'{{{{ include "tenure.rights" (dict "chart" . {" ".join(arguments)}) }}}}'


@pytest.mark.parametrize(
    ("arguments", "words", "expected"),
    [
        (GROUP, [], {"tenure"}),
        (LEASE, [LABEL_POD], {"tenure"}),
        (f'{LEASE} "flags" "--label-pod"', [], {"tenure"}),
        (f'{GROUP} "exec" "app" "execFlags" "--lock=a" "direct" true', [], {"app"}),
        (f'{GROUP} "exec" "app" "execFlags" "--direct --lease=a"', [], {"tenure", "app"}),
        (f"{GROUP} {ACCEPT}", [], EVERY_CONTAINER),
        (LEASE, [], EVERY_CONTAINER),
    ],
)
def test_the_library_withholds_the_token_of_a_wide_role(
    cluster, render, arguments, words, expected
):
    assert with_token(cluster, render([pod(arguments)], *words)["Pod"]) == expected


def test_the_library_takes_no_stated_true_for_consent(cluster, render):
    said = render([pod(GROUP)], fails=True, **STATES_TRUE)
    assert 'the template "p" would get its token' in said and ACCEPT in said
    accepted = render([pod(GROUP, ACCEPT), rights(GROUP, EXISTS)], **STATES_TRUE)
    assert with_token(cluster, accepted["Pod"]) == EVERY_CONTAINER
    assert "expected application-token" in render([pod(GROUP, '"accept" "all"')], fails=True)


@pytest.mark.parametrize(
    ("name", "arguments", "words"), [("grouped", GROUP, []), ("labels", LEASE, [LABEL_POD])]
)
def test_a_plain_pod_gets_no_token_from_the_librarys_account(
    cluster, render, each_helm, name, arguments, words
):
    name += f"-{each_helm.major}"
    account = render([rights(arguments, f'"serviceAccount" "{name}"')], *words)["ServiceAccount"]
    cluster.post(f"/api/v1/namespaces/{SHOP}/serviceaccounts", account)
    assert with_token(cluster, template_with(serviceAccountName=name)) == set()


@pytest.mark.parametrize("order", [1, -1], ids=["pod first", "rights first"])
def test_a_pod_with_only_a_lease_cannot_share_a_groups_token(cluster, render, order):
    foreign = [pod(LEASE), rights(GROUP, LEASE, EXISTS)][::order]
    assert ACCEPT in render(foreign, fails=True)
    assert with_token(cluster, render(foreign, **STATES_FALSE)["Pod"]) == {"tenure"}
    assert "Pod" in render(foreign, serviceAccountName="another", **STATES_TRUE)

    created = [pod(LEASE), rights(GROUP, LEASE, '"serviceAccount" "billing"')][::order]
    assert ACCEPT in render(created, fails=True, **STATES_TRUE)
    assert render(created)["ServiceAccount"]["automountServiceAccountToken"] is False


@pytest.mark.injection
@pytest.mark.parametrize("spec", [{}, STATES_TRUE], ids=["unstated", "true"])
@pytest.mark.parametrize(
    ("notes", "expected"),
    [
        ({"group": "orders"}, {"tenure"}),
        ({"lease": "billing", "flags": "--label-pod"}, {"tenure"}),
        ({"group": "orders", **DIRECT}, {"tenure", "app"}),
        ({"lease": "billing", "flags": "--label-pod=false"}, EVERY_CONTAINER),
    ],
    ids=lambda value: str(sorted(value) if isinstance(value, set) else value),
)
def test_the_policy_withholds_the_token_of_a_wide_role(cluster, notes, spec, expected):
    template = template_with(notes, **spec)
    assert with_token(cluster, template) == expected
    template["metadata"]["annotations"]["check.tenure.dev/accept"] = "host-port,application-token"
    assert with_token(cluster, template) == EVERY_CONTAINER


@pytest.mark.injection
def test_the_policy_leaves_the_token_that_another_injector_accepted(cluster, render):
    template = template_with({"group": "orders"})
    template["spec"] = render([pod(GROUP, ACCEPT)])["Pod"]["spec"]
    assert with_token(cluster, template) == EVERY_CONTAINER
