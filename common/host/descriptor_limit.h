// Manages how many files and connections this process may have open.
#pragma once

#include <cstddef>

namespace host {

// Raises the soft limit to the hard limit. Shells and service managers often set it to 1,024, which
// a broker's partitions and clients soon exceed. Call this first in main().
void raise_descriptor_limit();

// Divides the descriptors, so that many clients cannot prevent logs from being opened. The
// remainder is for the metadata, other brokers and temporary files.
struct DescriptorShares {
  std::size_t files = 0;  // counts the files that logs keep open
  std::size_t connections = 0;
};
DescriptorShares share_descriptors(std::size_t limit);
// Divides the current limit.
DescriptorShares share_descriptors();

}  // namespace host
