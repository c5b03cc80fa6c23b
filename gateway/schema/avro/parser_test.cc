// Parses Avro schemas from tables, and checks their printed texts or their errors.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/schema/limits.h"
#include "gateway/schema/test_schemas.h"

namespace schema::test {
namespace {

using testing::HasSubstr;

std::string record_with(const std::string& fields) {
  return "{'type':'record','name':'R','fields':[" + fields + "]}";
}

TEST(AvroParser, PrintsTheCanonicalTextAsJavaDoes) {
  const std::pair<std::string, std::string> cases[] = {
      {" {'type': 'string'} // a comment", "'string'"},
      {"{'scale':2,'type':'bytes','doc':'dropped'}", "{'type':'bytes','scale':2}"},
      {"{'default':[],'items':{'type':'int'},'type':'array'}",
       "{'type':'array','items':'int','default':[]}"},
      {"{'aliases':['a.G','b.H','G'],'x':1e10,'size':2,'name':'a.F','namespace':'z','type':'fixed'"
       "}",
       "{'type':'fixed','name':'F','namespace':'a','size':2,'x':1.0E10,'aliases':['G','b.H']}"},
      {"{'default':'A','symbols':['A'],'doc':'','name':'E','namespace':'','type':'enum'}",
       "{'type':'enum','name':'E','doc':'','symbols':['A'],'default':'A'}"},
      {record_with("{'x':null,'aliases':['b'],'order':'IGNORE','default':'NaN','doc':'d',"
                   "'type':'float','name':'a'},{'name':'c','type':'double','default':'1',"
                   "'order':'ascending'}"),
       record_with("{'name':'a','type':'float','doc':'d','default':'NaN','order':'ignore',"
                   "'aliases':['b'],'x':null},{'name':'c','type':'double','default':1.0}")},
      {"{'type':'error','name':'n.R','fields':[{'name':'a','type':[{'type':'n.R'},{'type':'fixed',"
       "'name':'n.int','size':1},{'type':'fixed','name':'F','namespace':'','size':1}]},"
       "{'name':'b','type':['n.int','F']}]}",
       "{'type':'error','name':'R','namespace':'n','fields':[{'name':'a','type':['R',{'type':"
       "'fixed','name':'int','size':1},{'type':'fixed','name':'F','namespace':'','size':1}]},"
       "{'name':'b','type':['n.int','F']}]}"},
      {record_with(
           "{'name':'a','type':'F'},{'name':'b','type':{'type':'fixed','name':'F','size':1}}"),
       record_with(
           "{'name':'a','type':{'type':'fixed','name':'F','size':1}},{'name':'b','type':'F'}")},
  };
  for (const auto& [text, expected] : cases) {
    EXPECT_EQ(parsed(Type::kAvro, text)->canonical(), json(expected));
    EXPECT_EQ(parsed(Type::kAvro, expected)->canonical(), json(expected));
  }
}

TEST(AvroParser, NormalizesPropertiesAliasesAndDefaults) {
  const Parsed schema = parsed(
      Type::kAvro,
      record_with("{'name':'a','type':'double','default':1,'z':{'b':1,'a':2},'y':0,'aliases':['q',"
                  "'p']},{'name':'b','type':{'type':'bytes','a':1,'precision':4,'logicalType':"
                  "'decimal'}}"));
  EXPECT_EQ(schema->normalized(),
            json(record_with("{'name':'a','type':'double','default':1.0,'aliases':['p','q'],'y':0,"
                             "'z':{'a':2,'b':1}},{'name':'b','type':{'type':'bytes','logicalType':"
                             "'decimal','precision':4,'a':1}}")));
}

TEST(AvroParser, NamesTheCauseOfAnError) {
  const std::pair<std::string, std::string> cases[] = {
      {"{\n'type'", "line 2"},
      {"7", "has 7 where a type belongs"},
      {"{'type':['int']}", "is not a string"},
      {"{'type':'map'}", "without \"values\""},
      {"['int','int']", "'int' twice"},
      {"[['int']]", "a union directly inside a union"},
      {"{'type':'record','name':'R'}", "The record 'R' has no array \"fields\""},
      {"{'type':'enum','symbols':[]}", "without a name"},
      {"{'type':'enum','name':'E','symbols':['A','A']}", "the symbol 'A' twice"},
      {"{'type':'fixed','name':'F','size':-1}", "The fixed 'F' needs a \"size\""},
      {"{'type':'fixed','name':'int','size':1}", "the primitive type 'int'"},
      {record_with("{'name':'a','type':'Gone'}"), "'a' of the record 'R' uses the type 'Gone'"},
      {record_with("{'name':'a'}"), "The field 'a' of the record 'R' has no type"},
      {record_with("{'name':'a','type':'int'},{'name':'a','type':'int'}"), "the field 'a' twice"},
      {record_with("{'name':'a','type':" + record_with("") + "}"), "two different definitions"},
      {record_with("{'name':'" + std::string(kNameSizeMax + 1, 'a') + "'}"),
       "more than 1000 bytes"},
      {std::string(kSchemaSizeMax + 1, ' '), "the limit is 1048576"},
  };
  for (const auto& [text, expected] : cases) {
    for (const bool is_new : {true, false})
      EXPECT_THAT(error_of(parse({Type::kAvro, json(text), {}, is_new})), HasSubstr(expected));
  }
}

TEST(AvroParser, IsStrictOnlyWithNewSchemas) {
  const std::pair<std::string, std::string> cases[] = {
      {record_with("{'name':'a-b','type':'int'}"), "the field 'a-b'"},
      {"{'type':'fixed','name':'F','namespace':'my-app','size':1}", "the type 'my-app.F'"},
      {"{'type':'enum','name':'E','symbols':['1']}", "the symbol '1'"},
      {"{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "which is not a symbol"},
      {record_with("{'name':'a','type':'int','order':'up'}"), "has an order other than"},
      {record_with("{'name':'a','type':'string','default':null}"), "the field 'a' of the record"},
      {record_with("{'name':'a','type':'int','default':2147483648}"), "is 2147483648, which"},
      {record_with("{'name':'a','type':'R','default':{}}"), "The default of the field 'a'"},
  };
  for (const auto& [text, expected] : cases) {
    EXPECT_THAT(error_of(parse({Type::kAvro, json(text)})), HasSubstr(expected));
    EXPECT_EQ(error_of(parse({Type::kAvro, json(text), {}, false})), "no error");
  }
}

TEST(AvroParser, PrintsReferencesAsNamesUnlessResolved) {
  const std::string id = "{'type':'fixed','name':'Id','namespace':'a','size':1}";
  const std::string user = "{'type':'record','name':'User','fields':[{'name':'id','type':";
  const Parsed middle =
      parsed(Type::kAvro, user + "'a.Id'}]}", {{"a.Id", parsed(Type::kAvro, id)}});
  const Parsed top = parsed(Type::kAvro, "['User', 'a.Id']", {{"User", middle}});
  EXPECT_EQ(middle->name(), "User");
  EXPECT_EQ(top->canonical(), json("['User','a.Id']"));
  EXPECT_EQ(top->formatted("resolved"), json("[" + user + id + "}]},'a.Id']"));
  // Two references may define the same type, but only in the same way.
  EXPECT_EQ(
      error_of(parse(
          {Type::kAvro, json("'User'"), {{"User", middle}, {"a.Id", parsed(Type::kAvro, id)}}})),
      "no error");
  const Parsed other = parsed(Type::kAvro, "{'type':'fixed','name':'a.Id','size':2}");
  EXPECT_THAT(error_of(parse({Type::kAvro, json("'User'"), {{"User", middle}, {"a.Id", other}}})),
              HasSubstr("two different definitions of 'a.Id'"));
}

TEST(AvroParser, RefusesASchemaWhoseCanonicalTextCouldNotBeParsed) {
  const auto chain = [](int count) {
    return json(
        "[" + repeated("{'type':'record','name':'R@','fields':[{'name':'a','type':'R^'}]}", count) +
        ",{'type':'fixed','size':1,'name':'R" + std::to_string(count) + "'}]");
  };
  EXPECT_EQ(error_of(parse({Type::kAvro, chain(30)})), "no error");
  EXPECT_THAT(error_of(parse({Type::kAvro, chain(60)})), HasSubstr("before it uses them"));
  EXPECT_THAT(error_of(parse({Type::kAvro, chain(500)})), HasSubstr("400 levels deep"));
}

}  // namespace
}  // namespace schema::test
