// Decides which configs of a share group a link sets and deletes. It is pure.
//
// With each change, the link stores a checksum of the value in one more config of the group. A
// config that still has that value follows the source. One that a user has set, changed or deleted
// here stays as it is.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/broker_config.h"
#include "common/meta/image.h"

namespace broker {

// Returns whether the group has configs from the link's source.
bool has_copied_configs(const meta::Link& link, const meta::Configs& here);

// Returns whether a link's source has configured the group's dead letters, and `topic` is not from
// that source. The source may have named any user in those configs, so no ACL protects the topic.
bool would_expose_to_source(const meta::Image& image, const meta::Configs& here,
                            std::string_view topic);

// Returns this cluster's defaults for the configs that decide which jobs are delivered and given
// up.
meta::Configs share_defaults(const config::BrokerConfig& config, const meta::Image& image);

struct SourceShareConfigs {
  meta::Configs values;
  std::set<std::string> default_keys{};  // These are not set for the group.
};

class ShareConfigCopy {
 public:
  ShareConfigCopy(const meta::Link& link, const meta::Image& image, SourceShareConfigs source,
                  meta::Configs here);

  // From then on a deletion at the source may only be clearing up, so the copies stay.
  void keep_deleted();
  // It does the same, and has it stored, because the group may have no members at the next pass.
  void on_moved();
  // Returns whether the next change turns copies of records on, or sends them to another topic.
  bool directs_copies() const;
  // The group reads a topic that is not the link's, whose records the source's users must not get.
  void keep_dead_letters();

  // Returns whether the link has named a dead-letter topic that somebody has created here since.
  bool names_local_topic() const;
  // Returns whether the dead letters would refuse to copy from one of these topics of the link.
  bool needs_review(const meta::Image& image, std::set<std::string> topics) const;

  // Returns the configs of the next request, or none if there is nothing to do. An empty value
  // deletes its config. Each request is about one config or about the dead letters, so that a
  // refused value holds back no others.
  meta::Configs next_change() const;
  void on_applied(const meta::Configs& change);
  // The earlier copy is deleted instead, because it may allow more than the source now does.
  // Returns false if this change was such a deletion already.
  bool on_refused(const meta::Configs& change);

  std::vector<std::string> differing_keys() const;

 private:
  // These configs change together. The first key names them among the checksums.
  using Keys = std::vector<std::string>;

  bool is_adopted_by_source() const;
  bool is_followed(const Keys& keys) const;
  bool needs_change(const Keys& keys) const;
  meta::Configs change_of(const std::vector<Keys>& all) const;
  meta::Configs dead_letter_change() const;

  std::string source_checksum_;
  std::string origin_;  // Dead letters get it when the link changes them.
  meta::Configs source_;
  std::set<std::string> default_keys_;
  meta::Configs wanted_;  // These are the source's, without those that cannot be copied.
  meta::Configs here_;
  std::set<std::string> kept_;  // These do not follow in this pass.
  meta::Configs checksums_;
  // During a reversal, these are the source's checksums of what it has once copied from here.
  meta::Configs returned_;
  bool may_change_ = false;
  bool is_reversing_ = false;
  bool has_own_dead_letters_ = true;  // Otherwise their topic here is not one of the link's.
  bool has_moved_ = false;
};

}  // namespace broker
