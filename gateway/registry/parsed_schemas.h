// Parses the registry's schemas together with what they refer to, and keeps those that were used
// last. One thread uses it.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string_view>

#include "gateway/registry/state.h"
#include "gateway/schema/schema.h"

namespace registry {

using Parsed = std::shared_ptr<const schema::Schema>;

class ParsedSchemas {
 public:
  explicit ParsedSchemas(const State& state) : state_(state) {}

  // Both fail with kInvalidSchema.
  Try<Parsed> get(const StoredSchema& stored);
  // Parses a request's schema, and does not keep it. schema::Source explains `is_new`.
  Try<Parsed> parse(const Content& content, std::string_view context, bool is_new);

  std::size_t size() const { return entries_.size(); }
  // Returns how much text has been parsed so far, including that of references.
  std::size_t parsed_bytes() const { return parsed_bytes_; }

 private:
  struct Entry {
    std::uint64_t serial = 0;
    std::size_t weight = 0;
    Parsed parsed;
  };
  // One call parses each schema once, even if the cache is too small for all of them.
  struct Walk {
    std::map<std::uint64_t, Parsed> done;
    std::size_t depth = 0;
  };

  Try<Parsed> get(const StoredSchema& stored, Walk& walk);
  Try<Parsed> parse(const Content& content, std::string_view context, bool is_new, Walk& walk);
  void keep(const StoredSchema& stored, Parsed parsed);

  const State& state_;
  std::list<Entry> entries_;  // The first one was used last.
  std::map<std::uint64_t, std::list<Entry>::iterator> by_serial_;
  // These have left the cache but may still be in use, for example as references of others.
  std::map<std::uint64_t, std::weak_ptr<const schema::Schema>> dropped_;
  std::size_t weight_ = 0;
  std::size_t parsed_bytes_ = 0;
};

}  // namespace registry
