#include "gateway/registry/parsed_schemas.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/registry/limits.h"

namespace registry {
namespace {

std::unexpected<Failure> too_deep() {
  return fail(Code::kInvalidSchema, "The references are nested more than " +
                                        std::to_string(kReferenceDepthMax) +
                                        " levels deep, or they form a cycle.");
}

// Checks the limits for everything that a new schema refers to. Parsing alone would not, because it
// stops at schemas in the cache. `heights` has the longest chain below each schema that was seen.
Try<std::size_t> height_of(const State& state, const Content& content, std::string_view context,
                           std::size_t depth, std::map<std::uint64_t, std::size_t>& heights) {
  if (depth > kReferenceDepthMax) return too_deep();
  std::size_t height = 0;
  for (const Reference& reference : content.references) {
    const Version* version = state.find(target_of(reference, context));
    if (version == nullptr) continue;
    const StoredSchema& target = *version->schema;
    if (!heights.contains(target.serial)) {
      const auto below = height_of(state, target.content, target.context, depth + 1, heights);
      if (!below) return below;
      heights[target.serial] = *below;
    }
    if (heights.size() > kReferencedSchemasMax) {
      return fail(Code::kInvalidSchema, "The schema refers to more than " +
                                            std::to_string(kReferencedSchemasMax) + " others.");
    }
    height = std::max(height, heights[target.serial] + 1);
  }
  if (height > kReferenceDepthMax) return too_deep();
  return height;
}

// Returns the size of all texts that a schema refers to, directly or through others.
std::size_t referenced_size(const State& state, const StoredSchema& root) {
  std::size_t size = 0;
  std::set<std::uint64_t> seen;
  for (std::vector open{&root}; !open.empty();) {
    const StoredSchema& stored = *open.back();
    open.pop_back();
    for (const Reference& reference : stored.content.references) {
      const Version* version = state.find(target_of(reference, stored.context));
      if (version == nullptr || !seen.insert(version->schema->serial).second) continue;
      size += version->schema->content.text.size();
      open.push_back(&*version->schema);
    }
  }
  return size;
}

}  // namespace

Try<Parsed> ParsedSchemas::get(const StoredSchema& stored) {
  Walk walk;
  return get(stored, walk);
}

Try<Parsed> ParsedSchemas::parse(const Content& content, std::string_view context, bool is_new) {
  std::map<std::uint64_t, std::size_t> heights;
  if (const auto height = height_of(state_, content, context, 0, heights); !height)
    return std::unexpected(height.error());
  Walk walk;
  return parse(content, context, is_new, walk);
}

Try<Parsed> ParsedSchemas::get(const StoredSchema& stored, Walk& walk) {
  if (const auto done = walk.done.find(stored.serial); done != walk.done.end()) return done->second;
  if (const auto kept = by_serial_.find(stored.serial); kept != by_serial_.end()) {
    entries_.splice(entries_.begin(), entries_, kept->second);
    return walk.done[stored.serial] = kept->second->parsed;
  }
  if (const auto dropped = dropped_.find(stored.serial); dropped != dropped_.end()) {
    if (Parsed alive = dropped->second.lock()) return walk.done[stored.serial] = std::move(alive);
  }
  auto parsed = parse(stored.content, stored.context, false, walk);
  if (parsed) keep(stored, walk.done[stored.serial] = *parsed);
  return parsed;
}

Try<Parsed> ParsedSchemas::parse(const Content& content, std::string_view context, bool is_new,
                                 Walk& walk) {
  const auto type = schema::parse_type(content.type);
  if (!type) {
    return fail(Code::kInvalidSchema,
                "The schema type '" + content.type + "' is not AVRO, PROTOBUF or JSON.");
  }
  if (walk.depth > kReferenceDepthMax) return too_deep();
  schema::Source source{.type = *type, .text = content.text, .is_new = is_new};
  for (const Reference& reference : content.references) {
    const SubjectVersion target = target_of(reference, context);
    const Version* version = state_.find(target);
    if (version == nullptr || version->schema->content.type != content.type) {
      return fail(
          Code::kInvalidSchema,
          "The reference '" + reference.name + "' names version " + std::to_string(target.version) +
              " of subject '" + target.subject +
              (version == nullptr ? "', which does not exist." : "', which has another type."));
    }
    ++walk.depth;
    auto dependency = get(*version->schema, walk);
    --walk.depth;
    if (!dependency) return dependency;
    source.dependencies.push_back({.name = reference.name, .schema = std::move(*dependency)});
  }
  parsed_bytes_ += content.text.size();
  auto parsed = schema::parse(source);
  if (!parsed) return fail(Code::kInvalidSchema, "The schema is invalid. " + parsed.error());
  if (source.dependencies.empty()) return std::move(*parsed);
  // The result also owns its references, so that get() finds them for as long as it lives.
  const schema::Schema* result = parsed->get();
  source.dependencies.push_back({.schema = std::move(*parsed)});
  return Parsed(std::make_shared<std::vector<schema::Dependency>>(std::move(source.dependencies)),
                result);
}

void ParsedSchemas::keep(const StoredSchema& stored, Parsed parsed) {
  const std::size_t weight =
      std::max(stored.content.text.size() + referenced_size(state_, stored) / kReferenceDiscount,
               kParsedBytesMin);
  std::erase_if(dropped_, [](const auto& each) { return each.second.expired(); });
  while (!entries_.empty() && weight_ + weight > kParsedBytesMax) {
    dropped_[entries_.back().serial] = entries_.back().parsed;
    weight_ -= entries_.back().weight;
    by_serial_.erase(entries_.back().serial);
    entries_.pop_back();
  }
  weight_ += weight;
  entries_.push_front({.serial = stored.serial, .weight = weight, .parsed = std::move(parsed)});
  by_serial_[stored.serial] = entries_.begin();
}

}  // namespace registry
