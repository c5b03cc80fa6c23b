// What the image keeps about tiered topics without a record of their own.
#include "common/meta/tier/bucket.h"

#include <gtest/gtest.h>

#include "common/base/level.h"
#include "common/meta/apply.h"

namespace meta {
namespace {

class TieredImage {
 public:
  explicit TieredImage(std::int16_t level) {
    proto::Record record;
    record.mutable_feature()->set_name(std::string(base::kLevelFeature));
    record.mutable_feature()->set_level(level);
    apply(record);
  }

  // The topic is named t, and its ID ends with `number`.
  void create(std::uint64_t number) {
    proto::Record record;
    record.mutable_topic()->set_name("t");
    to_proto({1, number}, record.mutable_topic()->mutable_topic_id());
    apply(record);
  }
  void set_tiered(const char* value) {
    proto::Record record;
    record.mutable_config()->set_resource(proto::CONFIG_RESOURCE_TOPIC);
    record.mutable_config()->set_name("t");
    record.mutable_config()->set_key("remote.storage.enable");
    if (value != nullptr) record.mutable_config()->set_value(value);
    apply(record);
  }
  void remove() {
    proto::Record record;
    to_proto(image->topic("t")->id, record.mutable_remove_topic()->mutable_topic_id());
    apply(record);
  }

  ImagePtr image = std::make_shared<Image>();

 private:
  void apply(const proto::Record& record) {
    Builder builder(image, base::Offset(image->offset().value() + 1), 1);
    EXPECT_TRUE(builder.apply(record));
    image = builder.finish().image;
  }
};

// Goal: the epoch rises exactly when tiering is turned off. Method: a series of values.
TEST(TieredTopics, EpochCountsHowOftenTieringWasTurnedOff) {
  constexpr std::pair<const char*, int> kSteps[] = {{"false", 0}, {" True", 0}, {"true", 0},
                                                    {"FALSE", 1}, {nullptr, 1}, {"true", 1},
                                                    {nullptr, 2}};
  TieredImage cluster(base::kTierLevel);
  cluster.create(1);
  for (const auto& [value, epoch] : kSteps) {
    cluster.set_tiered(value);
    EXPECT_EQ(cluster.image->topic("t")->tier.epoch, epoch);
    EXPECT_TRUE(**from_snapshot(to_snapshot(*cluster.image)) == *cluster.image);
  }
  cluster.remove();
  EXPECT_EQ(cluster.image->deleted_tiered_topics().size(), 1U);
}

// Goal: only the newest topics that were tiered are remembered. Method: delete one too many.
TEST(TieredTopics, DeletedOnesAreRememberedWithinABound) {
  TieredImage cluster(base::kTierLevel);
  cluster.create(0);
  cluster.set_tiered("false");
  cluster.remove();
  EXPECT_EQ(cluster.image->deleted_tiered_topics().size(), 0U);
  for (std::uint64_t number = kDeletedTieredTopicsMax + 1; number > 0; --number) {
    cluster.create(number);
    cluster.set_tiered("true");
    cluster.remove();
  }
  const Image::DeletedTopics& deleted = cluster.image->deleted_tiered_topics();
  EXPECT_EQ(deleted.size(), kDeletedTieredTopicsMax);
  EXPECT_EQ(deleted.find(base::Uuid{1, kDeletedTieredTopicsMax + 1}), nullptr);
  EXPECT_TRUE(**from_snapshot(to_snapshot(*cluster.image)) == *cluster.image);
}

}  // namespace
}  // namespace meta
