#include <optional>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

struct Upgrade {
  Version from, to;
  // Whether the upgrade is one to `version` or later from before it.
  bool Crosses(const Version& version) const { return from < version && to >= version; }
};

std::string Value(const IndexView& index, const std::string& name) {
  const auto it = index.settings.find(name);
  return it == index.settings.end() ? "" : it->second;
}

// Of those that only a cluster of two versions cannot serve: a full stop has none.
std::string AllAtOnce(const CheckInput& in) {
  return "use a full-cluster restart, so that the versions never run together: " +
         printed::Upgrade(in.spec.name, in.request.to_version) + " --strategy full";
}

// Why the target cannot go on with the index as it is (opensearch.md 1.4); empty where it can.
Problem ProblemOf(const CheckInput& in, const IndexView& index, const Upgrade& upgrade) {
  const bool to_three = upgrade.Crosses({3, 0, 0});
  const bool mixes = in.request.strategy != Strategy::kFull;
  if (to_three && Value(index, "index.remote_store.enabled") == "true") {
    return {index.name +
                " uses remote-backed storage: 2.x replicas cannot read what 3.x writes there "
                "(OpenSearch#19236), and volume backups cannot restore it",
            "restore it into a new cluster of the target version"};
  }
  if (to_three && mixes && Value(index, "index.replication.type") == "SEGMENT") {
    return {index.name +
                " has segment replication: replicas of 2.x cannot read segments of 3.x "
                "(OpenSearch#19236)",
            AllAtOnce(in)};
  }
  if (to_three && mixes && Value(index, "index.store.type") == "remote_snapshot") {
    return {index.name +
                " is a searchable snapshot: it needs the search role in 2.x and the warm role in "
                "3.x, so it cannot be allocated in a mixed cluster",
            AllAtOnce(in)};
  }
  if (const auto& found = in.world.inspection.wildcard_indices;
      to_three && index.docs != 0 && found && found->contains(index.name)) {
    return {index.name +
                " has a wildcard field: in 3.x, a pattern such as K* or *7 misses the documents "
                "that 2.x has written (OpenSearch#17349)",
            "before the upgrade, reindex it with the type keyword; or waive P11, and right after "
            "the upgrade write its documents again: POST " +
                UrlWord(index.name) + "/_update_by_query?conflicts=proceed"};
  }
  // Versions between did not know the codec by the name that those before had given it
  // (security-analytics, CorrelationCodecVersion).
  if (upgrade.from < Version{2, 12, 0} && upgrade.to >= Version{2, 12, 0} &&
      upgrade.to < Version{2, 16, 0} && index.name == ".opensearch-sap-correlation-metadata") {
    return {
        index.name +
            " uses CorrelationCodec, which 2.12 to 2.15 cannot load: the index would turn red "
            "(OpenSearch#14773)",
        "upgrade directly to 2.16 or later: " + printed::Upgrade(in.spec.name) + " --to 2.19.4"};
  }
  return {};
}

// What is read on but deserves a look.
Problem ConcernOf(const CheckInput& in, const IndexView& index, const Upgrade& upgrade) {
  if (upgrade.Crosses({3, 0, 0}) && Value(index, "index.knn") == "true") {
    const auto& nmslib = in.world.inspection.nmslib_indices;
    if (!nmslib) {
      return {index.name +
                  " is a k-NN index whose mapping was not read: 3.x cannot create indexes with the "
                  "nmslib engine",
              "look for nmslib in GET " + UrlWord(index.name) + "/_mapping"};
    }
    if (nmslib->count(index.name) > 0) {
      return {index.name +
                  " has k-NN fields that use the nmslib engine: 3.x can read them, but cannot "
                  "create indexes with it",
              "use another engine, such as faiss, for new indexes"};
    }
  }
  if (upgrade.from >= Version{3, 0, 0} && upgrade.Crosses({3, 3, 0})) {
    const std::string codec = Value(index, "index.codec");
    if (!codec.empty() && codec != "default" && codec != "best_compression") {
      return {index.name + " uses the codec " + codec +
                  ", and 3.3 has failed to load a codec for older data (OpenSearch#20133)",
              "test whether it opens: drover rehearse " + in.spec.name + " --to " +
                  in.request.to_version + " " + ShellOption("--indices", index.name)};
    }
  }
  return {};
}

Problem NmslibTemplateProblem(const std::string& path) {
  return {"the template " + path +
              " names the nmslib engine: 3.x cannot create indexes from it, so rollovers and "
              "writes to new indexes would fail",
          "read it with GET " + path + ", change the engine to faiss or lucene, and put it back"};
}

Finding RunP11(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  const Upgrade upgrade{*from, *to};
  std::vector<Problem> problems, concerns;
  if (upgrade.Crosses({3, 3, 0}) && *to == Version{3, 3, 0}) {
    problems.push_back(
        {"in 3.3.0, older indexes with a @timestamp field reject new documents, and their replicas "
         "do not recover (OpenSearch#19646)",
         "upgrade to 3.3.1 or later"});
  }
  for (const IndexView& index : in.world.cluster.indices) {
    if (Problem problem = ProblemOf(in, index, upgrade); !problem.empty()) {
      problem.subject = SubjectOf(index);
      problems.push_back(std::move(problem));
    } else if (Problem concern = ConcernOf(in, index, upgrade); !concern.empty()) {
      concerns.push_back(std::move(concern));
    }
  }
  const auto& templates = in.world.inspection.nmslib_templates;
  const bool rejects_nmslib = upgrade.Crosses({3, 0, 0});
  if (rejects_nmslib && templates) {
    for (const std::string& path : *templates) problems.push_back(NmslibTemplateProblem(path));
  }
  if (!problems.empty()) return BlockOf(problems);
  std::vector<Problem> unread;
  if (rejects_nmslib && !templates)
    unread.push_back({"the templates could not be read (GET _cluster/state/metadata)",
                      "look for nmslib in GET _index_template, _component_template and _template"});
  if (upgrade.Crosses({3, 0, 0}) && !in.world.inspection.wildcard_indices)
    unread.push_back(
        {"the mappings could not be read", "look for the type wildcard in GET _mapping"});
  concerns.insert_range(concerns.begin(), unread);
  if (!unread.empty()) return NotCheckedOf(concerns);
  if (!concerns.empty()) return WarnOf(concerns);
  return Pass(
      "the codecs, engines, stores and replication types of all indexes are compatible with " +
      to->ToString());
}

}  // namespace

Check P11() {
  return {.id = "P11",
          .title = "Codec, engine and store compatibility",
          .asks =
              "GET _cluster/state/metadata: codec, store, replication, remote_store and knn of "
              "every index, its wildcard fields, and the k-NN engines of templates; GET "
              "INDEX/_mapping of k-NN indexes",
          .needs_target = true,
          .repeat = Repeat::kEachStop,
          .run = &RunP11};
}

}  // namespace drover::rollout
