#include "broker/tier/core/keys.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <system_error>

namespace broker::tier {
namespace {

// Kafka's random IDs have the UUID version 4 where this has an 8.
constexpr std::uint64_t kStampMark = 0x8d17;
constexpr std::size_t kUuidTextSize = 22;
constexpr std::size_t kOffsetDigits = 20;
constexpr std::size_t kNameDigits = 10;
constexpr std::int64_t kCountdownFrom = 9'999'999'999;
constexpr std::string_view kManifestsFolder = "manifests/";
// These are in the order of KeyKind.
constexpr std::array<std::string_view, 6> kKeySuffixes = {".log",  ".indexes",  ".rsm-manifest",
                                                          ".page", ".manifest", ".claim"};

std::string zero_padded(std::int64_t number, std::size_t digits) {
  const std::string text = std::to_string(number);
  return std::string(digits - std::min(digits, text.size()), '0') + text;
}

std::string counted_down(std::int64_t number) {
  return zero_padded(kCountdownFrom - number, kNameDigits);
}

std::optional<std::int64_t> key_number(std::string_view text, std::int64_t most) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0 || number > most)
    return std::nullopt;
  return number;
}

std::optional<ManifestName> parse_manifest_name(std::string_view text) {
  if (text.size() != 3 * kNameDigits + 2) return std::nullopt;
  const std::array<std::int64_t, 3> most = {kCountdownFrom,
                                            std::numeric_limits<std::int32_t>::max(),
                                            std::numeric_limits<std::uint32_t>::max()};
  std::array<std::int64_t, 3> parts{};
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto number = key_number(text.substr(i * (kNameDigits + 1), kNameDigits), kCountdownFrom);
    if (!number || kCountdownFrom - *number > most[i]) return std::nullopt;
    parts[i] = kCountdownFrom - *number;
  }
  return ManifestName{.generation = parts[0],
                      .leader_epoch = base::LeaderEpoch(static_cast<std::int32_t>(parts[1])),
                      .sequence = static_cast<std::uint32_t>(parts[2])};
}

// Reads what follows the partition's folder. The caller compares the result with the whole key.
bool parse_file_name(std::string_view file, ParsedKey& parsed) {
  const std::size_t dot = file.rfind('.');
  if (dot == std::string_view::npos) return false;
  const auto suffix = std::ranges::find(kKeySuffixes, file.substr(dot));
  if (suffix == kKeySuffixes.end()) return false;
  parsed.kind = static_cast<KeyKind>(suffix - kKeySuffixes.begin());
  const std::string_view stem = file.substr(0, dot);
  if (parsed.kind >= KeyKind::kManifest) {
    if (!stem.starts_with(kManifestsFolder)) return false;
    const auto name = parse_manifest_name(stem.substr(kManifestsFolder.size()));
    if (name) parsed.name = *name;
    return name.has_value();
  }
  if (stem.size() != kOffsetDigits + 1 + kUuidTextSize) return false;
  const auto start =
      key_number(stem.substr(0, kOffsetDigits), std::numeric_limits<std::int64_t>::max());
  const auto id = base::Uuid::parse(stem.substr(kOffsetDigits + 1));
  if (!start || !id) return false;
  parsed.start = base::Offset(*start);
  parsed.id = *id;
  return true;
}

}  // namespace

base::Uuid stamped_id(const ManifestName& name, std::uint32_t random) {
  const auto epoch = static_cast<std::uint64_t>(name.leader_epoch.value());
  const auto generation = static_cast<std::uint64_t>(name.generation);
  return {.high = epoch << 32U | generation << 16U | kStampMark,
          .low = std::uint64_t{name.sequence} << 32U | random};
}

std::optional<ManifestName> stamp_of(const base::Uuid& id) {
  if ((id.high & 0xffffU) != kStampMark || id.high >> 63U != 0) return std::nullopt;
  return ManifestName{.generation = static_cast<std::int64_t>(id.high >> 16U & 0xffffU),
                      .leader_epoch = base::LeaderEpoch(static_cast<std::int32_t>(id.high >> 32U)),
                      .sequence = static_cast<std::uint32_t>(id.low >> 32U)};
}

std::string topic_folder(std::string_view prefix, std::string_view topic, const base::Uuid& id) {
  return std::string(prefix) + std::string(topic) + "-" + id.to_string() + "/";
}

PartitionKeys::PartitionKeys(std::string_view prefix, std::string_view topic,
                             const base::Uuid& topic_id, std::int32_t partition)
    : folder_(topic_folder(prefix, topic, topic_id) + std::to_string(partition) + "/") {}

std::string PartitionKeys::manifests_folder() const {
  return folder_ + std::string(kManifestsFolder);
}

std::string PartitionKeys::before(base::Offset start) const {
  return folder_ + zero_padded(start.value(), kOffsetDigits);
}

std::string PartitionKeys::generation_prefix(std::int64_t generation) const {
  return manifests_folder() + counted_down(generation) + "-";
}

std::string PartitionKeys::manifest(const ManifestName& name) const {
  const KeyKind kind = name.is_claim() ? KeyKind::kClaim : KeyKind::kManifest;
  return generation_prefix(name.generation) + counted_down(name.leader_epoch.value()) + "-" +
         counted_down(name.sequence) + std::string(kKeySuffixes[static_cast<std::size_t>(kind)]);
}

std::string PartitionKeys::object(KeyKind kind, base::Offset start, const base::Uuid& id) const {
  return before(start) + "-" + id.to_string() +
         std::string(kKeySuffixes[static_cast<std::size_t>(kind)]);
}

std::optional<TopicFolder> parse_topic_folder(std::string_view prefix, std::string_view folder) {
  if (!folder.starts_with(prefix) || folder.size() < prefix.size() + kUuidTextSize + 3)
    return std::nullopt;
  const std::string_view rest = folder.substr(prefix.size());
  const std::string_view topic = rest.substr(0, rest.size() - kUuidTextSize - 2);
  const auto id = base::Uuid::parse(rest.substr(topic.size() + 1, kUuidTextSize));
  if (!id || topic.contains('/') || topic_folder(prefix, topic, *id) != folder) return std::nullopt;
  return TopicFolder{.topic = std::string(topic), .topic_id = *id};
}

std::optional<ParsedKey> parse_key(std::string_view prefix, std::string_view key) {
  const std::size_t topic_end = key.find('/', prefix.size());
  if (topic_end == std::string_view::npos) return std::nullopt;
  const std::size_t partition_end = key.find('/', topic_end + 1);
  if (partition_end == std::string_view::npos) return std::nullopt;
  const auto topic = parse_topic_folder(prefix, key.substr(0, topic_end + 1));
  const auto partition = key_number(key.substr(topic_end + 1, partition_end - topic_end - 1),
                                    std::numeric_limits<std::int32_t>::max());
  if (!topic || !partition) return std::nullopt;
  ParsedKey parsed{.topic = topic->topic,
                   .topic_id = topic->topic_id,
                   .partition = static_cast<std::int32_t>(*partition)};
  if (!parse_file_name(key.substr(partition_end + 1), parsed)) return std::nullopt;
  const PartitionKeys keys(prefix, parsed.topic, parsed.topic_id, parsed.partition);
  const std::string made = parsed.kind >= KeyKind::kManifest
                               ? keys.manifest(parsed.name)
                               : keys.object(parsed.kind, parsed.start, parsed.id);
  if (made != key) return std::nullopt;
  return parsed;
}

}  // namespace broker::tier
