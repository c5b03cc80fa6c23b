#include "cli/text/record_reader.h"

#include <gtest/gtest.h>

#include <map>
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
  EXPECT_EQ(
      records_of("id,,b,\n1,x,y,"),
      "2: column 2 has a value, but it is one of 2 columns to which the header gives no name");
  EXPECT_EQ(records_of("id,a\n1,\"x\ny"), "2: a quote that opens in this row is never closed");
  EXPECT_EQ(records_of("id,a\n" + std::string(kCsvColumnsMax, ',') + "x"),
            "2: the row has more than 1048576 columns");
  for (const char* title : {"Orders,,\nid,a\n1,x", "Orders\nid,a\n1,x", "Orders\nid;a\n1;x"}) {
    EXPECT_TRUE(records_of(title).ends_with(kTitleAdvice)) << title;
    EXPECT_EQ(records_of(title, {.csv = true, .skip_lines = 1}),
              "3 - {\"id\":\"1\",\"a\":\"x\"}\n");
  }
}

// Goal: a table is not refused or shortened for looking like a mistake. Method: the index column of
// pandas, values that are delimiters, names that differ in a space, and a key named with its space.
TEST(RecordReader, KeepsUnusualTables) {
  for (const auto& [text, value] :
       std::map<std::string, std::string>{{",name\n0,x", R"({"":"0","name":"x"})"},
                                          {"name,\nx,0", R"({"name":"x","":"0"})"},
                                          {"tags\na;b", R"({"tags":"a;b"})"},
                                          {"sign\n;", R"({"sign":";"})"},
                                          {"a,b\n;,;", R"({"a":";","b":";"})"},
                                          {"a,a \n1,2", R"({"a":"1","a ":"2"})"}}) {
    EXPECT_EQ(records_of(text, {.csv = true}), "2 - " + value + "\n");
  }
  EXPECT_EQ(records_of("a, id\nx, 1", {.format = {.key_field = " id"}, .csv = true}),
            "2 1 {\"a\":\"x\",\"id\":\"1\"}\n");
}

// Goal: raw CSV keeps spaces, empty rows and an empty column. Method: a table with all three.
TEST(RecordReader, ConvertsNothingInRawCsv) {
  EXPECT_EQ(records_of("a, b,\n1, 2,\n\n,,", {.csv = true, .is_csv_raw = true}),
            R"(2 - {"a":"1"," b":" 2","":""})"
            "\n"
            R"(4 - {"a":""," b":"","":""})"
            "\n");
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
