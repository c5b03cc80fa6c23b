#include "broker/tier/core/rewind.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <vector>

#include "broker/tier/core/connect_tables.h"
#include "broker/tier/core/test_backups.h"

namespace broker::tier {
namespace {

// The group reads topic 1, which is restored from 5 to 100, and writes topic 2.
TestBackup pipeline_at(std::int64_t offset, const TestBackup::Progress& output) {
  return TestBackup().topic(1, {.end = 100}).topic(2, output).group("copy", 1, offset);
}

// `history` has the newest backup first.
Rewind rewound(const std::vector<TestBackup>& history, std::int64_t output_end) {
  Rewind rewind(history.front().backup, {{TestBackup::partition(1), {5, 100}},
                                         {TestBackup::partition(2), {0, output_end}}});
  for (std::size_t i = 1; i < history.size() && rewind.wants_earlier(); ++i)
    rewind.go_back_to(history[i].backup);
  if (rewind.wants_earlier()) rewind.go_back_to_start();
  return rewind;
}

proto::BackupGroup::Partition placed(Rewind rewind, const TestBackup& written = {}) {
  rewind.place_offsets(written.backup);
  return rewind.backup().groups(0).topics(0).partitions(0);
}

// Goal: the offsets go back exactly to the last backup whose records are all restored.
TEST(Rewind, StopsBeforeTheOldestMissingRecord) {
  const std::vector history{pipeline_at(90, {.end = 90}), pipeline_at(60, {.end = 60}),
                            pipeline_at(30, {.end = 30})};
  EXPECT_EQ(placed(rewound(history, 90)).offset(), 90);
  EXPECT_FALSE(rewound(history, 90).has_moved("copy"));
  EXPECT_EQ(placed(rewound(history, 89)).offset(), 60);
  EXPECT_EQ(placed(rewound(history, 30)).offset(), 30);
  EXPECT_EQ(placed(rewound(history, 29)).offset(), 5);
  EXPECT_EQ(rewound(history, 29).cause(), TestBackup::partition(2));
}

// Goal: a backup does not count if a marker or an unknown end can lie above the restored end.
TEST(Rewind, DistrustsOpenTransactionsAndSilentLeaders) {
  const TestBackup open = pipeline_at(60, {.stable = 50, .end = 60});
  const TestBackup old = pipeline_at(30, {.end = 30});
  EXPECT_EQ(placed(rewound({open, old}, 60)).offset(), 30);
  EXPECT_EQ(placed(rewound({pipeline_at(90, {.stable = 61, .end = 90}), open, old}, 90)).offset(),
            60);
  EXPECT_EQ(placed(rewound({pipeline_at(90, {}), old}, 90)).offset(), 30);
}

// Goal: deleted records and a restore's own backup lower nothing.
TEST(Rewind, KeepsOffsetsWithoutEvidenceOfMissingRecords) {
  EXPECT_EQ(placed(rewound({pipeline_at(90, {.start = 90, .end = 90})}, 0)).offset(), 90);
  TestBackup first = pipeline_at(90, {.end = 91});
  first.backup.set_ends_restore(true);
  EXPECT_EQ(placed(rewound({first}, 90)).offset(), 90);
}

// Goal: without ends, the offsets go back by twice the longest wait for an upload.
TEST(Rewind, GoesBackByTimeInBackupsOfAnEarlierRelease) {
  const auto minute_with = [](const std::string& wait_ms) {
    const auto at = [](std::int64_t minute) {
      return pipeline_at(minute, {}).of_earlier_release().backup;
    };
    proto::Backup newest = at(90);
    auto* entry = newest.mutable_metadata()->mutable_topics(1)->add_configs();
    entry->set_key("moldau.remote.upload.max.ms");
    entry->set_value(wait_ms);
    Rewind rewind(newest, {{TestBackup::partition(1), {0, 100}}}, std::int64_t{90} * 60'000);
    for (std::int64_t minute = 89; minute > 0 && rewind.wants_earlier(); --minute)
      rewind.go_back_to(at(minute), minute * 60'000);
    EXPECT_FALSE(rewind.is_consistent());
    return placed(rewind).offset();
  };
  EXPECT_EQ(minute_with("100"), 60);
  EXPECT_EQ(minute_with("1200000"), 50);
  EXPECT_EQ(minute_with("-1"), 1);
}

// Goal: going back never undoes a seek, and a group that was new begins at the log's start.
TEST(Rewind, NeverRaisesAnOffset) {
  EXPECT_EQ(
      placed(rewound({pipeline_at(10, {.end = 90}), pipeline_at(60, {.end = 60})}, 60)).offset(),
      10);
  EXPECT_EQ(placed(rewound({pipeline_at(90, {.end = 90}), TestBackup()}, 0)).offset(), 5);
}

// Goal: a group repeats up to its newest offset, or as far as it did before, within the log.
TEST(Rewind, KeepsHowFarAGroupHadRead) {
  std::vector history{pipeline_at(90, {.end = 90}), pipeline_at(60, {.end = 60})};
  EXPECT_EQ(placed(rewound(history, 90)).repeat_end(), 0);
  EXPECT_EQ(placed(rewound(history, 0)).repeat_end(), 90);
  history[0].backup.mutable_groups(0)->mutable_topics(0)->mutable_partitions(0)->set_repeat_end(
      500);
  EXPECT_EQ(placed(rewound(history, 90)).repeat_end(), 100);
  EXPECT_EQ(placed(rewound(history, 0)).repeat_end(), 100);
}

// Goal: an offset outside the log moves into it, and loses the epoch of its old record.
TEST(Rewind, ClampsToTheRestoredLog) {
  EXPECT_EQ(placed(rewound({pipeline_at(100, {.end = 0})}, 0)).leader_epoch(), 3);
  const auto beyond = placed(rewound({pipeline_at(101, {.end = 0})}, 0));
  EXPECT_EQ(beyond.offset(), 100);
  EXPECT_EQ(beyond.leader_epoch(), -1);
}

// Goal: a group in a table gets every row that it had not read, in whatever order they now are.
TEST(Rewind, TranslatesOffsetsOfTables) {
  const auto saved = [](std::int64_t offset) {
    return TestBackup().table(3, 100).row(20, "a").row(50, "b").row(99, "c").group("g", 3, offset);
  };
  const TestBackup written = TestBackup().table(3, 3).row(0, "a").row(1, "b").row(2, "c");
  EXPECT_EQ(placed(rewound({saved(50)}, 0), written).offset(), 1);
  EXPECT_EQ(placed(rewound({saved(51)}, 0), written).offset(), 2);
  EXPECT_EQ(placed(rewound({saved(100)}, 0), written).offset(), 3);
  EXPECT_EQ(
      placed(rewound({saved(50)}, 0), TestBackup().table(3, 5).row(2, "c").row(3, "a").row(4, "b"))
          .offset(),
      2);
  EXPECT_EQ(placed(rewound({saved(100)}, 0)).offset(), 0);
  EXPECT_EQ(placed(rewound({TestBackup().table(3, 9).row({}, "a").group("g", 3, 9)}, 0), written)
                .offset(),
            0);
}

// Goal: source connectors go back with the groups, and one that was reset stays reset.
TEST(Rewind, LowersSourceOffsets) {
  const std::string kept = R"(["kept",{"file":"a"}])";
  const std::string reset = R"(["reset",null])";
  const Rewind rewind = rewound({TestBackup()
                                     .topic(2, {.end = 90})
                                     .table(3, 9)
                                     .row(6, kept, R"({"at":90})")
                                     .row(7, reset, {})
                                     .row(8, R"(["new",{}])", "{}"),
                                 TestBackup()
                                     .topic(2, {.end = 60})
                                     .table(3, 2)
                                     .row(0, kept, R"({"at":60})")
                                     .row(1, reset, "{}")},
                                60);
  ASSERT_EQ(rewind.backup().tables(0).rows_size(), 1);
  EXPECT_EQ(rewind.backup().tables(0).rows(0).value(), R"({"at":60})");
}

// Goal: a topic counts as Connect's only if both a key and its value have Connect's form.
TEST(ConnectTables, AreToldFromOtherTopics) {
  const auto is_connect = [](const std::string& key, const std::string& value) {
    return is_of_connect(TestBackup().table(1, 1).row(0, key, value).backup.tables(0));
  };
  EXPECT_TRUE(is_connect("connector-in", R"({"properties":{"name":"in"}})"));
  EXPECT_TRUE(is_connect(R"(["in",{"file":"a"}])", R"({"position":1})"));
  EXPECT_FALSE(is_connect("task-17", R"({"title":"write"})"));
  EXPECT_FALSE(is_connect(R"(["a","b"])", "{}"));
  EXPECT_FALSE(is_connect("status-connector-in", R"({"state":"RUNNING"})"));
}

}  // namespace
}  // namespace broker::tier
