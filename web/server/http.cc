#include "web/server/http.h"

#include <algorithm>

#include "common/base/words.h"

namespace drover::web {
namespace {

bool SameName(std::string_view a, std::string_view b) { return Lower(a) == Lower(b); }

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// What is no valid escape stands for itself.
std::string Decode(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const int high = text[i] == '%' && i + 2 < text.size() ? HexDigit(text[i + 1]) : -1;
    const int low = high >= 0 ? HexDigit(text[i + 2]) : -1;
    if (low >= 0) {
      out += static_cast<char>(high * 16 + low);
      i += 2;
    } else {
      out += text[i] == '+' ? ' ' : text[i];
    }
  }
  return out;
}

}  // namespace

std::string Request::Get(std::string_view name) const {
  const Header* found = nullptr;
  for (const Header& header : headers) {
    if (!SameName(header.name, name)) continue;
    if (found != nullptr) return "";
    found = &header;
  }
  return found == nullptr ? "" : found->value;
}

std::string Request::GetList(std::string_view name) const {
  std::string list;
  for (const Header& header : headers) {
    if (SameName(header.name, name)) list += (list.empty() ? "" : ",") + header.value;
  }
  return list;
}

std::string EventText(const std::string& id, const std::string& name, const std::string& data) {
  std::string text;
  if (!id.empty()) text += "id: " + id + "\n";
  if (!name.empty()) text += "event: " + name + "\n";
  return text + "data: " + Replaced(data, "\n", "\ndata: ") + "\n\n";
}

std::vector<Header> ParseQuery(const std::string& query) {
  std::vector<Header> values;
  const std::string_view all = query;
  size_t begin = 0;
  while (begin < all.size()) {
    const size_t end = std::min(all.find('&', begin), all.size());
    const std::string_view pair = all.substr(begin, end - begin);
    const size_t equals = std::min(pair.find('='), pair.size());
    if (!pair.empty()) {
      values.push_back(
          {Decode(pair.substr(0, equals)), Decode(pair.substr(std::min(equals + 1, pair.size())))});
    }
    begin = end + 1;
  }
  return values;
}

}  // namespace drover::web
