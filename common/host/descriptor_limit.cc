#include "common/host/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace host {
namespace {

// More descriptors would go unused, because an idle log keeps no file open.
constexpr std::size_t kFilesMax = 8192;
constexpr std::size_t kRestMax = 1024;

}  // namespace

void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);  // If this fails, the limit stays as it was.
}

DescriptorShares share_descriptors(std::size_t limit) {
  const std::size_t files = std::min(kFilesMax, limit / 4);
  const std::size_t rest = std::min(kRestMax, limit / 4);
  return {.files = files, .connections = limit - files - rest};
}

DescriptorShares share_descriptors() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return share_descriptors(1024);
  return share_descriptors(std::min<rlim_t>(limit.rlim_cur, 1 << 30));
}

}  // namespace host
