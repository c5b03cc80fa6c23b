// Finds missing permissions by writing, reading and deleting a small object. Every broker has one,
// because their credentials can differ. It lives on the home executor.
#pragma once

#include <array>
#include <cstddef>
#include <string>

#include "broker/tier/backup/ownership.h"
#include "common/io/object_store.h"

namespace broker::tier {

inline constexpr std::array kProbedOperations{"write", "read", "delete"};
// For each of the operations, it has the bucket's words if that is denied, and is empty otherwise.
using Denials = std::array<std::string, kProbedOperations.size()>;

class BucketProbe {
 public:
  // All of it outlives the probe, which tells `ownership` whether local copies may be freed.
  BucketProbe(io::ObjectStore& store, io::Executor& home, Ownership& ownership, std::string key);

  // Returns whether all operations have succeeded. An outage leaves the denials as they were.
  io::Task<bool> run();
  const Denials& denials() const { return denials_; }

 private:
  template <class T>
  bool note(std::size_t operation, const io::ObjectResult<T>& result);

  io::ObjectStore& store_;
  io::Executor& home_;
  Ownership& ownership_;
  const std::string key_;
  Denials denials_;
};

}  // namespace broker::tier
