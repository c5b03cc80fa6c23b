#include "cli/text/aliases.h"

#include <gmock/gmock.h>

#include "common/base/text.h"

namespace cli {
namespace {

std::string expanded(std::string_view line) {
  const auto words = base::split(line, ' ');
  return base::join(expand_aliases({words.begin(), words.end()}), " ");
}

// Goal: the option that selects the action of a Kafka tool becomes the command, wherever it is.
TEST(Aliases, TranslateKafkasTools) {
  EXPECT_EQ(expanded("kafka-topics.sh --bootstrap-server=h:1 --topic a --create"),
            "topic create -b h:1 a");
  EXPECT_EQ(expanded("kafka-consumer-groups --describe --all-groups"), "group list --lag");
  EXPECT_EQ(
      expanded("kafka-configs.sh --alter --entity-type topics --entity-name a --add-config k=v"),
      "config set topic a k=v");
  EXPECT_EQ(expanded("kafka-console-producer --property parse.key=true --property key.separator=:"),
            "produce -K :");
}

// Goal: the modes of kcat and the commands of rpk are recognized.
TEST(Aliases, TranslateKcatAndRpk) {
  EXPECT_EQ(expanded("kcat -C -t a -c 5"), "consume a -n 5");
  EXPECT_EQ(expanded("kcat -G g a"), "consume -g g a");
  EXPECT_EQ(expanded("kcat -L -t a"), "topic describe a");
  EXPECT_EQ(expanded("rpk topic trim-prefix a --offset 5"), "topic delete-records a --before 5");
  EXPECT_EQ(expanded("rpk"), "");
}

// Goal: an alias applies each time that it occurs, but only within its command.
TEST(Aliases, StayWithinTheirCommand) {
  EXPECT_EQ(expanded("topic alter a --set b=1 --set c=2"), "topic alter a -c b=1 -c c=2");
  EXPECT_EQ(expanded("acl list --topic a"), "acl list --topic a");
}

// Goal: a suggested command can be pasted into a shell.
TEST(Aliases, QuoteForAShell) {
  EXPECT_EQ(shell_word("host:9092,a=b"), "host:9092,a=b");
  EXPECT_EQ(shell_word(""), "''");
  EXPECT_EQ(shell_word("$x *"), "'$x *'");
  EXPECT_EQ(shell_word("it's"), R"('it'\''s')");
}

}  // namespace
}  // namespace cli
