// Inventories as stored messages and back.
#include "controller/store/convert_plan.h"

namespace drover::store {

void ToProto(const rollout::Inventory& inventory, v1::Inventory* out) {
  out->set_at_ms(ToUnixMillis(inventory.at));
  for (const auto& [name, section] : inventory.sections) {
    v1::Inventory::Section& stored = (*out->mutable_sections())[name];
    SetMap(section.objects, stored.mutable_objects());
    stored.set_error(section.error);
  }
  for (const auto& one : inventory.repositories) ToProto(one, out->add_repositories());
  SetMap(inventory.documents, out->mutable_documents());
}

rollout::Inventory FromProto(const v1::Inventory& stored) {
  rollout::Inventory inventory;
  inventory.at = FromUnixMillis(stored.at_ms());
  for (const auto& [name, section] : stored.sections()) {
    inventory.sections[name] = {StdMap(section.objects()), section.error()};
  }
  for (const auto& one : stored.repositories()) inventory.repositories.push_back(FromProto(one));
  inventory.documents = StdMap(stored.documents());
  return inventory;
}

}  // namespace drover::store
