#include "tests/sim/sim_object_store.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/check.h"
#include "tests/sim/sim_clock.h"

namespace sim {
namespace {

using ObjectErrorKind = io::ObjectError::Kind;

std::unexpected<io::ObjectError> object_failure(ObjectErrorKind kind, const std::string& bucket,
                                                const std::string& key, const std::string& cause,
                                                int file_errno = 0) {
  return std::unexpected(io::ObjectError{
      .kind = kind,
      .message = "the request for " + key + " in the bucket " + bucket + " failed: " + cause,
      .file_errno = file_errno});
}

io::ObjectResult<std::string> read_object_body(io::PutObject& request, const std::string& bucket) {
  std::string bytes;
  for (const io::PutObject::Piece& piece : request.body) {
    const std::size_t start = bytes.size();
    if (const auto* slice = std::get_if<io::FileSlice>(&piece)) {
      bytes.resize(start + slice->length);
      const auto read = slice->file->read_at(
          std::as_writable_bytes(std::span(bytes)).subspan(start), slice->position);
      if (!read || *read != slice->length) {
        const io::IoError error = read ? io::IoError{EIO, "the file is too short"} : read.error();
        return object_failure(ObjectErrorKind::kLocalFile, bucket, request.key, error.what,
                              error.code);
      }
    } else {
      bytes += std::get<std::string>(piece);
    }
  }
  // The pieces end anywhere, as those of the real store do.
  base::Random random(bytes.size());
  for (base::BytesView rest = base::as_bytes(bytes); request.inspect && !rest.empty();) {
    const base::BytesView piece = rest.first(1 + random.below(rest.size()));
    rest = rest.subspan(piece.size());
    if (!request.inspect(piece))
      return object_failure(ObjectErrorKind::kCancelled, bucket, request.key, "it was cancelled");
  }
  return bytes;
}

}  // namespace

SimBucket::Faults SimBucket::Faults::unreliable() {
  return {.slow_percent = 2,
          .refused_percent = 4,
          .answer_lost_percent = 3,
          .half_done_percent = 3,
          .late_percent = 2,
          .repeated_percent = 2};
}

SimBucket::SimBucket(World& world, std::string name)
    : wall_ms([&world] { return SimClock(world).wall_ms(); }),
      world_(world),
      name_(std::move(name)),
      random_(world.random("bucket " + name_)) {}

std::uint64_t SimBucket::count(Operation operation) const {
  const auto found = counts_.find(operation);
  return found == counts_.end() ? 0 : found->second;
}

SimBucket::Fault SimBucket::draw_fault(const Request& request) {
  ++counts_[request.operation];
  if (const auto chosen = choose_fault ? choose_fault(request) : std::nullopt) return *chosen;
  const std::array<std::pair<Fault, std::uint32_t>, 5> percents = {
      {{Fault::kRefused, faults.refused_percent},
       {Fault::kAnswerLost, faults.answer_lost_percent},
       {Fault::kHalfDone, faults.half_done_percent},
       {Fault::kLate, faults.late_percent},
       {Fault::kRepeated, faults.repeated_percent}}};
  std::uint64_t drawn = random_.below(100);
  for (const auto& [fault, percent] : percents) {
    if (drawn < percent) return fault;
    drawn -= percent;
  }
  return Fault::kNone;
}

base::Duration SimBucket::draw_delay() {
  const base::Duration most =
      random_.chance(faults.slow_percent, 100) ? faults.slow_max : faults.delay_max;
  return base::Duration(
      random_.between(faults.delay_min.count(), std::max(most, faults.delay_min).count() + 1));
}

void SimBucket::write(const std::string& client, const std::string& key, const std::string& bytes) {
  Object& object = objects[key];
  object = {.bytes = bytes, .modified_ms = wall_ms() / 1000 * 1000};
  world_.trace("object written", key);
  if (on_change) on_change(client, key, &object);
}

void SimBucket::erase(const std::string& client, const std::string& key) {
  if (objects.erase(key) == 0) return;
  world_.trace("object deleted", key);
  if (on_change) on_change(client, key, nullptr);
}

io::ObjectResult<io::ObjectData> SimBucket::read(const io::GetObject& request) {
  const auto failure = [&](ObjectErrorKind kind, const std::string& cause) {
    return object_failure(kind, name_, request.key, cause);
  };
  const auto found = objects.find(request.key);
  if (found == objects.end()) return failure(ObjectErrorKind::kNoSuchKey, "it does not exist");
  const std::string& whole = found->second.bytes;
  if ((request.start > 0 || request.length) && request.start >= whole.size())
    return failure(ObjectErrorKind::kInvalidRange, "the range starts after the object's end");
  std::string bytes = whole.substr(request.start, request.length.value_or(whole.size()));
  const std::uint64_t size = bytes.size();
  if (size > request.bytes_max) return failure(ObjectErrorKind::kTooLarge, "it is too large");
  if (size > 0 && random_.chance(faults.damaged_percent, 100)) bytes[random_.below(size)] ^= 0x10;
  return io::ObjectData{.bytes = std::move(bytes), .size = size, .object_size = whole.size()};
}

io::ObjectListing SimBucket::list(const io::ListObjects& request) const {
  io::ObjectListing listing{.store_time_ms = wall_ms() / 1000 * 1000};
  std::string last = request.start_after;
  auto each =
      last < request.prefix ? objects.lower_bound(request.prefix) : objects.upper_bound(last);
  for (; each != objects.end() && each->first.starts_with(request.prefix);
       each = objects.upper_bound(last)) {
    if (listing.objects.size() + listing.folders.size() ==
        std::min(request.limit, io::ListObjects::kLimitMax)) {
      listing.next = last;
      break;
    }
    const auto& [key, object] = *each;
    const std::size_t end = request.delimiter.empty()
                                ? std::string::npos
                                : key.find(request.delimiter, request.prefix.size());
    if (end == std::string::npos) {
      listing.objects.push_back({key, object.bytes.size(), object.modified_ms});
      last = key;
    } else {
      listing.folders.push_back(key.substr(0, end + request.delimiter.size()));
      last = std::max(key, io::after_folder(listing.folders.back()));
    }
  }
  return listing;
}

SimObjectStore::SimObjectStore(SimBucket& bucket, std::string client)
    : bucket_(bucket), client_(std::move(client)) {}

SimObjectStore::~SimObjectStore() = default;

void SimObjectStore::send(SimBucket::Operation operation, const std::string& key, Effect effect,
                          Waiting waiting) {
  using Fault = SimBucket::Fault;
  waiting_->emplace(++last_id_, std::move(waiting));
  const auto answer = [all = std::weak_ptr(waiting_),
                       id = last_id_](const std::optional<io::ObjectError>& error) {
    if (all.expired()) return;
    all.lock()->at(id).executor->post([all, id, error] {
      if (all.expired()) return;
      auto found = all.lock()->extract(id);
      found.mapped().answer(error);
    });
  };
  const Fault drawn = bucket_.draw_fault({client_, operation, key});
  const bool writes =
      operation != SimBucket::Operation::kGet && operation != SimBucket::Operation::kList;
  bucket_.world_.after(bucket_.draw_delay(), [&bucket = bucket_, client = client_, key, drawn,
                                              writes, effect = std::move(effect), answer] {
    const bool is_cut_off = bucket.faults.cut_off.contains(client);
    const Fault fault = bucket.faults.error || is_cut_off ? Fault::kRefused : drawn;
    bucket.world_.trace("object request", static_cast<std::uint64_t>(fault));
    if (fault != Fault::kRefused && fault != Fault::kLate) effect(fault == Fault::kHalfDone);
    const base::Duration way_back = bucket.draw_delay();
    if (writes && (fault == Fault::kLate || fault == Fault::kRepeated)) {
      const base::Duration later(bucket.random_.between(1, bucket.faults.late_max.count() + 2));
      bucket.world_.after(way_back + later, [effect] { effect(false); });
    }
    std::optional<io::ObjectError> error;
    if (fault != Fault::kNone && fault != Fault::kRepeated) {
      error = object_failure(bucket.faults.error.value_or(ObjectErrorKind::kUnavailable),
                             bucket.name_, key, "the simulated store has a fault")
                  .error();
    }
    bucket.world_.after(way_back, [answer, error] { answer(error); });
  });
}

void SimObjectStore::put(io::PutObject request, io::Executor& executor, Done<void> done) {
  auto body = std::make_shared<io::ObjectResult<std::string>>(read_object_body(request, bucket()));
  const auto effect = [&bucket = bucket_, client = client_, key = request.key, body](bool is_half) {
    if (!*body) return;
    if (!is_half) return bucket.write(client, key, **body);
    // An empty object has no part that could stay behind.
    if (!(*body)->empty()) bucket.unfinished_uploads.push_back({key, bucket.world_.now()});
  };
  auto answer = [body, done = std::move(done)](std::optional<io::ObjectError> error) mutable {
    if (!*body) error = body->error();
    done(error ? std::unexpected(*error) : io::ObjectResult<void>());
  };
  send(SimBucket::Operation::kPut, request.key, effect, {&executor, std::move(answer)});
}

void SimObjectStore::get(io::GetObject request, io::Executor& executor, Done<io::ObjectData> done) {
  CHECK(request.length != 0U);
  const std::shared_ptr<io::File> file = std::move(request.file);
  auto data = std::make_shared<io::ObjectResult<io::ObjectData>>();
  const auto effect = [&bucket = bucket_, request, data](bool is_half) {
    *data = bucket.read(request);
    if (is_half && *data) (*data)->bytes.resize((*data)->size / 2);
  };
  auto answer = [name = bucket(), request, file, data,
                 done = std::move(done)](std::optional<io::ObjectError> error) mutable {
    if (file && *data && !(*data)->bytes.empty()) {
      const std::string bytes = std::exchange((*data)->bytes, {});
      if (const auto wrote = file->write_at(base::as_bytes(bytes), request.file_position); !wrote) {
        return done(object_failure(ObjectErrorKind::kLocalFile, name, request.key,
                                   wrote.error().what, wrote.error().code));
      }
    }
    done(error ? std::unexpected(*error) : std::move(*data));
  };
  send(SimBucket::Operation::kGet, request.key, effect, {&executor, std::move(answer)});
}

void SimObjectStore::list(io::ListObjects request, io::Executor& executor,
                          Done<io::ObjectListing> done) {
  CHECK(request.limit > 0);
  auto listing = std::make_shared<io::ObjectListing>();
  const auto effect = [&bucket = bucket_, request, listing](bool /*is_half*/) {
    *listing = bucket.list(request);
  };
  auto answer = [listing, done = std::move(done)](std::optional<io::ObjectError> error) mutable {
    if (error) return done(std::unexpected(*error));
    done(std::move(*listing));
  };
  send(SimBucket::Operation::kList, request.prefix, effect, {&executor, std::move(answer)});
}

void SimObjectStore::remove(io::DeleteObjects request, io::Executor& executor, Done<void> done) {
  const std::string first = request.keys.empty() ? "" : request.keys.front();
  const auto effect = [&bucket = bucket_, client = client_,
                       keys = std::move(request.keys)](bool is_half) {
    for (const std::string& key : keys) {
      if (!is_half || bucket.random_.chance(1, 2)) bucket.erase(client, key);
    }
  };
  auto answer = [done = std::move(done)](std::optional<io::ObjectError> error) mutable {
    done(error ? std::unexpected(*error) : io::ObjectResult<void>());
  };
  send(SimBucket::Operation::kDelete, first, effect, {&executor, std::move(answer)});
}

void SimObjectStore::abort_uploads(io::AbortUploads request, io::Executor& executor,
                                   Done<std::size_t> done) {
  auto count = std::make_shared<std::size_t>(0);
  const auto effect = [&bucket = bucket_, request, count](bool /*is_half*/) {
    *count += std::erase_if(bucket.unfinished_uploads, [&](const auto& upload) {
      return upload.key.starts_with(request.prefix) &&
             bucket.world_.now() - upload.begun >= request.age_min;
    });
  };
  auto answer = [count, done = std::move(done)](std::optional<io::ObjectError> error) mutable {
    if (error) return done(std::unexpected(*error));
    done(*count);
  };
  send(SimBucket::Operation::kAbortUploads, request.prefix, effect, {&executor, std::move(answer)});
}

}  // namespace sim
