"""Inputs for test_kubectl_parity.py, which fills in the @NAMES@."""

import base64
import dataclasses
import json

import yaml
from tests.harness.kubeconfig_text import EXEC_VERSION, kubeconfig, shell_plugin


@dataclasses.dataclass
class Case:
    text: str  # of the file "config", which KUBECONFIG names
    env: dict = dataclasses.field(default_factory=dict)
    flags: str = ""  # as typed in bash
    files: dict = dataclasses.field(default_factory=dict)
    pod: bool = False
    says: str = ""  # on Tenure's standard error


CA = "certificate-authority: @CA@"
MAIN = f"server: '@MAIN@', {CA}"
OTHER = f"server: '@OTHER@', {CA}"
PLAIN = "server: '@PLAIN@'"
NAMED = f"server: 'https://kube.test', {CA}"  # only the proxy knows this name
CERT = "client-certificate: @CERT@, client-key: @KEY@"
USUAL = kubeconfig(MAIN, "token: t", "namespace: team")
SECOND = kubeconfig(OTHER, "token: second", "namespace: prod")
NO_NAMESPACE = kubeconfig(MAIN, "token: t")
RUNNERS = {"POD_NAMESPACE": "runners"}
SAVE_INFO = 'echo "$KUBERNETES_EXEC_INFO" > info.json; token=t'
EXTENSION = (
    "extensions: [{name: other, extension: {a: b}}, {name: client.authentication.k8s.io/exec, "
    "extension: {audience: '7', v: [1, -1.5, 010, 0x1f, 1_0, 1e3, yes, 'no', ~, 1.2.3, "
    "2020-01-01, inf], <<: {deep: {}}}}]"
)
MANY = "".join(
    f"- name: c{i}\n  cluster: {{certificate-authority-data: {'QUFB' * 1500}}}\n"
    for i in range(221)
)


def user(members, **more):
    return Case(kubeconfig(MAIN, members), **more)


def cluster(members, **more):
    return Case(kubeconfig(members, "token: t"), **more)


def context(members, **more):
    anchors = "a: &a {namespace: one}\nb: &b {namespace: two}\nc: &c {<<: *b}\n"
    return Case(anchors + kubeconfig(MAIN, "token: t", members), **more)


def printing(answer, **more):
    return user(shell_plugin(f"echo '{answer}'; exit"), **more)


def oidc(expiry):
    claims = base64.urlsafe_b64encode(json.dumps({"exp": expiry}).encode()).decode().rstrip("=")
    config = f"client-id: i, idp-issuer-url: '@OTHER@', id-token: e30.{claims}.c2ln"
    return f"auth-provider: {{name: oidc, config: {{{config}}}}}"


def two_files(first, second):
    return Case(first, {"KUBECONFIG": "config:second"}, files={"second": second})


SAME = {
    "token": Case(USUAL),
    "json": Case(json.dumps(yaml.safe_load(USUAL.replace("@CA@", "'@CA@'")), indent="\t")),
    "windows": Case("\ufeff" + USUAL.replace("\n", "\r\n")),
    "pod, carriage returns": Case("# comment\r" + USUAL.replace("\n", "\r"), pod=True),
    "line separator": Case(
        NO_NAMESPACE.replace("user: u,", "user: u, #\u2028    namespace: a\n   ")
    ),
    "appended": Case(USUAL + SECOND),
    "two documents": Case(USUAL + "---\n" + SECOND),
    "221 clusters": Case(USUAL + MANY),
    "repeated key": context("namespace: one, namespace: two"),
    "repeated key is null": context("namespace: one, namespace: null"),
    "key in capitals": context("Namespace: one"),
    "quoted null": context("namespace: 'null'"),
    "binary": context("namespace: !!binary dGVhbQ=="),
    "merge": context("<<: *a"),
    "merge then key": context("<<: *a, namespace: own"),
    "key then merge": context("namespace: own, <<: *a"),
    "merge list": context("<<: [*a, *b]"),
    "two merges": context("<<: *a, <<: *b"),
    "nested merge": context("<<: *c"),
    "quoted merge": context("'<<': *a"),
    "two files": two_files(USUAL, SECOND),
    "entries are not mixed": two_files(NO_NAMESPACE, SECOND),
    "context from another file": two_files("current-context: x", SECOND),
    "null device": Case(USUAL, {"KUBECONFIG": "/dev/null:missing::config"}),
    "home": Case("", {"KUBECONFIG": ""}, files={".kube/config": USUAL}),
    "flag": Case(USUAL, flags="--kubeconfig second", files={"second": SECOND}),
    "pipe": Case(USUAL, flags="--kubeconfig <(sleep 0.1; cat config)"),
    "stdin": Case(USUAL, flags="--kubeconfig /dev/stdin < <(cat config)"),
    "context flag": Case(USUAL + "current-context: gone", flags="--context x"),
    "namespace flag": Case(USUAL, flags="-n given"),
    "POD_NAMESPACE": Case(USUAL, RUNNERS),
    "pod": Case("", {"KUBECONFIG": ""}, pod=True),
    "pod, POD_NAMESPACE": Case("", RUNNERS, pod=True),
    "pod, missing file": Case("", {"KUBECONFIG": "missing"}, pod=True),
    "pod, KUBECONFIG": Case(USUAL, RUNNERS, pod=True),
    "pod, home": Case("", {"KUBECONFIG": ""}, files={".kube/config": USUAL}, pod=True),
    "pod, empty list": Case("", {"KUBECONFIG": ":"}, files={".kube/config": USUAL}, pod=True),
    "pod, no namespace": Case(NO_NAMESPACE, pod=True),
    "pod, no namespace, POD_NAMESPACE": Case(NO_NAMESPACE, RUNNERS, pod=True),
    "pod, no port": Case(NO_NAMESPACE, {"ACCOUNT_PORT": ""}, pod=True),
    "pod, namespace default": context("namespace: default", env=RUNNERS, pod=True),
    "pod, no current context": Case(USUAL + "current-context: ''", pod=True),
    "pod, only a namespace": Case(USUAL + "clusters: []", pod=True),
    "pod, null device": Case(USUAL, flags="--kubeconfig /dev/null", pod=True),
    "path prefix": cluster(f"server: '@MAIN@/k8s/clusters/c-1/', {CA}"),
    "path with dots": cluster(f"server: '@MAIN@//a/./../../b', {CA}"),
    "path with escapes": cluster(f"server: '@MAIN@/a%2Fb%20%3f/%41:c~*', {CA}"),
    "block scalar at the end": Case(USUAL + "current-context: |-\n  x\n  "),
    "tls-server-name": cluster(MAIN + ", tls-server-name: kube.test"),
    "False": cluster(MAIN + ", insecure-skip-tls-verify: False"),
    "yes": cluster("server: '@MAIN@', insecure-skip-tls-verify: yes"),
    "two CAs with one name": cluster("server: '@MAIN@', certificate-authority: @BOTH_CAS@"),
    "SSL_CERT_FILE": cluster("server: '@MAIN@'", env={"SSL_CERT_FILE": "@CA@"}),
    "SSL_CERT_DIR": cluster("server: '@MAIN@'", env={"SSL_CERT_DIR": "missing:@PKI@"}),
    "http proxy": cluster(NAMED + ", proxy-url: 'http://me:p%40ss@@PROXY@'"),
    "http proxy, no password": cluster(NAMED + ", proxy-url: 'http://me@@PROXY@'"),
    "socks5": cluster(MAIN + ", proxy-url: 'socks5://@PROXY@'"),
    "socks5, login": cluster(NAMED + ", proxy-url: 'socks5://me:p%40ss@@PROXY@'"),
    "undefined user": Case(kubeconfig(PLAIN) + "users: []"),
    "no scheme": Case(kubeconfig("server: '@PLAIN_ADDRESS@'")),
    "password over http": Case(kubeconfig(PLAIN, "username: me, password: p, as: admin")),
    "empty fields": user("token: t, as-user-extra: {}, as-groups: [], username: '', exec: null"),
    "token file": user("tokenFile: gone/../token", files={"token": "file\n"}),
    "token and file": user("token: t, tokenFile: token", files={"token": "file\n"}),
    "token and missing file": user("token: t, tokenFile: missing"),
    "token and stray key": user("token: t, client-key: missing"),
    "token and plugin": user("token: t, " + shell_plugin("exit 1")),
    "token and oidc": user("token: t, " + oidc(1)),
    "certificate": user(CERT),
    "certificate and token": user(CERT + ", token: t"),
    "certificate and password": user(CERT + ", username: me, password: p"),
    "certificate and plugin": user(CERT + ", " + shell_plugin("exit 1")),
    "impersonation": user(
        "token: t, as: jörg, as-uid: '7', as-groups: [a, b], as-user-extra: {x.test/k: [v, w]}"
    ),
    "oidc": user(oidc(2**33)),
    "plugin": user(shell_plugin(SAVE_INFO + "; echo code ABCD >&2"), says="code ABCD"),
    "plugin v1beta1": user(shell_plugin(SAVE_INFO, version=EXEC_VERSION + "beta1")),
    "plugin without kind": printing(f'{{"apiVersion":"{EXEC_VERSION}","status":{{"token":"t"}}}}'),
    "plugin in YAML": printing(
        f"apiVersion: {EXEC_VERSION}\nkind: ExecCredential\nstatus:\n  token: t"
    ),
    "plugin variable twice": user(
        shell_plugin(
            r"token=$(tr '\0' '\n' < /proc/$$/environ | grep -m1 ^A=)",
            env=[{"name": "A", "value": "1"}, {"name": "A", "value": "2"}],
        )
    ),
    "plugin cluster info": user(shell_plugin(SAVE_INFO, provideClusterInfo=True)),
    "plugin extension": Case(
        kubeconfig(
            f"{MAIN}, disable-compression: true, {EXTENSION}",
            shell_plugin(SAVE_INFO, provideClusterInfo=True),
        )
    ),
}

BOTH_REFUSE = {
    "pod, broken file": Case("{", pod=True, says="syntax error"),
    "pod, missing flag file": Case("", flags="--kubeconfig gone", pod=True, says="gone"),
    "pod, unknown context": Case(USUAL + "current-context: gone", pod=True, says="gone"),
    "repeated name": Case(USUAL + f"- {{name: c, cluster: {{{OTHER}}}}}", says='"c" twice'),
    "open double quote": Case(USUAL + 'current-context: "x\n', says="syntax error"),
    "open single quote": Case(USUAL + "a: 'x\n\n  ", says="syntax error"),
    "bad escape in path": cluster(f"server: '@MAIN@/a%zz', {CA}", says="expected a URL"),
    "plugin of another kind": printing(f"apiVersion: {EXEC_VERSION}\nkind: Pod", says='"Pod"'),
    "plugin without apiVersion": printing('{"status":{"token":"t"}}', says='found ""'),
    "merge of text": context("<<: text", says="merge key"),
    "cycle": Case(USUAL + "a: &a {<<: *a}", says="own anchor"),
    "slash in namespace": context("namespace: a/b", says="namespace"),
    "wrong CA": cluster("server: '@MAIN@', certificate-authority: @OLD_CA@", says="certificate"),
    "wrong name": cluster(MAIN + ", tls-server-name: wrong.test", says="wrong.test"),
    "token and password": user("token: t, username: me, password: p", says="found both"),
    "groups without user": user("token: t, as-groups: [a]", says="as-groups"),
    "line break in as": user(r'token: t, as: "a\r\nb: c"', says="control character"),
    "gcp": user("auth-provider: {name: gcp}", says="gcp"),
    "expired oidc": user(oidc(1), says="refresh-token is not supported"),
    "plugin needs a terminal": user(shell_plugin("token=t", "Always"), says="interactiveMode"),
}

# kubectl does something else, and Tenure says so.
ANNOUNCED = {
    "token over http": cluster(PLAIN, says="kubectl never sends it"),
    "POD_NAMESPACE outside a pod": Case(NO_NAMESPACE, RUNNERS, says="kubectl would use default"),
    "http behind a proxy": cluster(
        PLAIN + ", proxy-url: 'socks5://@PLAIN_PROXY@'", says="proxy-url"
    ),
    "pod, empty pipe": Case("", flags="--kubeconfig <(false)", pod=True, says="empty pipe"),
}
