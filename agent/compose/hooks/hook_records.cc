#include "agent/compose/hooks/hook_records.h"

#include <unistd.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

#include "common/base/files.h"
#include "common/crypto/crypto.h"

namespace drover::agent {

std::string HookRecords::PathOf(const std::string& key) const {
  return directory_ + "/" + crypto::Sha256Hex(key) + ".hook";
}

Status HookRecords::Save(const std::string& key, const HookRecord& record) const {
  const Hook& hook = record.hook;
  const nlohmann::json json = {{"run", hook.run},   {"undo", hook.undo},
                               {"user", hook.user}, {"timeout_ms", hook.timeout.count()},
                               {"unit", hook.unit}, {"reboots", hook.reboots},
                               {"pid", record.pid}, {"started", record.started}};
  try {
    return WriteFileAtomically(PathOf(key), json.dump(), 0600);
  } catch (const nlohmann::json::exception&) {
    return InvalidArgument("A command in the host's policy is not valid UTF-8");
  }
}

StatusOr<std::optional<HookRecord>> HookRecords::Load(const std::string& key) const {
  const StatusOr<std::string> text = ReadFile(PathOf(key));
  if (text.status().code() == StatusCode::kNotFound) return std::optional<HookRecord>();
  DROVER_RETURN_IF_ERROR(text.status());
  try {
    const nlohmann::json json = nlohmann::json::parse(*text);
    HookRecord record;
    json.at("run").get_to(record.hook.run);
    json.at("undo").get_to(record.hook.undo);
    json.at("user").get_to(record.hook.user);
    record.hook.timeout = Millis(json.at("timeout_ms").get<int64_t>());
    json.at("unit").get_to(record.hook.unit);
    json.at("reboots").get_to(record.hook.reboots);
    json.at("pid").get_to(record.pid);
    json.at("started").get_to(record.started);
    return std::optional(std::move(record));
  } catch (const nlohmann::json::exception&) {
    return DataLoss(PathOf(key) + " is damaged; remove it to use the command in the policy");
  }
}

void HookRecords::Remove(const std::string& key) const { ::unlink(PathOf(key).c_str()); }

}  // namespace drover::agent
