// How a download reaches its file in the cache.
#include "broker/tier/read/chunk_file.h"

#include <gtest/gtest.h>

#include <memory>
#include <string_view>

#include "broker/tier/read/segment_index.h"
#include "broker/tier/read/test_segments.h"

namespace broker::tier::test {
namespace {

// Counts the bytes that were written, and those whose write-back has started.
class CountingFile final : public io::File {
 public:
  std::uint64_t written = 0;
  std::uint64_t written_back = 0;

  io::IoResult<void> write_at(std::span<const base::BytesView> parts, std::uint64_t) override {
    for (const base::BytesView part : parts) written += part.size();
    return {};
  }
  void start_write_back(std::uint64_t position, std::uint64_t length) override {
    EXPECT_EQ(position, written_back);
    written_back += length;
  }
  io::IoResult<std::size_t> read_at(base::MutableBytes, std::uint64_t) const override { return 0; }
  io::IoResult<std::size_t> read_cached_at(base::MutableBytes, std::uint64_t) const override {
    return 0;
  }
  void prefetch(std::uint64_t, std::uint64_t) const override {}
  io::IoResult<void> sync_data() override { return {}; }
  io::IoResult<void> truncate(std::uint64_t) override { return {}; }
  io::IoResult<void> reserve(std::uint64_t, std::uint64_t) override { return {}; }
  io::IoResult<std::uint64_t> size() const override { return written; }
  int native_handle() const override { return -1; }
};

// Goal: a download leaves little for the next sync of the file system, for which producers wait.
// Method: write a megabyte in pieces, and compare what was written with what was written back.
TEST(ChunkWriter, StartsWriteBackAsItGoes) {
  TestSegment segment(base::Offset(0));
  while (segment.log.size() < (1U << 20U)) segment.add(1, 10'000);
  const auto file = std::make_shared<CountingFile>();
  ChunkWriter writer(file, SegmentIndex().range(segment.entry, 0, segment.entry.size));
  constexpr std::size_t kPiece = 70'001;
  for (std::size_t at = 0; at < segment.log.size(); at += kPiece) {
    const std::string_view piece = std::string_view(segment.log).substr(at, kPiece);
    ASSERT_TRUE(writer.write_at(base::as_bytes(piece), at));
    EXPECT_LT(file->written - file->written_back, 256U << 10U);
  }
  EXPECT_EQ(file->written, segment.log.size());
}

}  // namespace
}  // namespace broker::tier::test
