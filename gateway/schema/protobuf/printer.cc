#include "gateway/schema/protobuf/printer.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

#include "common/base/text.h"
#include "gateway/schema/limits.h"
#include "gateway/schema/protobuf/options.h"

namespace schema::protobuf {
namespace {

using Lines = std::vector<std::string>;
using Range = std::pair<int, int>;  // It includes both ends.

// An empty line separates the sections that are not empty.
std::string block(std::string head, const std::vector<Lines>& sections) {
  head += " {";
  for (const Lines& section : sections) {
    if (!section.empty()) head += '\n';
    for (const std::string& item : section) append_indented(head, item);
  }
  return head + "}\n";
}

std::string type_text(const Field& field) {
  if (field.message_type() != nullptr) return "." + field.message_type()->full_name();
  if (field.enum_type() != nullptr) return "." + field.enum_type()->full_name();
  return field.type_name();
}

std::string default_json_name(const std::string& name) {
  std::string camel;
  bool is_word_start = false;
  for (const char c : name) {
    if (c != '_') camel += is_word_start ? base::to_upper({c}) : std::string{c};
    is_word_start = c == '_';
  }
  return camel;
}

// A descriptor can call any message a group, but the text declares it with the field.
bool declares_group(const Field& field) {
  const pb::Descriptor* scope =
      field.is_extension() ? field.extension_scope() : field.containing_type();
  return field.type() == Field::TYPE_GROUP && field.message_type()->file() == field.file() &&
         field.message_type()->containing_type() == scope &&
         base::to_lower(field.message_type()->name()) == field.name();
}

class FilePrinter {
 public:
  FilePrinter(const pb::FileDescriptor& file, bool is_normalized)
      : file_(file), is_normalized_(is_normalized) {}

  std::string text() {
    std::string out = is_proto3() ? "syntax = \"proto3\";\n" : "syntax = \"proto2\";\n";
    if (!file_.package().empty()) out += "package " + file_.package() + ";\n";
    const Lines extends = extend_blocks(file_);
    Lines types;
    for (int i = 0; i < file_.message_type_count(); ++i) add_message(*file_.message_type(i), types);
    for (int i = 0; i < file_.enum_type_count(); ++i)
      types.push_back(enum_text(*file_.enum_type(i)));
    Lines services;
    for (int i = 0; i < file_.service_count(); ++i) services.push_back(service(*file_.service(i)));
    for (const Lines& section :
         {imports(), statements(file_.options()), types, extends, services}) {
      if (!section.empty()) out += "\n" + base::join(section, "");
    }
    return out;
  }

 private:
  bool is_proto3() const { return file_.syntax() == pb::FileDescriptor::SYNTAX_PROTO3; }

  Lines options_of(const pb::Message& options) {
    if (options_size_ > kPrintedSizeMax) return {};
    Lines texts = print_options(options, *file_.pool(), is_normalized_);
    for (const std::string& text : texts) options_size_ += text.size();
    return texts;
  }

  Lines statements(const pb::Message& options) {
    Lines lines = options_of(options);
    for (std::string& line : lines) line = "option " + line + ";\n";
    return lines;
  }

  std::string option_list(Lines options) const {
    if (options.empty()) return "";
    if (options.size() == 1) return " [" + options.front() + "]";
    if (is_normalized_) sort_options(options);
    return " " + bracketed('[', options, ']');
  }

  Lines imports() const {
    std::set<const pb::FileDescriptor*> publics;
    for (int i = 0; i < file_.public_dependency_count(); ++i)
      publics.insert(file_.public_dependency(i));
    Lines lines;
    for (int i = 0; i < file_.dependency_count(); ++i) {
      const pb::FileDescriptor* imported = file_.dependency(i);
      lines.push_back((publics.contains(imported) ? "import public " : "import ") +
                      literal(imported->name()) + ";\n");
    }
    if (is_normalized_) std::ranges::sort(lines);
    sort_stably(lines, [](const std::string& line) { return line.starts_with("import public"); });
    return lines;
  }

  std::string field_text(const Field& field) {
    Lines options = options_of(field.options());
    if (field.has_default_value()) {
      pb::FieldDescriptorProto proto;
      field.CopyTo(&proto);
      options.push_back("default = " + (field.cpp_type() == Field::CPPTYPE_STRING
                                            ? literal(field.default_value_string())
                                            : proto.default_value()));
    }
    if (field.has_json_name() && field.json_name() != default_json_name(field.name()))
      options.push_back("json_name = " + literal(field.json_name()));
    const std::string tail = " = " + std::to_string(field.number()) + option_list(options);
    const pb::Descriptor* type = field.message_type();
    if (field.is_map() && implied_.contains(type)) {
      return "map<" + type_text(*type->field(0)) + ", " + type_text(*type->field(1)) + "> " +
             field.name() + tail + ";\n";
    }
    const bool has_keyword = is_proto3() ? !field.is_extension() && field.has_optional_keyword()
                                         : field.containing_oneof() == nullptr;
    const std::string label = field.is_repeated()   ? "repeated "
                              : field.is_required() ? "required "
                              : has_keyword         ? "optional "
                                                    : "";
    if (declares_group(field)) {
      implied_.insert(type);
      return block(label + "group " + type->name() + tail, message_body(*type));
    }
    // The word makes the text invalid, so that such a descriptor is refused.
    const std::string group = field.type() == Field::TYPE_GROUP ? "group " : "";
    return label + group + type_text(field) + " " + field.name() + tail + ";\n";
  }

  Lines field_lines(std::vector<const Field*> fields) {
    if (is_normalized_) std::ranges::sort(fields, {}, &Field::number);
    Lines lines;
    lines.reserve(fields.size());
    for (const Field* field : fields) lines.push_back(field_text(*field));
    return lines;
  }

  template <class Scope>
  Lines extend_blocks(const Scope& scope) {
    std::vector<const Field*> fields;
    fields.reserve(static_cast<std::size_t>(scope.extension_count()));
    for (int i = 0; i < scope.extension_count(); ++i) fields.push_back(scope.extension(i));
    const auto extendee = [](const Field* field) { return field->containing_type()->full_name(); };
    if (is_normalized_) sort_stably(fields, extendee);
    Lines blocks;
    for (auto start = fields.begin(); start != fields.end();) {
      const auto end = std::find_if(start, fields.end(), [&](const Field* field) {
        return field->containing_type() != (*start)->containing_type();
      });
      blocks.push_back(block("extend ." + extendee(*start), {field_lines({start, end})}));
      start = end;
    }
    return blocks;
  }

  Lines range_lines(const std::string& keyword, std::vector<Range> ranges, int max) const {
    if (is_normalized_) std::ranges::sort(ranges);
    Lines lines;
    for (const auto& [first, last] : ranges) {
      const std::string end = last == max ? "max" : std::to_string(last);
      lines.push_back(keyword + std::to_string(first) + (first == last ? "" : " to " + end) + ";");
    }
    return lines;
  }

  // The ranges of a message exclude their end, and those of an enum include it.
  template <class Type>
  Lines reserved_lines(const Type& type, int end_offset, int max) const {
    std::vector<Range> ranges;
    ranges.reserve(static_cast<std::size_t>(type.reserved_range_count()));
    Lines names;
    for (int i = 0; i < type.reserved_range_count(); ++i)
      ranges.emplace_back(type.reserved_range(i)->start, type.reserved_range(i)->end - end_offset);
    for (int i = 0; i < type.reserved_name_count(); ++i)
      names.push_back("reserved " + literal(type.reserved_name(i)) + ";");
    if (is_normalized_) std::ranges::sort(names);
    Lines lines = range_lines("reserved ", std::move(ranges), max);
    lines.insert(lines.end(), names.begin(), names.end());
    return lines;
  }

  // Writers count the entry types of maps in message indexes, and Java's reader counts the messages
  // of the text. So an entry type that precedes another message must stay in the text.
  void find_implied_entries(const pb::Descriptor& message) {
    std::multiset<const pb::Descriptor*> used;
    for (int i = 0; i < message.field_count(); ++i) {
      if (message.field(i)->is_map() || declares_group(*message.field(i)))
        used.insert(message.field(i)->message_type());
    }
    for (int i = message.nested_type_count() - 1; i >= 0; --i) {
      const pb::Descriptor* nested = message.nested_type(i);
      if (used.count(nested) == 1) {
        implied_.insert(nested);
      } else if (!is_normalized_) {
        return;
      }
    }
  }

  Lines oneof_blocks(const pb::Descriptor& message) {
    std::vector<std::pair<int, std::string>> blocks;
    for (int i = 0; i < message.real_oneof_decl_count(); ++i) {
      const pb::OneofDescriptor& oneof = *message.oneof_decl(i);
      std::vector<const Field*> fields;
      int lowest = Field::kMaxNumber;
      for (int j = 0; j < oneof.field_count(); ++j) {
        fields.push_back(oneof.field(j));
        lowest = std::min(lowest, oneof.field(j)->number());
      }
      blocks.emplace_back(lowest, block("oneof " + oneof.name(),
                                        {statements(oneof.options()), field_lines(fields)}));
    }
    if (is_normalized_) std::ranges::sort(blocks);
    Lines lines;
    lines.reserve(blocks.size());
    for (auto& [lowest, text] : blocks) lines.push_back(std::move(text));
    return lines;
  }

  std::vector<Lines> message_body(const pb::Descriptor& message) {
    find_implied_entries(message);
    std::vector<const Field*> fields;
    for (int i = 0; i < message.field_count(); ++i) {
      if (message.field(i)->real_containing_oneof() == nullptr) fields.push_back(message.field(i));
    }
    std::vector<Range> extensions;
    extensions.reserve(static_cast<std::size_t>(message.extension_range_count()));
    for (int i = 0; i < message.extension_range_count(); ++i)
      extensions.emplace_back(message.extension_range(i)->start,
                              message.extension_range(i)->end - 1);
    std::vector<Lines> sections;
    sections.push_back(reserved_lines(message, 1, Field::kMaxNumber));
    sections.push_back(statements(message.options()));
    sections.push_back(field_lines(std::move(fields)));
    sections.push_back(oneof_blocks(message));
    sections.push_back(range_lines("extensions ", std::move(extensions), Field::kMaxNumber));
    sections.push_back(extend_blocks(message));
    Lines types;
    for (int i = 0; i < message.nested_type_count(); ++i)
      add_message(*message.nested_type(i), types);
    for (int i = 0; i < message.enum_type_count(); ++i)
      types.push_back(enum_text(*message.enum_type(i)));
    sections.push_back(std::move(types));
    return sections;
  }

  void add_message(const pb::Descriptor& message, Lines& lines) {
    if (!implied_.contains(&message))
      lines.push_back(block("message " + message.name(), message_body(message)));
  }

  std::string enum_text(const pb::EnumDescriptor& type) {
    std::vector<const pb::EnumValueDescriptor*> values;
    values.reserve(static_cast<std::size_t>(type.value_count()));
    for (int i = 0; i < type.value_count(); ++i) values.push_back(type.value(i));
    if (is_normalized_) {
      // In proto3, the value 0 must stay the first one, also before negative ones.
      std::ranges::sort(values, {}, [&](const pb::EnumValueDescriptor* value) {
        return std::tuple(is_proto3() && value->number() != 0, value->number(),
                          std::string_view(value->name()));
      });
    }
    Lines lines = statements(type.options());
    for (const pb::EnumValueDescriptor* value : values) {
      lines.push_back(value->name() + " = " + std::to_string(value->number()) +
                      option_list(options_of(value->options())) + ";");
    }
    return block("enum " + type.name(), {reserved_lines(type, 0, INT32_MAX), lines});
  }

  std::string service(const pb::ServiceDescriptor& service) {
    Lines methods;
    for (int i = 0; i < service.method_count(); ++i) {
      const pb::MethodDescriptor& method = *service.method(i);
      std::string text =
          "rpc " + method.name() + (method.client_streaming() ? " (stream ." : " (.") +
          method.input_type()->full_name() + ") returns (" +
          (method.server_streaming() ? "stream ." : ".") + method.output_type()->full_name() + ")";
      if (const Lines options = statements(method.options()); !options.empty())
        text = base::trim_end(block(text, {options}));
      methods.push_back(text + ";");
    }
    return block("service " + service.name(), {statements(service.options()), methods});
  }

  const pb::FileDescriptor& file_;
  bool is_normalized_;
  std::set<const pb::Descriptor*> implied_;  // Their field declares them, with `map<>` or `group`.
  std::size_t options_size_ = 0;
};

}  // namespace

std::string print(const pb::FileDescriptor& file, bool is_normalized) {
  return FilePrinter(file, is_normalized).text();
}

}  // namespace schema::protobuf
