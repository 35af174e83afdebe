#include "sidecar/kubernetes/kube/lease_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace tenure::kube {
namespace {

using std::chrono::microseconds;
using testing::HasSubstr;
using testing::Not;

constexpr char kLease[] = R"({
  "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
  "metadata": {
    "name": "billing", "namespace": "team", "uid": "u-1",
    "resourceVersion": "4711", "creationTimestamp": "2026-11-29T20:00:00Z",
    "labels": {"owner": "us"},
    "annotations": {"tenure.dev/generation": "4700",
                    "tenure.dev/write": "pod-a:00ff", "other/one": "kept"},
    "managedFields": [{"manager": "someone", "fieldsV1": {"f:spec": {}}}],
    "finalizers": ["other/finalizer"]
  },
  "spec": {
    "holderIdentity": "pod-a", "leaseDurationSeconds": 15,
    "acquireTime": "1970-01-01T00:00:01.000000Z",
    "renewTime": "1970-01-01T00:00:02.000000Z", "leaseTransitions": 3,
    "preferredHolder": "pod-z"
  },
  "x-large": 9007199254740993, "x-unsigned": 18446744073709551615,
  "x-small": -9223372036854775808
})";

LeaseWrite Renewal() {
  LeaseWrite write;
  write.uid = "u-1";
  write.resource_version = "4711";
  write.document = kLease;
  write.holder = "pod-b";
  write.duration_seconds = 20;
  write.acquire_time = WallTime{microseconds{3'000'000}};
  write.renew_time = WallTime{microseconds{4'000'001}};
  write.transitions = 4;
  write.generation = 4712;
  write.write = "pod-b:abcd";
  return write;
}

std::string LeaseWith(const std::string& metadata, const std::string& spec) {
  return R"({"kind":"Lease","metadata":{"uid":"u","resourceVersion":"7")" +
         metadata + R"(},"spec":{)" + spec + "}}";
}

TEST(DecodeLeaseTest, KeepsTheLeaseWithoutTheNotesOfTheServer) {
  const std::string document = DecodeLease(kLease).document;
  EXPECT_THAT(document, HasSubstr(R"("managedFields": null,)"));
  EXPECT_THAT(document, HasSubstr("other/finalizer"));
  // Elsewhere the name is a member like any other.
  const std::string own = LeaseWith(
      R"(,"annotations":{"managedFields":"mine"})", R"("managedFields":[7])");
  EXPECT_EQ(DecodeLease(own).document, own);
}

TEST(DecodeLeaseTest, ReadsEveryFieldThatAuthorityUses) {
  const LeaseRecord record = DecodeLease(kLease);
  EXPECT_EQ(record.unreadable, "");
  EXPECT_EQ(record.uid, "u-1");
  EXPECT_EQ(record.resource_version, "4711");
  EXPECT_EQ(record.holder, "pod-a");
  EXPECT_EQ(record.duration_seconds, 15);
  EXPECT_EQ(record.acquire_time, WallTime{microseconds{1'000'000}});
  EXPECT_EQ(record.renew_time, WallTime{microseconds{2'000'000}});
  EXPECT_EQ(record.transitions, 3);
  EXPECT_EQ(record.generation, "4700");
  EXPECT_EQ(record.write, "pod-a:00ff");
}

TEST(DecodeLeaseTest, AbsentAndNullFieldsAreTheSame) {
  const LeaseRecord absent = DecodeLease(LeaseWith("", ""));
  const LeaseRecord null = DecodeLease(
      LeaseWith(R"(,"annotations":null)",
                R"("holderIdentity":null,"leaseDurationSeconds":null,)"
                R"("renewTime":null,"leaseTransitions":null)"));
  for (const LeaseRecord* const record : {&absent, &null}) {
    EXPECT_EQ(record->unreadable, "");
    EXPECT_EQ(record->holder, "");
    EXPECT_EQ(record->duration_seconds, std::nullopt);
    EXPECT_EQ(record->renew_time, std::nullopt);
    EXPECT_EQ(record->transitions, std::nullopt);
    EXPECT_EQ(record->generation, std::nullopt);
  }
}

TEST(DecodeLeaseTest, KeepsIdentityOfALeaseItCannotRead) {
  const LeaseRecord record =
      DecodeLease(LeaseWith("", R"("holderIdentity":7)"));
  EXPECT_THAT(record.unreadable, HasSubstr("spec.holderIdentity"));
  EXPECT_THAT(record.unreadable, HasSubstr("an integer"));
  EXPECT_EQ(record.uid, "u");
  EXPECT_EQ(record.resource_version, "7");
  EXPECT_NE(record.document, "");
}

TEST(DecodeLeaseTest, RefusesNumbersOutOfRangeInsteadOfCuttingThem) {
  for (const char* const spec :
       {R"("leaseDurationSeconds":0)", R"("leaseDurationSeconds":-1)",
        R"("leaseDurationSeconds":2147483648)",
        R"("leaseDurationSeconds":5000000000)",
        R"("leaseDurationSeconds":18446744073709551615)",
        R"("leaseDurationSeconds":1.9)", R"("leaseDurationSeconds":"15")",
        R"("leaseTransitions":-1)", R"("leaseTransitions":2147483648)"}) {
    EXPECT_NE(DecodeLease(LeaseWith("", spec)).unreadable, "") << spec;
  }
  EXPECT_EQ(DecodeLease(LeaseWith("", R"("leaseDurationSeconds":2147483647)"))
                .duration_seconds,
            2147483647);
}

TEST(DecodeLeaseTest, RefusesOtherShapes) {
  for (const char* const text :
       {"", "null", "[]", "7", "\"Lease\"", "{", "{}", "<html>",
        R"({"kind":"Status","metadata":{"uid":"u","resourceVersion":"7"}})",
        R"({"metadata":{"resourceVersion":"7"}})",
        R"({"metadata":{"uid":"u"}})", R"({"metadata":[]})",
        "{\"metadata\":{\"uid\":\"\xff\"}}"}) {
    EXPECT_NE(DecodeLease(text).unreadable, "") << text;
  }
  EXPECT_NE(DecodeLease(LeaseWith("", R"("renewTime":"now")")).unreadable, "");
  EXPECT_NE(DecodeLease(LeaseWith(R"(,"annotations":7)", "")).unreadable, "");
}

TEST(DecodeLeaseTest, DepthIsLimitedTo64) {
  // The Lease itself and metadata are two levels.
  const auto nested = [](int depth) {
    const auto count = static_cast<std::size_t>(depth - 2);
    return LeaseWith(
        R"(,"x":)" + std::string(count, '[') + std::string(count, ']'), "");
  };
  EXPECT_EQ(DecodeLease(nested(64)).unreadable, "");
  EXPECT_THAT(DecodeLease(nested(65)).unreadable, HasSubstr("64"));
  EXPECT_NE(DecodeLease(std::string(1'000'000, '[')).unreadable, "");
}

TEST(DecodeLeaseTest, SizeIsLimitedToOneMebibyte) {
  const std::string lease = LeaseWith("", "");
  const std::string padding((std::size_t{1} << 20) - lease.size(), ' ');
  EXPECT_EQ(DecodeLease(lease + padding).unreadable, "");
  EXPECT_THAT(DecodeLease(lease + padding + " ").unreadable,
              HasSubstr("1048576"));
}

TEST(DecodeLeaseTest, OfTwoEqualKeysTheLastCounts) {
  const LeaseRecord record = DecodeLease(
      LeaseWith("", R"("holderIdentity":"a","holderIdentity":"b")"));
  EXPECT_EQ(record.holder, "b");
}

TEST(EncodeLeaseTest, RestatesItsOwnFieldsAndTheCompareAndSwap) {
  const LeaseRecord sent =
      DecodeLease(EncodeLease("team", "billing", Renewal()));
  EXPECT_EQ(sent.unreadable, "");
  EXPECT_EQ(sent.uid, "u-1");
  EXPECT_EQ(sent.resource_version, "4711");
  EXPECT_EQ(sent.holder, "pod-b");
  EXPECT_EQ(sent.duration_seconds, 20);
  EXPECT_EQ(sent.acquire_time, WallTime{microseconds{3'000'000}});
  EXPECT_EQ(sent.renew_time, WallTime{microseconds{4'000'001}});
  EXPECT_EQ(sent.transitions, 4);
  EXPECT_EQ(sent.generation, "4712");
  EXPECT_EQ(sent.write, "pod-b:abcd");
}

TEST(EncodeLeaseTest, ARunIsRecordedAndThenKept) {
  LeaseWrite write = Renewal();
  write.runs = RunLog{"bill-2 now pod-a 0", "bill-1"};
  write.document = EncodeLease("team", "billing", write);
  write.runs.reset();
  const LeaseRecord record = DecodeLease(EncodeLease("team", "billing", write));
  EXPECT_EQ(record.runs, (RunLog{"bill-2 now pod-a 0", "bill-1"}));
}

TEST(DecodeLeaseTest, WhatAnEarlierBuildRecordedIsStillDone) {
  const LeaseRecord record = DecodeLease(
      LeaseWith(R"(,"annotations":{"tenure.dev/last-run-id":"by-hand",)"
                R"("tenure.dev/last-run-order":"bill-20 ship-7"})",
                ""));
  for (const char* id : {"bill-20", "ship-7", "by-hand"}) {
    EXPECT_TRUE(WasDone(id, record.runs)) << id;
  }
  LeaseWrite write = Renewal();
  write.document = record.document;
  EXPECT_EQ(DecodeLease(EncodeLease("team", "billing", write)).runs,
            record.runs);
  write.runs = record.runs;
  const std::string written = EncodeLease("team", "billing", write);
  EXPECT_THAT(written, Not(HasSubstr("last-run")));
  EXPECT_EQ(DecodeLease(written).runs, record.runs);
}

TEST(EncodeLeaseTest, ACopiedSummaryIsErasedWholeAndLeavesNoMark) {
  const LeaseRecord record = DecodeLease(LeaseWith(
      R"(,"annotations":{"tenure.dev/runs":"bill-2 now pod-a 0",)"
      R"("tenure.dev/last-run-id":"bill-2","tenure.dev/last-run-order":"bill-2",)"
      R"("tenure.dev/last-run-copied":")" +
          RunHash("bill-2") + R"("})",
      ""));
  EXPECT_EQ(record.runs, RunLog{"bill-2 now pod-a 0"});
  LeaseWrite write = Renewal();
  write.document = record.document;
  write.runs = record.runs;
  EXPECT_THAT(EncodeLease("team", "billing", write),
              Not(HasSubstr("last-run")));
}

TEST(DecodeLeaseTest, ALineThatAPersonSpoiltCostsThatLineAlone) {
  const LeaseRecord record = DecodeLease(LeaseWith(
      R"(,"annotations":{"tenure.dev/runs":"a b\n\nbill-2\nbill-1 \n"})", ""));
  EXPECT_EQ(record.unreadable, "");
  EXPECT_EQ(record.runs, RunLog{"bill-2"});
}

TEST(EncodeLeaseTest, KeepsWhatItDoesNotUnderstand) {
  const std::string text = EncodeLease("team", "billing", Renewal());
  for (const char* const kept :
       {R"("owner":"us")", R"("other/one":"kept")", R"("other/finalizer")",
        R"("preferredHolder":"pod-z")", R"("x-large":9007199254740993)",
        R"("x-unsigned":18446744073709551615)",
        R"("x-small":-9223372036854775808)",
        R"("creationTimestamp":"2026-11-29T20:00:00Z")"}) {
    EXPECT_THAT(text, HasSubstr(kept));
  }
}

TEST(EncodeLeaseTest, LeavesManagedFieldsAndForeignLabelsAlone) {
  const std::string text = EncodeLease("team", "billing", Renewal());
  EXPECT_THAT(text, Not(HasSubstr("managedFields")));
  EXPECT_THAT(text, Not(HasSubstr("app.kubernetes.io/managed-by")));
}

TEST(EncodeLeaseTest, ACreateNamesNoHolderAndCarriesNoCompareAndSwap) {
  LeaseWrite write;
  write.duration_seconds = 15;
  write.write = "pod-b:abcd";
  const std::string text = EncodeLease("team", "billing", write);
  for (const char* const absent :
       {"holderIdentity", "uid", "resourceVersion", "renewTime", "acquireTime",
        "leaseTransitions", "tenure.dev/generation"}) {
    EXPECT_THAT(text, Not(HasSubstr(absent)));
  }
  for (const char* const present :
       {R"("apiVersion":"coordination.k8s.io/v1")", R"("kind":"Lease")",
        R"("name":"billing")", R"("namespace":"team")",
        R"("app.kubernetes.io/managed-by":"tenure")",
        R"("tenure.dev/guarded":"true")", R"("leaseDurationSeconds":15)"}) {
    EXPECT_THAT(text, HasSubstr(present));
  }
}

TEST(EncodeLeaseTest, AReleaseNamesTheEmptyHolderForOneSecond) {
  LeaseWrite write = Renewal();
  write.holder = "";
  write.duration_seconds = 1;
  const std::string text = EncodeLease("team", "billing", write);
  EXPECT_THAT(text, HasSubstr(R"("holderIdentity":"")"));
  EXPECT_THAT(text, HasSubstr(R"("leaseDurationSeconds":1,)"));
  EXPECT_TRUE(IsReleased(DecodeLease(text)));
}

TEST(EncodeLeaseTest, OnlyTheHoldersOwnReleaseBearsItsSign) {
  LeaseWrite write = Renewal();
  write.holder = "";
  write.duration_seconds = 1;
  write.released = true;
  const std::string released = EncodeLease("team", "billing", write);
  EXPECT_TRUE(ReleasedByTenure(DecodeLease(released)));
  // Written later by somebody who keeps the annotations, as client-go does.
  LeaseWrite later = write;
  later.document = released;
  later.renew_time = WallTime{microseconds{9'000'000}};
  later.note_only = true;
  std::string blind = EncodeLease("team", "billing", later);
  blind.replace(blind.find("\"renewTime\":\"1970-01-01T00:00:04"), 32,
                "\"renewTime\":\"1970-01-01T00:00:09");
  EXPECT_TRUE(IsReleased(DecodeLease(blind)));
  EXPECT_FALSE(ReleasedByTenure(DecodeLease(blind)));
  write.released = false;
  write.document = released;
  EXPECT_FALSE(DecodeLease(EncodeLease("team", "billing", write)).released);
}

TEST(EncodeLeaseTest, ANoteChangesNothingButWhoWantsTheLease) {
  LeaseWrite write = Renewal();
  write.document = EncodeLease("team", "billing", write);
  const LeaseRecord before = DecodeLease(write.document);
  write.note_only = true;
  write.wanted = "pod-c";
  write.holder = "nobody reads this";
  write.write.clear();
  LeaseRecord after = DecodeLease(EncodeLease("team", "billing", write));
  EXPECT_EQ(after.wanted, "pod-c");
  EXPECT_FALSE(Changed(before, after));
  write.document = after.document;
  write.wanted = "";
  EXPECT_THAT(EncodeLease("team", "billing", write),
              Not(HasSubstr("tenure.dev/wanted")));
}

TEST(EncodeLeaseTest, AHolderThatIsNotUtf8DoesNotThrow) {
  LeaseWrite write = Renewal();
  write.holder = "pod-\xff";
  EXPECT_EQ(DecodeLease(EncodeLease("team", "billing", write)).unreadable, "");
}

TEST(LeaseCodecTest, ALeaseWithManyAnnotationsIsReadAndWritten) {
  std::string annotations;
  std::string managed;
  for (int i = 0; i < 20'000; ++i) {
    const std::string name = "a" + std::to_string(i);
    annotations += "\"" + name + "\":\"\",";
    managed += "\"f:" + name + "\":{},";
  }
  const LeaseRecord record = DecodeLease(
      R"({"kind":"Lease","metadata":{"uid":"u","resourceVersion":"7",)"
      R"("annotations":{)" +
      annotations + R"("z":""},"managedFields":[{"fieldsV1":{"f:metadata":{)" +
      managed + R"("f:z":{}}}}]},"spec":{"holderIdentity":"h"}})");
  EXPECT_EQ(record.unreadable, "");
  EXPECT_EQ(record.holder, "h");
  LeaseWrite write;
  write.document = record.document;
  write.uid = record.uid;
  EXPECT_THAT(EncodeLease("n", "l", write), HasSubstr("\"a19999\":\"\""));
}

}  // namespace
}  // namespace tenure::kube
