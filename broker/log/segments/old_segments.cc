#include "broker/log/segments/old_segments.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <expected>
#include <memory>
#include <string_view>
#include <utility>

#include "broker/log/segments/copy_file.h"
#include "broker/log/segments/segment.h"
#include "common/record/batch_view.h"
#include "common/record/old_format.h"

namespace broker {
namespace {

constexpr std::size_t kPieceBytes = 1 << 20;
constexpr std::size_t kMessageBytesMax = 100 << 20;  // Kafka's default limit for a request
constexpr std::size_t kPlainBytesMax = 256 << 20;

// Reader reads a file from its beginning, through a buffer.
class Reader {
 public:
  Reader(std::shared_ptr<io::File> file, std::uint64_t size) : file_(std::move(file)), end_(size) {}
  std::uint64_t position() const { return position_; }
  std::uint64_t left() const { return end_ - position_; }
  void skip(std::uint64_t count) { position_ += count; }

  // Returns the next `count` bytes, or fewer at the end. They are valid until the next call.
  io::IoResult<base::BytesView> peek(std::uint64_t count) {
    count = std::min(count, left());
    if (position_ < from_ || position_ + count > from_ + buffer_.size()) {
      buffer_.resize(std::min<std::uint64_t>(left(), std::max<std::uint64_t>(count, kPieceBytes)));
      auto got = file_->read_at(buffer_, position_);
      if (!got) return std::unexpected(got.error());
      buffer_.resize(*got);
      from_ = position_;
    }
    const base::BytesView rest = base::BytesView(buffer_).subspan(position_ - from_);
    return rest.first(std::min<std::uint64_t>(count, rest.size()));
  }

 private:
  std::shared_ptr<io::File> file_;
  const std::uint64_t end_;
  std::uint64_t position_ = 0;
  std::uint64_t from_ = 0;
  base::Bytes buffer_;
};

class Writer {
 public:
  Writer(std::shared_ptr<io::File> file, std::uint64_t bytes_max)
      : file_(std::move(file)), bytes_max_(bytes_max) {}

  io::IoResult<void> add(base::BytesView bytes) {
    buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
    return buffer_.size() < kPieceBytes ? io::IoResult<void>() : flush();
  }
  io::IoResult<void> finish() {
    if (auto done = flush(); !done) return done;
    return file_->sync_data();
  }

 private:
  io::IoResult<void> flush() {
    if (position_ + buffer_.size() > bytes_max_) {
      return io::io_failure(EBADMSG, "the converted segment would be larger than 2 GiB");
    }
    if (auto wrote = file_->write_at(buffer_, position_); !wrote) return wrote;
    position_ += buffer_.size();
    buffer_.clear();
    return {};
  }

  std::shared_ptr<io::File> file_;
  const std::uint64_t bytes_max_;
  std::uint64_t position_ = 0;
  base::Bytes buffer_;
};

io::IoResult<Reader> open_segment(io::Disk& disk, const std::string& path) {
  auto file = disk.open(path, io::OpenMode::kRead);
  if (!file) return std::unexpected(file.error());
  auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  return Reader(*file, *size);
}

io::IoResult<void> copy(Reader& from, std::uint64_t count, Writer& to) {
  while (count > 0) {
    auto bytes = from.peek(std::min<std::uint64_t>(count, kPieceBytes));
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty()) return io::io_failure(EBADMSG, "the file ends early");
    if (auto done = to.add(*bytes); !done) return done;
    count -= bytes->size();
    from.skip(bytes->size());
  }
  return {};
}

// Returns the size of the batch of format 2 that begins with `head`, or 0 if none does.
std::uint64_t batch_size(base::BytesView head) {
  if (head.size() < record::kOldMessageHead) return 0;
  if (std::to_integer<int>(head[record::Layout::kMagic]) != record::kMagicV2) return 0;
  const auto length = base::load_be<std::int32_t>(&head[record::Layout::kLength]);
  return length < 0 ? 0 : record::kLogOverhead + static_cast<std::uint64_t>(length);
}

// The error says why the bytes are neither a message nor a batch.
using Converted = std::expected<void, std::string_view>;

// Converts one message, or copies one batch.
io::IoResult<Converted> convert_next(Reader& from, Writer& to) {
  auto head = from.peek(record::kOldMessageHead);
  if (!head) return std::unexpected(head.error());
  if (const std::uint64_t size = batch_size(*head); size > 0 && size <= from.left()) {
    if (auto done = copy(from, size, to); !done) return std::unexpected(done.error());
    return Converted();
  }
  const auto size = record::old_message_size(*head);
  if (!size || *size > from.left()) return Converted(std::unexpect, "there is no whole message");
  if (*size > kMessageBytesMax) return Converted(std::unexpect, "the message is too large");
  auto bytes = from.peek(*size);
  if (!bytes) return std::unexpected(bytes.error());
  const auto batch = record::upconvert_old_message(*bytes, kPlainBytesMax);
  if (!batch) return Converted(std::unexpect, batch.error());
  if (auto done = to.add(*batch); !done) return std::unexpected(done.error());
  from.skip(*size);
  return Converted();
}

io::IoResult<void> convert_all(io::Disk& disk, const std::string& directory,
                               const std::string& path, Unreadable rule, Writer& to) {
  auto from = open_segment(disk, path);
  if (!from) return std::unexpected(from.error());
  while (from->left() > 0) {
    const auto converted = convert_next(*from, to);
    if (!converted) return std::unexpected(converted.error());
    if (converted->has_value()) continue;
    if (rule == Unreadable::kCopy) return copy(*from, from->left(), to);
    if (rule == Unreadable::kSetAside) {
      return copy_file(disk, path, directory + "/damaged-old-" + path.substr(directory.size() + 1));
    }
    return io::io_failure(EBADMSG, "the message at " + std::to_string(from->position()) +
                                       " cannot be read: " + std::string(converted->error()) +
                                       "; nothing was changed");
  }
  return {};
}

}  // namespace

io::IoResult<bool> starts_with_old_format(io::Disk& disk, const std::string& directory,
                                          base::Offset base) {
  auto segment = open_segment(disk, segment_path(directory, base, ".log"));
  if (!segment) return std::unexpected(segment.error());
  auto head = segment->peek(record::kOldMessageHead);
  if (!head) return std::unexpected(head.error());
  const auto size = record::old_message_size(*head);
  if (!size || *size > kMessageBytesMax) return false;
  auto message = segment->peek(*size);
  if (!message) return std::unexpected(message.error());
  return record::is_old_message(*message);
}

io::IoResult<void> convert_old_segment(io::Disk& disk, const std::string& directory,
                                       base::Offset base, Unreadable rule,
                                       std::uint64_t bytes_max) {
  const std::string path = segment_path(directory, base, ".log");
  const std::string made = path + ".cleaned";
  auto file = disk.open(made, io::OpenMode::kCreateEmpty);
  if (!file) return std::unexpected(file.error());
  Writer to(*file, bytes_max);
  auto done = convert_all(disk, directory, path, rule, to);
  if (done) done = to.finish();
  if (!done) {
    static_cast<void>(disk.remove(made));  // it may be what fills the disk
    return io::io_failure(done.error().code, "converting " + path + ": " + done.error().what);
  }
  if (auto named = disk.rename(made, path + ".swap"); !named) return named;
  return disk.sync_directory(directory);
}

}  // namespace broker
