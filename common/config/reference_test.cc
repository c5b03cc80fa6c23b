// docs/reference/configs.md.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <utility>

#include "common/config/def.h"

namespace config {
namespace {

std::string row_of(Resource resource, const Def& def) {
  constexpr const char* kChanges[] = {"restart", "one broker", "one or all", "all"};
  std::string third = resource == Resource::kBroker ? kChanges[std::to_underlying(def.change)] : "";
  if (third.empty() && !def.synonyms.empty()) third = "`" + std::string(def.synonyms[0].name) + "`";
  const std::string fallback(def.default_value.value_or(""));
  std::string what;
  for (const char c : def.documentation)
    what += c == '|' || c == '<' ? std::string{'\\', c} : std::string{c};
  for (const std::string_view& each : def.allowed.one_of)
    what += (&each == def.allowed.one_of.data() ? " Values: " : ", ") + std::string(each);
  return "| `" + std::string(def.name) + "` | " + (fallback.empty() ? "" : "`" + fallback + "`") +
         " | " + third + " | " + what + " |\n";
}

std::string section_of(Resource resource, const std::string& title, const std::string& third) {
  std::string text =
      "\n## " + title + "\n\n| key | default | " + third + " | what |\n|---|---|---|---|\n";
  std::string inert;
  for (const Def& def : defs(resource)) {
    if (def.effect == Effect::kEffective) {
      text += row_of(resource, def);
    } else {
      inert += ",\n`" + std::string(def.name) + "`";
    }
  }
  return text + "\nKnown, but without effect:" + inert.substr(1) + ".\n";
}

// Goal: the reference says what the registry does. Method: make it and compare.
TEST(Reference, IsCurrent) {
  const char* path = "../../docs/reference/configs.md";
  const std::string made =
      "# Configs\n\n<!-- Written by config_test, run in common/config with REWRITE=1. -->\n\n"
      "[How to set them](../configuration.md). A node's key changes with a restart, or with "
      "`moldau config set broker`\n"
      "for one broker or for all.\n" +
      section_of(Resource::kTopic, "Topics", "falls back to") +
      section_of(Resource::kGroup, "Groups", "falls back to") +
      section_of(Resource::kBroker, "Nodes", "changes");
  if (std::getenv("REWRITE") != nullptr) std::ofstream(path) << made;
  std::ifstream file(path);
  EXPECT_TRUE(std::string(std::istreambuf_iterator<char>(file), {}) == made)
      << "run with REWRITE=1";
}

}  // namespace
}  // namespace config
