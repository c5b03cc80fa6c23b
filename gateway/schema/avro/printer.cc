// Prints an Avro schema. The canonical form is that of Java's `Schema.toString`, byte for byte. The
// normalized form is the one of Confluent's registry: it also sorts properties and aliases, and
// writes a default in the way of its type.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <functional>
#include <initializer_list>
#include <limits>
#include <set>
#include <utility>

#include "gateway/schema/avro/model.h"
#include "gateway/schema/limits.h"

namespace schema::avro {
namespace {

using Members = std::vector<std::pair<std::string_view, const Json*>>;

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

Members custom_properties(const Node& type) {
  Members properties;
  if (type.source == nullptr) return properties;
  for (const auto& [name, value] : members_of(*type.source)) {
    if (is_among(name, {"type", "name", "namespace", "doc", "aliases", "fields", "items", "values",
                        "symbols", "size"}))
      continue;
    if (type.kind != Kind::kEnum || name != "default") properties.emplace_back(name, &value);
  }
  return properties;
}

Members custom_properties(const Field& field) {
  Members properties;
  for (const auto& [name, value] : members_of(*field.source)) {
    if (!is_among(name, {"name", "type", "doc", "default", "order", "aliases"}))
      properties.emplace_back(name, &value);
  }
  return properties;
}

bool is_valid_decimal(const Node& type) {
  const std::int64_t precision = gateway::integer_member(*type.source, "precision").value_or(0);
  const std::int64_t scale = gateway::integer_member(*type.source, "scale").value_or(0);
  if (precision <= 0 || scale < 0 || scale > precision) return false;
  const double digits = std::log10(2.0) * (8 * static_cast<double>(type.size) - 1);
  return type.kind == Kind::kBytes ||
         (type.kind == Kind::kFixed && static_cast<double>(precision) <= digits);
}

// Returns the properties of a valid logical type, which normalization puts before all others.
std::vector<std::string_view> logical_properties(const Node& type) {
  const std::string_view name = gateway::string_member(*type.source, "logicalType").value_or("");
  if (name == "decimal" && is_valid_decimal(type)) {
    if (gateway::integer_member(*type.source, "scale").value_or(0) == 0)
      return {"logicalType", "precision"};
    return {"logicalType", "precision", "scale"};
  }
  const auto is_fixed = [&](std::size_t size) {
    return type.kind == Kind::kFixed && type.size == size;
  };
  const bool is_valid = (type.kind == Kind::kInt && is_among(name, {"date", "time-millis"})) ||
                        (type.kind == Kind::kLong &&
                         is_among(name, {"time-micros", "timestamp-millis", "timestamp-micros",
                                         "timestamp-nanos", "local-timestamp-millis",
                                         "local-timestamp-micros", "local-timestamp-nanos"})) ||
                        (name == "uuid" && (type.kind == Kind::kString || is_fixed(16))) ||
                        (name == "big-decimal" && type.kind == Kind::kBytes) ||
                        (name == "duration" && is_fixed(12));
  if (is_valid) return {"logicalType"};
  return {};
}

// Returns the double that is written with the same digits as the nearest float.
double rounded_to_float(double number) {
  if (!(std::abs(number) <= std::numeric_limits<float>::max())) return number;
  char text[32];
  const char* end = std::to_chars(text, text + sizeof text, static_cast<float>(number),
                                  std::chars_format::scientific)
                        .ptr;
  std::from_chars(text, end, number);
  return number;
}

// Makes 1 and 1.0 the same wherever the type is a float or a double.
void normalize_numbers(const Node& declared, Json& value) {
  const Node& type = declared.branches.empty() ? declared : *declared.branches.front();
  if (value.is_number() && type.kind == Kind::kDouble) {
    value = value.get<double>();
  } else if (value.is_number() && type.kind == Kind::kFloat) {
    value = rounded_to_float(value.get<double>());
  } else if (value.is_structured() && type.element != nullptr) {
    for (Json& item : value) normalize_numbers(*type.element, item);
  } else if (value.is_object() && type.kind == Kind::kRecord) {
    for (auto& [name, member] : value.get_ref<Json::object_t&>()) {
      if (const auto index = type.find(name)) normalize_numbers(*type.fields[*index].type, member);
    }
  }
}

class Printer {
 public:
  // Only the named types for which `defines` is true are printed in full, at their first use.
  Printer(Form form, std::function<bool(const Node&)> defines)
      : is_normalized_(form == Form::kNormalized), defines_(std::move(defines)) {}

  Try<std::string> run(const Node& root) {
    print_type(root, {}, 0);
    if (is_too_deep_) {
      return std::unexpected("The schema's types are nested more than " +
                             std::to_string(kRecursionDepthMax) + " levels deep.");
    }
    if (text_.size() > kPrintedSizeMax) {
      return std::unexpected("The schema with its references has more than " +
                             std::to_string(kPrintedSizeMax) + " bytes.");
    }
    return std::move(text_);
  }

 private:
  void key(std::string_view name) {
    if (text_.back() != '{') text_ += ',';
    append_quoted(text_, name);
    text_ += ':';
  }
  void string_member(std::string_view name, std::string_view value) {
    key(name);
    append_quoted(text_, value);
  }
  void separate_item() {
    if (text_.back() != '[') text_ += ',';
  }
  void strings_member(std::string_view name, const std::vector<std::string_view>& values) {
    key(name);
    text_ += '[';
    for (const std::string_view value : values) {
      separate_item();
      append_quoted(text_, value);
    }
    text_ += ']';
  }

  void print_type(const Node& type, std::string_view space, std::size_t depth) {
    is_too_deep_ = is_too_deep_ || depth > kRecursionDepthMax;
    if (is_too_deep_ || text_.size() > kPrintedSizeMax) return;
    if (type.kind == Kind::kUnion) {
      text_ += '[';
      for (const Node* branch : type.branches) {
        separate_item();
        print_type(*branch, space, depth + 1);
      }
      text_ += ']';
      return;
    }
    if (type.is_named() && (!defines_(type) || !printed_.insert(type.name).second))
      return append_quoted(text_, name_within(type.name, space));
    Members properties = custom_properties(type);
    if (type.kind <= Kind::kString && properties.empty())
      return append_quoted(text_, keyword_of(type.kind));
    text_ += '{';
    const bool is_error =
        !is_normalized_ && gateway::string_member(*type.source, "type") == "error";
    string_member("type", is_error ? "error" : keyword_of(type.kind));
    if (type.is_named()) print_definition(type, space, depth);
    if (type.element != nullptr) {
      key(type.kind == Kind::kArray ? "items" : "values");
      print_type(*type.element, space, depth + 1);
    }
    print_properties(std::move(properties), logical_properties(type));
    print_aliases(type);
    text_ += '}';
  }

  static std::string name_within(const Name& name, std::string_view space) {
    return name.space == space && !kind_of(name.simple) ? std::string(name.simple) : name.full();
  }

  void print_definition(const Node& type, std::string_view space, std::size_t depth) {
    string_member("name", type.name.simple);
    if (type.name.space != space) string_member("namespace", type.name.space);
    const auto doc = gateway::string_member(*type.source, "doc");
    if (doc && !(is_normalized_ && doc->empty())) string_member("doc", *doc);
    if (type.kind == Kind::kFixed) {
      key("size");
      text_ += std::to_string(type.size);
    } else if (type.kind == Kind::kEnum) {
      strings_member("symbols", type.symbols);
      if (type.default_symbol) string_member("default", *type.default_symbol);
    } else {
      key("fields");
      text_ += '[';
      for (const Field& field : type.fields) print_field(field, type.name.space, depth);
      text_ += ']';
    }
  }

  void print_field(const Field& field, std::string_view space, std::size_t depth) {
    separate_item();
    text_ += '{';
    string_member("name", field.name);
    key("type");
    print_type(*field.type, space, depth + 1);
    if (const auto doc = gateway::string_member(*field.source, "doc")) string_member("doc", *doc);
    if (field.default_value != nullptr) {
      Json value = *field.default_value;
      if (is_normalized_) normalize_numbers(*field.type, value);
      key("default");
      append_json(text_, value, key_order());
    }
    if (!field.order.empty()) string_member("order", field.order);
    std::vector<std::string_view> aliases = field.aliases;
    if (is_normalized_) std::sort(aliases.begin(), aliases.end());
    if (!aliases.empty()) strings_member("aliases", aliases);
    print_properties(custom_properties(field), {});
    text_ += '}';
  }

  void print_properties(Members properties, const std::vector<std::string_view>& leading) {
    const auto rank = [&](std::string_view name) {
      return std::pair(std::find(leading.begin(), leading.end(), name), name);
    };
    if (is_normalized_) {
      std::sort(properties.begin(), properties.end(),
                [&](const auto& a, const auto& b) { return rank(a.first) < rank(b.first); });
    }
    for (const auto& [name, value] : properties) {
      key(name);
      append_json(text_, *value, key_order());
    }
  }

  void print_aliases(const Node& type) {
    if (type.aliases.empty()) return;
    std::vector<Name> aliases = type.aliases;
    if (is_normalized_) {
      std::sort(aliases.begin(), aliases.end(), [](const Name& a, const Name& b) {
        return a.space == b.space ? a.simple < b.simple : a.full() < b.full();
      });
    }
    key("aliases");
    text_ += '[';
    for (const Name& alias : aliases) {
      separate_item();
      // Java drops this dot, and thereby moves the alias into the type's namespace.
      const std::string dot = alias.space.empty() && !type.name.space.empty() ? "." : "";
      append_quoted(text_, dot + name_within(alias, type.name.space));
    }
    text_ += ']';
  }

  KeyOrder key_order() const { return is_normalized_ ? KeyOrder::kSorted : KeyOrder::kAsWritten; }

  bool is_normalized_;
  std::function<bool(const Node&)> defines_;
  std::set<Name> printed_;
  std::string text_;
  bool is_too_deep_ = false;
};

}  // namespace

Try<std::string> print(const Model& model, Form form) {
  const auto defines = [&](const Node& type) {
    return form == Form::kResolved || model.definitions.contains(type.name);
  };
  return Printer(form, defines).run(*model.root);
}

std::string print_definition(const Node& type) {
  const auto defines = [&](const Node& other) { return &other == &type; };
  return Printer(Form::kNormalized, defines).run(type).value_or("");
}

}  // namespace schema::avro
