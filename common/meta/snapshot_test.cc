// A snapshot holds all that an image says.
#include <gtest/gtest.h>

#include <string>

#include "common/base/random.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "proto/levels.pb.h"

namespace meta {
namespace {

constexpr base::Uuid kTopic{1, 1};

void put_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

// A message in which every field has a value, whatever it is called: each number comes as a varint,
// as eight bytes and as a message of the same kind, which also reads as a string. A field takes
// what is of its type. Strings must be UTF-8, so bytes below the top are small.
std::string every_field(base::Random& random, int depth = 0) {
  std::string out;
  const std::uint64_t numbers = depth == 0 ? 40 : 15;
  for (std::uint64_t number = 1; number <= numbers; ++number) {
    put_varint(out, number << 3);
    put_varint(out, 1 + random.below(3));
    put_varint(out, number << 3 | 1);
    out += std::string(1, static_cast<char>(1 + random.below(9))) + std::string(7, '\0');
    if (depth == 2) {
      if (number == 2) break;  // an id has two
      continue;
    }
    const std::string inner = every_field(random, depth + 1);
    put_varint(out, number << 3 | 2);
    put_varint(out, inner.size());
    out += inner;
  }
  return out;
}

// What a record with this field is; KIND_NOT_SET where there is no such field.
proto::Record::KindCase kind_of(std::uint64_t field) {
  std::string bytes;
  put_varint(bytes, field << 3 | 2);
  put_varint(bytes, 0);
  proto::Record record;
  EXPECT_TRUE(record.ParseFromString(bytes));
  return record.kind_case();
}

bool parsed(google::protobuf::MessageLite& record, const std::string& fields) {
  EXPECT_TRUE(record.ParseFromString(fields));
  return true;
}

bool fill_access(proto::Record::KindCase kind, const std::string& fields, proto::Record& out) {
  const auto added = [&](auto* record) {
    parsed(*record, fields);
    if constexpr (requires { record->clear_removed(); }) record->clear_removed();
    return true;
  };
  if (kind == proto::Record::kQuota) return added(out.mutable_quota());
  return kind == proto::Record::kAcl ? added(out.mutable_acl()) : added(out.mutable_credential());
}

// The kinds come in the order of their numbers, so `image` has an ACL, and later a link.
bool fill_link(proto::Record::KindCase kind, const std::string& fields, const Image& image,
               proto::Record& out) {
  if (kind == proto::Record::kLink) {
    parsed(*out.mutable_link(), fields);
    out.mutable_link()->clear_removed();
  } else if (kind == proto::Record::kLinkAcl) {
    parsed(*out.mutable_link_acl(), fields);
    out.mutable_link_acl()->set_link(image.links()->begin()->first);
    *out.mutable_link_acl()->mutable_acl() = record_of(image.access()->acls.begin()->key);
  } else {
    parsed(*out.mutable_mirror(), fields);
    to_proto(kTopic, out.mutable_mirror()->mutable_topic_id());
  }
  return true;
}

bool fill_partition_change(const std::string& fields, proto::PartitionChangeRecord& out) {
  parsed(out, fields);
  to_proto(kTopic, out.mutable_topic_id());
  out.set_partition(0);
  return true;
}

// The configs of these resources can have any name.
constexpr proto::ConfigResource kNamedResources[] = {proto::CONFIG_RESOURCE_BROKER,
                                                     proto::CONFIG_RESOURCE_GROUP,
                                                     proto::CONFIG_RESOURCE_CLIENT_METRICS};

bool fill_broker_change(const std::string& fields, proto::BrokerChangeRecord& out) {
  parsed(out, fields);
  out.set_broker_id(1);
  out.set_broker_epoch(1);
  return true;
}

bool fill_loss(const std::string& fields, base::Random& random, proto::LossRecord& out) {
  parsed(out, fields);
  out.set_removed(random.below(2) == 0);
  return true;
}

// A record of this kind with all fields set, but for what it must fit to. False when there is none
// of the kind.
bool fill(proto::Record::KindCase kind, base::Random& random, const Image& image,
          proto::Record& out) {
  const std::string fields = every_field(random);
  const auto parse = [&](auto* record) { return parsed(*record, fields); };
  switch (kind) {  // without a default: a new kind does not compile until it stands here
    case proto::Record::kCluster:
      parse(out.mutable_cluster());
      to_proto({9, 9}, out.mutable_cluster()->mutable_cluster_id());
      return true;
    case proto::Record::kBroker:
      return parse(out.mutable_broker());
    case proto::Record::kAcl:
    case proto::Record::kCredential:
    case proto::Record::kQuota:
      return fill_access(kind, fields, out);
    case proto::Record::kLink:
    case proto::Record::kLinkAcl:
    case proto::Record::kMirror:
      return fill_link(kind, fields, image, out);
    case proto::Record::kPartition:
      parse(out.mutable_partition());
      to_proto(kTopic, out.mutable_partition()->mutable_topic_id());
      out.mutable_partition()->set_partition(static_cast<std::int32_t>(image.partition_count()));
      return true;
    case proto::Record::kPartitionChange:
      return fill_partition_change(fields, *out.mutable_partition_change());
    case proto::Record::kConfig:
      parse(out.mutable_config());
      out.mutable_config()->set_resource(kNamedResources[random.below(3)]);
      return true;
    case proto::Record::kFeature:
      return parse(out.mutable_feature());
    case proto::Record::kProducerIds:
      parse(out.mutable_producer_ids());
      out.mutable_producer_ids()->set_next_id(1000);
      return true;
    case proto::Record::kBrokerChange:
      return fill_broker_change(fields, *out.mutable_broker_change());
    case proto::Record::kBalancing:
      return parse(out.mutable_balancing());
    case proto::Record::kReplicaDirectories:
      return parse(out.mutable_replica_directories());
    case proto::Record::kRelocation:
      return parse(out.mutable_relocation());
    case proto::Record::kBucket:
      return parse(out.mutable_bucket());
    case proto::Record::kLoss:
      return fill_loss(fields, random, *out.mutable_loss());
    case proto::Record::kDeletedTopic:
      return parse(out.mutable_deleted_topic());
    case proto::Record::kTopic:  // the test makes one
    case proto::Record::kRemoveTopic:
    case proto::Record::kRemoveBroker:
    case proto::Record::KIND_NOT_SET:
      return false;
  }
  return false;
}

// Goal: nothing that a record can say is lost by a snapshot, also not by a field that comes later.
// Method: after each record with all its fields set, the image equals the one from its snapshot.
TEST(Snapshot, HoldsEveryFieldOfEveryRecord) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    base::Random random(seed);
    proto::RecordBatch first;
    first.add_records()->mutable_topic()->set_name("t");
    to_proto(kTopic, first.mutable_records(0)->mutable_topic()->mutable_topic_id());
    first.add_records()->mutable_broker()->set_broker_id(1);
    first.mutable_records(1)->mutable_broker()->set_epoch(1);
    auto step =
        apply_entry(std::make_shared<Image>(), base::Offset(1), 1, first.SerializeAsString());
    ASSERT_TRUE(step.has_value()) << step.error();
    ImagePtr image = step->image;
    int applied = 0;
    for (int kind = 1; kind < 40; ++kind) {
      proto::RecordBatch batch;
      if (!fill(kind_of(static_cast<std::uint64_t>(kind)), random, *image, *batch.add_records())) {
        continue;
      }
      step = apply_entry(image, base::Offset(kind + 1), 1, batch.SerializeAsString());
      ASSERT_TRUE(step.has_value()) << step.error();
      image = step->image;
      ++applied;
      const auto again = from_snapshot(to_snapshot(*image));
      ASSERT_TRUE(again.has_value()) << again.error();
      EXPECT_TRUE(**again == *image) << "a record of kind " << kind << ", seed " << seed;
    }
    EXPECT_GE(applied, 10);
    EXPECT_FALSE(image->broker(base::BrokerId(1))->full_directories.empty());
    EXPECT_FALSE(image->partition("t", 0)->removing.empty());
  }
}

// Goal: fields of a later release are in the snapshot, the newest value of each, and go with what
// they are about. Method: a partition with two of them, a change of one, the topic's removal.
TEST(Snapshot, KeepsFieldsOfALaterRelease) {
  const auto field = [](std::uint64_t number, const std::string& value) {
    std::string bytes;
    put_varint(bytes, number << 3 | 2);
    put_varint(bytes, value.size());
    return bytes + value;
  };
  proto::RecordBatch batch;
  auto* topic = batch.add_records()->mutable_topic();
  topic->set_name("t");
  to_proto(kTopic, topic->mutable_topic_id());
  auto* partition = batch.add_records()->mutable_partition();
  ASSERT_TRUE(partition->ParseFromString(field(90, "stays") + field(91, "replaced")));
  to_proto(kTopic, partition->mutable_topic_id());
  auto* change = batch.add_records()->mutable_partition_change();
  ASSERT_TRUE(change->ParseFromString(field(91, "newest")));
  to_proto(kTopic, change->mutable_topic_id());
  const auto image = [&] {
    return apply_entry(std::make_shared<Image>(), base::Offset(1), 1, batch.SerializeAsString())
        ->image;
  };
  const proto::Snapshot twice = to_snapshot(**from_snapshot(to_snapshot(*image())));
  EXPECT_TRUE(twice.records(1).partition().SerializeAsString().ends_with(field(90, "stays") +
                                                                         field(91, "newest")));
  to_proto(kTopic, batch.add_records()->mutable_remove_topic()->mutable_topic_id());
  EXPECT_TRUE(image()->later_fields().empty());
}

// Goal: a record needs the level of its kind and of the fields that are set in it.
TEST(Records, KnowTheirLevel) {
  proto::Record record;
  record.mutable_partition_change()->set_leader(1);
  EXPECT_EQ(proto::level_of(record), 1);
  record.mutable_partition_change()->set_leader_epoch(0);
  EXPECT_EQ(proto::level_of(record), 2);
  record.mutable_relocation();
  EXPECT_EQ(proto::level_of(record), 2);
}

}  // namespace
}  // namespace meta
