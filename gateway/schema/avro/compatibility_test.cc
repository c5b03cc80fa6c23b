// Compares pairs of Avro schemas from a table, and checks the kinds and paths of the reasons.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/schema/limits.h"
#include "gateway/schema/test_schemas.h"

namespace schema::test {
namespace {

std::string record(const std::string& name, const std::string& fields) {
  return "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
}
std::string holder(const std::string& name, const std::string& type) {
  return record(name, "{'name':'a','type':" + type + "}");
}
std::string avro_reasons(const std::string& reader, const std::string& writer) {
  return reasons(parsed(Type::kAvro, reader), parsed(Type::kAvro, writer));
}

TEST(AvroCompatibility, FollowsTheRulesOfResolution) {
  const std::string suit = "{'type':'enum','name':'E','symbols':";
  const std::string cases[][3] = {
      {"'double'", "['int','long','float']", ""},
      {"'bytes'", "'string'", ""},
      {"'int'", "'long'", "TYPE_MISMATCH int"},
      {"['null','long']", "'int'", ""},
      {holder("R", "'int'"), holder("R", "['null','int']"), "TYPE_MISMATCH R.a"},
      {holder("R", "['null','int']"), holder("R", "['string','int']"), "MISSING_UNION_BRANCH R.a"},
      {holder("R", "{'type':'array','items':{'type':'map','values':'int'}}"),
       holder("R", "{'type':'array','items':{'type':'map','values':'long'}}"),
       "TYPE_MISMATCH R.a[]{}"},
      {holder("R", "'int'"), record("R", ""), "READER_FIELD_MISSING_DEFAULT_VALUE R.a"},
      {holder("R", "'null','default':null"), record("R", ""), ""},
      {record("x.R", ""), holder("y.R", "'int'"), ""},
      {record("S", ""), record("R", ""), "NAME_MISMATCH S"},
      {record("x.S','aliases':['y.R'],'doc':'", ""), record("y.R", ""), ""},
      {record("x.S','aliases':['R'],'doc':'", ""), record("y.R", ""), "NAME_MISMATCH S"},
      {record("R", "{'name':'b','type':'long','aliases':['a']}"), holder("R", "'int'"), ""},
      {holder("R", "'int','aliases':['b']"), holder("R", "'int'},{'name':'b','type':'int'"),
       "AMBIGUOUS_FIELD_ALIAS R.a"},
      {suit + "['A']}", suit + "['B','A']}", "MISSING_ENUM_SYMBOLS E"},
      {suit + "['A'],'default':'A'}", suit + "['B','A']}", ""},
      {"{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}",
       "FIXED_SIZE_MISMATCH F"},
      {holder("R", "['null','R','long']"), holder("R", "['R','int']"), ""},
      {holder("R", "['null'," + holder("S", "'int'") + "]"), holder("R", holder("S", "'long'")),
       "MISSING_UNION_BRANCH R.a, TYPE_MISMATCH R.a.a"},
  };
  for (const auto& [reader, writer, expected] : cases)
    EXPECT_EQ(avro_reasons(reader, writer), expected) << reader << " reads " << writer;
}

// x.Inner seems to read Inner while x.Outer is assumed to read Outer, which then proves false.
TEST(AvroCompatibility, ForgetsVerdictsThatReliedOnAFailedAssumption) {
  const auto outer = [](const std::string& type) {
    return holder("x.Outer", holder("Inner", "['null','Outer']") + "},{'name':'b','type':" + type);
  };
  const std::string second = "},{'name':'b','type':'x.Inner'";
  EXPECT_THAT(
      avro_reasons(holder("R", "[" + outer("'int'") + "," + record("y.Outer", "") + "]" + second),
                   holder("R", outer("'long'") + second)),
      testing::StartsWith("MISSING_UNION_BRANCH R.b.a"));
}

TEST(AvroCompatibility, DescribesWhichSchemaIsNew) {
  const Parsed reader = parsed(Type::kAvro, holder("R", "'int'"));
  const Parsed writer = parsed(Type::kAvro, record("R", ""));
  EXPECT_EQ(reader->check_reading(*writer, {.is_reader_new = false})->at(0).description,
            "The field 'R.a' has no default value in the old schema and is missing in the new "
            "schema.");
}

TEST(AvroCompatibility, BoundsReasonsAndWork) {
  const Parsed wide = parsed(Type::kAvro, record("R", repeated("{'name':'f@','type':'int'}", 200)));
  EXPECT_EQ(wide->check_reading(*parsed(Type::kAvro, record("R", "")), {})->size(),
            kIncompatibilitiesMax);
  const std::string fixed = "[" + repeated("{'type':'fixed','name':'F@','size':1}", 1100) + "]";
  EXPECT_EQ(avro_reasons(fixed, fixed), "");
  EXPECT_THAT(
      avro_reasons(fixed, "[" + repeated("{'type':'fixed','name':'a.F@','size':1}", 1100) + "]"),
      testing::HasSubstr("too complex"));
}

}  // namespace
}  // namespace schema::test
