#include "broker/replication/bucket/downloader.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "broker/replication/bucket/limits.h"
#include "broker/replication/bucket/object_keys.h"
#include "common/base/crc32c.h"
#include "common/base/mutant.h"

namespace broker::transport {
namespace {

constexpr base::Duration kMemoryPollInterval = std::chrono::milliseconds(5);
// One response takes this share of the memory for downloads, so that several leaders overlap.
constexpr std::size_t kResponsesInMemory = 2;

bool is_valid(const ObjectRange& range) {
  return range.position >= 0 && range.skipped >= 0 && range.skipped < range.length &&
         std::int64_t{range.position} + range.length <= std::int64_t{kRoundBytesMax};
}

}  // namespace

Downloader::Downloader(std::shared_ptr<Downloads> shared, io::Executor& executor, base::Diag& diag)
    : shared_(std::move(shared)), executor_(executor), diag_(diag), timeout_timer_([this] {
        fail(memory_ ? "A download took longer than moldau.replication.bucket.timeout.ms."
                     : "Other downloads hold all the memory that this broker has for them.");
      }) {}

std::int32_t Downloader::wanted_bytes() {
  if (bypass_.begin_probe(executor_.now())) scope_.spawn(probe());
  if (bypass_.is_on()) return 0;
  return static_cast<std::int32_t>(shared_->bytes_max / kResponsesInMemory);
}

void Downloader::download(std::vector<Ranges> partitions, Done done) {
  partitions_ = std::move(partitions);
  done_ = std::move(done);
  if (!plan_spans()) {
    return executor_.post(scope_.guard([this] { fail("The leader has named an invalid range."); }));
  }
  executor_.timers().set(timeout_timer_, executor_.now() + shared_->timeout);
  send_when_memory_is_free();
}

// The first ranges of all partitions come before the second ones, so that each partition advances.
// What does not fit is cut off, and the leader names it again.
bool Downloader::plan_spans() {
  std::size_t depth_max = 0;
  for (const Ranges& ranges : partitions_) {
    if (!std::ranges::all_of(ranges, is_valid)) return false;
    depth_max = std::max(depth_max, ranges.size());
  }
  const auto bytes_max = static_cast<std::int64_t>(shared_->bytes_max / kResponsesInMemory);
  std::int64_t size = 0;
  for (std::size_t depth = 0; depth < depth_max; ++depth) {
    for (Ranges& ranges : partitions_) {
      if (depth >= ranges.size()) continue;
      const ObjectRange& range = ranges[depth];
      const auto known = spans_.find(range.object_id);
      const bool is_new = known == spans_.end();
      if (is_new && (spans_.size() == kDownloadsAtOnce || (size > 0 && size >= bytes_max))) {
        ranges.resize(depth);
        continue;
      }
      Span& span = spans_[range.object_id];
      if (!is_new) size -= span.end - span.start;
      span.start = std::min<std::int64_t>(span.start, range.position);
      span.end = std::max<std::int64_t>(span.end, range.position + range.length);
      size += span.end - span.start;
    }
  }
  return !spans_.empty();
}

io::GetObject Downloader::request_for(const base::Uuid& id, const Span& span) const {
  const auto length = static_cast<std::uint64_t>(span.end - span.start);
  return {.key = object_key(shared_->prefix, id),
          .start = static_cast<std::uint64_t>(span.start),
          .length = length,
          .bytes_max = length,
          .lane = io::ObjectLane::kReplication};
}

// A request that was given up keeps its memory until it has ended, which also bounds their number.
void Downloader::send_when_memory_is_free() {
  std::size_t size = 0;
  for (const auto& [id, span] : spans_) size += static_cast<std::size_t>(span.end - span.start);
  const std::size_t held = shared_->held_bytes.fetch_add(size);
  const std::shared_ptr<void> memory(
      this, [shared = shared_, size](void*) { shared->held_bytes -= size; });
  if (held > 0 && held + size > shared_->bytes_max)
    return executor_.timers().set(memory_timer_, executor_.now() + kMemoryPollInterval);
  memory_ = memory;
  for (const auto& [id, span] : spans_) {
    ++shared_->count;
    shared_->store.get(
        request_for(id, span), executor_,
        scope_.guard([this, id, memory, round = round_](io::ObjectResult<io::ObjectData> result) {
          if (round == round_) on_downloaded(id, std::move(result));
        }));
  }
}

void Downloader::on_downloaded(const base::Uuid& id, io::ObjectResult<io::ObjectData> result) {
  if (!result) return fail(result.error().message);
  spans_.at(id).bytes = std::move(result->bytes);
  if (std::ranges::all_of(spans_, [](const auto& each) { return each.second.bytes.has_value(); }))
    finish();
}

// The checksums of batches leave out their offsets and leader epochs, so each range has its own.
std::optional<std::vector<base::BytesView>> Downloader::parts_of(const Ranges& ranges) const {
  std::vector<base::BytesView> parts;
  for (const ObjectRange& range : ranges) {
    const Span& span = spans_.at(range.object_id);
    const base::BytesView all = base::as_bytes(*span.bytes);
    if (std::cmp_not_equal(all.size(), span.end - span.start)) return std::nullopt;
    const auto part = all.subspan(static_cast<std::size_t>(range.position - span.start),
                                  static_cast<std::size_t>(range.length));
    if (base::crc32c(part) != range.checksum && !MUTANT("transport-trusts-the-bucket"))
      return std::nullopt;
    parts.push_back(part.subspan(static_cast<std::size_t>(range.skipped)));
  }
  return parts;
}

void Downloader::finish() {
  std::deque<base::Bytes> joined;
  std::vector<base::BytesView> records;
  for (const Ranges& ranges : partitions_) {
    const auto parts = parts_of(ranges);
    if (!parts) {
      return fail("An object in " + objects_folder(shared_->prefix) +
                  " has other bytes than the leader has uploaded.");
    }
    if (parts->size() == 1) {
      records.push_back(parts->front());
      continue;
    }
    base::Bytes& all = joined.emplace_back();
    for (const base::BytesView part : *parts) all.insert(all.end(), part.begin(), part.end());
    records.emplace_back(all);
  }
  end(records);
}

void Downloader::fail(const std::string& why) {
  diag_.warn("replication",
             "downloads from the bucket fail, so this follower gets its records directly",
             {{"error", why}});
  bypass_.on_failure(executor_.now());
  if (!spans_.empty()) probe_request_ = request_for(spans_.begin()->first, spans_.begin()->second);
  end(std::vector<base::BytesView>(partitions_.size()));
}

void Downloader::end(const std::vector<base::BytesView>& records) {
  ++round_;
  timeout_timer_.cancel();
  memory_timer_.cancel();
  const auto memory = std::exchange(memory_, nullptr);
  const auto spans = std::exchange(spans_, {});  // The records are views of these.
  partitions_.clear();
  std::exchange(done_, nullptr)(records);
}

// The object may have been deleted by now, and that answer shows as well that the bucket works.
io::Task<void> Downloader::probe() {
  const base::Instant deadline = executor_.now() + shared_->timeout;
  bool has_succeeded = true;
  if (probe_request_) {
    ++shared_->count;
    const auto result = co_await io::get_object(shared_->store, executor_, *probe_request_);
    has_succeeded = (result || result.error().kind == io::ObjectError::Kind::kNoSuchKey ||
                     result.error().kind == io::ObjectError::Kind::kInvalidRange) &&
                    executor_.now() <= deadline;
  }
  if (has_succeeded) diag_.info("replication", "downloads from the bucket are tried again");
  bypass_.end_probe(has_succeeded, executor_.now());
}

}  // namespace broker::transport
