#include "controller/cli/search_file.h"

#include <gmock/gmock.h>

namespace drover::cli {
namespace {

// One line for each search, or the error.
std::vector<std::string> SearchesIn(const std::string& text) {
  const StatusOr<SearchFile> file = ParseSearchFile(text, "dir/shop.txt");
  if (!file.ok()) return {Message(file.status())};
  std::vector<std::string> lines;
  for (const auto& search : file->searches) {
    std::string body = search.body();
    std::erase_if(body, [](char c) { return c == ' ' || c == '\n'; });
    lines.push_back(search.name() + " " + search.path() + " " + body);
  }
  for (const std::string& line : file->skipped_lines) lines.push_back("skipped " + line);
  return lines;
}

TEST(SearchFileTest, ReadsWhatDevToolsSaves) {
  EXPECT_THAT(
      SearchesIn("\xEF\xBB\xBF# first\r\nget a/_search?q=x y # note\r\n\r\n"
                 "POST /a,b/_count\r\n{ // why\r\n \"query\": /* { */ {\"term\": "
                 "{\"u\": \"http://x/#}\"}}\r\n}\r\n"
                 "PUT /a/_doc/1\r\n{}\r\nPOST _bulk\r\n{}\r\n{}\r\n"
                 "GET _plugins/_ml/models/_search\r\n"
                 "GET /_search/template\r\n{\"source\": \"\"\"{\"a\":\r\n1}\"\"\"}"),
      testing::ElementsAre("shop.txt:2 /a/_search?q=x y ",
                           R"(shop.txt:4 /a,b/_count {"query":{"term":{"u":"http://x/#}"}}})",
                           R"(shop.txt:14 /_search/template {"source":"{\"a\":\r\n1}"})",
                           "skipped 8", "skipped 10", "skipped 13"));
}

TEST(SearchFileTest, ReadsAWholeUrlAndABodyOnTheSameLine) {
  EXPECT_THAT(SearchesIn("GET https://localhost:9200/a/_search {\"size\":\n1}\nGET b/_count # {x"),
              testing::ElementsAre(R"(shop.txt:1 /a/_search {"size":1})", "shop.txt:3 /b/_count "));
}

TEST(SearchFileTest, ReadsMultiSearches) {
  EXPECT_THAT(
      SearchesIn("{\"index\":[\"a\",\"b\"],\"routing\":\"a&b\"}\n{\"size\":1}\n{}\n{}\n"
                 "GET c/_msearch\n{}\n{\"size\":2}\n"),
      testing::ElementsAre(R"(shop.txt:1 /a,b/_search?routing=a%26b {"size":1})",
                           "shop.txt:3 /_search {}", R"(shop.txt:6 /c/_search {"size":2})"));
}

TEST(SearchFileTest, NamesTheLineOfAMistake) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {"GET a/_search\n{\n\"a\": 1,\n}\n", "dir/shop.txt:4: the JSON that begins in line 2"},
           {"GET a/_search\n{\"a\": {\n\nGET b/_search\n{}", "dir/shop.txt:4: the JSON"},
           {"GET a/_search\n{\"a\": \"open\n}", "dir/shop.txt:2: the JSON"},
           {"GET a/_search\n{\"a\": 1e999}", "dir/shop.txt:2: the JSON has a number"},
           {"GET a/_search\n{}\n{}", "dir/shop.txt:3: a second body"},
           {"\nwget localhost:9200/_search", "dir/shop.txt:2: expected a request"},
           {"{\"query\": {}}\n{\"query\": {}}", "dir/shop.txt:1: a search needs a line"},
           {"GET a/_search\n{\"a\":" + std::string(200, '[') + std::string(200, ']') + "}",
            "dir/shop.txt:2: the JSON is nested"},
           {"GET _cat/indices\n", "dir/shop.txt has no search"}}) {
    EXPECT_THAT(SearchesIn(text), testing::ElementsAre(testing::StartsWith(error))) << text;
  }
}

// Every password in these tests has "s3".
void ExpectSearchRefusals(const std::vector<std::pair<std::string, std::string>>& cases) {
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(SearchesIn(text),
                testing::ElementsAre(testing::AllOf(testing::StartsWith("dir/shop.txt:" + error),
                                                    testing::Not(testing::HasSubstr("s3")))))
        << text;
  }
}

TEST(SearchFileTest, ReadsHttpFiles) {
  EXPECT_THAT(SearchesIn(R"(@host = https://me:s3@db:9200
@base = {{host}}/a
@n = 3
POST {{base}}/_search HTTP/1.1
Authorization: Basic {{login}}
content-type: application/json

{"size": {{n}}}

> {% client.test("ok", () => {
}); %}
>> out.json
### next
http://{{server}}/b
  /_count
  ?q=x
  # &df=y
  &lenient=true HTTP/2
###
POST {{other}}/_bulk

< ./rows.ndjson
###
GET me:s3@db:9200/c/_search
GET far:2024/_search
GET old/kind/_search
GET /*/_search)"),
              testing::ElementsAre(
                  R"(shop.txt:4 /a/_search {"size":3})", "shop.txt:14 /b/_count?q=x&lenient=true ",
                  "shop.txt:24 /c/_search ", "shop.txt:25 /far:2024/_search ",
                  "shop.txt:26 /old/kind/_search ", "shop.txt:27 /*/_search ", "skipped 20"));
}

TEST(SearchFileTest, RefusesWhatAnHttpFileLeavesUnclear) {
  ExpectSearchRefusals(
      {{"POST {{host}}/a/_search\n{}", "1: the variable {{host}}"},
       {"GET {{url}}", "1: the variable {{url}}"},
       {"GET _search\n{\n\"size\": {{n}}}", "3: the variable {{n}}"},
       {"GET _search/template\n{\"source\": \"{{a}}\", \"params\": {\"a\": \"{{b}}\"}}",
        "2: the variable {{b}}"},
       {"@a = s3\n@a = 2", "2: the variable {{a}} has a second"},
       {"GET _search\n\n< q.json", "3: the body is in another file"},
       {"GET _search\nsize: 0", "2: expected a request"},
       {"GET _search\n###\n{\"size\": 0}", "3: a search needs a line"},
       {"GET _search\n> {% open\nGET _count", "2: a quote, comment or script"},
       {"GET http://me:x/s3@db/_search", "1: the URL seems to hold"},
       {"GET _search?access_token=s3", "1: the URL seems to hold"},
       {"GET http://db/_search?q=#a", "1: the URL has a #"},
       {"GET http://db/prefix/a/_search", "1: the URL is unclear"},
       {"GET db.example/a/_search", "1: the URL is unclear"},
       {"GET _search?size=1{\"from\": 1}", "1: the body is joined"},
       {"GET a/_search;", "1: the URL is unclear"}});
}

TEST(SearchFileTest, RefusesAVariableOfDevToolsInABody) {
  EXPECT_THAT(SearchesIn("GET _search\n{\"a\":\"${pattern}\"}"),
              testing::ElementsAre(testing::HasSubstr("the variable ${pattern} is not known")));
}

TEST(SearchFileTest, KeepsBracesThatAreNotVariables) {
  for (const std::string body : {R"({"source":{"size":"{{n}}"}})", R"({"a":"\u007b{n}}"})",
                                 R"({"suggest":{"s":{"phrase":{"collate":"{{suggestion}}"}}}})"})
    EXPECT_THAT(SearchesIn("GET _search\n" + body),
                testing::ElementsAre("shop.txt:1 /_search " + body));
}

TEST(SearchFileTest, KeepsNonBreakingSpacesOnlyInStrings) {
  EXPECT_THAT(SearchesIn("# old Mac\rGET\u00a0a/_search\u00a0\r{\u00a0\"a\": \"x\u00a0y\"}"),
              testing::ElementsAre("shop.txt:2 /a/_search {\"a\":\"x\u00a0y\"}"));
}

TEST(SearchFileTest, ReadsTheSearchAfterABrokenRequest) {
  for (const std::string body :
       {"{\"a\": 1,}", "{\"a\": {", "{}}}", "{\"a\\", "{\"a\": \"\"\"", "[1]", "{ /*", "notes"}) {
    EXPECT_THAT(SearchesIn("PUT a\n" + body + "\nGET b/_search\n{}"),
                testing::ElementsAre("shop.txt:3 /b/_search {}", "skipped 1"))
        << body;
  }
  EXPECT_THAT(SearchesIn("GET _count\n/*\nGET _search\n*/"),
              testing::ElementsAre("shop.txt:1 /_count "));
}

TEST(SearchFileTest, LetsNoBrokenRequestHideASearch) {
  ExpectSearchRefusals(
      {{"PUT a\nGTE b/_search", "2: expected a request"},
       {"PUT a\n/b/_search", "2: expected a request"},
       {"PUT a\n{\nGTE b/_search", "3: expected a request"},
       {"PUT a\n{ /*\nGET b*/_search", "3: expected a request"},
       {"PUT a\n{ /*\nGET _search\n{ /* */ }", "2: a quote, comment"},
       {"PUT a\n{\"a\": \"\"\"\nGET _search\n{\"a\": \"\"\"x\"\"\"}", "2: a quote, comment"}});
}

TEST(SearchFileTest, GivesEachSearchTheParametersOfMultiSearch) {
  EXPECT_THAT(SearchesIn("GET a/_msearch?routing=1&max_concurrent_searches=2\n{}\n{}\n"
                         "{\"indices\": \"b*\", \"routing\": 2}\n{}"),
              testing::ElementsAre("shop.txt:2 /a/_search?routing=1 {}",
                                   "shop.txt:4 /b*/_search?routing=2 {}"));
  ExpectSearchRefusals({{"{\"size\": 0}\n{\"size\": 1}", "1: a search needs a line"},
                        {"{}\n{\"index\": \"a\"}", "1: this header has no body"},
                        {"GET _msearch\nGET _search", "1: _msearch has no body"}});
}

TEST(SearchFileTest, ReadsCurlCommands) {
  for (const std::string command :
       {R"(curl -XGET "http://db/a/_search?size=1" -H 'A: s3' -d'{"a": "it'\''s!"}')",
        R"($ curl -sku me:s3 db/a/_search?size=1 --json "{\"a\": \"it's!\"}" 2>&1 | jq '.hits')",
        R"(curl -u "me:$PASS" "$HOST:9200/a/_search?size=1" >out -d $'{\n"a": "it\'s\041"}' ;)",
        "curl --location --request POST \\\r\n --url 'me:s3@db/a/_search?size=1'\u00a0\\\n"
        R"( --data '{"a": "it'"'"'s!"}' # note)",
        "curl 'https://db/x/api/console/proxy?path=%2Fa%2F_search%3Fsize%3D1&method=GET' "
        R"(-b 'id=s3' --data-raw $'{"a": "it\'s\u0021"}' --compressed)"}) {
    EXPECT_THAT(SearchesIn("export PASS=s3\ncurl $URL/_bulk --data-binary @rows\n" + command),
                testing::ElementsAre(R"(shop.txt:3 /a/_search?size=1 {"a":"it's!"})", "skipped 2"))
        << command;
  }
}

TEST(SearchFileTest, RefusesWhatACurlCommandLeavesUnclear) {
  ExpectSearchRefusals(
      {{"curl $URL/_search", "1: the variable ${URL}"},
       {"curl db/_search -d '{\"a\": \"'$A'\"}'", "1: the body has the variable ${A}"},
       {"curl db/_search -d '{\"a\": \"doc['b']\"}'", "1: a shell would drop quotes"},
       {"curl db/_search \\\n -d @q.json", "2: the body is in another file"},
       {"curl db/_search \\\n -d '\n{,}'", "3: the JSON"},
       {"curl db/_search\n -d '{}'", "2: expected a request"},
       {"curl db/_search -d {} -d {}", "1: curl has two bodies"},
       {"curl db/_search -Us3", "1: argument 2 of curl"},
       {"curl db/_search -u me: s3", "1: curl needs exactly one URL"},
       {"curl db/_search -u 'me:s3", "1: the curl command has"},
       {"curl db/_search?a=1&b=2", "1: the curl command has"},
       {"curl db/_search -d \"$(cat q)\"", "1: the curl command has"},
       {"curl ^\"db/_search^\"", "1: the curl command has"},
       {"curl db && curl db/_search", "1: another request follows"}});
}

TEST(SearchFileTest, LimitsWhatAFileExpandsTo) {
  const std::string large(100'000, 'x');
  std::string uses;
  for (int i = 0; i < 30; ++i) uses += "{{a}}";
  ExpectSearchRefusals({{"@a = " + large + "\n@b = " + uses, "2: the values of variables"},
                        {"GET " + large + "/_msearch\n{}\n{}", "1: the URL is longer"}});
}

TEST(SearchFileTest, HasALimit) {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += "GET _search\n";
  EXPECT_EQ(SearchesIn(text).size(), 1000U);
  EXPECT_THAT(SearchesIn(text + "GET _search"),
              testing::ElementsAre(testing::HasSubstr("limit is 1000")));
}

}  // namespace
}  // namespace drover::cli
