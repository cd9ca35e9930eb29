#include "controller/cli/text_file.h"

#include <gtest/gtest.h>

#include "common/base/files.h"
#include "controller/cli/search_file.h"
#include "tests/support/temp_folder.h"

namespace drover::cli {
namespace {

const std::string kText = "name: søk\n# 日本 😀\n";

// Of the Basic Multilingual Plane and beyond it, as an editor on Windows writes it.
std::string Utf16(const std::u16string& text, bool big) {
  std::string bytes = big ? "\xFE\xFF" : "\xFF\xFE";
  for (const char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8);
    const char low = static_cast<char>(unit & 0xFF);
    bytes += big ? high : low;
    bytes += big ? low : high;
  }
  return bytes;
}

std::string Refusal(const std::string& bytes) {
  const StatusOr<std::string> text = ToUtf8(bytes, "c.yaml");
  return text.ok() ? "taken" : Message(text.status());
}

TEST(ToUtf8Test, AByteOrderMarkIsNoError) {
  EXPECT_EQ(*ToUtf8(kText, "c.yaml"), kText);
  EXPECT_EQ(*ToUtf8("\xEF\xBB\xBF" + kText, "c.yaml"), kText);
  EXPECT_EQ(*ToUtf8("", "c.yaml"), "");
}

TEST(ToUtf8Test, ReadsUtf16OfBothOrders) {
  const std::u16string text = u"name: søk\n# 日本 😀\n";
  EXPECT_EQ(*ToUtf8(Utf16(text, false), "c.yaml"), kText);
  EXPECT_EQ(*ToUtf8(Utf16(text, true), "c.yaml"), kText);
}

TEST(ToUtf8Test, NamesThePlaceOfAByteThatIsNoUtf8) {
  EXPECT_EQ(Refusal("name: a\n# é s\xF8k\n"),
            "c.yaml:2:6: the byte 0xF8 is not valid UTF-8; save the file as UTF-8");
  for (const char* bytes :
       {"\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\xE2\x82"}) {
    EXPECT_EQ(Refusal(bytes).substr(0, 12), "c.yaml:1:1: ") << Refusal(bytes);
  }
}

TEST(ToUtf8Test, NamesANulByte) {
  EXPECT_EQ(Refusal(std::string("a\nb\0", 4)),
            "c.yaml:2:2: found a NUL byte; expected a text file, saved as UTF-8");
}

TEST(ToUtf8Test, NamesThePlaceWhereUtf16Ends) {
  const std::string whole = Utf16(u"a\nbc", false);
  EXPECT_EQ(Refusal(whole.substr(0, whole.size() - 1)).substr(0, 12), "c.yaml:2:2: ");
  EXPECT_EQ(Refusal(whole.substr(2)).substr(0, 12), "c.yaml:1:2: ") << "no mark, so bytes of zero";
}

TEST(ReadInputFileTest, AdvisesOnlyOnAFileAboveTheLimit) {
  const testing::TempFolder folder;
  const std::string path = folder.File("input");
  EXPECT_EQ(ReadClusterFileText(path).status().code(), StatusCode::kNotFound);
  const std::string largest(size_t{2} << 20, '#');
  ASSERT_TRUE(WriteFileAtomically(path, largest).ok());
  EXPECT_TRUE(ReadClusterFileText(path).ok());
  ASSERT_TRUE(WriteFileAtomically(path, largest + "#").ok());
  EXPECT_EQ(Message(ReadClusterFileText(path).status()),
            path + ": the file is larger than 2 MiB; expected a cluster file of up to 1 MiB");
  EXPECT_EQ(Message(ReadSearchFile(path).status()),
            path + ": the file is larger than 2 MiB; keep only the searches that matter most");
}

}  // namespace
}  // namespace drover::cli
