// Delays a raise of a compacted mirror's delete.retention.ms until the mirror has the records that
// the source had at the raise. The source may have removed their tombstones after the shorter time,
// and the mirror's config is all that tells a new leader so. It lives on the home executor.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/sync_host.h"

namespace broker {

class RetentionRaises {
 public:
  explicit RetentionRaises(SyncHost& host) : host_(host) {}

  struct Topic {
    const ListedTopic* source = nullptr;
    SourceConfigs* configs = nullptr;
  };
  // Puts the mirror's value into the configs of each topic whose raise must wait, and returns what
  // the status says about those, by topic.
  io::Task<std::map<std::string, SkippedItem>> delay(std::vector<Topic> topics,
                                                     meta::ImagePtr image, meta::Configs defaults);
  void keep_only(const std::set<std::string>& topics);

 private:
  struct Raise {
    std::string value;
    std::map<client::TopicPartition, std::int64_t> source_ends;  // They were read after `value`.
  };

  SyncHost& host_;
  std::map<std::string, Raise> raises_;  // by topic
};

}  // namespace broker
