#include "broker/group/epochs/topics_hash.h"

#include <string>

namespace broker::group {

namespace {

// This is FNV-1a.
class Hash {
 public:
  void add(std::string_view text) {
    for (const char c : text) mix(static_cast<unsigned char>(c));
    mix(0xff);  // This byte ends the text, because UTF-8 never contains it.
  }
  void add(std::uint64_t number) {
    for (int shift = 0; shift < 64; shift += 8) mix(static_cast<unsigned char>(number >> shift));
  }
  std::int64_t value() const { return static_cast<std::int64_t>(state_); }

 private:
  void mix(unsigned char byte) { state_ = (state_ ^ byte) * 0x100000001b3; }
  std::uint64_t state_ = 0xcbf29ce484222325;
};

}  // namespace

std::int64_t topics_hash(const std::set<std::string_view>& names, bool with_racks,
                         const Topics& topics) {
  Hash hash;
  for (const std::string_view name : names) {
    const auto topic = topics.find(name);
    if (!topic) continue;
    hash.add(name);
    hash.add(topic->id.high);
    hash.add(topic->id.low);
    hash.add(static_cast<std::uint64_t>(topic->partitions));
    for (std::int32_t p = 0; with_racks && p < topic->partitions; ++p) {
      for (const std::string& rack : topics.racks(topic->id, p)) hash.add(rack);
      hash.add(static_cast<std::uint64_t>(p));
    }
  }
  return hash.value();
}

}  // namespace broker::group
