#include "controller/cli/render/kept_writes.h"

#include <algorithm>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/words.h"

namespace drover::cli {

Lines RenderKeptWrites(const control::v1::KeepWritesResponse& ending, const std::string& again,
                       const View& view) {
  uint64_t created = 0, updated = 0, deleted = 0, present = 0;
  std::vector<std::string> gone, superseded;
  Lines failures, out;
  for (const control::v1::KeptIndex& index : ending.indexes()) {
    created += index.created();
    updated += index.updated();
    deleted += index.deleted();
    present += index.present();
    if (index.superseded() > 0)
      superseded.push_back(std::to_string(index.superseded()) + " in " + index.name());
    if (index.was_deleted()) gone.push_back(index.name());
    if (index.reason().empty()) continue;
    const std::string count =
        index.not_kept() == 0 ? "some changes" : Count(index.not_kept(), "document");
    AppendWrapped(failures, "not kept: " + count + " of " + index.name() + ": " + index.reason(), 2,
                  Tone::kWarn, view);
  }
  AppendWrapped(out,
                std::string(ending.is_complete() ? "Kept" : "Kept a part of") +
                    " the writes since the backup: " + Count(created, "document") + " created, " +
                    std::to_string(updated) + " updated and " + std::to_string(deleted) +
                    " deleted.",
                0, ending.is_complete() ? Tone::kGood : Tone::kWarn, view);
  Append(out, failures);
  const auto note = [&](const std::string& label, const std::string& value) {
    if (!value.empty() && value != "0")
      AppendWrapped(out, label + ": " + value, 2, Tone::kPlain, view);
  };
  note("also kept", ListInWords({ending.objects().begin(), ending.objects().end()}));
  note("already there", std::to_string(present));
  note("left as clients have written them since the rollback", Joined(superseded, ", "));
  note("deleted on the newer version, but not deleted again", Joined(gone, ", "));
  if (std::ranges::any_of(ending.indexes(), &control::v1::KeptIndex::can_retry))
    note("If you can remove the cause, continue with", again);
  if (!ending.is_complete())
    note("The retained data still has the rest. To give it up",
         printed::GiveUpWrites(ending.rollback()));
  return out;
}

}  // namespace drover::cli
