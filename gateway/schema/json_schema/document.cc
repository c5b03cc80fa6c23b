#include "gateway/schema/json_schema/document.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "common/base/encoding/percent.h"
#include "common/base/text.h"
#include "gateway/schema/limits.h"

namespace schema::json_schema {
namespace {

using gateway::string_member;

Draft draft_of(const Json& json) {
  constexpr std::pair<std::string_view, Draft> kDrafts[] = {{"/draft-04/", Draft::k4},
                                                            {"/draft-06/", Draft::k6},
                                                            {"/draft-07/", Draft::k7},
                                                            {"/draft/2019-09/", Draft::k2019},
                                                            {"/draft/2020-12/", Draft::k2020}};
  const std::string_view uri = string_member(json, "$schema").value_or("");
  for (const auto& [part, draft] : kDrafts) {
    if (uri.contains(part)) return draft;
  }
  return Draft::kUnnamed;
}

std::pair<std::string_view, std::string_view> split_fragment(std::string_view reference) {
  const std::size_t mark = reference.find('#');
  if (mark == std::string_view::npos) return {reference, {}};
  return {reference.substr(0, mark), reference.substr(mark + 1)};
}

// Returns the size of the scheme with its colon, or 0.
std::size_t scheme_size(std::string_view uri) {
  const std::size_t end = uri.find_first_of(":/?");
  return end != std::string_view::npos && uri[end] == ':' ? end + 1 : 0;
}

std::string without_dot_segments(std::string_view path) {
  std::vector<std::string_view> kept;
  for (const std::string_view segment : base::split(path, '/')) {
    if (segment == ".." && !kept.empty() && !kept.back().empty() && kept.back() != "..") {
      kept.pop_back();
    } else if (segment != ".") {
      kept.push_back(segment);
    }
  }
  return base::join(kept, "/");
}

std::string pointer_decoded(std::string_view token) {
  std::string name;
  for (std::size_t at = 0; at < token.size(); ++at) {
    const bool is_escape = token[at] == '~' && at + 1 < token.size();
    name += !is_escape ? token[at] : token[++at] == '1' ? '/' : '~';
  }
  return name;
}

// Registers the IDs and anchors of a subschema and of all in it. It fails at a limit.
bool index_names(Document& document, const Json& json, Resource* resource) {
  if (json.is_array()) {
    return std::all_of(json.begin(), json.end(),
                       [&](const Json& item) { return index_names(document, item, resource); });
  }
  const bool is_ignored =
      resource != nullptr && document.ignores_siblings_of_ref() && string_member(json, "$ref");
  const auto id = string_member(json, document.draft == Draft::k4 ? "id" : "$id");
  const auto [uri, fragment] = split_fragment(is_ignored ? "" : id.value_or(""));
  if (resource == nullptr || !uri.empty()) {
    std::string resolved = resolve_uri(resource != nullptr ? resource->uri : "", uri);
    if (resolved.size() > kNameSizeMax || document.resources.size() == kSchemaIdsMax) return false;
    resource = &document.resources[&json];
    *resource = {.document = &document, .root = &json, .uri = std::move(resolved)};
    document.by_uri.try_emplace(resource->uri, resource);
  }
  if (!json.is_object()) return true;
  if (!fragment.empty()) resource->anchors.try_emplace(fragment, &json);
  if (const auto name = string_member(json, "$anchor")) resource->anchors.try_emplace(*name, &json);
  if (const auto name = string_member(json, "$dynamicAnchor")) {
    resource->anchors.try_emplace(*name, &json);
    resource->dynamic_anchors.try_emplace(*name, &json);
  }
  if (resource->root == &json && gateway::boolean_member(json, "$recursiveAnchor") == true)
    resource->dynamic_anchors.try_emplace("", &json);
  for (const auto& [keyword, value] : members_of(json)) {
    if (keyword == "enum" || keyword == "const" || keyword == "default" || keyword == "examples")
      continue;
    const bool has_names = keyword == "properties" || keyword == "patternProperties" ||
                           keyword == "definitions" || keyword == "$defs" ||
                           keyword == "dependencies" || keyword == "dependentSchemas";
    if (!has_names && !index_names(document, value, resource)) return false;
    if (!has_names || !value.is_object()) continue;
    for (const Json& inner : value) {
      if (!index_names(document, inner, resource)) return false;
    }
  }
  return true;
}

// As in Confluent's registry, a schema can also name the dependencies of its dependencies.
bool index_dependencies(Document& document) {
  std::vector<const Document*> documents = {&document};
  std::set<const Document*> seen;
  for (std::size_t index = 0; index < documents.size(); ++index) {
    for (const auto& [name, dependency] : documents[index]->dependencies) {
      const bool is_new = seen.insert(dependency.get()).second;
      if (is_new) documents.push_back(dependency.get());
      if (seen.size() > kDependenciesMax) return false;
      if (!is_new && index > 0) continue;
      const std::string_view uri = split_fragment(name).first;
      document.by_uri.try_emplace(std::string(uri), &dependency->root());
      document.by_uri.try_emplace(resolve_uri(document.root().uri, uri), &dependency->root());
    }
  }
  for (const Document* known : documents)
    document.by_uri.try_emplace(known->root().uri, &known->root());
  return true;
}

}  // namespace

Try<std::shared_ptr<const Document>> Document::parse(std::string_view text,
                                                     Dependencies dependencies) {
  auto json = gateway::parse_json(text);
  if (!json) return std::unexpected("The schema is not valid JSON: " + json.error() + ".");
  if (!json->is_object() && !json->is_boolean())
    return std::unexpected("The schema must be an object, but it is " + described(*json) + ".");
  auto document = std::make_shared<Document>();
  document->json = std::move(*json);
  document->draft = draft_of(document->json);
  document->dependencies = std::move(dependencies);
  if (!index_names(*document, document->json, nullptr)) {
    return std::unexpected("The schema has more than " + std::to_string(kSchemaIdsMax) +
                           " IDs, or one of more than " + std::to_string(kNameSizeMax) + " bytes.");
  }
  if (!index_dependencies(*document)) {
    return std::unexpected("The schema refers to more than " + std::to_string(kDependenciesMax) +
                           " schemas.");
  }
  return document;
}

const Resource& Document::resource_at(const Json& value, const Resource& enclosing) const {
  const auto found = resources.find(&value);
  return found != resources.end() ? found->second : enclosing;
}

std::string resolve_uri(std::string_view base, std::string_view reference) {
  if (reference.empty()) return std::string(base);
  if (scheme_size(reference) > 0) return std::string(reference);
  std::size_t path_start = scheme_size(base);
  if (reference.starts_with("//")) return std::string(base.substr(0, path_start)).append(reference);
  base = base.substr(0, base.find('?'));
  const bool has_host = base.substr(path_start).starts_with("//");
  if (has_host) path_start = std::min(base.find('/', path_start + 2), base.size());
  std::string path;
  if (!reference.starts_with('/')) {
    path = base.substr(path_start);
    path.resize(path.rfind('/') + 1);
    if (has_host && path.empty()) path = "/";
  }
  return std::string(base.substr(0, path_start)) + without_dot_segments(path.append(reference));
}

std::optional<Target> RefResolver::find(std::string_view reference, const Resource& base) {
  const auto [uri, encoded] = split_fragment(reference);
  const Resource* resource = &base;
  if (!uri.empty()) {
    const auto& known = base.document->by_uri;
    auto found = known.find(resolve_uri(base.uri, uri));
    if (found == known.end()) found = known.find(uri);
    if (found == known.end()) return std::nullopt;
    resource = found->second;
  }
  const std::string fragment = base::percent_decode(encoded, false).text;
  if (!fragment.empty() && !fragment.starts_with('/')) {
    const auto anchor = resource->anchors.find(fragment);
    if (anchor == resource->anchors.end()) return std::nullopt;
    return Target{anchor->second, resource};
  }
  Target target{resource->root, resource};
  const std::vector<std::string_view> tokens = base::split(fragment, '/');
  for (std::size_t index = 1; index < tokens.size(); ++index) {
    target.json = find_child(*target.json, pointer_decoded(tokens[index]));
    if (target.json == nullptr) return std::nullopt;
    target.resource = &resource->document->resource_at(*target.json, *target.resource);
  }
  return target;
}

const Json* RefResolver::find_child(const Json& parent, const std::string& name) {
  if (parent.is_array()) {
    std::size_t index = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), index);
    const bool is_index = error == std::errc() && end == name.data() + name.size();
    return is_index && index < parent.size() ? &parent[index] : nullptr;
  }
  if (!parent.is_object()) return nullptr;
  const auto [members, is_new] = members_.try_emplace(&parent);
  if (is_new) {
    for (const auto& [key, value] : members_of(parent)) members->second.emplace(key, &value);
  }
  const auto found = members->second.find(name);
  return found != members->second.end() ? found->second : nullptr;
}

}  // namespace schema::json_schema
