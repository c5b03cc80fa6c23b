#include "gateway/registry/content.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "common/base/bytes.h"
#include "gateway/registry/limits.h"

namespace registry {
namespace {

using gateway::append_member;
using gateway::member;
using gateway::string_member;
using gateway::to_text;
using Members = std::map<std::string, Json>;

constexpr std::array kRuleLists = {"migrationRules", "domainRules", "encodingRules"};
constexpr std::array kRuleTexts = {"name", "doc",    "kind", "mode",      "type",
                                   "tags", "params", "expr", "onSuccess", "onFailure"};

Members members_of(const Json* object) {
  if (object == nullptr || !object->is_object()) return {};
  const auto& members = object->get_ref<const Json::object_t&>();
  return {members.begin(), members.end()};
}

Json object_of(Members members) {
  Json object = Json::object();
  for (auto& [name, value] : members) append_member(object, name, std::move(value));
  return object;
}

// These three return nothing if the value has another shape.
std::optional<Json> sorted_strings(const Json& value) {
  if (!value.is_array()) return std::nullopt;
  std::set<std::string> strings;
  for (const Json& each : value) {
    if (!each.is_string()) return std::nullopt;
    strings.insert(each.get<std::string>());
  }
  return Json(Json::array_t(strings.begin(), strings.end()));
}

std::optional<Json> as_string(const Json& value) {
  if (value.is_structured()) return std::nullopt;
  return value.is_string() ? value : Json(to_text(value));
}

using Shape = std::optional<Json> (*)(const Json&);

std::optional<Json> sorted_object(const Json& value, Shape shape) {
  if (!value.is_object()) return std::nullopt;
  Members members = members_of(&value);
  std::erase_if(members, [](const auto& each) { return each.second.is_null(); });
  for (auto& [name, each] : members) {
    auto shaped = shape(each);
    if (!shaped) return std::nullopt;
    each = std::move(*shaped);
  }
  return object_of(std::move(members));
}

std::optional<Json> tag_lists(const Json& value) { return sorted_object(value, sorted_strings); }
std::optional<Json> properties(const Json& value) { return sorted_object(value, as_string); }

// Copies a member unless it is missing or an empty container. It fails for a wrong shape.
bool copy_member(const Json& from, const char* name, Shape shape, Json& to) {
  const Json* value = member(from, name);
  if (value == nullptr) return true;
  auto shaped = shape(*value);
  if (shaped && !shaped->empty()) append_member(to, name, std::move(*shaped));
  return shaped.has_value();
}

std::string printed(const Json& object) { return object.empty() ? "" : to_text(object); }

Try<Json> read_rule(const Json& given) {
  Json rule = Json::object();
  for (const char* name : kRuleTexts) {
    const std::string_view field = name;
    const Shape shape = field == "tags"     ? sorted_strings
                        : field == "params" ? properties
                                            : as_string;
    if (!copy_member(given, name, shape, rule))
      return fail(Code::kInvalidRules, "A rule's '" + std::string(field) + "' has the wrong type.");
  }
  append_member(rule, "disabled", gateway::boolean_member(given, "disabled").value_or(false));
  if (string_member(rule, "name").value_or("").empty())
    return fail(Code::kInvalidRules, "Every rule needs a name.");
  const std::string_view kind = string_member(rule, "kind").value_or("TRANSFORM");
  if (kind != "TRANSFORM" && kind != "CONDITION")
    return fail(Code::kInvalidRules, "A rule's kind must be TRANSFORM or CONDITION.");
  constexpr std::array kModes = {"UPGRADE", "DOWNGRADE", "UPDOWN", "WRITE", "READ", "WRITEREAD"};
  if (std::ranges::count(kModes, string_member(rule, "mode").value_or("WRITE")) == 0) {
    return fail(Code::kInvalidRules,
                "A rule's mode must be UPGRADE, DOWNGRADE, UPDOWN, WRITE, READ or WRITEREAD.");
  }
  return rule;
}

Try<std::vector<Reference>> read_references(const Json* list) {
  std::vector<Reference> references;
  if (list == nullptr) return references;
  if (!list->is_array()) return fail(Code::kInvalidSchema, "'references' must be an array.");
  for (const Json& each : *list) {
    const auto name = string_member(each, "name");
    const auto subject = string_member(each, "subject");
    const auto version = int32_member(each, "version");
    if (!name || !subject || !version)
      return fail(Code::kInvalidSchema, "Every reference needs a name, a subject and a version.");
    references.push_back({std::string(*name), std::string(*subject), *version});
  }
  return references;
}

// Appends all strings in `value`, with the names of the members unless it is the top level.
void append_strings(const Json& value, bool with_names, std::string& out) {
  if (value.is_string()) out += value.get_ref<const std::string&>();
  if (value.is_array()) {
    for (const Json& each : value) append_strings(each, with_names, out);
  }
  if (!value.is_object()) return;
  for (const auto& [name, each] : value.get_ref<const Json::object_t&>()) {
    if (with_names) out += name;
    append_strings(each, true, out);
    if (each.is_boolean()) out += static_cast<char>(each.get<bool>());
  }
}

}  // namespace

Try<Content> read_content(const Json& object) {
  Content content;
  for (const char* name : {"schema", "schemaType"}) {
    if (member(object, name) != nullptr && !string_member(object, name))
      return fail(Code::kInvalidSchema, "'" + std::string(name) + "' must be a string.");
  }
  content.text = string_member(object, "schema").value_or("");
  if (const auto type = string_member(object, "schemaType"); type && !type->empty())
    content.type = *type;
  auto references = read_references(member(object, "references"));
  if (!references) return std::unexpected(references.error());
  auto metadata = read_metadata(member(object, "metadata"));
  if (!metadata) return std::unexpected(metadata.error());
  auto rules = read_rules(member(object, "ruleSet"));
  if (!rules) return std::unexpected(rules.error());
  content.references = std::move(*references);
  content.metadata = std::move(*metadata);
  content.rules = std::move(*rules);
  return content;
}

void append_content(Json& object, const Content& content) {
  if (content.type != "AVRO") append_member(object, "schemaType", content.type);
  Json references = Json::array();
  for (const Reference& reference : content.references) {
    Json entry = Json::object();
    append_member(entry, "name", reference.name);
    append_member(entry, "subject", reference.subject);
    append_member(entry, "version", reference.version);
    references.push_back(std::move(entry));
  }
  if (!references.empty()) append_member(object, "references", std::move(references));
  if (!content.metadata.empty()) append_member(object, "metadata", parse_printed(content.metadata));
  if (!content.rules.empty()) append_member(object, "ruleSet", parse_printed(content.rules));
  append_member(object, "schema", content.text);
}

Try<std::string> read_metadata(const Json* value) {
  if (value == nullptr) return "";
  Json metadata = Json::object();
  if (value->is_object() && copy_member(*value, "tags", tag_lists, metadata) &&
      copy_member(*value, "properties", properties, metadata) &&
      copy_member(*value, "sensitive", sorted_strings, metadata)) {
    return printed(metadata);
  }
  return fail(Code::kInvalidSchema,
              "Metadata must be an object in which 'tags' maps paths to arrays of strings, "
              "'properties' maps names to strings, and 'sensitive' is an array of strings.");
}

Try<std::string> read_rules(const Json* value) {
  if (value == nullptr) return "";
  if (!value->is_object()) return fail(Code::kInvalidRules, "A rule set must be an object.");
  Json rules = Json::object();
  for (const char* name : kRuleLists) {
    const Json* given = member(*value, name);
    if (given == nullptr) continue;
    if (!given->is_array())
      return fail(Code::kInvalidRules, "'" + std::string(name) + "' must be an array.");
    Json list = Json::array();
    std::set<std::string> names;
    for (const Json& each : *given) {
      auto rule = read_rule(each);
      if (!rule) return std::unexpected(rule.error());
      const std::string rule_name(*string_member(*rule, "name"));
      if (!names.insert(rule_name).second)
        return fail(Code::kInvalidRules, "Two rules have the name '" + rule_name + "'.");
      list.push_back(std::move(*rule));
    }
    if (!list.empty()) append_member(rules, name, std::move(list));
  }
  if (const auto phase = string_member(*value, "enableAt"); phase && !rules.empty())
    append_member(rules, "enableAt", *phase);
  return printed(rules);
}

std::string merged_metadata(const std::string& lower, const std::string& upper) {
  if (lower.empty() || upper.empty()) return lower + upper;
  const std::array layers = {parse_printed(upper), parse_printed(lower)};
  Json merged = Json::object();
  for (const char* name : {"tags", "properties"}) {
    Members members = members_of(member(layers[0], name));
    members.merge(members_of(member(layers[1], name)));
    append_member(merged, name, object_of(std::move(members)));
  }
  Json sensitive = Json::array();
  for (const Json& layer : layers) {
    if (const Json* names = member(layer, "sensitive"))
      sensitive.insert(sensitive.end(), names->begin(), names->end());
  }
  append_member(merged, "sensitive", std::move(sensitive));
  return read_metadata(&merged).value_or(upper);
}

std::string merged_rules(const std::string& lower, const std::string& upper) {
  if (lower.empty() || upper.empty()) return lower + upper;
  const Json below = parse_printed(lower);
  Json merged = parse_printed(upper);
  for (const char* name : kRuleLists) {
    const Json* inherited = member(below, name);
    if (inherited == nullptr) continue;
    Json& own = merged[name];
    std::set<std::string_view> names;
    for (const Json& rule : own) names.insert(*string_member(rule, "name"));
    Json list = Json::array();
    for (const Json& rule : *inherited) {
      if (!names.contains(*string_member(rule, "name"))) list.push_back(rule);
    }
    for (const Json& rule : own) list.push_back(rule);
    own = std::move(list);
  }
  return read_rules(&merged).value_or(upper);
}

Try<void> check_size(const Content& content) {
  if (content.references.size() > kReferencedSchemasMax) {
    return fail(Code::kTooLarge,
                "A schema has at most " + std::to_string(kReferencedSchemasMax) + " references.");
  }
  std::size_t size = content.text.size() + content.metadata.size() + content.rules.size();
  for (const Reference& each : content.references) size += each.name.size() + each.subject.size();
  if (size <= kSchemaBytesMax) return {};
  return fail(Code::kTooLarge,
              "A schema has at most " + std::to_string(kSchemaBytesMax) + " bytes.");
}

std::optional<std::string> property_of(const Content& content, std::string_view name) {
  const Json metadata = parse_printed(content.metadata);
  const Json* all = member(metadata, "properties");
  const auto value = all == nullptr ? std::nullopt : string_member(*all, name);
  return value ? std::optional(std::string(*value)) : std::nullopt;
}

Digest digest_of(const Content& content) {
  std::string bytes = content.text;
  for (const Reference& reference : content.references) {
    std::array<std::byte, sizeof reference.version> version{};
    base::store_be(version.data(), reference.version);
    bytes.append(reference.name).append(reference.subject).append(base::as_text(version));
  }
  if (!content.metadata.empty())
    append_strings(parse_printed(content.metadata), false, bytes += '\1');
  if (!content.rules.empty()) {
    bytes += '\1';
    for (const Json& list : parse_printed(content.rules)) append_strings(list, false, bytes);
  }
  return md5(bytes);
}

std::string to_guid(const Digest& digest) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (std::size_t index = 0; index < digest.size(); ++index) {
    if (index == 4 || index == 6 || index == 8 || index == 10) text += '-';
    const auto byte = static_cast<unsigned char>(digest[index]);
    text += kDigits[byte / 16];
    text += kDigits[byte % 16];
  }
  return text;
}

std::optional<Digest> parse_guid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  Digest digest{};
  if (digits.size() != 2 * digest.size()) return std::nullopt;
  for (std::size_t index = 0; index < digest.size(); ++index) {
    unsigned char byte = 0;
    const char* start = digits.data() + 2 * index;
    if (std::from_chars(start, start + 2, byte, 16).ptr != start + 2) return std::nullopt;
    digest[index] = static_cast<char>(byte);
  }
  return digest;
}

std::optional<std::int32_t> int32_member(const Json& object, std::string_view name) {
  const auto number = gateway::integer_member(object, name);
  if (!number || !std::in_range<std::int32_t>(*number)) return std::nullopt;
  return static_cast<std::int32_t>(*number);
}

Json parse_printed(const std::string& text) {
  return text.empty() ? Json() : gateway::parse_json(text).value_or(Json());
}

}  // namespace registry
