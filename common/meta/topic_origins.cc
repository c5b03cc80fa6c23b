#include "common/meta/topic_origins.h"

#include "common/base/crc32c.h"

namespace meta {

std::uint32_t origin_of_cluster(std::string_view cluster_id) {
  return base::crc32c(base::as_bytes(cluster_id));
}

std::vector<std::uint32_t> origins_of(const Topic& topic, const Image& image) {
  std::vector<std::uint32_t> origins = topic.origins;
  const Link* link = topic.mirror && topic.is_mirror() ? image.link(topic.mirror->link) : nullptr;
  if (link == nullptr) return origins;
  const std::uint32_t source = origin_of_cluster(link->source_cluster_id);
  std::erase(origins, source);
  origins.push_back(source);
  if (origins.size() > kTopicOriginsMax) origins.erase(origins.begin());
  return origins;
}

}  // namespace meta
