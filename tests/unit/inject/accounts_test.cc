// Who gets the token of an account with a wide Role.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/inject/manifests.h"
#include "tests/unit/inject/workloads.h"

namespace tenure::inject {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kAutomount[] = "spec.template.spec.automountServiceAccountToken";
constexpr char kAccountName[] = "spec.template.spec.serviceAccountName";
constexpr char kContainers[] = "spec.template.spec.containers";
constexpr char kOffer[] = "--own-account=deployment/w";
constexpr char kToken[] = "[application-token]";

Options Strict() {
  Options options = DefaultOptions();
  options.accepted = {"missing-gate"};
  return options;
}

Options WithOwnAccount() {
  Options options = Strict();
  options.own_accounts = {"deployment/w"};
  return options;
}

// With a wide Role for the account w.
std::string Wide(Edits edits = {}) {
  edits.insert(edits.begin(), {kNotes, "{tenure.dev/group: g}"});
  return Deployment(edits);
}

std::string Withheld() { return Wide({{kAutomount, "false"}}); }

std::string Plain(Edits edits = {}) {
  edits.insert(edits.begin(), {{"metadata.name", "web"}, {kNotes, "{}"}});
  return Deployment(edits);
}

std::string Account(const Edits& edits = {}) {
  return Edited("{apiVersion: v1, kind: ServiceAccount, metadata: {name: w}}",
                edits);
}

std::string Binding(const std::string& subject) {
  return Edited(
      "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, "
      "metadata: {name: b}}",
      {{"subjects", "[{kind: ServiceAccount, " + subject + "}]"}});
}

Edits Projecting(const std::string& token) {
  return {
      {kAutomount, "false"},
      {kContainers, "[{name: app, volumeMounts: [{name: t, mountPath: /t}]}]"},
      {kVolumes, "[{name: t, projected: {sources: [{serviceAccountToken: {" +
                     token + "}}]}}]"}};
}

TEST(WideRole, ItIsRefusedWhileAnyApplicationGetsTheToken) {
  const std::string closed =
      Account({{"automountServiceAccountToken", "false"}});
  const std::string secret = Edited(
      "{apiVersion: v1, kind: Secret, type: "
      "kubernetes.io/service-account-token, "
      "metadata: {name: s, annotations: {kubernetes.io/service-account.name: "
      "w}}}",
      {});
  const std::string custom =
      Plain({{"apiVersion", "argoproj.io/v1alpha1"}, {"kind", "Rollout"}});
  for (const auto& [text, holder] : {
           std::pair{Wide(), "Deployment/w"},
           {Wide({{kAutomount, "null"}}), "Deployment/w"},
           {Wide({{kAutomount, "true"}}), "Deployment/w"},
           {Wide({{kAutomount, "true"}}) + closed, "Deployment/w"},
           {Wide() + Account({{"automountServiceAccountToken", "true"}}),
            "Deployment/w"},
           {Wide(Projecting("path: t")), "Deployment/w"},
           {Withheld() + Plain(), "Deployment/web"},
           {Plain() + Withheld(), "Deployment/web"},
           {Withheld() + Plain(Projecting("path: t")), "Deployment/web"},
           {Withheld() + secret, "Secret/s"},
           {Withheld() + custom, "Rollout/web"},
       }) {
    EXPECT_THAT(Refusal(text, Strict()),
                AllOf(HasSubstr(kToken),
                      HasSubstr(std::string("reaches ") + holder + ";")))
        << text;
  }
  for (const std::string& text : {
           Withheld(),
           Wide().append(closed).append(Plain()).append(custom),
           Withheld() + Plain({{kAccountName, "other"}}),
           Withheld() + Plain({{kAutomount, "false"}}),
           Wide(Projecting("audience: vault")),
           Wide({{"metadata.namespace", "a"}, {kAutomount, "false"}}) +
               Plain({{"metadata.namespace", "b"}}),
           Wide({{kNotes,
                  "{tenure.dev/lease: a, tenure.dev/exec: app, "
                  "tenure.dev/exec-flags: --direct --group=g --lock=k}"}}),
       }) {
    EXPECT_EQ(Refusal(text, Strict()), "accepted") << text;
  }
}

TEST(WideRole, ASkippedWorkloadCountsAndAnAccountOfAnotherNamespaceDoesNot) {
  Options options = Strict();
  options.skipped = {"deployment/web"};
  EXPECT_THAT(Refusal(Withheld() + Plain(), options), HasSubstr(kToken));
  EXPECT_THAT(Refusal(Wide({{"metadata.namespace", "a"}}) +
                          Account({{"metadata.namespace", "b"},
                                   {"automountServiceAccountToken", "false"}}),
                      Strict()),
              HasSubstr(kToken));
}

TEST(WideRole, ItCountsWhereverInjectionMakesOne) {
  Options options = Strict();
  options.rbac = Rbac::kFull;
  EXPECT_THAT(Refusal(WithFlags("--label-pod"), options), HasSubstr(kToken));
  EXPECT_EQ(Refusal(Deployment(), options), "accepted");
  options.rbac = Rbac::kNone;
  EXPECT_EQ(Refusal(WithFlags("--label-pod"), options), "accepted");
}

TEST(OwnAccount, ItIsOfferedOnlyIfItHelpsAndTheProgramLosesNoPermission) {
  const std::string by_default =
      Wide({{kAccountName, "null"}, {kAutomount, "false"}});
  EXPECT_THAT(Refusal(by_default, Strict()),
              AllOf(HasSubstr("[default-account]"), Not(HasSubstr(kToken))));
  Options only_role = TestOptions();
  only_role.output = OutputKind::kRbac;
  for (const std::string& text :
       {Wide(), by_default, Wide({{kAutomount, "true"}}) + Plain(),
        Wide() + Binding("name: other, namespace: n"),
        Wide() + Output(Wide(), only_role)}) {
    EXPECT_THAT(Refusal(text, Strict()),
                AllOf(HasSubstr(kOffer), HasSubstr("cloud identities do not"),
                      HasSubstr("delete it first"), HasSubstr("`groups`")));
    EXPECT_EQ(Refusal(text, WithOwnAccount()), "accepted");
  }
  for (const std::string& text :
       {Wide() + Binding("name: w, namespace: n"),
        by_default + Binding("name: default"), Wide(Projecting("path: t"))}) {
    EXPECT_THAT(Refusal(text, Strict()),
                AllOf(HasSubstr("--accept="), Not(HasSubstr(kOffer))));
  }
  EXPECT_THAT(Refusal(Wide() + Binding("name: w"), WithOwnAccount()),
              AllOf(HasSubstr("lose the permissions of ClusterRoleBinding/b"),
                    HasSubstr(kToken)));
}

TEST(OwnAccount, ItKeepsPullSecretsAndTakesTheRoleFromTheOldOne) {
  const std::string others =
      Plain() + Account({{"imagePullSecrets", "[{name: p}]"}});
  const Injected result =
      Injection(Wide({{kAutomount, "true"}}) + others, WithOwnAccount());
  EXPECT_THAT(result.text, HasSubstr(others));
  EXPECT_EQ(
      Roots(result.text).front(),
      Literal(
          "{apiVersion: v1, kind: ServiceAccount, metadata: {name: "
          "tenure-deployment-w, labels: {app.kubernetes.io/part-of: tenure}}, "
          "automountServiceAccountToken: false, imagePullSecrets: [{name: "
          "p}]}"));
  EXPECT_EQ(Field(result, "RoleBinding", "subjects"),
            Literal("[{kind: ServiceAccount, name: tenure-deployment-w}]"));
  EXPECT_EQ(Field(result, "Deployment", kAccountName).text,
            "tenure-deployment-w");
  EXPECT_EQ(Field(result, "Deployment", kAutomount).Boolean(), false);
  for (const Options& options : {WithOwnAccount(), Strict()}) {
    const Injected again = Injection(result.text, options);
    EXPECT_EQ(again.text, result.text);
    EXPECT_THAT(again.notes, IsEmpty());
  }
}

TEST(OwnAccount, ThatOfAHookIsAnEarlierHook) {
  const Injected result =
      Injection(Wide({{"metadata.annotations", "{helm.sh/hook: pre-install}"}}),
                WithOwnAccount());
  EXPECT_EQ(Field(result, "ServiceAccount", "metadata.annotations"),
            Literal("{helm.sh/hook: pre-install, helm.sh/hook-weight: '-1'}"));
}

TEST(OwnAccount, ItComesWithTheRoleAndNeedsAGuardedWorkload) {
  Options options = WithOwnAccount();
  options.output = OutputKind::kRbac;
  std::vector<std::string> kinds;
  for (const Node& one : Roots(Output(Wide(), options)))
    kinds.emplace_back(one.TextAt("kind"));
  EXPECT_THAT(kinds, ElementsAre("Role", "RoleBinding", "ServiceAccount"));
  EXPECT_THAT(Refusal(Plain(), options),
              HasSubstr("there is no such workload"));
  EXPECT_THAT(Refusal(Deployment({{kNotes, "{}"}}), options),
              HasSubstr("pass --lease=NAME"));
}

}  // namespace
}  // namespace tenure::inject
