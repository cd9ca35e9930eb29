#include "controller/cli/render/operators.h"

#include <array>
#include <utility>

#include "controller/cli/render/format.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr std::array<std::pair<v1::Role, const char*>, 3> kRoles{{
    {v1::ROLE_VIEWER, "viewer"},
    {v1::ROLE_OPERATOR, "operator"},
    {v1::ROLE_ADMIN, "admin"},
}};

Line StateOf(const v1::Operator& one, const View& view) {
  if (one.has_revoked_at()) return Line("✖ revoked", Tone::kBad);
  if (ToTime(one.certificate_ends()) <= view.now) return Line("✖ expired", Tone::kBad);
  return Line("✔ good", Tone::kGood);
}

std::string Day(const google::protobuf::Timestamp& time) {
  return FormatTime(ToTime(time)).substr(0, 10);
}

}  // namespace

std::string RoleWord(v1::Role role) {
  for (const auto& [known, word] : kRoles) {
    if (known == role) return word;
  }
  return "unknown";
}

std::optional<v1::Role> ParseRole(const std::string& word) {
  for (const auto& [role, known] : kRoles) {
    if (word == known) return role;
  }
  return std::nullopt;
}

Lines RenderOperators(const google::protobuf::RepeatedPtrField<v1::Operator>& operators,
                      const View& view) {
  if (operators.empty()) {
    return {Line("no certificates yet; start with: drover operator create NAME --role operator")};
  }
  Table table({"NAME", "ROLE", "CERTIFICATE", "UNTIL", "CREATED", "BY"});
  for (const v1::Operator& one : operators) {
    table.Add({Line(Sanitize(one.name()), Tone::kBold), Line(RoleWord(one.role())),
               StateOf(one, view), Line(Day(one.certificate_ends())), Line(Day(one.created_at())),
               Line(Sanitize(one.created_by()))});
  }
  return table.Render();
}

Lines RenderNewOperator(const v1::Operator& made, const std::string& path, const View& view) {
  Lines out;
  const std::string name = Sanitize(made.name());
  AppendWrapped(out,
                name + " has the role " + RoleWord(made.role()) + " until " +
                    Day(made.certificate_ends()) +
                    ". Keep this file secret: it contains the private key, the certificate and the "
                    "controller's address. To use it on another machine:",
                0, Tone::kPlain, view);
  out.emplace_back("  drover status --certificate " + path);
  return out;
}

}  // namespace drover::cli
