#include "common/auth/name_rules.h"

#include <re2/re2.h>

#include <algorithm>

#include "common/base/text.h"

namespace auth {
namespace {

// Returns the text before the next unescaped slash, and removes both from `text`.
std::optional<std::string> take_part(std::string_view& text) {
  for (std::size_t at = 0; at < text.size(); at += text[at] == '\\' ? 2U : 1U) {
    if (text[at] != '/') continue;
    std::string part(text.substr(0, at));
    text.remove_prefix(at + 1);
    return part;
  }
  return std::nullopt;
}

// Changes the case of a letter of Latin-1, Latin Extended-A, Greek or Cyrillic.
unsigned in_case(unsigned point, bool upper) {
  struct Capitals {
    unsigned first, last, distance;
  };
  constexpr Capitals kAll[] = {{'A', 'Z', 32},     {0xC0, 0xD6, 32},   {0xD8, 0xDE, 32},
                               {0x100, 0x12E, 1},  {0x132, 0x136, 1},  {0x139, 0x147, 1},
                               {0x14A, 0x176, 1},  {0x179, 0x17D, 1},  {0x391, 0x3A1, 32},
                               {0x3A3, 0x3AB, 32}, {0x400, 0x40F, 80}, {0x410, 0x42F, 32}};
  for (const auto [first, last, distance] : kAll) {
    const unsigned capital = upper ? point - distance : point;
    if (capital < first || capital > last || (distance == 1 && (capital - first) % 2 != 0))
      continue;
    return upper ? capital : capital + distance;
  }
  return point;
}

void change_case(std::string& text, bool upper) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const unsigned byte = static_cast<unsigned char>(text[i]);
    if (byte < 0x80) text[i] = static_cast<char>(in_case(byte, upper));
    if (byte >> 5 != 0b110 || i + 1 == text.size()) continue;
    const unsigned point = in_case((byte & 0x1F) << 6 | (text[i + 1] & 0x3F), upper);
    const bool is_sharp_s = upper && point == 0xDF;
    text[i] = is_sharp_s ? 'S' : static_cast<char>(0xC0 | point >> 6);
    text[++i] = is_sharp_s ? 'S' : static_cast<char>(0x80 | (point & 0x3F));
  }
}

}  // namespace

struct NameRules::Rule {
  explicit Rule(const std::string& text) : pattern(text, RE2::Quiet) {}

  void expand(const std::vector<re2::StringPiece>& groups, std::string& to) const {
    for (std::size_t i = 0; i < replacement.size(); ++i) {
      const auto group = static_cast<std::size_t>(replacement[i + 1] - '0');
      if (replacement[i] == '$' && group < std::min<std::size_t>(groups.size(), 10)) {
        to.append(groups[group].begin(), groups[group].end());
        ++i;
      } else {
        to += replacement[replacement[i] == '\\' ? ++i : i];
      }
    }
  }

  // Replaces every match as Java does, including an empty match right after another.
  std::string replace_all(const std::string& subject) const {
    std::vector<re2::StringPiece> groups(
        static_cast<std::size_t>(pattern.NumberOfCapturingGroups()) + 1);
    std::string user;
    std::size_t done = 0;
    for (std::size_t from = 0; from <= subject.size(); from = done + (groups[0].empty() ? 1 : 0)) {
      if (!pattern.Match(subject, from, subject.size(), RE2::UNANCHORED, groups.data(),
                         static_cast<int>(groups.size())))
        break;
      const auto start = static_cast<std::size_t>(groups[0].data() - subject.data());
      user += subject.substr(done, start - done);
      expand(groups, user);
      done = start + groups[0].size();
    }
    return user + subject.substr(done);
  }

  RE2 pattern;
  std::string replacement;
  std::string letter_case;
};

std::expected<NameRules, std::string> NameRules::parse(std::string_view text) {
  NameRules all;
  const auto wrong = [&](const std::string& why) {
    return std::unexpected("rule " + std::to_string(all.rules_.size() + 1) + " " + why);
  };
  const auto take_rest = [&] {
    const std::string_view rest = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), rest.size() + 1));
    return base::trim(rest);
  };
  for (text = base::trim(text); !text.empty(); text = base::trim(text)) {
    if (!text.starts_with("RULE:")) {
      if (take_rest() != "DEFAULT")
        return wrong("is neither DEFAULT nor RULE:pattern/replacement/");
      all.rules_.emplace_back();
      continue;
    }
    text.remove_prefix(5);
    const auto pattern = take_part(text);
    const auto replacement = take_part(text);
    if (!pattern || !replacement) return wrong("is not of the form RULE:pattern/replacement/");
    auto rule = std::make_shared<Rule>(*pattern);
    if (!rule->pattern.ok())
      return wrong("is not a valid RE2 regular expression: " + rule->pattern.error());
    rule->replacement = *replacement;
    rule->letter_case = take_rest();
    if (!rule->letter_case.empty() && rule->letter_case != "L" && rule->letter_case != "U")
      return wrong("may end only with L or U");
    all.rules_.push_back(std::move(rule));
  }
  if (all.rules_.empty()) all.rules_.emplace_back();
  return all;
}

std::optional<std::string> NameRules::user_of(const std::string& subject) const {
  for (const auto& rule : rules_) {
    if (rule == nullptr) return subject;
    if (!RE2::FullMatch(subject, rule->pattern)) continue;
    std::string user = rule->replace_all(subject);
    if (!rule->letter_case.empty()) change_case(user, rule->letter_case == "U");
    return user;
  }
  return std::nullopt;
}

}  // namespace auth
