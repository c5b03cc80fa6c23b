#include "broker/tier/backup/bucket_probe.h"

#include <utility>

namespace broker::tier {
namespace {

constexpr std::size_t kProbeWrite = 0;
constexpr std::size_t kProbeRead = 1;
constexpr std::size_t kProbeDelete = 2;

}  // namespace

BucketProbe::BucketProbe(io::ObjectStore& store, io::Executor& home, Ownership& ownership,
                         std::string key)
    : store_(store), home_(home), ownership_(ownership), key_(std::move(key)) {
  ownership_.set_read_back(Ownership::ReadBack::kUntried);
}

template <class T>
bool BucketProbe::note(std::size_t operation, const io::ObjectResult<T>& result) {
  if (result) {
    denials_[operation].clear();
  } else if (result.error().kind == io::ObjectError::Kind::kDenied ||
             result.error().kind == io::ObjectError::Kind::kRefused) {
    denials_[operation] = result.error().message;
  }
  return result.has_value();
}

io::Task<bool> BucketProbe::run() {
  io::PutObject request{.key = key_, .is_urgent = true};
  request.body.emplace_back(std::string("Moldau checks its permissions with this object.\n"));
  if (!note(kProbeWrite, co_await io::put_object(store_, home_, std::move(request))))
    co_return false;
  const bool is_read =
      note(kProbeRead, co_await io::get_object(store_, home_, {.key = key_, .is_urgent = true}));
  if (is_read) ownership_.set_read_back(Ownership::ReadBack::kWorks);
  if (!denials_[kProbeRead].empty()) ownership_.set_read_back(Ownership::ReadBack::kDenied);
  io::DeleteObjects deletion{.keys = {key_}};
  co_return note(kProbeDelete, co_await io::delete_objects(store_, home_, std::move(deletion))) &&
      is_read;
}

}  // namespace broker::tier
