// Decoding into a message that was used before.
#include <gtest/gtest.h>

#include <string>

#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/reader.h"
#include "common/wire/writer.h"

namespace wire {
namespace {

// Goal: nothing of the earlier message remains. Method: the fields that version 0 lacks are set,
// with values on the heap, so that ASan also reports a leak.
TEST(Codec, DecodingResetsTheFieldsThatAVersionLacks) {
  const FindCoordinatorResponse sent{.node_id = 3, .host = "broker", .port = 9092};
  Writer out;
  sent.encode(out, 0);

  FindCoordinatorResponse reused{.throttle_time_ms = 5, .error_message = std::string(100, 'e')};
  reused.coordinators.resize(2);
  Reader in(out.bytes());
  ASSERT_TRUE(reused.decode(in, 0));
  EXPECT_EQ(reused, sent);
}

}  // namespace
}  // namespace wire
