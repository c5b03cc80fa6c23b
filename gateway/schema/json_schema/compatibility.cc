#include "gateway/schema/json_schema/compatibility.h"

#include <algorithm>
#include <limits>

#include "gateway/schema/json_schema/validator.h"
#include "gateway/schema/limits.h"

namespace schema::json_schema {
namespace {

constexpr std::size_t kNoPartner = std::numeric_limits<std::size_t>::max();

bool is_sum(const Node& node) { return node.form == Form::kAnyOf || node.form == Form::kOneOf; }

}  // namespace

JsonComparer::Step::Step(JsonComparer& comparer, std::string_view first, std::string_view second)
    : path_(comparer.path_) {
  path_.insert(path_.end(), {first, second});
}

const Node& JsonComparer::resolved(const Node* node) {
  // References that only lead to each other constrain nothing.
  for (std::size_t count = 0; node != nullptr && count < kSubschemasMax && spend(); ++count) {
    if (node->parts.size() != 1 || node->unevaluated_properties || node->unevaluated_items)
      return *node;
    node = node->parts.front();
  }
  return anything_;
}

bool JsonComparer::allows_all(const Node* node) {
  const Node& target = resolved(node);
  return target.form == Form::kKeywords && !target.has_keywords;
}

bool JsonComparer::allows_none(const Node* node) { return resolved(node).types == 0; }

bool JsonComparer::go_on(bool& verdict, bool result) {
  verdict = verdict && result;
  if (!spend()) verdict = false;
  return verdict || wants_reasons();
}

bool JsonComparer::refuse(std::string_view kind, std::string_view problem) {
  if (!wants_reasons()) return false;
  std::string path = "#";
  for (const std::string_view step : path_) {
    if (!step.empty()) path.append("/").append(shortened(step));
  }
  if (path == "#") path += '/';
  return report(kind, path, "At '" + path + "', " + std::string(problem) + ".");
}

bool JsonComparer::reads(const Node& reader, const Node& writer) { return reads(&reader, &writer); }

bool JsonComparer::reads(const Node* reader, const Node* writer) {
  const Node& read = resolved(reader);
  const Node& written = resolved(writer);
  if (!spend()) return false;
  if (written.types == 0 || (read.form == Form::kKeywords && !read.has_keywords)) return true;
  return check_once(&read, &written, [&] { return reads_resolved(read, written); });
}

bool JsonComparer::reads_quietly(const Node* reader, const Node* writer) {
  return check_quietly([&] { return reads(reader, writer); });
}

bool JsonComparer::is_equivalent(const Node* reader, const Node* writer) {
  return reads_quietly(reader, writer) && reads_quietly(writer, reader);
}

bool JsonComparer::reads_resolved(const Node& reader, const Node& writer) {
  if (writer.values && accepts_values(reader, writer)) return true;
  if (reader.form == Form::kAllOf) return reads_with_all(reader, writer);
  if (writer.form == Form::kAllOf) return reads_from_all(reader, writer);
  if (is_sum(writer)) return reads_alternatives(reader, writer);
  if (is_sum(reader)) return reads_with_alternative(reader, writer);
  return reads_keywords(reader, writer);
}

// A writer that lists its values needs no rules, because each value can be checked.
bool JsonComparer::accepts_values(const Node& reader, const Node& writer) {
  return std::ranges::all_of(*writer.values, [&](const auto& entry) {
    ValueError error(0);
    const bool is_fine = validate(reader, *entry.second, error) ||
                         (!validate(writer, *entry.second, error) && !error.is_final());
    return spend(error.steps()) && is_fine;
  });
}

// For each part of `sought`, it returns the part of `among` that most likely is its other version.
std::vector<std::size_t> JsonComparer::likely_partners(const Node& sought, const Node& among) {
  spend(sought.parts.size() + among.parts.size());
  std::map<std::string_view, std::size_t> by_label;
  for (std::size_t index = 0; index < among.parts.size(); ++index) {
    const auto [entry, is_new] = by_label.try_emplace(among.parts[index]->label, index);
    if (!is_new || entry->first.empty()) entry->second = kNoPartner;
  }
  std::vector<std::size_t> partners;
  for (const Node* part : sought.parts) {
    const auto found = by_label.find(part->label);
    const bool is_found = found != by_label.end() && found->second != kNoPartner;
    partners.push_back(is_found ? found->second : partners.size());
  }
  return partners;
}

bool JsonComparer::reads_with_all(const Node& reader, const Node& writer) {
  const bool is_paired = writer.form == Form::kAllOf;
  // The reader may correspond to one part of the writer, which then has the unevaluated keywords.
  if (is_paired && (reader.unevaluated_properties || reader.unevaluated_items) &&
      std::ranges::any_of(writer.parts,
                          [&](const Node* part) { return reads_quietly(&reader, part); }))
    return true;
  const std::vector<std::size_t> likely = likely_partners(reader, is_paired ? writer : anything_);
  bool verdict = true;
  for (std::size_t index = 0; index < reader.parts.size(); ++index) {
    const Node* part = reader.parts[index];
    bool is_read = false;
    if (!is_paired) {
      is_read = reads(part, &writer);
    } else if (likely[index] < writer.parts.size()) {
      const Node* partner = writer.parts[likely[index]];
      is_read =
          reads_quietly(part, partner) || reads_quietly(part, &writer) || reads(part, partner);
    } else {
      is_read = reads_quietly(part, &writer) ||
                refuse("PRODUCT_TYPE_EXTENDED",
                       "{reader} adds a subschema that the values of {writer} need not match");
    }
    if (!go_on(verdict, is_read)) return false;
  }
  return verdict && reads_unevaluated(reader, writer);
}

// Which properties are unevaluated depends on all parts, so those must stay as they are.
bool JsonComparer::reads_unevaluated(const Node& reader, const Node& writer) {
  for (const auto slot : {&Node::unevaluated_properties, &Node::unevaluated_items}) {
    const bool is_object = slot == &Node::unevaluated_properties;
    if (allows_all(reader.*slot) || (writer.types & (is_object ? kObject : kArray)) == 0) continue;
    if (is_object && is_lenient()) continue;
    const Step step(*this, is_object ? "unevaluatedProperties" : "unevaluatedItems");
    const auto is_unchanged = [&](const Node* part) { return reads_quietly(part, &reader); };
    if (writer.*slot == nullptr || !std::ranges::all_of(writer.parts, is_unchanged)) {
      return refuse(is_object ? "UNEVALUATED_PROPERTIES_CHANGED" : "UNEVALUATED_ITEMS_CHANGED",
                    "{reader} restricts what its subschemas do not evaluate, and they differ from "
                    "those of {writer}");
    }
    if (!reads(reader.*slot, writer.*slot)) return false;
  }
  return true;
}

bool JsonComparer::reads_from_all(const Node& reader, const Node& writer) {
  for (const Node* part : writer.parts) {
    if (reads_quietly(&reader, part)) return true;
  }
  if (is_sum(reader)) return reads_with_alternative(reader, writer);
  return refuse("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                "{reader} accepts none of the subschemas that {writer} combines");
}

bool JsonComparer::reads_with_alternative(const Node& reader, const Node& writer) {
  std::vector<const Node*> of_same_type;
  for (const Node* part : reader.parts) {
    if (reads_quietly(part, &writer)) return true;
    if (!spend()) return false;
    if ((resolved(part).types & writer.types) != 0) of_same_type.push_back(part);
  }
  if (reads_each_type(reader, writer)) return true;
  refuse("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
         "no alternative of {reader} accepts all values of {writer}");
  if (of_same_type.size() == 1 && wants_reasons()) reads(of_same_type.front(), &writer);
  return false;
}

// A list of types is a sum too, whose members can go to different alternatives.
bool JsonComparer::reads_each_type(const Node& reader, const Node& writer) {
  if (writer.form != Form::kKeywords) return false;
  for (const Types type : {kNull, kBoolean, kNumber, kString, kArray, kObject}) {
    if ((writer.types & type) == 0) continue;
    if ((writer.types & ~type) == 0) return false;
    const auto [copy, is_new] = narrowed_.try_emplace({&writer, type}, writer);
    if (is_new) {
      copy->second.types &= type;
      spend(10 + writer.properties.size() + writer.required.size() + writer.prefix_items.size() +
            writer.dependent_schemas.size() + (writer.values ? writer.values->size() : 0));
      for (const auto& [name, names] : writer.dependent_required) spend(1 + names.size());
    }
    if (!reads_quietly(&reader, &copy->second)) return false;
  }
  return true;
}

// No value can match two such alternatives, so `oneOf` then means the same as `anyOf`.
bool JsonComparer::has_disjoint_types(const Node& sum) {
  Types seen = 0;
  for (const Node* part : sum.parts) {
    const Types types = resolved(part).types;
    if ((seen & types) != 0) return false;
    seen |= types;
  }
  return true;
}

bool JsonComparer::reads_alternatives(const Node& reader, const Node& writer) {
  bool verdict = true;
  if (!is_sum(reader)) {
    for (const Node* part : writer.parts) {
      if (!go_on(verdict, reads(&reader, part))) break;
    }
    return verdict;
  }
  const bool is_exclusive = reader.form == Form::kOneOf && !has_disjoint_types(reader);
  if (is_exclusive && writer.form == Form::kAnyOf) {
    return refuse("COMBINED_TYPE_CHANGED",
                  "{reader} has \"oneOf\", but a value of {writer} may match several alternatives");
  }
  const std::vector<std::size_t> likely = likely_partners(writer, reader);
  const std::vector<std::size_t> partners =
      is_exclusive ? match_alternatives(reader, writer, likely) : std::vector<std::size_t>();
  const bool has_fewer = reader.parts.size() < writer.parts.size();
  for (std::size_t index = 0; index < writer.parts.size(); ++index) {
    const Node* part = writer.parts[index];
    const Node* guess = likely[index] < reader.parts.size() ? reader.parts[likely[index]] : nullptr;
    if (is_exclusive ? partners[index] != kNoPartner
                     : (guess && reads_quietly(guess, part)) || reads_quietly(&reader, part))
      continue;
    if (!go_on(verdict, false)) break;
    const std::string number = std::to_string(index);
    const Step step(*this, writer.form == Form::kOneOf ? "oneOf" : "anyOf", number);
    refuse(has_fewer ? "SUM_TYPE_NARROWED" : "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
           "{writer} has an alternative for which {reader} has none that accepts its values");
    if (guess != nullptr && !has_fewer) reads(guess, part);
  }
  return verdict;
}

// Gives as many of the writer's alternatives as possible a reader's alternative of their own, by a
// breadth-first search for an augmenting path from each. Pairs are compared only when it gets
// there.
std::vector<std::size_t> JsonComparer::match_alternatives(const Node& reader, const Node& writer,
                                                          const std::vector<std::size_t>& likely) {
  const std::size_t count = reader.parts.size();
  std::vector<std::size_t> reader_of(writer.parts.size(), kNoPartner);
  std::vector<std::size_t> writer_of(count, kNoPartner);
  for (std::size_t start = 0; start < writer.parts.size(); ++start) {
    std::map<std::size_t, std::size_t> reached_from;
    std::vector<std::size_t> queue = {start};
    std::size_t free = kNoPartner;
    for (std::size_t next = 0; next < queue.size() && free == kNoPartner; ++next) {
      const std::size_t written = queue[next];
      for (std::size_t offset = 0; offset < count && free == kNoPartner; ++offset) {
        if (!spend()) return reader_of;
        const std::size_t read = (likely[written] + offset) % count;
        if (reached_from.contains(read) ||
            !reads_quietly(reader.parts[read], writer.parts[written]))
          continue;
        reached_from.emplace(read, written);
        if (writer_of[read] == kNoPartner) free = read;
        queue.push_back(writer_of[read]);
      }
    }
    if (free == kNoPartner && !wants_reasons()) break;
    while (free != kNoPartner) {
      writer_of[free] = reached_from.at(free);
      std::swap(free, reader_of[writer_of[free]]);
    }
  }
  return reader_of;
}

}  // namespace schema::json_schema
