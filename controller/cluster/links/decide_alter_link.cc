// Decides on the creation, the settings and the deletion of cluster links.
#include <algorithm>
#include <string>
#include <utility>

#include "common/base/level.h"
#include "common/config/broker_config.h"
#include "common/meta/apply.h"
#include "common/meta/reportable_text.h"
#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/links/groups_ahead.h"
#include "controller/cluster/links/limits.h"
#include "controller/cluster/links/link_rules.h"

namespace controller::cluster {
namespace {

using wire::ErrorCode;
using LinkPatterns = google::protobuf::RepeatedPtrField<std::string>;

std::unexpected<Refusal> bad_link_setting(std::string why) {
  return refuse(ErrorCode::kInvalidRequest, std::move(why));
}

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool has_only(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(
      text, [&](char c) { return is_letter_or_digit(c) || punctuation.contains(c); });
}

// Such a name is safe as a file name, as a command's argument and as a metric's label.
Verdict<void> check_plain_name(const std::string& what, const std::string& name,
                               std::size_t size_max) {
  if (!name.empty() && name.size() <= size_max && is_letter_or_digit(name.front()) &&
      has_only(name, "._-")) {
    return {};
  }
  return bad_link_setting("'" + meta::reportable_text(name) + "' is not a valid name for " + what +
                          ". A name has 1 to " + std::to_string(size_max) +
                          " letters, digits, '.', '_' and '-', and begins with a letter or digit.");
}

Verdict<void> check_source_address(const std::string& text, const meta::Image& image) {
  const auto address = config::parse_host_port(text);
  if (!address || address->port == 0 || address->host.empty() ||
      address->host.size() > kLinkTextBytesMax || !has_only(address->host, "._-:%")) {
    return bad_link_setting("The source address '" + meta::reportable_text(text) +
                            "' is not of the form HOST:PORT.");
  }
  for (const auto& [id, broker] : image.brokers()) {
    for (const meta::Listener& listener : broker->listeners) {
      if (listener.host != address->host || listener.port != address->port) continue;
      return bad_link_setting("The source address " + text + " belongs to broker " +
                              std::to_string(id.value()) +
                              " of this cluster. A cluster cannot mirror itself.");
    }
  }
  return {};
}

// An address that the link already has is not checked again. Otherwise a link could not be paused
// once this cluster has taken over the source's host names.
Verdict<void> check_source_addresses(const proto::LinkRecord& link, const meta::Link* before,
                                     const meta::Image& image) {
  if (link.source().empty() || link.source_size() > kSourceAddressesMax) {
    return bad_link_setting("A link needs 1 to " + std::to_string(kSourceAddressesMax) +
                            " addresses of its source.");
  }
  for (const std::string& each : link.source()) {
    if (before != nullptr && std::ranges::count(before->source, each) > 0) continue;
    if (auto good = check_source_address(each, image); !good) return good;
  }
  return {};
}

Verdict<void> check_group_pattern(const std::string& pattern) {
  if (!pattern.empty() && pattern.size() <= kLinkTextBytesMax && pattern != ".*") return {};
  return bad_link_setting("'" + meta::reportable_text(pattern) +
                          "' is not a group pattern. A pattern has 1 to " +
                          std::to_string(kLinkTextBytesMax) +
                          " characters, and * stands for any characters in it. It is not a "
                          "regular expression.");
}

Verdict<void> check_link_patterns(const proto::LinkRecord& link) {
  if (link.topics().empty()) {
    return bad_link_setting("A link needs at least one topic pattern. '*' selects all topics.");
  }
  using Check = Verdict<void> (*)(const std::string&);
  const std::pair<const LinkPatterns*, Check> lists[] = {
      {&link.topics(), check_topic_pattern},
      {&link.excluded_topics(), check_topic_pattern},
      {&link.groups(), check_group_pattern},
      {&link.excluded_groups(), check_group_pattern}};
  for (const auto& [patterns, check] : lists) {
    if (patterns->size() > kPatternsMax) {
      return bad_link_setting("A list may have at most " + std::to_string(kPatternsMax) +
                              " patterns.");
    }
    for (const std::string& pattern : *patterns) {
      if (auto good = check(pattern); !good) return good;
    }
  }
  return {};
}

Verdict<void> check_link_settings(const proto::LinkRecord& link, const meta::Link* before,
                                  const meta::Image& image) {
  if (auto good = check_source_addresses(link, before, image); !good) return good;
  if (!link.credentials().empty()) {
    auto good = check_plain_name("credentials", link.credentials(), kCredentialsNameBytesMax);
    if (!good) return good;
  }
  if (link.bytes_per_second() < 0) return bad_link_setting("The throttle must not be negative.");
  if (link.tier_mirrors() && image.level() < base::kLossLevel) {
    return bad_link_setting("A link that tiers its mirrors needs feature version " +
                            std::to_string(base::kLossLevel) + ".");
  }
  return check_link_patterns(link);
}

Verdict<void> create_link(const proto::LinkRecord& link, const meta::Image& image,
                          std::vector<proto::Record>& out) {
  if (auto enabled = check_links_enabled(image); !enabled) return enabled;
  if (auto good = check_plain_name("a link", link.name(), kLinkNameBytesMax); !good) return good;
  if (image.link(link.name()) != nullptr) {
    return refuse(ErrorCode::kDuplicateResource, "The link '" + link.name() + "' already exists.");
  }
  if (auto good = check_link_settings(link, nullptr, image); !good) return good;
  if (!link.source_cluster_id().empty()) {
    if (auto good = check_source_cluster_id(link.source_cluster_id(), image); !good) return good;
  }
  if (image.links()->size() >= kLinksMax) {
    return refuse(ErrorCode::kPolicyViolation,
                  "A cluster may have at most " + std::to_string(kLinksMax) + " links.");
  }
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->mirror || topic->mirror->link != link.name()) continue;
    meta::Mirror left = *topic->mirror;
    left.link += kDeletedLinkSuffix;
    out.push_back(mirror_record(*topic, left));
  }
  // The conversion drops `removed`, and the fields that this release does not know.
  meta::Link created = meta::link_of(link);
  created.retired_topics.clear();
  created.groups_ahead_since = created.early_failover_at = created.first_offsets_since = 0;
  *out.emplace_back().mutable_link() = meta::record_of(created);
  return {};
}

// A link's coordinator sends an update that has only the name when the takeovers are complete. With
// its copy of the settings, it could undo a user's update.
bool ends_reversal(const proto::LinkRecord& link) {
  return meta::link_of(link) == meta::Link{.name = link.name()};
}

Verdict<void> update_link(const proto::LinkRecord& link, const meta::Image& image,
                          std::vector<proto::Record>& out) {
  const auto before = find_link(link.name(), image);
  if (!before) return std::unexpected(before.error());
  meta::Link after = **before;
  if (ends_reversal(link)) {
    after.reverse = false;
  } else {
    if (auto good = check_link_settings(link, *before, image); !good) return good;
    after = meta::link_of(link);
    // Only a copy of a described link has the source's ID, and the reversal may have ended since.
    if (!link.source_cluster_id().empty()) after.reverse = after.reverse && (*before)->reverse;
  }
  after.source_cluster_id = (*before)->source_cluster_id;
  after.retired_topics = (*before)->retired_topics;
  after = link_after_update(std::move(after), **before, image);
  if (after != **before) *out.emplace_back().mutable_link() = meta::record_of(after);
  return {};
}

Verdict<void> delete_link(const std::string& name, const meta::Image& image,
                          std::vector<proto::Record>& out) {
  if (const auto link = find_link(name, image); !link) return std::unexpected(link.error());
  std::size_t count = 0;
  std::string first;
  for (const auto& [topic_name, topic] : image.topics()) {
    if (!topic->is_mirror() || topic->mirror->link != name) continue;
    if (count++ == 0) first = topic_name;
  }
  if (count > 0) {
    const std::string others = count == 1 ? "" : " and " + std::to_string(count - 1) + " more";
    return refuse(ErrorCode::kPolicyViolation,
                  "The link '" + name + "' still mirrors the topic '" + first + "'" + others +
                      ". Promote its topics or fail them over first. To discard them, pause the "
                      "link and delete the topics.");
  }
  auto* record = out.emplace_back().mutable_link();
  record->set_name(name);
  record->set_removed(true);
  return {};
}

Verdict<void> decide_link(const proto::AlterLinkRequest& request, const meta::Image& image,
                          std::vector<proto::Record>& out) {
  switch (request.action()) {
    case proto::AlterLinkRequest::CREATE:
      return create_link(request.link(), image, out);
    case proto::AlterLinkRequest::UPDATE:
      return update_link(request.link(), image, out);
    case proto::AlterLinkRequest::DELETE:
      return delete_link(request.link().name(), image, out);
    default:
      return bad_link_setting("This release does not know the action " +
                              std::to_string(request.action()) + ".");
  }
}

}  // namespace

Decision<proto::AlterLinkReply> alter_link(const proto::AlterLinkRequest& request,
                                           const meta::Image& image, LinkReports& reports) {
  Decision<proto::AlterLinkReply> out;
  const auto good = decide_link(request, image, out.records);
  if (!good) set_error(out.reply.mutable_error(), good.error());
  if (!good || request.validate_only()) out.records.clear();
  // What the coordinator reported under other settings says nothing about the new ones.
  const bool keeps_reports =
      request.action() == proto::AlterLinkRequest::UPDATE && ends_reversal(request.link());
  if (!out.records.empty() && !keeps_reports) reports.forget_link(request.link().name());
  return out;
}

}  // namespace controller::cluster
