#include "controller/cli/render/service_names.h"

namespace drover::cli {
namespace {

bool IsContainerId(const std::string& name) {
  return name.size() == 12 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace

View WithServiceNames(View view, const std::map<std::string, std::string>& services) {
  view.rewrite = [services, in_fleet = view.in_fleet,
                  first = view.rewrite](const std::string& given) {
    std::string text = first ? first(given) : given;
    for (const auto& [name, service] : services) {
      if (in_fleet || !IsContainerId(name)) continue;
      for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
        // Not the beginning of a full ID, and not the value of an option.
        const bool is_word =
            text.find_first_of("0123456789abcdef", at + name.size()) != at + name.size();
        const std::string before = text.substr(0, at);
        if (is_word && !before.ends_with("--skip ") && !before.ends_with("--members ")) {
          text.replace(at, name.size(), service);
        }
      }
    }
    return text;
  };
  return view;
}

}  // namespace drover::cli
