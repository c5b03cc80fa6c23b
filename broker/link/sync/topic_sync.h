// Compares the source's topics, partitions, configs and ACLs with the image, and asks the
// controller for what differs. It lives on the home executor, and runs one pass at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/followed_topics.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/sync_host.h"

namespace broker {

class TopicSync {
 public:
  // It is called before a reverse link takes over a topic, and once for each topic that an earlier
  // coordinator has taken over while the setting `reverse` is still on. This cluster drops each
  // partition's records from the given offset on. Those that replace them have `new_epoch` or a
  // later one.
  using OnTakeOver = std::function<void(const std::string& topic, std::vector<std::int64_t> ends,
                                        std::int32_t new_epoch)>;
  TopicSync(SyncHost& host, OnTakeOver on_take_over);

  // A pass that fails has still done all that it could. A denied topic is skipped, and is no error.
  io::Task<client::Try<void>> pass(meta::Link link);
  std::vector<SkippedItem> skipped() const;
  // Returns whether the last pass of a reverse link has left nothing to take over or to announce.
  bool has_taken_over_all() const { return has_taken_over_all_; }

 private:
  struct Wanted {
    const ListedTopic* topic = nullptr;
    TopicPlan::Action action = TopicPlan::Action::kFollow;
    const SourceMirror* promoted = nullptr;  // It is set if a takeover is to be announced.
  };
  struct Pass;

  io::Task<client::Try<void>> read_source(Pass& pass);
  void plan(Pass& pass, const meta::Image& image);
  void skip_missing_topics(Pass& pass, const meta::Image& image);
  io::Task<void> recall_take_overs(Pass& pass, meta::ImagePtr image);
  io::Task<client::Try<void>> follow_acls(Pass& pass);
  void hold_new_mirrors(Pass& pass, const client::Try<void>& acls);
  io::Task<void> follow_topics(Pass& pass, std::vector<Wanted> topics);
  io::Task<void> announce_take_overs(Pass& pass, std::vector<Wanted>& topics);
  void add_topic(Pass& pass, const meta::Image& image, const Wanted& wanted,
                 const client::Try<SourceConfigs>& configs, const OffsetAnswers& starts,
                 proto::SyncLinkRequest& request);
  io::Task<client::Try<void>> submit(Pass& pass, proto::SyncLinkRequest request);

  SyncHost& host_;
  OnTakeOver on_take_over_;
  std::string next_config_topic_;  // The next pass reads the configs of mirrors from this name on.
  std::set<std::string> announced_;
  bool has_taken_over_all_ = false;
  std::vector<SkippedItem> skipped_;
  std::vector<SkippedItem> promoted_;
  std::map<std::string, std::vector<SkippedItem>, std::less<>> skipped_configs_;  // by topic
};

}  // namespace broker
