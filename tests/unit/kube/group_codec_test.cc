#include "sidecar/kubernetes/kube/group_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/kubernetes/kube/group_answer.h"
#include "sidecar/support/base/prng.h"

namespace tenure::kube {
namespace {

using GroupVerb = group::Request::Verb;

constexpr char kStoredRecord[] =
    R"({"metadata":{"name":"g.lock.a","uid":"u","resourceVersion":"7"}})";

group::Object DrawRecord(Prng* random) {
  constexpr std::array kPieces{"a", "\"", "\\", "\n", "é", "😀", "%", " "};
  group::Object record;
  record.name = "g.lock.a";
  record.holder = "h";
  for (std::string* text : {&record.holder, &record.mark, &record.key}) {
    for (std::uint64_t i = random->Below(128); i > 0; --i) {
      *text += kPieces.at(random->Below(kPieces.size()));
    }
  }
  record.seconds = static_cast<std::int32_t>(random->Below(1U << 31U));
  record.shards = static_cast<std::int32_t>(random->Below(3) * 512);
  for (std::optional<WallTime>* time :
       {&record.acquired, &record.keep_until, &record.ended}) {
    if (random->Below(2) == 0) continue;
    *time = WallTime{std::chrono::microseconds(random->Below(1ULL << 52U))};
  }
  for (std::int32_t shard = 0; shard < 1024; shard += 341) {
    if (random->Below(2) == 0) record.failing.push_back(shard);
  }
  record.watched = random->Below(2) == 0;
  record.generation_offset = random->Below(1ULL << 53U);
  for (std::uint64_t i = random->Below(3); i > 0; --i) {
    const group::KeyRun run{record.key, record.mark, WallTime{}, record.holder,
                            static_cast<int>(random->Below(256))};
    record.runs.rows.push_back(run);
    if (run.code != 0) record.runs.lost.push_back(run);
    record.runs.earlier += group::DigestOf(run.key, run.id, run.ended);
  }
  return record;
}

TEST(GroupCodec, AStoredRecordReadsAsItWasSent) {
  Prng random(1);
  for (int i = 0; i < 300; ++i) {
    const group::Object sent = DrawRecord(&random);
    const std::uint64_t version = random.Next();
    auto lease = nlohmann::json::parse(EncodeRecord("ns", "g", sent));
    EXPECT_EQ(lease["metadata"]["labels"][kGroupLabel], "g");
    std::size_t bytes = 0;
    for (const auto& [name, text] : lease["metadata"]["annotations"].items()) {
      if (name.ends_with("-runs")) bytes += text.get<std::string>().size();
    }
    EXPECT_LE(bytes, group::EncodedSize(sent.runs));
    lease["metadata"]["uid"] = "u";
    lease["metadata"]["resourceVersion"] = std::to_string(version);
    const group::Object read = DecodeGroupObject(lease.dump());
    const auto fields = [](const group::Object& it) {
      return std::tie(it.name, it.holder, it.mark, it.key, it.seconds,
                      it.shards, it.acquired, it.keep_until, it.ended,
                      it.watched, it.failing, it.generation_offset, it.labelled,
                      it.terminating, it.runs, it.runs_unreadable,
                      it.unreadable);
    };
    EXPECT_EQ(fields(read), fields(sent));
    EXPECT_EQ(read.uid, "u");
    EXPECT_EQ(read.version, version);
  }
}

TEST(GroupCodec, AnUpdateKeepsWhatOthersHaveAdded) {
  auto lease = nlohmann::json::parse(kStoredRecord);
  lease["metadata"]["finalizers"] = {"example.com/keep"};
  lease["metadata"]["annotations"] = {{"note", "x"},
                                      {"tenure.dev/failing", "1"}};
  group::Object record = DecodeGroupObject(lease.dump());
  record.failing.clear();
  record.ended = WallTime{};
  lease["metadata"]["annotations"] = {
      {"note", "x"}, {"tenure.dev/ended", "1970-01-01T00:00:00.000000Z"}};
  EXPECT_EQ(nlohmann::json::parse(EncodeUpdate(record)), lease);
}

TEST(GroupCodec, AWorkerKeepsItsRevisionWhenItLosesItsProof) {
  group::Object worker = DecodeGroupObject(kStoredRecord);
  worker.holder = "pod";
  worker.revision = "6c7";
  worker.proven = true;
  auto lease = nlohmann::json::parse(EncodeRecord("ns", "g", worker));
  worker = DecodeGroupObject(lease.dump());
  EXPECT_TRUE(worker.proven);
  worker.proven = false;
  worker.document = lease.dump();
  worker = DecodeGroupObject(EncodeUpdate(worker));
  EXPECT_EQ(worker.revision, "6c7");
  EXPECT_FALSE(worker.proven);
  lease["metadata"]["annotations"]["tenure.dev/revision"] =
      std::string(5000, 'x');
  EXPECT_EQ(DecodeGroupObject(lease.dump()).revision, "");
}

TEST(GroupCodec, ALeaseOfRunsIsNoRecord) {
  group::Object runs;
  runs.name = "g.runs.3";
  const auto lease = nlohmann::json::parse(EncodeRecord("ns", "g", runs));
  EXPECT_EQ(lease["metadata"]["labels"][kRunsLabel], "g");
  EXPECT_FALSE(DecodeGroupObject(lease.dump()).labelled);
}

TEST(GroupCodec, EditedAnnotationsAreSortedOutOrReported) {
  const auto with = [](const char* name, const std::string& value) {
    auto lease = nlohmann::json::parse(kStoredRecord);
    lease["metadata"]["annotations"][std::string("tenure.dev/") + name] = value;
    return DecodeGroupObject(lease.dump());
  };
  EXPECT_THAT(with("failing", "5,,x,-1,1,5,1024").failing,
              testing::ElementsAre(1, 5));
  const std::string time = R"("2026-01-01T00:00:00.000000Z")";
  for (const std::string& text : std::vector<std::string>{
           "x", "{}", "[1]", R"([["k","i"]])", R"([["k","i","now","h",0]])",
           R"([["k",1,)" + time + R"(,"h",0]])",
           R"([["k","i",)" + time + R"(,"h",256]])",
           R"([["k","i",)" + time + R"(,"h",-1]])"}) {
    EXPECT_TRUE(with("key-runs", text).runs_unreadable) << text;
    EXPECT_FALSE(with("lost-runs", text).runs_unreadable) << text;
  }
  const std::string digest = group::DigestOf("k", "i", {});
  EXPECT_FALSE(with("earlier-runs", digest).runs_unreadable);
  for (const char* const end : {"", ".", " ", "AA"}) {
    EXPECT_TRUE(with("earlier-runs", digest.substr(1) + end).runs_unreadable);
  }
}

TEST(GroupCodec, AnObjectWithoutNameUidOrVersionIsUnreadable) {
  for (const char* text :
       {"", "[]", R"({"metadata":7})",
        R"({"metadata":{"name":"a","resourceVersion":"7"}})",
        R"({"metadata":{"name":"a","uid":"u","resourceVersion":"x"}})"}) {
    EXPECT_NE(DecodeGroupObject(text).unreadable, "") << text;
  }
}

TEST(GroupCodec, AnImpossibleDurationCountsAsNone) {
  for (const std::string seconds :
       {"-1", "1.5", "\"15\"", "2147483648", "18446744073709551615"}) {
    EXPECT_EQ(DecodeGroupObject(R"({"spec":{"leaseDurationSeconds":)" +
                                seconds + "}}")
                  .seconds,
              0)
        << seconds;
  }
}

TEST(GroupCodec, TheHashIsHalfOfSha256) {
  EXPECT_EQ(GroupHash("abc"), "ba7816bf8f01cfea414140de5dae2223");
}

TEST(GroupCodec, ADeletionCarriesItsPreconditions) {
  EXPECT_EQ(nlohmann::json::parse(EncodeDeletion(
                DecodeGroupObject(kStoredRecord)))["preconditions"],
            (nlohmann::json{{"uid", "u"}, {"resourceVersion", "7"}}));
}

std::expected<group::Found, StoreError> AnswerTo(GroupVerb verb,
                                                 unsigned status,
                                                 const std::string& body) {
  group::Request request;
  request.verb = verb;
  request.object.name = "g.lock.a";
  return GroupAnswer(request, "ns", "g", HttpAnswer{status, false, {}, body});
}

TEST(GroupAnswers, OnlyTheApiServersOwnSuccessCounts) {
  EXPECT_TRUE(AnswerTo(GroupVerb::kCreate, 201, kStoredRecord));
  EXPECT_TRUE(AnswerTo(GroupVerb::kRead, 200, kStoredRecord));
  EXPECT_TRUE(AnswerTo(GroupVerb::kDelete, 200, R"({"status":"Success"})"));
  for (const auto& answer : {
           AnswerTo(GroupVerb::kCreate, 200, kStoredRecord),
           AnswerTo(GroupVerb::kCreate, 201, "<html>"),
           AnswerTo(GroupVerb::kCreate, 500, ""),
           AnswerTo(
               GroupVerb::kRead, 200,
               R"({"metadata":{"name":"b","uid":"u","resourceVersion":"7"}})"),
           AnswerTo(GroupVerb::kRead, 404, "<html>"),
           AnswerTo(GroupVerb::kDelete, 200, kStoredRecord),  // a finalizer
           AnswerTo(GroupVerb::kDelete, 404, "<html>"),
           AnswerTo(GroupVerb::kList, 200, "{}"),
           AnswerTo(GroupVerb::kList, 410, ""),  // the next page has expired
           AnswerTo(GroupVerb::kUpdate, 201, kStoredRecord),
       }) {
    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().code, ErrorCode::kOutcomeUnknown)
        << answer.error().message;
  }
}

TEST(GroupAnswers, RefusalsKeepTheirMeaning) {
  const std::string absent = R"({"kind":"Status","reason":"NotFound"})";
  EXPECT_EQ(AnswerTo(GroupVerb::kRead, 404, absent).error().code,
            ErrorCode::kNotFound);
  EXPECT_EQ(AnswerTo(GroupVerb::kCreate, 409, "").error().code,
            ErrorCode::kConflict);
  EXPECT_EQ(AnswerTo(GroupVerb::kList, 403, "").error().code,
            ErrorCode::kForbidden);
}

TEST(GroupAnswers, APageHasItsVersionAndTheNextToken) {
  const auto page = AnswerTo(
      GroupVerb::kList, 200,
      R"({"kind":"LeaseList","metadata":{"resourceVersion":"9","continue":"t"},)"
      R"("items":[7,)" +
          std::string(kStoredRecord) + "]}");
  ASSERT_TRUE(page);
  EXPECT_EQ(page->version, 9U);
  EXPECT_EQ(page->next_page, "t");
  ASSERT_EQ(page->objects.size(), 2U);
  EXPECT_NE(page->objects[0].unreadable, "");
  EXPECT_EQ(page->objects[1].uid, "u");
}

}  // namespace
}  // namespace tenure::kube
