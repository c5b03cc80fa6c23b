#include "broker/link/core/share_configs.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/link/core/followed_topics.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

constexpr std::string_view kLettersPrefix = "errors.deadletterqueue.";
constexpr std::string_view kLettersTopicKey = "errors.deadletterqueue.topic.name";
constexpr std::string_view kLettersPrincipalKey = "moldau.share.dead.letter.principal";
constexpr std::string_view kCopiesPrincipalKey = "moldau.share.dead.letter.copy.principal";

bool is_principal_key(std::string_view key) {
  return key == kLettersPrincipalKey || key == kCopiesPrincipalKey;
}

std::string value_or_empty(const meta::Configs& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found == configs.end() ? "" : found->second;
}

// The source's users must neither write to this cluster's own topics, nor lend their rights to a
// topic that somebody else has chosen here.
bool may_copy_dead_letters(const meta::Link& link, const meta::Image& image,
                           const meta::Configs& source, const meta::Configs& here) {
  const std::string name = value_or_empty(source, kLettersTopicKey);
  const meta::Topic* topic = image.topic(name);
  if (name.empty() || !(topic ? is_topic_of(link, topic) : meta::follows_topic(link, name)))
    return false;
  // Naming a topic would remove the user who has enabled copies here.
  if (!here.contains(kLettersTopicKey))
    return std::ranges::none_of(
        here, [](const auto& each) { return each.first.starts_with(kLettersPrefix); });
  return value_or_empty(here, kLettersTopicKey) == name &&
         value_or_empty(here, kLettersPrincipalKey) == value_or_empty(source, kLettersPrincipalKey);
}

}  // namespace

ShareConfigPlan plan_share_configs(const meta::Link& link, const meta::Image& image,
                                   const meta::Configs& source, const meta::Configs& here) {
  ShareConfigPlan plan;
  meta::Configs letters;
  for (const auto& [key, value] : source) {
    if (is_principal_key(key) || value_or_empty(here, key) == value) continue;
    const bool is_of_letters = key.starts_with(kLettersPrefix);
    if (here.contains(key) ||
        (is_of_letters && !may_copy_dead_letters(link, image, source, here))) {
      plan.differing_keys.push_back(key);
    } else {
      (is_of_letters ? letters : plan.changes.emplace_back()).emplace(key, value);
    }
  }
  // The source may have deleted a config since it was copied, or restricted its dead letters.
  for (const auto& [key, value] : here) {
    if (!source.contains(key) && !is_principal_key(key)) plan.differing_keys.push_back(key);
  }
  for (const auto& [key, value] : source) {
    if (letters.empty() && is_principal_key(key) && value_or_empty(here, key) != value)
      plan.differing_keys.push_back(key);
  }
  if (letters.empty()) return plan;
  for (const std::string_view key : {kLettersPrincipalKey, kCopiesPrincipalKey}) {
    if (const auto principal = source.find(key); principal != source.end())
      letters.insert(*principal);
  }
  plan.changes.push_back(std::move(letters));
  return plan;
}

}  // namespace broker
