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
           {"\ncurl localhost:9200/_search", "dir/shop.txt:2: expected a request"},
           {"{\"query\": {}}\n{\"query\": {}}", "dir/shop.txt:1: a search needs a line"},
           {"GET a/_search\n{\"a\":" + std::string(200, '['), "dir/shop.txt:2: the JSON is nested"},
           {"GET _cat/indices\n", "dir/shop.txt has no search"}}) {
    EXPECT_THAT(SearchesIn(text), testing::ElementsAre(testing::StartsWith(error))) << text;
  }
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
