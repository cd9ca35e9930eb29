#include "web/bridge/openapi.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/golden/golden.h"

namespace drover::web {
namespace {

TEST(OpenApiTest, IsAsItWas) { golden::Expect("web/openapi.json", MakeOpenApi()); }

// Whether each reference in `json` leads somewhere in `all`.
void CheckReferences(const nlohmann::json& json, const nlohmann::json& all) {
  for (const auto& [key, value] : json.items()) {
    if (key == "$ref") {
      const std::string target = value;
      EXPECT_TRUE(all.contains(nlohmann::json::json_pointer(target.substr(1)))) << target;
    } else if (value.is_structured()) {
      CheckReferences(value, all);
    }
  }
}

TEST(OpenApiTest, EachReferenceLeadsSomewhere) {
  const auto all = nlohmann::json::parse(MakeOpenApi());
  CheckReferences(all, all);
  EXPECT_TRUE(all["paths"].contains("/api/v1/RolloutService/WatchRollout"));
}

TEST(OpenApiTest, DescribesEveryOperation) {
  const auto all = nlohmann::json::parse(MakeOpenApi());
  for (const auto& [path, operations] : all["paths"].items()) {
    for (const auto& operation : operations) {
      EXPECT_NE(operation["summary"], "") << path << ": add it to web/bridge/summaries.cc";
    }
  }
}

TEST(OpenApiTest, NamesTheServer) {
  const std::string url = "https://ops.example/drover";
  EXPECT_EQ(nlohmann::json::parse(MakeOpenApi(url))["servers"][0]["url"], url);
  EXPECT_EQ(nlohmann::json::parse(MakeOpenApi())["servers"][0]["url"], "../..");
}

}  // namespace
}  // namespace drover::web
