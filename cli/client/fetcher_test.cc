#include "cli/client/fetcher.h"

#include <gtest/gtest.h>

#include "cli/client/test_broker.h"
#include "cli/test_failure.h"
#include "common/record/builder.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace cli {
namespace {

// Goal: --timeout also limits the wait for a silent leader. Method: the broker never answers the
// first fetch, and keeps the connection open. On a busy machine other requests can exceed the short
// timeout too, so a poll that fails is repeated.
TEST(CommandFetcher, LeavesASilentLeaderAfterTheCommandsTimeout) {
  using std::chrono::milliseconds;
  record::BatchBuilder builder({.base_offset = base::Offset(10)});
  builder.add(1, std::nullopt, std::nullopt);
  const base::Bytes batch = builder.build();
  int fetch_count = 0;
  LoopbackBroker broker;
  broker.serve<wire::FetchRequest>([&](const auto&) {
    if (++fetch_count == 1) broker.fault = LoopbackBroker::Fault::kSilence;
    const wire::FetchResponse::PartitionData data{.records = wire::Records::of(batch)};
    return wire::FetchResponse{.responses = {{.topic = "t", .partitions = {data}}}};
  });
  broker.serve<wire::ListOffsetsRequest>([](const auto&) {
    return wire::ListOffsetsResponse{.topics = {{.partitions = {{.offset = 11}}}}};
  });
  Cluster cluster({.bootstrap = {broker.start()}, .timeout = milliseconds(200)});
  Fetcher fetcher(cluster, {.long_poll = milliseconds(10)}, [](const std::string&) {});
  fetcher.assign({.name = "t", .partitions = {{.leader = 1}}}, 0, {.next = 10, .end = 11});

  std::vector<std::int64_t> offsets;
  const auto sink = [&](const Message& message) {
    offsets.push_back(message.offset);
    return true;
  };
  std::string failure;
  for (int i = 0; i < 600 && !fetcher.finished(); ++i)
    failure = failure_of([&] { fetcher.poll(milliseconds(100), sink); });
  EXPECT_EQ(offsets, std::vector<std::int64_t>{10}) << failure;
}

}  // namespace
}  // namespace cli
