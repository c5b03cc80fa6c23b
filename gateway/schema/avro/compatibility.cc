// Decides by Avro's rules of schema resolution whether a reader can read all that a writer can
// write. The kinds of the reasons are those of Java's SchemaCompatibility.
#include <algorithm>

#include "common/base/text.h"
#include "gateway/schema/avro/model.h"
#include "gateway/schema/comparer.h"

namespace schema::avro {
namespace {

bool is_promotable(Kind written, Kind read) {
  if (written >= Kind::kInt && written < read && read <= Kind::kDouble) return true;
  return (written == Kind::kString && read == Kind::kBytes) ||
         (written == Kind::kBytes && read == Kind::kString);
}

std::string label_of(const Node& type) {
  std::string label(keyword_of(type.kind));
  return type.is_named() ? label + " " + in_quotes(type.name.full()) : label;
}

class AvroComparer final : public Comparer {
 public:
  using Comparer::Comparer;

  // The path is like `Order.lines[].price`, where `[]` stands for the items of an array and `{}`
  // for the values of a map.
  bool reads(const Node& reader, const Node& writer, std::string_view step) {
    path_.push_back(step);
    const bool is_compatible = reads(reader, writer);
    path_.pop_back();
    return is_compatible;
  }

 private:
  bool reads(const Node& reader, const Node& writer) {
    if (!spend()) return false;
    if (writer.kind == Kind::kUnion) {
      return all(writer.branches, [&](const Node* branch) { return reads(reader, *branch); });
    }
    if (reader.kind == Kind::kUnion) return reads_into_union(reader, writer);
    if (reader.kind != writer.kind) {
      if (is_promotable(writer.kind, reader.kind)) return true;
      return wants_reasons() && refuse("TYPE_MISMATCH", "has the type " + label_of(reader) +
                                                            " in {reader}, which cannot read " +
                                                            label_of(writer) + " of {writer}");
    }
    if (reader.kind <= Kind::kString) return true;
    const bool is_name_known = !reader.is_named() || check_name(reader, writer);
    if (!is_name_known && !wants_reasons()) return false;
    return check_once(&reader, &writer, [&] { return reads_contents(reader, writer); }) &&
           is_name_known;
  }

  template <class Item, class Predicate>
  bool all(const std::vector<Item>& items, Predicate holds) {
    bool is_compatible = true;
    for (const Item& item : items) {
      is_compatible = holds(item) && is_compatible;
      if (!is_compatible && !wants_reasons()) break;
    }
    return is_compatible;
  }

  bool reads_into_union(const Node& reader, const Node& writer) {
    const auto namesake = reader.index_of.find(writer.name);
    const Node* likely =
        namesake != reader.index_of.end() ? reader.branches[namesake->second] : nullptr;
    const bool is_read = check_quietly([&] {
      if (likely != nullptr && reads(*likely, writer)) return true;
      return std::ranges::any_of(reader.branches,
                                 [&](const Node* branch) { return reads(*branch, writer); });
    });
    if (is_read || !wants_reasons()) return is_read;
    refuse("MISSING_UNION_BRANCH",
           "has no branch in {reader} that can read " + label_of(writer) + " of {writer}");
    // The branch of the same name tells which field inside it is the cause.
    if (likely != nullptr) reads(*likely, writer);
    return false;
  }

  bool check_name(const Node& reader, const Node& writer) {
    if (reader.name.simple == writer.name.simple) return true;
    if (!spend(reader.aliases.size())) return false;
    if (std::ranges::find(reader.aliases, writer.name) != reader.aliases.end()) return true;
    return wants_reasons() &&
           refuse("NAME_MISMATCH", "is the " + label_of(reader) + " in {reader}, which has no " +
                                       "alias for the " + label_of(writer) + " of {writer}");
  }

  bool reads_contents(const Node& reader, const Node& writer) {
    if (reader.element != nullptr)
      return reads(*reader.element, *writer.element, reader.kind == Kind::kArray ? "[]" : "{}");
    if (reader.kind == Kind::kEnum) return reads_symbols(reader, writer);
    if (reader.kind == Kind::kFixed) {
      return reader.size == writer.size ||
             refuse("FIXED_SIZE_MISMATCH", "has " + std::to_string(reader.size) +
                                               " bytes in {reader} and " +
                                               std::to_string(writer.size) + " in {writer}");
    }
    return all(reader.fields, [&](const Field& field) {
      path_.insert(path_.end(), {".", field.name});
      const bool is_compatible = reads_field(field, writer);
      path_.resize(path_.size() - 2);
      return is_compatible;
    });
  }

  bool reads_symbols(const Node& reader, const Node& writer) {
    if (reader.default_symbol && reader.find(*reader.default_symbol)) return true;
    if (!spend(writer.symbols.size())) return false;
    std::vector<std::string_view> missing;
    for (const std::string_view symbol : writer.symbols) {
      if (!reader.find(symbol)) missing.push_back(symbol);
    }
    if (missing.empty() || !wants_reasons()) return missing.empty();
    return refuse("MISSING_ENUM_SYMBOLS",
                  "is an enum that has no default in {reader} and lacks these symbols of "
                  "{writer}: " +
                      shortened(base::join(missing, ", ")));
  }

  bool reads_field(const Field& field, const Node& writer) {
    if (!spend(1 + field.aliases.size())) return false;
    std::optional<std::size_t> match = writer.find(field.name);
    for (const std::string_view alias : field.aliases) {
      const std::optional<std::size_t> other = writer.find(alias);
      if (other && match && other != match) {
        return refuse("AMBIGUOUS_FIELD_ALIAS",
                      "has an alias in {reader} by which it matches two fields of {writer}");
      }
      if (other) match = other;
    }
    if (match) return reads(*field.type, *writer.fields[*match].type);
    return field.default_value != nullptr ||
           refuse("READER_FIELD_MISSING_DEFAULT_VALUE",
                  "has no default value in {reader} and is missing in {writer}");
  }

  bool refuse(std::string_view kind, const std::string& problem) {
    if (!wants_reasons()) return false;
    std::string path;
    for (const std::string_view step : path_) path += shortened(step);
    const std::string subject = path_.size() == 1 ? "The type '" : "The field '";
    return report(kind, path, subject + path + "' " + problem + ".");
  }

  std::vector<std::string_view> path_;
};

}  // namespace

Try<std::vector<Incompatibility>> compare(const Node& reader, const Node& writer,
                                          Comparison comparison) {
  AvroComparer comparer(comparison);
  comparer.reads(reader, writer, reader.name.simple);
  return comparer.take_result();
}

}  // namespace schema::avro
