// Tests the clock that gives the times in topic IDs, across changes of the active controller.
#include "controller/cluster/topics/topic_clock.h"

#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

class TopicTimes : public Decide {
 protected:
  static constexpr base::WallMs kFirstMs = 1'800'000'000'000;
  static constexpr base::WallMs kDayMs = 86'400'000;
  static constexpr base::Instant kElected{std::chrono::hours(1)};

  void create_at(const std::string& name, base::WallMs time) {
    apply(create_topics(create_request(name), *image, settings, random, time).records);
  }
};

TEST_F(TopicTimes, StartFromTheWallClockWithoutTopics) {
  const TopicClock clock(*image, kElected, kFirstMs);
  EXPECT_EQ(clock.at(kElected), kFirstMs);
  EXPECT_EQ(clock.at(kElected + std::chrono::microseconds(2'999)), kFirstMs + 2);
}

TEST_F(TopicTimes, ContinueFromTheNewestIdWhateverTheWallClockSays) {
  add_broker(1);
  create_at("a", kFirstMs);
  create_at("b", kFirstMs + 700);
  create_at("c", kFirstMs + 300);
  for (const base::WallMs wall : {kFirstMs - kDayMs, kFirstMs + kDayMs}) {
    const TopicClock clock(*image, kElected, wall);
    EXPECT_EQ(clock.at(kElected + std::chrono::seconds(5)), kFirstMs + 5'700) << wall;
  }
}

}  // namespace
}  // namespace controller::cluster
