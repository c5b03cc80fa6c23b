#include "controller/node/publisher.h"

#include <string>
#include <utility>

#include "common/base/crc32c.h"
#include "common/meta/apply.h"

namespace controller {
namespace {

// Of one message; a larger entry travels alone.
constexpr std::size_t kMessageBytes = 1 << 20;
// A subscriber that lacks more entries than fit into so many pieces gets a snapshot instead. The
// entries would all wait in the stream's queue, which is bounded.
constexpr std::size_t kBacklogPieces = 16;
// The tail holds as many bytes as the image, and so many pieces more. A transfer therefore loses
// its place only if the metadata changes faster than the transfer advances.
constexpr std::size_t kTailExtraPieces = 64;
constexpr std::size_t kEntryFrameBytes = 32;
// Brokers that take no pieces refuse a larger message.
constexpr std::size_t kWholeImageBytesMax = 64 << 20;
constexpr base::Duration kSnapshotKeptFor = std::chrono::minutes(1);

std::size_t framed_bytes(const raft::Entry& entry) { return entry.data->size() + kEntryFrameBytes; }

bool has_begun(const proto::SnapshotCursor& cursor) {
  return cursor.position() > 0 || cursor.offset() > 0;
}

void add_entry(const raft::Entry& from, proto::MetadataMessage& message) {
  auto* entry = message.add_entries();
  entry->set_offset(from.index.value());
  entry->set_epoch(from.term.value());
  entry->set_batch(*from.data);
}

// Calls `send` with messages that carry the entries in order.
template <class Send>
void pack(const std::vector<raft::Entry>& entries, Send send) {
  proto::MetadataMessage message;
  std::size_t bytes = 0;
  for (const raft::Entry& each : entries) {
    if (bytes > 0 && bytes + each.data->size() > kMessageBytes) {
      send(message.SerializeAsString());
      message.Clear();
      bytes = 0;
    }
    add_entry(each, message);
    bytes += framed_bytes(each);
  }
  if (message.entries_size() > 0) send(message.SerializeAsString());
}

bool log_continues(raft::Index offset, const meta::Image& image, const raft::RaftLog& log) {
  return offset >= log.snapshot().index && offset >= raft::Index(0) && offset <= image.offset();
}

std::vector<raft::Entry> entries_after(raft::Index offset, const meta::Image& image,
                                       const raft::RaftLog& log) {
  std::vector<raft::Entry> entries;
  for (raft::Index index = offset + 1; index <= image.offset(); index = index + 1)
    entries.push_back(log.at(index));
  return entries;
}

}  // namespace

Publisher::Publisher(io::Executor& executor, base::Diag& diag, std::size_t piece_bytes,
                     std::function<void()> prepared)
    : executor_(executor),
      diag_(diag),
      piece_bytes_(piece_bytes),
      prepared_(std::move(prepared)),
      release_([this] { release(); }) {}

bool Publisher::tail_continues(raft::Index offset, const meta::Image& image) const {
  return tail_ && tail_->end == image.offset() && offset <= tail_->end &&
         tail_->end.value() - offset.value() <= std::ssize(tail_->entries);
}

// A cursor with an offset and no position says that the subscriber has an image of that offset.
bool Publisher::can_catch_up(const proto::SnapshotCursor& cursor, const meta::Image& image) const {
  return has_begun(cursor) && cursor.position() == 0 &&
         tail_continues(raft::Index(cursor.offset()), image);
}

void Publisher::extend_tail(const raft::Entry& entry) {
  if (!tail_ || entry.index != tail_->end + 1) return;
  tail_->end = entry.index;
  tail_->entries.push_back(entry);
  tail_->bytes += framed_bytes(entry);
  for (; tail_->bytes > tail_->bytes_max; tail_->entries.pop_front())
    tail_->bytes -= framed_bytes(tail_->entries.front());
}

bool Publisher::is_recent(raft::Index offset, const meta::Image& image,
                          const raft::RaftLog& log) const {
  if (!log_continues(offset, image, log)) return false;
  std::size_t bytes = 0;
  for (const raft::Entry& each : entries_after(offset, image, log)) bytes += framed_bytes(each);
  return bytes <= kBacklogPieces * piece_bytes_;
}

Publisher::Start Publisher::start_of(const proto::MetadataRequest& request,
                                     const meta::Image& image, const raft::RaftLog& log) const {
  const raft::Index have(request.have_offset());
  if (!request.has_cursor())
    return log_continues(have, image, log) ? Start::kEntries : Start::kWholeImage;
  // A subscriber that was ahead of this log has another history, even once the log has caught up.
  if (!has_begun(request.cursor()) && is_recent(have, image, log)) return Start::kEntries;
  return std::cmp_greater(image.footprint().total(), piece_bytes_) ? Start::kPiece
                                                                   : Start::kWholeImage;
}

bool Publisher::prepare(const proto::MetadataRequest& request, const meta::ImagePtr& image,
                        const raft::RaftLog& log) {
  if (start_of(request, *image, log) != Start::kPiece) return true;
  executor_.timers().set(release_, executor_.now() + kSnapshotKeptFor);
  if (can_catch_up(request.cursor(), *image)) return true;
  if (snapshot_ && tail_continues(snapshot_->offset, *image)) return true;
  if (std::exchange(*is_serializing_, true)) return false;
  if (snapshot_ && has_begun(request.cursor())) {
    diag_.warn("publisher",
               "a broker's transfer of the metadata begins again, because too much has changed "
               "meanwhile; if this repeats, check the broker's network",
               {{"broker", std::to_string(request.broker_id())}});
  }
  snapshot_ = nullptr;
  if (!tail_continues(image->offset(), *image)) tail_ = Tail{.end = image->offset()};
  tail_->bytes_max =
      static_cast<std::size_t>(image->footprint().total()) + kTailExtraPieces * piece_bytes_;
  const auto made = std::make_shared<Serialized>(Serialized{.offset = image->offset()});
  executor_.blocking(
      [made, image] {
        made->bytes = meta::encode_snapshot(*image);
        made->checksum = base::crc32c(base::as_bytes(made->bytes));
      },
      [this, made, owner = std::weak_ptr(is_serializing_)] {
        if (owner.expired()) return;
        *is_serializing_ = false;
        snapshot_ = made;
        executor_.timers().set(release_, executor_.now() + kSnapshotKeptFor);
        diag_.info("publisher", "a snapshot of the metadata is ready for the brokers",
                   {{"offset", std::to_string(made->offset.value())},
                    {"bytes", std::to_string(made->bytes.size())}});
        prepared_();
      });
  return false;
}

void Publisher::subscribe(const proto::MetadataRequest& request, std::shared_ptr<io::RpcSink> sink,
                          const meta::Image& image, const raft::RaftLog& log,
                          std::function<void()> gone) {
  const std::uint64_t id = next_id_++;
  sink->on_gone = [this, id, gone = std::move(gone)] {
    const auto keep = gone;  // this call may be all that holds it
    subscribers_.erase(id);
    keep();
  };
  subscribers_[id].sink = sink;  // before the first send, which may find it gone
  const raft::Index have(request.have_offset());
  if (have > image.offset() && !has_begun(request.cursor())) {
    diag_.error("publisher",
                "a broker has newer metadata than this controller, which sends it a snapshot",
                {{"theirs", std::to_string(have.value())},
                 {"ours", std::to_string(image.offset().value())}});
  }
  switch (start_of(request, image, log)) {
    case Start::kEntries:
      return pack(entries_after(have, image, log),
                  [&](std::string message) { sink->send(std::move(message)); });
    case Start::kPiece: {
      const proto::MetadataMessage message = piece_at(request.cursor(), image);
      subscribers_[id].gets_entries = message.piece().last();
      return sink->send(message.SerializeAsString());
    }
    case Start::kWholeImage:
      if (whole(image).size() <= kWholeImageBytesMax) return sink->send(whole(image));
      diag_.error("publisher",
                  "a broker of an earlier release cannot load more than 64 MiB of metadata; "
                  "upgrade it, or delete topics or configs",
                  {{"broker", std::to_string(request.broker_id())}});
      return std::exchange(sink->on_gone, nullptr)();
  }
}

proto::MetadataMessage Publisher::piece_at(const proto::SnapshotCursor& cursor,
                                           const meta::Image& image) {
  proto::MetadataMessage message;
  if (can_catch_up(cursor, image)) {
    add_tail(raft::Index(cursor.offset()), message);
    return message;
  }
  const Serialized& snapshot = *snapshot_;
  const bool resumes = cursor.offset() == snapshot.offset.value() &&
                       cursor.checksum() == snapshot.checksum &&
                       cursor.position() < snapshot.bytes.size();
  const std::size_t position = resumes ? cursor.position() : 0;
  proto::SnapshotPiece& piece = *message.mutable_piece();
  piece.mutable_start()->set_offset(snapshot.offset.value());
  piece.mutable_start()->set_checksum(snapshot.checksum);
  piece.mutable_start()->set_position(position);
  piece.set_data(snapshot.bytes.substr(position, piece_bytes_));
  if (position + piece.data().size() == snapshot.bytes.size()) add_tail(snapshot.offset, message);
  return message;
}

// Adds about one piece of the entries after `offset`. The piece is the last if that is all of them.
void Publisher::add_tail(raft::Index offset, proto::MetadataMessage& message) const {
  auto next = tail_->entries.end() - (tail_->end.value() - offset.value());
  for (std::size_t bytes = 0; next != tail_->entries.end() && bytes < piece_bytes_; ++next) {
    add_entry(*next, message);
    bytes += framed_bytes(*next);
  }
  message.mutable_piece()->set_last(next == tail_->entries.end());
}

// An image that was too large is serialized again only once it has shrunk.
const std::string& Publisher::whole(const meta::Image& image) {
  executor_.timers().set(release_, executor_.now() + kSnapshotKeptFor);
  const std::int64_t footprint = image.footprint().total();
  const bool stays_too_large =
      whole_ && whole_->message.size() > kWholeImageBytesMax && footprint >= whole_->footprint;
  if (!stays_too_large && (!whole_ || whole_->offset != image.offset())) {
    proto::MetadataMessage message;
    *message.mutable_snapshot() = meta::to_snapshot(image);
    whole_ = Whole{image.offset(), footprint, message.SerializeAsString()};
  }
  return whole_->message;
}

void Publisher::broadcast(const std::string& message) {
  // A send may find its subscriber gone.
  const auto subscribers = subscribers_;
  for (const auto& [id, each] : subscribers) {
    if (each.gets_entries) each.sink->send(message);
  }
}

void Publisher::committed(std::vector<raft::Entry> entries) {
  for (const raft::Entry& each : entries) extend_tail(each);
  std::erase_if(entries, [&](const raft::Entry& each) { return each.index <= published_; });
  if (entries.empty()) return;
  published_ = entries.back().index;
  if (subscribers_.empty()) return;
  pack(entries, [this](const std::string& message) { broadcast(message); });
}

// An image that is too large breaks the streams, and their subscribers then ask for pieces.
void Publisher::jumped(const meta::Image& image) {
  if (image.offset() <= published_) return;
  published_ = image.offset();
  if (!subscribers_.empty()) broadcast(whole(image));
}

void Publisher::close() {
  for (auto& [id, each] : subscribers_) each.sink->on_gone = nullptr;
  subscribers_.clear();
  is_serializing_ = std::make_shared<bool>(false);  // This disowns the work that is under way.
  release();
}

void Publisher::release() {
  tail_.reset();
  snapshot_ = nullptr;
  whole_.reset();
  release_.cancel();
}

}  // namespace controller
