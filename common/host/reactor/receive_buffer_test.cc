#include "common/host/reactor/receive_buffer.h"

#include <gtest/gtest.h>

#include <deque>

namespace host {
namespace {

// Goal: many incomplete frames take about their own size instead of a chunk each, and still arrive
// whole. Method: 500 connections get the first byte of a frame of 100,000, and then the rest.
TEST(ReceiveBuffer, TakesWhatFramesNeedWhenManyAreIncomplete) {
  constexpr std::size_t kFrameBytes = 100'000;
  ReceivePool pool(80 << 20);
  std::deque<ReceiveBuffer> buffers(500);
  for (ReceiveBuffer& buffer : buffers) {
    buffer.open(pool);
    buffer.room()[0] = std::byte{7};
    buffer.received(1);
    ASSERT_EQ(buffer.keep(pool, 0, kFrameBytes), ReceiveBuffer::Kept::kYes);
  }
  for (ReceiveBuffer& buffer : buffers) {
    buffer.open(pool);
    ASSERT_EQ(buffer.room().size(), kFrameBytes - 1);
    buffer.received(kFrameBytes - 1);
    EXPECT_EQ(buffer.bytes()[0], std::byte{7});
    EXPECT_EQ(buffer.keep(pool, kFrameBytes, 0), ReceiveBuffer::Kept::kYes);
  }
  EXPECT_EQ(pool.held_bytes(), 0u);
}

TEST(ReceiveBuffer, ReservesALongFrameAtOnceOnlyForATrustedPeer) {
  constexpr std::size_t kFrameBytes = 10 << 20;
  for (const bool is_trusted : {false, true}) {
    ReceivePool pool(80 << 20);
    ReceiveBuffer buffer;
    if (is_trusted) buffer.trust_frame_lengths();
    buffer.open(pool);
    buffer.room()[0] = std::byte{7};
    buffer.received(1);
    ASSERT_EQ(buffer.keep(pool, 0, kFrameBytes), ReceiveBuffer::Kept::kYes);
    EXPECT_EQ(pool.held_bytes(), is_trusted ? kFrameBytes : 2 * ReceivePool::kChunkBytes);
    EXPECT_EQ(buffer.bytes()[0], std::byte{7});
    buffer.drop(pool);
  }
}

}  // namespace
}  // namespace host
