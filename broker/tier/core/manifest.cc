#include "broker/tier/core/manifest.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <span>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/crc32c.h"
#include "common/base/varint.h"

namespace broker::tier {
namespace {

constexpr std::string_view kManifestMagic = "MTMF";
constexpr std::string_view kPageMagic = "MTPG";
constexpr std::int64_t kManifestVersion = 1;
constexpr std::size_t kManifestChecksumSize = 4;
constexpr std::int64_t kInt32Most = std::numeric_limits<std::int32_t>::max();
// Offsets stay far enough below the end of their type that sums of two cannot overflow.
constexpr std::int64_t kOffsetMost = std::numeric_limits<std::int64_t>::max() / 2;
constexpr std::array<IndexRange IndexLayout::*, 5> kIndexParts = {
    &IndexLayout::offsets, &IndexLayout::times, &IndexLayout::producers, &IndexLayout::epochs,
    &IndexLayout::aborted};

class ManifestWriter {
 public:
  explicit ManifestWriter(std::string_view magic) {
    const base::BytesView view = base::as_bytes(magic);
    bytes_.assign(view.begin(), view.end());
    number(kManifestVersion);
  }

  void number(std::int64_t value) { base::append_varlong(bytes_, value); }
  void count(std::uint64_t value) { number(static_cast<std::int64_t>(value)); }
  void id(const base::Uuid& value) {
    fixed(value.high);
    fixed(value.low);
  }
  // Each segment starts where the one before it ends.
  void segments(std::span<const RemoteSegment> all) {
    count(all.size());
    if (!all.empty()) number(all.front().start.value());
    for (const RemoteSegment& segment : all) {
      number(segment.end - segment.start);
      id(segment.id);
      count(segment.size);
      number(segment.max_timestamp);
      number(segment.copied_ms);
      for (const auto part : kIndexParts) {
        number((segment.indexes.*part).position);
        number((segment.indexes.*part).size);
        number((segment.indexes.*part).checksum);
      }
    }
  }
  std::string finish() {
    fixed(base::crc32c(bytes_));
    return std::string(base::as_text(bytes_));
  }

 private:
  template <class T>
  void fixed(T value) {
    bytes_.resize(bytes_.size() + sizeof value);
    base::store_be(bytes_.data() + bytes_.size() - sizeof value, value);
  }

  base::Bytes bytes_;
};

// After the first invalid value every call returns the least allowed one, and is_valid() is false.
class ManifestReader {
 public:
  static std::expected<ManifestReader, std::string> open(std::string_view text,
                                                         std::string_view magic) {
    if (!text.starts_with(magic) || text.size() < magic.size() + kManifestChecksumSize)
      return std::unexpected("it does not start with " + std::string(magic));
    const base::BytesView body = base::as_bytes(text).first(text.size() - kManifestChecksumSize);
    if (base::load_be<std::uint32_t>(body.data() + body.size()) != base::crc32c(body))
      return std::unexpected("its checksum is wrong");
    ManifestReader reader(body.subspan(magic.size()));
    if (const std::int64_t version = reader.number(0, kInt32Most); version != kManifestVersion) {
      return std::unexpected("it has version " + std::to_string(version) +
                             ", which this release does not know");
    }
    return reader;
  }

  bool is_valid() const { return is_valid_; }
  bool is_complete() const { return is_valid_ && rest_.empty(); }

  std::int64_t number(std::int64_t least, std::int64_t most) {
    std::int64_t value = 0;
    const std::size_t size = is_valid_ ? base::load_varlong(rest_, value) : 0;
    rest_ = rest_.subspan(size);
    is_valid_ = size != 0 && value >= least && value <= most;
    return is_valid_ ? value : least;
  }
  std::int32_t small() { return static_cast<std::int32_t>(number(0, kInt32Most)); }
  std::uint32_t word() {
    return static_cast<std::uint32_t>(number(0, std::numeric_limits<std::uint32_t>::max()));
  }
  base::Offset offset() { return base::Offset(number(0, kOffsetMost)); }
  base::WallMs time() {
    return number(std::numeric_limits<std::int64_t>::min(),
                  std::numeric_limits<std::int64_t>::max());
  }
  std::int64_t count() { return number(0, static_cast<std::int64_t>(rest_.size())); }
  base::Uuid id() {
    is_valid_ = is_valid_ && rest_.size() >= 16;
    if (!is_valid_) return {};
    const std::byte* from = std::exchange(rest_, rest_.subspan(16)).data();
    return {base::load_be<std::uint64_t>(from), base::load_be<std::uint64_t>(from + 8)};
  }
  std::vector<RemoteSegment> segments() {
    std::vector<RemoteSegment> all;
    std::int64_t left = count();
    base::Offset start = left > 0 ? offset() : base::Offset(0);
    for (; left > 0 && is_valid_; --left) {
      RemoteSegment& segment = all.emplace_back();
      segment.start = start;
      start = segment.end = start + number(1, kOffsetMost - start.value());
      segment.id = id();
      segment.size = static_cast<std::uint64_t>(small());
      segment.max_timestamp = time();
      segment.copied_ms = time();
      for (const auto part : kIndexParts) {
        (segment.indexes.*part).position = static_cast<std::uint32_t>(small());
        (segment.indexes.*part).size = static_cast<std::uint32_t>(small());
        (segment.indexes.*part).checksum = word();
      }
    }
    all.shrink_to_fit();
    return all;
  }

 private:
  explicit ManifestReader(base::BytesView rest) : rest_(rest) {}

  base::BytesView rest_;
  bool is_valid_ = true;
};

bool covers_its_offsets(const Manifest& manifest) {
  std::optional<base::Offset> next;
  const auto follows = [&](const auto& part) {
    const bool fits =
        next ? part.start == *next : part.start <= manifest.start && manifest.start < part.end;
    next = part.end;
    return fits && part.start < part.end;
  };
  return std::ranges::all_of(manifest.pages, follows) &&
         std::ranges::all_of(manifest.tail, follows) &&
         next.value_or(manifest.start) == manifest.end;
}

bool has_rising_epochs(const Manifest& manifest) {
  const auto is_out_of_order = [](const RemoteEpoch& a, const RemoteEpoch& b) {
    return a.leader_epoch >= b.leader_epoch || a.start >= b.start;
  };
  return std::ranges::adjacent_find(manifest.epochs, is_out_of_order) == manifest.epochs.end() &&
         (manifest.epochs.empty() || manifest.epochs.back().start < manifest.end);
}

}  // namespace

void Manifest::for_each(base::Offset from,
                        const std::function<bool(const RemoteSegment&)>& visit) const {
  from = std::max(from, start);
  const auto visit_all = [&](const std::vector<RemoteSegment>& all) {
    return std::all_of(std::ranges::upper_bound(all, from, {}, &RemoteSegment::end), all.end(),
                       std::cref(visit));
  };
  for (auto page = std::ranges::upper_bound(pages, from, {}, &Page::end); page != pages.end();
       ++page) {
    if (!visit_all(*page->segments)) return;
  }
  visit_all(tail);
}

const RemoteSegment* Manifest::find(base::Offset offset) const {
  if (offset < start) return nullptr;
  return find_by_time(std::numeric_limits<base::WallMs>::min(), offset);
}

const RemoteSegment* Manifest::find_by_time(base::WallMs timestamp, base::Offset from) const {
  const RemoteSegment* found = nullptr;
  for_each(from, [&](const RemoteSegment& segment) {
    if (segment.max_timestamp >= timestamp) found = &segment;
    return found == nullptr;
  });
  return found;
}

const RemoteSegment* Manifest::largest_timestamp_segment(base::Offset from) const {
  const RemoteSegment* found = nullptr;
  for_each(from, [&](const RemoteSegment& segment) {
    if (found == nullptr || segment.max_timestamp > found->max_timestamp) found = &segment;
    return true;
  });
  return found;
}

Manifest::Totals Manifest::totals() const {
  Totals sum;
  for_each(start, [&](const RemoteSegment& segment) {
    sum.bytes += segment.size;
    ++sum.segments;
    return true;
  });
  return sum;
}

// Only the first start of a list of segments is stored, so a gap would shift all offsets behind it.
std::expected<void, std::string> check_manifest(const Manifest& manifest) {
  const std::string bytes = encode_manifest(manifest);
  if (bytes.size() > kManifestBytesMax) return std::unexpected("it is too large");
  const auto read = decode_manifest(bytes);
  if (!read) return std::unexpected(read.error());
  if (read->tail != manifest.tail) return std::unexpected("its segments do not follow each other");
  for (const Page& page : manifest.pages) {
    if (stamp_of(page.id) != manifest.name) continue;
    if (decode_page(encode_page(page), page) != *page.segments)
      return std::unexpected("the segments of its new page do not cover the page's offsets");
  }
  return {};
}

std::string encode_manifest(const Manifest& manifest) {
  ManifestWriter writer(kManifestMagic);
  writer.number(manifest.name.generation);
  writer.number(manifest.name.leader_epoch.value());
  writer.number(manifest.name.sequence);
  writer.id(manifest.topic_id);
  writer.number(manifest.partition);
  // Release 7cd35a5 refuses further fields, but it neither uses this one nor passes it on.
  const bool replaces_time = manifest.discarded_from && manifest.written_ms == manifest.cut_ms;
  writer.number(replaces_time ? -1 - manifest.discarded_from->value() : manifest.written_ms);
  writer.number(manifest.cut_ms);
  writer.number(manifest.start.value());
  writer.number(manifest.end.value());
  writer.count(manifest.epochs.size());
  for (const RemoteEpoch& epoch : manifest.epochs) {
    writer.number(epoch.leader_epoch.value());
    writer.number(epoch.start.value());
  }
  writer.count(manifest.pages.size());
  for (const Page& page : manifest.pages) {
    writer.number(page.start.value());
    writer.number(page.end.value());
    writer.id(page.id);
  }
  writer.segments(manifest.tail);
  if (manifest.discarded_from && !replaces_time) writer.number(manifest.discarded_from->value());
  return writer.finish();
}

std::expected<Manifest, std::string> decode_manifest(std::string_view bytes) {
  auto reader = ManifestReader::open(bytes, kManifestMagic);
  if (!reader) return std::unexpected(reader.error());
  Manifest manifest;
  manifest.name.generation = reader->number(0, kGenerationMax);
  manifest.name.leader_epoch = base::LeaderEpoch(reader->small());
  manifest.name.sequence = reader->word();
  manifest.topic_id = reader->id();
  manifest.partition = reader->small();
  manifest.written_ms = reader->number(-1 - kOffsetMost, std::numeric_limits<std::int64_t>::max());
  manifest.cut_ms = reader->time();
  manifest.start = reader->offset();
  manifest.end = reader->offset();
  for (std::int64_t left = reader->count(); left > 0 && reader->is_valid(); --left)
    manifest.epochs.push_back({base::LeaderEpoch(reader->small()), reader->offset()});
  for (std::int64_t left = reader->count(); left > 0 && reader->is_valid(); --left)
    manifest.pages.push_back(
        {.start = reader->offset(), .end = reader->offset(), .id = reader->id()});
  manifest.tail = reader->segments();
  if (manifest.written_ms < 0) {
    manifest.discarded_from = base::Offset(-1 - manifest.written_ms);
    manifest.written_ms = manifest.cut_ms;
  } else if (!reader->is_complete()) {
    manifest.discarded_from = reader->offset();
  }
  if (!reader->is_complete()) return std::unexpected("its content is malformed");
  if (!covers_its_offsets(manifest))
    return std::unexpected("its segments do not cover its offsets");
  if (!has_rising_epochs(manifest)) return std::unexpected("its leader epochs are out of order");
  return manifest;
}

std::string encode_page(const Page& page) {
  ManifestWriter writer(kPageMagic);
  writer.id(page.id);
  writer.segments(*page.segments);
  return writer.finish();
}

std::expected<std::vector<RemoteSegment>, std::string> decode_page(std::string_view bytes,
                                                                   const Page& page) {
  auto reader = ManifestReader::open(bytes, kPageMagic);
  if (!reader) return std::unexpected(reader.error());
  const base::Uuid id = reader->id();
  std::vector<RemoteSegment> segments = reader->segments();
  if (!reader->is_complete()) return std::unexpected("its content is malformed");
  if (id != page.id || segments.empty() || segments.front().start != page.start ||
      segments.back().end != page.end)
    return std::unexpected("it is not the page that the manifest lists");
  return segments;
}

}  // namespace broker::tier
