#include "broker/share/core/decoded_batch.h"

#include "broker/share/core/limits.h"
#include "broker/share/core/test_window.h"
#include "common/record/builder.h"
#include "common/record/delay_header.h"

namespace broker::share {
namespace {

// Each pair has an offset delta and the value of the delay header.
base::Bytes batch_with_delays(const std::vector<std::pair<std::int32_t, std::string>>& records) {
  record::BatchBuilder builder({.base_offset = base::Offset(100), .codec = record::Codec::kZstd});
  for (const auto& [delta, delay] : records) {
    const record::HeaderView header{record::kDelayHeader, std::as_bytes(std::span(delay))};
    builder.add_at(delta, 5000 + delta, std::nullopt, base::Bytes(9), {&header, 1});
  }
  return builder.build();
}

using RunRows = std::vector<std::tuple<Span, std::int32_t, base::WallMs>>;

RunRows runs_in(base::BytesView bytes) {
  const DecodedBatch batch = DecodedBatch::of(bytes, limits::kScannedBytesMax);
  RunRows rows;
  for (const RecordRun& run : batch.runs()) rows.emplace_back(run.span, run.delay_ms, run.sent_ms);
  return rows;
}

// Goal: runs end at gaps and at delays, and only numbers are delays.
TEST(DecodedBatch, FindsGapsAndDelays) {
  EXPECT_EQ(runs_in(batch_with_delays(
                {{2, ""}, {3, "-5"}, {4, "5s"}, {5, "70"}, {9, std::string(40, '9')}})),
            (RunRows{{span_of(102, 105), 0, 0},
                     {span_of(105, 106), 70, 5005},
                     {span_of(109, 110), limits::kDelayMsMax, 5009}}));
}

// Goal: an excerpt is a valid batch in which the records keep their offsets, times and headers.
TEST(DecodedBatch, CutsOutRecords) {
  const auto batch =
      DecodedBatch::of(batch_with_delays({{0, "1"}, {1, "2"}, {5, "3"}, {6, "4"}}), 1000);
  const Acquired records[] = {{span_of(90, 101)}, {span_of(106, 200)}};
  EXPECT_EQ(runs_in(batch.excerpt(records)),
            (RunRows{{span_of(100, 101), 1, 5000}, {span_of(106, 107), 4, 5006}}));
}

// Goal: a batch that is damaged or too large has no runs, so none of its offsets becomes a gap.
TEST(DecodedBatch, TrustsOnlyWholeBatches) {
  const base::Bytes good = batch_with_delays({{0, ""}, {7, ""}});
  for (std::size_t at = record::Layout::kMagic; at < good.size(); ++at) {
    base::Bytes damaged = good;
    damaged[at] ^= std::byte{2};
    EXPECT_TRUE(runs_in(damaged).empty()) << at;
  }
  EXPECT_TRUE(DecodedBatch::of(good, 10).is_too_large());
  EXPECT_TRUE(DecodedBatch::of(good, 10).runs().empty());
}

// Goal: a batch that is too large to be kept still has its delays.
TEST(DecodedBatch, FindsTheDelaysOfALargeBatch) {
  const base::Bytes large =
      batch_with_delays({{0, std::string(limits::kDecodedBytesMax, 'x')}, {2, ""}, {3, "70"}});
  EXPECT_EQ(runs_in(large), (RunRows{{span_of(100, 103), 0, 0}, {span_of(103, 104), 70, 5003}}));
  EXPECT_LT(DecodedBatch::of(large, limits::kScannedBytesMax).memory_size(), 1000u);
}

}  // namespace
}  // namespace broker::share
