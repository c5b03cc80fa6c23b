// Fetch, ListOffsets, share groups and dead letters on offsets that are only in the bucket, in a
// whole simulated node.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "broker/partition/log_reader.h"
#include "broker/test_share_api.h"
#include "common/record/control.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace broker::test {
namespace {

class RemoteApi : public ShareApi {
 protected:
  struct Fetched {
    // For each partition, this has the name of its error, or the offset of its first batch and the
    // first offset of each aborted transaction, as in "0 aborted 3", or nothing.
    std::vector<std::string> partitions;
    base::Duration took;
  };

  RemoteApi() {
    node.bucket = &bucket;
    restart_cold();
    create_topic("hot", 1);
    configure("remote.storage.enable", "true", "t");
    configure("local.retention.ms", "1000", "t");
    configure("moldau.remote.upload.max.ms", "1000", "t");
  }

  // The new process has an empty cache.
  void restart_cold() {
    start({{"share.coordinator.state.topic.num.partitions", {"1"}},
           {"moldau.s3.bucket", {bucket.name()}},
           {"remote.log.manager.task.interval.ms", {"500"}},
           {"moldau.s3.cache.dir", {"/data/cache"}}});
    world.run_for(2s);
  }
  std::shared_ptr<Partition> partition_of(const std::string& name = "t") {
    return node.broker()->node().partitions->find(name, 0);
  }
  base::WallMs wall_ms() { return node.broker()->node().clock.wall_ms(); }

  // Waits until what was written is a segment that only the bucket has.
  void offload() {
    ASSERT_TRUE(world.run_until(
        [&] { return partition_of()->bounds().local_start == partition_of()->bounds().end; },
        120s));
  }

  void append(const std::string& name, base::Bytes batch) {
    BatchAppend append{.batch = batch};
    partition_of(name)->append(append, wall_ms(), AppendOrigin::kCoordinator);
    EXPECT_EQ(append.error, ErrorCode::kNone) << append.message;
  }
  void append_record(const std::string& name, const record::BatchOptions& options = {}) {
    record::BatchBuilder builder(options);
    builder.add(wall_ms(), std::nullopt, base::Bytes(10));
    append(name, builder.build());
  }

  // Each of the topics is read from offset 0.
  Fetched fetch_from(const std::vector<std::string>& topics, wire::FetchRequest request,
                     std::int16_t version = 12) {
    for (const std::string& name : topics) {
      request.topics.push_back({.topic = name,
                                .topic_id = partition_of(name)->topic_id(),
                                .partitions = {{.partition_max_bytes = 1 << 20}}});
    }
    request.min_bytes = 1;
    const Client client = connect_reader();
    const base::Instant began = world.now();
    client->write(sim::framed(request, version, 1));
    EXPECT_TRUE(is_answered(client));
    Fetched fetched{.took = world.now() - began};
    base::Bytes frame;
    for (const auto& piece : client->received)
      frame.insert(frame.end(), piece.begin(), piece.end());
    client->close(false);
    wire::Reader in(base::BytesView(frame).subspan(wire::kFrameSizeBytes));
    wire::decode_response_header(in, wire::FetchResponse::kApiKey, version);
    wire::FetchResponse response;
    EXPECT_TRUE(response.decode(in, version)) << in.error();
    for (const auto& each : response.responses) {
      const auto& data = each.partitions.at(0);
      std::string& text = fetched.partitions.emplace_back();
      if (data.error_code != ErrorCode::kNone) text = name(data.error_code);
      if (const auto batch = record::BatchReader(data.records.bytes).next()) {
        text = batch->crc_ok() ? std::to_string(batch->base_offset().value()) : "damaged";
      }
      if (!data.aborted_transactions) continue;
      for (const auto& aborted : *data.aborted_transactions) {
        text += " aborted " + std::to_string(aborted.first_offset);
      }
    }
    return fetched;
  }

  std::string listed(std::int64_t timestamp, const std::string& of = "t") {
    wire::ListOffsetsRequest request{.replica_id = -1, .timeout_ms = 3'000};
    request.topics.push_back({.name = of, .partitions = {{.timestamp = timestamp}}});
    const auto found = call<wire::ListOffsetsResponse>(request, 11).topics.at(0).partitions.at(0);
    return found.error_code == ErrorCode::kNone ? std::to_string(found.offset)
                                                : std::string(name(found.error_code));
  }

  using Texts = std::vector<std::string>;
};

// Goal: every version of Fetch gets remote records, even with a wait of 0. Method: ask in each, the
// first and the last time with an empty cache.
TEST_F(RemoteApi, FetchesInEveryVersion) {
  produce(3);
  offload();
  for (std::int16_t version = 4; version <= wire::FetchRequest::kVersionMax; ++version) {
    if (version == wire::FetchRequest::kVersionMax) restart_cold();
    EXPECT_EQ(fetch_from({"t"}, {}, version).partitions, Texts{"0"}) << version;
  }
}

// Goal: a cold partition delays no hot one, whether that has records or gets them, and its download
// goes on. Method: a bucket that takes ten seconds.
TEST_F(RemoteApi, NeverWaitsForAColdPartition) {
  produce(3);
  offload();
  bucket.faults.delay_min = bucket.faults.delay_max = 5s;
  world.after(1s, [&] { append_record("hot"); });
  for (const auto most : {1100ms, 10ms}) {
    const Fetched fetched = fetch_from({"t", "hot"}, {.max_wait_ms = 30'000});
    EXPECT_EQ(fetched.partitions, (Texts{"", "0"}));
    EXPECT_LT(fetched.took, most);
  }
  world.run_for(10s);
  EXPECT_EQ(fetch_from({"t", "hot"}, {}).partitions, (Texts{"0", "0"}));
}

// Goal: an outage shows as latency, and a lost object as an error that does not make clients spin.
// Method: both, and then the bucket as it was.
TEST_F(RemoteApi, ReportsOnlyLastingFailures) {
  produce(3);
  offload();
  bucket.faults.error = io::ObjectError::Kind::kUnavailable;
  EXPECT_EQ(fetch_from({"t"}, {}).partitions, Texts{""});
  EXPECT_EQ(listed(0), "REQUEST_TIMED_OUT");
  EXPECT_EQ(receive(1), "");
  bucket.faults.error.reset();
  auto log = bucket.objects.extract(std::ranges::find_if(
      bucket.objects, [](const auto& each) { return each.first.ends_with(".log"); }));
  world.run_for(1s);
  const Fetched failed = fetch_from({"t"}, {});
  EXPECT_EQ(failed.partitions, Texts{"KAFKA_STORAGE_ERROR"});
  EXPECT_GE(failed.took, 500ms);
  EXPECT_EQ(listed(0), "KAFKA_STORAGE_ERROR");
  bucket.objects.insert(std::move(log));
  EXPECT_EQ(fetch_from({"t"}, {.max_wait_ms = 5'000}).partitions, Texts{"0"});
  world.run_for(1s);
  EXPECT_EQ(receive(1), "0-2x1");
}

// Goal: a damaged manifest is an error for clients, and not an empty partition. Method: restart
// with it, and then repair it.
TEST_F(RemoteApi, ReportsADamagedManifest) {
  produce(3);
  offload();
  const auto flip = [&] {
    for (auto& [key, object] : bucket.objects) {
      if (key.ends_with(".manifest")) object.bytes.back() ^= 1;
    }
  };
  flip();
  restart_cold();
  world.run_for(11s);  // A restarted leader waits for its manifest until the next request.
  EXPECT_EQ(fetch_from({"t"}, {}).partitions, Texts{"NOT_LEADER_OR_FOLLOWER"});
  EXPECT_EQ(fetch_from({"t"}, {}).partitions, Texts{"KAFKA_STORAGE_ERROR"});
  flip();
  EXPECT_EQ(fetch_from({"t"}, {.max_wait_ms = 60'000}).partitions, Texts{"0"});
}

// Goal: read_committed learns of an abort whose marker is in a later segment, local or remote.
// Method: close a segment within a transaction, and fetch before and after the next one leaves.
TEST_F(RemoteApi, TellsLaterAborts) {
  const base::ProducerId producer(7);
  const base::ProducerEpoch epoch(0);
  produce(1);
  append_record("t", {.transactional = true, .producer_id = producer, .producer_epoch = epoch});
  world.run_for(20s);
  append("t", record::build_end_txn_marker({false, 1}, producer, epoch, wall_ms()));
  configure("moldau.remote.upload.max.ms", "-1", "t");
  ASSERT_TRUE(
      world.run_until([&] { return partition_of()->bounds().local_start.value() > 0; }, 60s));
  EXPECT_EQ(partition_of()->bounds().local_start.value(), 2);
  EXPECT_EQ(fetch_from({"t"}, {.isolation_level = 1}).partitions, Texts{"0 aborted 1"});
  configure("moldau.remote.upload.max.ms", "1000", "t");
  offload();
  EXPECT_EQ(fetch_from({"t"}, {.isolation_level = 1}).partitions, Texts{"0 aborted 1"});
}

// Goal: ListOffsets covers both tiers. Method: two remote segments and a local one, of which the
// second has the largest timestamp at first.
TEST_F(RemoteApi, ListsOffsetsOfBothTiers) {
  EXPECT_EQ(listed(-5), "-1");
  EXPECT_EQ(listed(-6), "0");
  produce(3, 500'000);
  offload();
  const base::WallMs second = wall_ms() - 1'000;
  produce(3);
  offload();
  configure("moldau.remote.upload.max.ms", "-1", "t");
  configure("local.retention.ms", "-2", "t");
  produce(3, 900'000);
  const std::pair<std::int64_t, const char*> cases[] = {
      {-1, "9"}, {-2, "0"},     {-3, "3"},
      {-4, "6"}, {-5, "5"},     {-6, "6"},
      {0, "0"},  {second, "3"}, {wall_ms() + 1, "-1"}};
  for (const auto& [timestamp, offset] : cases) EXPECT_EQ(listed(timestamp), offset) << timestamp;
  const base::WallMs last = wall_ms();
  produce(1);
  EXPECT_EQ(listed(last), "9");
  EXPECT_EQ(listed(-3), "9");
  EXPECT_EQ(listed(-5, "hot"), "-1");
  EXPECT_EQ(listed(-6, "hot"), "-1");
}

// Goal: a share group starts at a time in the bucket, gets remote records, and copies them into
// dead letters. Method: reject records that are in the cache, and some that are not.
TEST_F(RemoteApi, ServesShareGroups) {
  create_topic("dlq.t", 1);
  configure("errors.deadletterqueue.group.enable", "true", "dlq.t");
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  configure("errors.deadletterqueue.copy.record.enable", "true");
  configure("share.auto.offset.reset", "by_duration:PT1H");
  reset_to(std::nullopt);
  produce(2, 7'200'000);
  for (int segment = 0; segment < 2; ++segment) {
    produce(2);
    offload();
  }
  EXPECT_EQ(receive(1, 2), "2-3x1");
  EXPECT_EQ(receive(1), "4-5x1");
  produce(2);
  EXPECT_EQ(receive(1), "6-7x1");
  offload();
  EXPECT_EQ(acknowledge(1, 2, 7, kReject), ErrorCode::kNone);
  ASSERT_TRUE(
      world.run_until([&] { return partition_of("dlq.t")->bounds().visible.value() == 6; }, 5s));
  std::vector<std::size_t> sizes;
  EXPECT_TRUE(read_batches(*partition_of("dlq.t"), [&](const record::BatchView& batch) {
    return for_each_record(batch, [&](const record::RecordView& letter) {
      sizes.push_back(letter.value.value_or(base::BytesView()).size());
    });
  }));
  EXPECT_EQ(sizes, std::vector<std::size_t>(6, 100));
}

TEST_F(RemoteApi, DeadLettersWithoutCopiesDoNotWaitForTheBucket) {
  create_topic("dlq.t", 1);
  configure("errors.deadletterqueue.group.enable", "true", "dlq.t");
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  produce(2);
  EXPECT_EQ(receive(1), "0-1x1");
  offload();
  bucket.faults.error = io::ObjectError::Kind::kUnavailable;
  EXPECT_EQ(acknowledge(1, 0, 1, kReject), ErrorCode::kNone);
  EXPECT_TRUE(
      world.run_until([&] { return partition_of("dlq.t")->bounds().visible.value() == 2; }, 15s));
}

// Goal: a released record that the bucket does not return holds up no local ones, and the cause is
// told. Method: an outage, then a lost object, and then the bucket as it was.
TEST_F(RemoteApi, SharesLocalRecordsWithoutTheBucket) {
  produce(2);
  EXPECT_EQ(receive(1), "0-1x1");
  EXPECT_EQ(acknowledge(1, 0, 1, kRelease), ErrorCode::kNone);
  offload();
  configure("moldau.remote.upload.max.ms", "-1", "t");
  configure("local.retention.ms", "-2", "t");
  bucket.faults.error = io::ObjectError::Kind::kUnavailable;
  produce(1);
  EXPECT_EQ(receive(2), "2-2x1");
  begin_fetch(ann, {.max_wait_ms = 50'000, .max_records = 500});
  world.run_for(11s);
  EXPECT_EQ(receive(2), "KAFKA_STORAGE_ERROR");
  EXPECT_TRUE(describe().error_message.value_or("").contains("bucket"));
  produce(1);
  EXPECT_EQ(end_fetch(ann), "3-3x1");
  bucket.faults.error.reset();
  auto log = bucket.objects.extract(std::ranges::find_if(
      bucket.objects, [](const auto& each) { return each.first.ends_with(".log"); }));
  EXPECT_EQ(receive(2, 500, 5'000), "KAFKA_STORAGE_ERROR");
  EXPECT_EQ(acknowledge(2, 2, 2, kRelease), ErrorCode::kNone);
  EXPECT_EQ(receive(2), "2-2x2");
  bucket.objects.insert(std::move(log));
  world.run_for(5s);
  EXPECT_EQ(receive(2, 500, 5'000), "0-1x2");
  EXPECT_EQ(describe().error_code, ErrorCode::kNone);
}

}  // namespace
}  // namespace broker::test
