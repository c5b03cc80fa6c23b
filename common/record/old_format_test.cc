#include "common/record/old_format.h"

#include <gtest/gtest.h>

#include "common/record/batch_view.h"
#include "common/record/compress.h"
#include "common/record/test_old_format.h"

namespace record {
namespace {

// Goal: only a whole message with a right checksum is one.
TEST(OldFormat, IsKnownByItsChecksum) {
  for (const int magic : {0, 1}) {
    base::Bytes message = test::old_message(magic);
    EXPECT_TRUE(is_old_message(message));
    base::Bytes followed = message;
    followed.resize(message.size() + 100);
    EXPECT_TRUE(is_old_message(followed));
    EXPECT_FALSE(is_old_message(base::BytesView(message).first(message.size() - 1)));
    message.back() ^= std::byte{1};
    EXPECT_FALSE(is_old_message(message));
  }
  EXPECT_FALSE(is_old_message(test::old_message(2)));
  EXPECT_FALSE(is_old_message(base::Bytes(100)));
  EXPECT_FALSE(is_old_message({}));
}

// Goal: what is wrong with a message is told. Method: attributes that its format does not have, or
// that its value does not hold to.
TEST(OldFormat, TellsWhatIsWrong) {
  const auto renewed = [](int attributes) {
    base::Bytes message = test::old_message(1);
    message[17] = static_cast<std::byte>(attributes);
    test::seal_old_message(message);
    return upconvert_old_message(message, 1 << 20);
  };
  const auto batch = renewed(0);
  ASSERT_TRUE(batch);
  EXPECT_TRUE(BatchView::parse(*batch)->crc_ok());
  EXPECT_EQ(renewed(1).error(), to_string(DecompressError::kCorrupt));
  EXPECT_EQ(renewed(4).error(), "its compression codec is not valid for its message format");
  EXPECT_EQ(upconvert_old_message({}, 1 << 20).error(), "it is corrupt");
}

}  // namespace
}  // namespace record
