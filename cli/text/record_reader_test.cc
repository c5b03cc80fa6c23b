#include "cli/text/record_reader.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

namespace cli {
namespace {

// A line "LINE KEY VALUE" for each record, then "LINE: ERROR" if there is one.
std::string records_of(const std::string& text, RecordReader::Options options = {
                                                    .format = {.key_field = "id"}, .csv = true}) {
  RecordReader reader(std::move(options));
  std::istringstream lines(text);
  std::string out;
  for (std::string line; std::getline(lines, line);) {
    const auto record = reader.add(line);
    if (!record) return out + std::to_string(reader.line()) + ": " + record.error();
    if (*record)
      out += std::to_string(reader.line()) + " " + (*record)->key.value_or("-") + " " +
             *(*record)->value + "\n";
  }
  const auto finished = reader.finish();
  return finished ? out : out + std::to_string(reader.line()) + ": " + finished.error();
}

// Goal: the ways in which people and spreadsheets save a table give the same record. Method: each
// way.
TEST(RecordReader, ReadsCsvAsItIsSaved) {
  for (const char* text : {"id,name\n1,\"a, b\"", "id, name\n1, \"a, b\"", "id ,name \n1,\"a, b\"",
                           "id,name,\n1,\"a, b\",", "id,name,,\n1,\"a, b\"",
                           ",id,name\n,1,\"a, b\"", "id;name\n1;a, b\n;\n   \n\"\";\"\""}) {
    EXPECT_EQ(records_of(text), "2 1 {\"id\":\"1\",\"name\":\"a, b\"}\n") << text;
  }
  EXPECT_EQ(records_of(",,\n \nid,name\n,\n1, a"), "5 1 {\"id\":\"1\",\"name\":\" a\"}\n");
}

// Goal: every character survives. Method: compare with the JSON library for all of ASCII.
TEST(RecordReader, EscapesCellsAsJson) {
  std::string cell = "\xC3\xA9";
  for (int c = 0; c < 128; ++c)
    cell += c == '"' ? std::string() : std::string(1, static_cast<char>(c));
  EXPECT_EQ(records_of("v\n\"" + cell + "\"\"\"", {.csv = true}),
            "2 - " + nlohmann::json({{"v", cell + '"'}}).dump() + "\n");
}

// Goal: a table that cannot be read is refused with the line and the way out. Method: each reason.
TEST(RecordReader, SaysWhatIsWrongWithCsv) {
  EXPECT_EQ(records_of("ID,name\n1,a"),
            R"(1: the header has no column "id"; its columns are "ID", "name")");
  EXPECT_EQ(records_of("id,a,a"), R"(1: the header has two columns named "a")");
  EXPECT_EQ(records_of("id,,b\n1,x,y"), "2: column 2 has a value, but the header gives it no name");
  EXPECT_EQ(records_of("id,a\n1,\"x\ny"), "2: a quote that opens in this row is never closed");
  EXPECT_EQ(records_of("id,a\n" + std::string(1 << 16, ',') + "x"),
            "2: the row has more than 16384 columns");
  for (const char* title : {"Orders,,\nid,a\n1,x", "Orders\nid,a\n1,x", "Orders\nid;a\n1;x"}) {
    EXPECT_TRUE(records_of(title).ends_with(kTitleAdvice)) << title;
    EXPECT_TRUE(records_of(title, {.csv = true}).ends_with(kTitleAdvice)) << title;
    EXPECT_EQ(records_of(title, {.csv = true, .skip_lines = 1}),
              "3 - {\"id\":\"1\",\"a\":\"x\"}\n");
  }
}

// Goal: resuming keeps the header and ignores what came before, errors too. Method: a wrong row and
// one of two lines before the first line wanted.
TEST(RecordReader, ResumesBehindTheHeader) {
  EXPECT_EQ(records_of("id,a\n1\n2,\"x\ny\"\n3,z", {.csv = true, .first_line = 5}),
            "5 - {\"id\":\"3\",\"a\":\"z\"}\n");
}

// Goal: a line of spaces is skipped in JSON Lines, and is a record in text. Method: both.
TEST(RecordReader, SkipsBlankLinesOnlyInStructuredInput) {
  EXPECT_EQ(records_of("  \n{\"id\":1}", {.format = {.key_field = "id"}}), "2 1 {\"id\":1}\n");
  EXPECT_EQ(records_of("  \n", {}), "1 -   \n");
}

}  // namespace
}  // namespace cli
