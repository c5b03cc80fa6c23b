#include "broker/fetch/fetch_session.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

using wire::ErrorCode;

wire::FetchRequest request_for(std::int32_t session, std::int32_t epoch,
                               std::vector<std::pair<std::string, std::int64_t>> topics) {
  wire::FetchRequest request;
  request.session_id = session;
  request.session_epoch = epoch;
  for (auto& [name, offset] : topics) {
    auto& topic = request.topics.emplace_back();
    topic.topic = name;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = 0;
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1000;
  }
  return request;
}

std::vector<std::pair<std::string, std::int64_t>> targets_of(FetchSession& session) {
  std::vector<std::pair<std::string, std::int64_t>> out;
  for (auto& target : session.targets())
    out.emplace_back(target.key.topic.text(), target.fetch_offset);
  return out;
}

constexpr base::Instant kNow{};

using Targets = std::vector<std::pair<std::string, std::int64_t>>;

// Goal: a session remembers, is changed by what a request names, and forgets on demand.
TEST(FetchSessions, RemembersUpdatesAndForgets) {
  FetchSessions sessions(10, base::Random(1));
  auto plan = sessions.begin(request_for(0, 0, {{"a", 1}, {"b", 2}}), 12, kNow);
  ASSERT_NE(plan.session, nullptr);
  EXPECT_FALSE(plan.incremental);
  const auto id = plan.session->id();
  auto next = request_for(id, 1, {{"b", 5}, {"c", 7}});
  next.forgotten_topics_data.push_back({.topic = "a", .partitions = {0}});
  plan = sessions.begin(next, 12, kNow);
  EXPECT_TRUE(plan.incremental);
  EXPECT_EQ(targets_of(*plan.session), (Targets{{"b", 5}, {"c", 7}}));
  plan.session->move_to_back({{}, FetchName("b"), 0});
  plan = sessions.begin(request_for(id, 2, {}), 12, kNow);
  EXPECT_EQ(targets_of(*plan.session), (Targets{{"c", 7}, {"b", 5}}));
}

// Goal: a follower hears the high watermark again once it has compared or truncated its log, even
// if the partition is idle.
TEST(FetchSessions, TellsAFollowerAgainWhatItCouldNotUse) {
  FetchSessions sessions(10, base::Random(1));
  auto comparing = request_for(0, 0, {{"a", 1}});
  comparing.topics.at(0).partitions.at(0).moldau_epoch_end = 5;
  const auto session = sessions.begin(comparing, 12, kNow).session;
  for (int epoch = 0;
       const auto& [offset, is_told] : {std::pair(5, false), {7, true}, {6, false}}) {
    session->targets().front().told = true;
    sessions.begin(request_for(session->id(), ++epoch, {{"a", offset}}), 12, kNow);
    EXPECT_EQ(session->targets().front().told, is_told) << offset;
  }
}

TEST(FetchSessions, LeavesOutQuietTargetsUntilTheyAreWokenOrNamed) {
  FetchSessions sessions(10, base::Random(1));
  const auto key = [](const char* topic) { return FetchKey{{}, FetchName(topic), 0}; };
  const auto session =
      sessions.begin(request_for(0, 0, {{"a", 1}, {"b", 2}, {"c", 3}, {"d", 4}}), 12, kNow).session;
  for (const char* topic : {"a", "b", "c", "d", "d", "unknown"}) session->make_quiet(key(topic));
  session->move_to_back(key("a"));
  EXPECT_EQ(targets_of(*session), Targets{});

  EXPECT_EQ(session->wake(key("c"))->fetch_offset, 3);
  EXPECT_EQ(session->wake(key("c")), nullptr);
  auto next = request_for(session->id(), 1, {{"b", 5}});
  next.forgotten_topics_data.push_back({.topic = "a", .partitions = {0}});
  sessions.begin(next, 12, kNow);
  EXPECT_EQ(targets_of(*session), (Targets{{"c", 3}, {"b", 5}}));
  EXPECT_EQ(session->wake(key("a")), nullptr);
  EXPECT_TRUE(session->has_quiet());

  session->wake_all();
  EXPECT_EQ(targets_of(*session), (Targets{{"c", 3}, {"b", 5}, {"d", 4}}));
  EXPECT_EQ(session->wake(key("d")), nullptr);
  EXPECT_FALSE(session->has_quiet());
}

// Goal: each misuse has its own error. Method: one request per rule of KIP-227.
TEST(FetchSessions, RefusesWrongIdsEpochsAndForms) {
  FetchSessions sessions(10, base::Random(1));
  EXPECT_EQ(sessions.begin(request_for(77, 1, {}), 12, kNow).error,
            ErrorCode::kFetchSessionIdNotFound);
  const auto id = sessions.begin(request_for(0, 0, {{"a", 1}}), 12, kNow).session->id();
  EXPECT_EQ(sessions.begin(request_for(id, 2, {}), 12, kNow).error,
            ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_EQ(sessions.begin(request_for(id, 1, {}), 13, kNow).error,
            ErrorCode::kFetchSessionTopicIdError);
  EXPECT_EQ(sessions.begin(request_for(id, 1, {}), 12, kNow).error, ErrorCode::kNone);
  // The final epoch ends the session and answers in full.
  auto plan = sessions.begin(request_for(id, -1, {{"a", 3}}), 12, kNow);
  EXPECT_EQ(plan.session, nullptr);
  EXPECT_EQ(plan.targets.size(), 1u);
  EXPECT_EQ(sessions.size(), 0u);
}

// Goal: the cache is bounded; sessions in use are spared, and who finds no room is served without
// one. Method: a third session at once, and when one of two has been idle for long.
TEST(FetchSessions, SparesWhatIsInUse) {
  FetchSessions sessions(2, base::Random(1));
  const auto first = sessions.begin(request_for(0, 0, {{"a", 1}}), 12, kNow).session->id();
  const auto second = sessions.begin(request_for(0, 0, {{"b", 1}}), 12, kNow).session->id();
  const auto refused = sessions.begin(request_for(0, 0, {{"c", 1}}), 12, kNow);
  EXPECT_EQ(refused.session, nullptr);
  EXPECT_EQ(refused.targets.size(), 1u);
  const auto later = kNow + std::chrono::minutes(2);
  EXPECT_EQ(sessions.begin(request_for(first, 1, {}), 12, later).error, ErrorCode::kNone);
  EXPECT_NE(sessions.begin(request_for(0, 0, {{"c", 1}}), 12, later).session, nullptr);
  EXPECT_EQ(sessions.size(), 2u);
  EXPECT_EQ(sessions.begin(request_for(second, 1, {}), 12, later).error,
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(sessions.begin(request_for(first, 2, {}), 12, later).error, ErrorCode::kNone);
}

wire::FetchRequest wide_request(std::int32_t session, std::int32_t epoch, const std::string& name) {
  auto request = request_for(session, epoch, {{name, 0}});
  for (std::int32_t i = 1; i < 100; ++i) request.topics[0].partitions.push_back({.partition = i});
  return request;
}
// Room for two sessions of such a request.
constexpr std::size_t kRoomForTwo = 80'000;

// Goal: the cache is bounded in bytes, also when a session grows, and dropped sessions give all of
// theirs back. Method: three wide sessions, and then more partitions for the first.
TEST(FetchSessions, AreBoundedInBytes) {
  FetchSessions sessions(10, base::Random(1), kRoomForTwo);
  const auto first = sessions.begin(wide_request(0, 0, "a"), 12, kNow).session->id();
  const auto second = sessions.begin(wide_request(0, 0, "b"), 12, kNow).session->id();
  const auto refused = sessions.begin(wide_request(0, 0, "c"), 12, kNow);
  EXPECT_EQ(refused.session, nullptr);
  EXPECT_EQ(refused.targets.size(), 100u);
  EXPECT_EQ(sessions.begin(wide_request(first, 1, "a"), 12, kNow).error, ErrorCode::kNone);
  EXPECT_EQ(sessions.begin(wide_request(first, 2, "c"), 12, kNow).error,
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(sessions.size(), 1u);
  sessions.drop(second);
  EXPECT_EQ(sessions.size_bytes(), 0u);
}

// Goal: consumers cannot keep followers from having sessions. Method: a full cache, and three
// followers of which two fit.
TEST(FetchSessions, OfConsumersGiveWayToFollowers) {
  FetchSessions sessions(10, base::Random(1), kRoomForTwo);
  for (const char* name : {"a", "b"}) sessions.begin(wide_request(0, 0, name), 12, kNow);
  EXPECT_NE(sessions.begin(wide_request(0, 0, "c"), 12, kNow, true).session, nullptr);
  EXPECT_NE(sessions.begin(wide_request(0, 0, "d"), 12, kNow, true).session, nullptr);
  EXPECT_EQ(sessions.begin(wide_request(0, 0, "e"), 12, kNow, true).session, nullptr);
  EXPECT_EQ(sessions.size(), 2u);
}

// Goal: a name that no topic can have is neither copied for each partition nor kept.
TEST(FetchSessions, KeepNoImpossibleName) {
  FetchSessions sessions(10, base::Random(1));
  const std::string name(30'000, 'x');
  const auto plan = sessions.begin(wide_request(0, 0, name), 12, kNow);
  ASSERT_EQ(plan.targets.size(), 100u);
  EXPECT_EQ(plan.targets.front().key.topic.text().data(),
            plan.targets.back().key.topic.text().data());
  const auto id = sessions.begin(wide_request(0, 0, "a"), 12, kNow).session->id();
  EXPECT_EQ(sessions.begin(wide_request(id, 1, name), 12, kNow).error,
            ErrorCode::kFetchSessionIdNotFound);
  EXPECT_EQ(sessions.size_bytes(), 0u);
}

}  // namespace
}  // namespace broker
