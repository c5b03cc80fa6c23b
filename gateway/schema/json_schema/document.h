// The JSON of one schema with the names by which a `$ref` can find its parts. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/schema/json_text.h"
#include "gateway/schema/schema.h"

namespace schema::json_schema {

// A schema that names no known draft is read as draft 7 with the keywords of all other drafts.
enum class Draft : std::uint8_t { k4, k6, k7, k2019, k2020, kUnnamed };

struct Document;

// It is the root of a document or a subschema with an `$id`, and the base of the `$ref`s in it.
struct Resource {
  const Document* document = nullptr;
  const Json* root = nullptr;
  std::string uri;
  std::map<std::string_view, const Json*> anchors;
  std::map<std::string_view, const Json*> dynamic_anchors;  // `$recursiveAnchor` has an empty name.
};

// A document is never moved, because its resources point into it.
struct Document {
  using Dependencies = std::vector<std::pair<std::string, std::shared_ptr<const Document>>>;

  static Try<std::shared_ptr<const Document>> parse(std::string_view text,
                                                    Dependencies dependencies);

  const Resource& root() const { return resources.at(&json); }
  // Returns the resource that `value` begins, or else the enclosing one.
  const Resource& resource_at(const Json& value, const Resource& enclosing) const;
  bool ignores_siblings_of_ref() const { return draft != Draft::k2019 && draft != Draft::k2020; }

  Json json;
  Draft draft = Draft::kUnnamed;
  Dependencies dependencies;
  std::map<const Json*, Resource> resources;
  // It has the resources, and the dependencies by their names and by their own `$id`.
  std::map<std::string, const Resource*, std::less<>> by_uri;
};

// Resolves a reference against a base as RFC 3986 says. Neither has a fragment.
std::string resolve_uri(std::string_view base, std::string_view reference);

struct Target {
  const Json* json = nullptr;
  const Resource* resource = nullptr;
};

class RefResolver {
 public:
  std::optional<Target> find(std::string_view reference, const Resource& base);

 private:
  const Json* find_child(const Json& parent, const std::string& name);

  // It keeps thousands of references into one large `definitions` from taking quadratic time.
  std::map<const Json*, std::map<std::string_view, const Json*>> members_;
};

}  // namespace schema::json_schema
