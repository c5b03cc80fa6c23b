#include "common/config/client_subscription.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/config/defs/tables.h"
#include "common/config/inherit.h"
#include "common/config/number.h"

namespace config {
namespace {

// Every broker compiles the expressions, and sends the prefixes to each client that matches.
constexpr std::size_t kMatchBytesMax = 2 << 10;
constexpr std::size_t kPrefixesBytesMax = 16 << 10;
constexpr std::int64_t kMatchProgramBytesMax = 128 << 10;

struct Selector {
  std::string_view name;
  std::string_view ClientAttributes::* attribute;
};
constexpr Selector kSelectors[] = {{"client_instance_id", &ClientAttributes::instance_id},
                                   {"client_id", &ClientAttributes::client_id},
                                   {"client_software_name", &ClientAttributes::software_name},
                                   {"client_software_version", &ClientAttributes::software_version},
                                   {"client_source_address", &ClientAttributes::source_address},
                                   {"client_source_port", &ClientAttributes::source_port}};

std::string selector_names() {
  std::string names;
  for (const Selector& each : kSelectors)
    names += (names.empty() ? "" : ", ") + std::string(each.name);
  return names;
}

}  // namespace

struct ClientMatch::Expression : re2::RE2 {
  using RE2::RE2;
};

std::expected<ClientMatch, std::string> ClientMatch::parse(std::string_view text) {
  if (text.size() > kMatchBytesMax)
    return std::unexpected("The value is longer than " + std::to_string(kMatchBytesMax) + " bytes");
  re2::RE2::Options options;
  options.set_max_mem(kMatchProgramBytesMax);
  options.set_log_errors(false);
  ClientMatch match;
  for (const std::string& element : split_list(text)) {
    const auto parts = base::split(element, '=');
    const Selector* selector =
        std::ranges::find(kSelectors, base::trim(parts.empty() ? "" : parts[0]), &Selector::name);
    if (parts.size() != 2 || parts[1].empty() || selector == std::ranges::end(kSelectors)) {
      return std::unexpected(element + " is not SELECTOR=REGEX with one of the selectors " +
                             selector_names());
    }
    auto expression = std::make_shared<Expression>(std::string(base::trim(parts[1])), options);
    if (!expression->ok())
      return std::unexpected(element +
                             " has an invalid regular expression: " + expression->error());
    // As in Kafka, the last expression of a selector counts.
    match.expressions_.at(static_cast<std::size_t>(selector - kSelectors)) = std::move(expression);
  }
  return match;
}

bool ClientMatch::matches(const ClientAttributes& client) const {
  for (std::size_t i = 0; i < expressions_.size(); ++i) {
    const std::string_view value = client.*kSelectors[i].attribute;
    if (expressions_[i] && !re2::RE2::FullMatch({value.data(), value.size()}, *expressions_[i]))
      return false;
  }
  return true;
}

std::expected<ClientSubscription, std::string> ClientSubscription::from(const Overrides& configs) {
  // The default would match every client, so a value that does not parse must not fall back to it.
  const auto given = configs.find("match");
  auto match = ClientMatch::parse(given == configs.end() ? "" : given->second);
  if (!match) return std::unexpected(std::move(match.error()));
  const auto text = [&](std::string_view key) {
    return inherited_value(*find(Resource::kClientMetrics, key), configs, {}).value.value_or("");
  };
  return ClientSubscription{.metric_prefixes = split_list(text("metrics")),
                            .interval_ms = number<std::int32_t>(text("interval.ms")),
                            .match = *std::move(match)};
}

std::optional<std::string> check_client_match(std::string_view text) {
  auto match = ClientMatch::parse(text);
  return match ? std::nullopt : std::optional(std::move(match.error()));
}

std::optional<std::string> check_metric_prefixes(std::string_view text) {
  if (text.size() <= kPrefixesBytesMax) return std::nullopt;
  return "The value is longer than " + std::to_string(kPrefixesBytesMax) + " bytes";
}

}  // namespace config
