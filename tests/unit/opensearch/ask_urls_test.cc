#include "controller/opensearch/http/ask_urls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/opensearch/http_server.h"

namespace drover::opensearch {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(AskUrls, OnlyA200IsAnAnswer) {
  HttpServer server([](const SeenRequest& request) {
    if (request.target == "/list") return Reply{200, std::string(200'000, 'x')};
    return Reply{request.target == "/moved" ? 302U : 503U, ""};
  });
  const std::vector<std::string> answers =
      AskUrls({}, {server.url() + "/list", server.url() + "/moved", server.url() + "/busy",
                   RefusingUrl() + "/list"});
  ASSERT_EQ(answers.size(), 4U);
  EXPECT_THAT(answers[0], IsEmpty());
  EXPECT_THAT(answers[1], HasSubstr("/moved: answers 302, not 200"));
  EXPECT_THAT(answers[2], HasSubstr("/busy: answers 503, not 200"));
  EXPECT_THAT(answers[3], HasSubstr("no connection"));
}

}  // namespace
}  // namespace drover::opensearch
