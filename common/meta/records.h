// Declares what the *_records.cc files share. Each of them applies some kinds of records and writes
// them to snapshots. Only this folder uses it.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/meta/apply.h"

namespace meta {

inline std::unexpected<std::string> misfit(std::string why) {
  return std::unexpected(std::move(why));
}

inline constexpr std::string_view kLaterRelease = "written by a later release: ";
inline std::unexpected<std::string> too_new(const std::string& what) {
  return misfit(std::string(kLaterRelease) + what);
}

template <class Ids>
std::vector<base::BrokerId> broker_ids(const Ids& ids) {
  std::vector<base::BrokerId> out;
  out.reserve(static_cast<std::size_t>(ids.size()));
  for (std::int32_t id : ids) out.push_back(base::BrokerId(id));
  return out;
}

inline std::vector<base::Uuid> uuids(const auto& ids) {
  std::vector<base::Uuid> out;
  out.reserve(static_cast<std::size_t>(ids.size()));
  for (const proto::Uuid& id : ids) out.push_back(from_proto(id));
  return out;
}

// These return what one item adds to the Footprint. The constants cover the record's other fields.
inline std::int64_t topic_footprint(std::string_view name) { return 48 + std::ssize(name); }
inline std::int64_t partition_footprint(const Partition& partition) {
  return 48 + 32 * std::ssize(partition.replicas);
}
inline std::int64_t config_footprint(std::string_view name, std::string_view key,
                                     std::string_view value) {
  return 24 + std::ssize(name) + std::ssize(key) + std::ssize(value);
}
// The key is a principal, or the entity of a quota.
std::map<std::string, std::int64_t> access_footprints(const Access& access);

// These append the records that rebuild one part of the image from nothing.
void put_cluster(const Image& image, proto::Snapshot& out);
void put_access(const Access& access, proto::Snapshot& out);
void put_links(const Image& image, proto::Snapshot& out);  // It must follow put_access().
void put_bucket(const Image& image, proto::Snapshot& out);
void put_losses(const Image& image, proto::Snapshot& out);
void put_broker(const Broker& broker, proto::Snapshot& out);
void put_topic(const Topic& topic, proto::Snapshot& out);
void put_configs(proto::ConfigResource resource, const std::string& name, const Configs& configs,
                 proto::Snapshot& out);

// The first function saves the fields of `record` that this release does not know, before it is
// applied to `image`. The second adds them to the records of a snapshot.
void keep_later_fields(const proto::Record& record, const Image& image, LaterFields& kept);
void put_later_fields(const Image& image, proto::Snapshot& out);

}  // namespace meta
