// Members that share their version in one file: while some run the new image and others the old
// one, the file names what the first run, and nobody may take that for what the others are meant to
// be.
#include <algorithm>

#include "controller/model/version.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/external_files.h"

namespace drover::rollout {
namespace {

std::string Beginning(const PlannedMember& member) { return "the file of " + member.name + " "; }

bool IsSaid(const std::vector<std::string>& lines, const std::string& beginning) {
  return std::any_of(lines.begin(), lines.end(),
                     [&](const std::string& line) { return line.starts_with(beginning); });
}

// "os-1 and os-3": the members of that project with these services.
std::string SharersOf(const Engine& e, const PlannedMember& member,
                      const std::vector<std::string>& services) {
  std::string names;
  for (const std::string& service : services) {
    std::string name = service;
    for (int i = 0; i < e.slots(); ++i) {
      const PlannedMember& other = e.planned(i);
      if (other.host == member.host && other.project == member.project &&
          other.service == service) {
        name = other.name;
      }
    }
    names += (names.empty() ? "" : " and ") + name;
  }
  return names;
}

// Of `member`, whose file is ahead of what it runs because of `services`.
std::string Ahead(const Engine& e, const PlannedMember& member,
                  const std::vector<std::string>& services) {
  const ImageReference to = ParseImage(member.to_image);
  const bool only_tag = to.repository == ParseImage(member.from_image).repository;
  return Beginning(member) + "names " + (only_tag ? to.tag : member.to_image) + ", as " +
         SharersOf(e, member, services) + (services.size() > 1 ? " run it; " : " runs it; ") +
         "`docker compose up` there would " +
         (e.plan().undo ? "start " + member.name + " with it" : "upgrade " + member.name);
}

bool SharesFile(const PlannedMember& member, const PlannedMember& other) {
  return other.host == member.host && other.project == member.project &&
         std::ranges::count(member.along, other.service) > 0;
}

// The rollout has given up on a node that shares the file of slot `i`. An edit that was sent to its
// agent may have been made, or may still arrive.
bool MayBeAhead(const Engine& e, int i) {
  if (e.plan().undo || e.member(i).NewImageRan()) return false;
  for (int other = 0; other < e.slots(); ++other) {
    const MemberState& m = e.member(other);
    if (m.node.stopped() && m.node.file_uncertain() && SharesFile(e.planned(i), e.planned(other)))
      return true;
  }
  return false;
}

std::string DescribeUnreadFile(const PlannedMember& member, const std::string& image) {
  return Beginning(member) + "could not be read, and may still name " + image +
         "; check it before you run `docker compose up` there";
}

// Services that share the file of slot `i` and that the rollout has upgraded, but not
// that one: all that is known where its Engine does not answer.
std::vector<std::string> DoneBefore(const Engine& e, int i) {
  std::vector<std::string> done;
  const PlannedMember& member = e.planned(i);
  if (e.plan().undo || e.member(i).NewImageRan() || e.member(i).step == MemberStep::kDone)
    return done;
  for (int other = 0; other < e.slots(); ++other) {
    const PlannedMember& planned = e.planned(other);
    const bool shares = SharesFile(member, planned);
    if (shares && (e.member(other).step == MemberStep::kDone || e.member(other).NewImageRan()))
      done.push_back(planned.service);
  }
  return done;
}

bool IsPlanned(const Engine& e, const std::string& host, const std::string& project,
               const std::string& service) {
  for (int i = 0; i < e.slots(); ++i) {
    const PlannedMember& member = e.planned(i);
    if (member.host == host && member.project == project && member.service == service) return true;
  }
  return false;
}

// The services beside a node whose file may name the newer version, if they could not be read. That
// is a node that a rollback has not finished, or that a revert has begun.
void AddUnreadNeighbours(const Engine& e, int i, const World& world,
                         std::vector<std::string>* lines) {
  const PlannedMember& member = e.planned(i);
  const bool is_revert = e.plan().Reverts();
  if (e.member(i).step == (is_revert ? MemberStep::kPending : MemberStep::kDone)) return;
  const auto was_read = [&](const std::string& service) {
    return world.Service(member.host, member.project, service) != nullptr;
  };
  for (const std::string& service : member.along) {
    if (IsPlanned(e, member.host, member.project, service) ||
        (was_read(member.service) && was_read(service)))
      continue;
    PlannedMember neighbour;
    neighbour.name = service;
    for (const PlannedMember& other : e.plan().others) {
      const bool beside = other.host == member.host && other.project == member.project;
      if (beside && other.service == service) neighbour.name = other.name;
    }
    if (IsSaid(*lines, Beginning(neighbour)) || IsSaid(e.r().outcome, Beginning(neighbour)))
      continue;
    lines->push_back(
        DescribeUnreadFile(neighbour, is_revert ? member.to_image : member.from_image));
  }
}

// A rollback is of the upgraded members alone. What shares their file and was never upgraded is
// ahead as long as one of them stays as it is.
void AddNeighboursAhead(const Engine& e, const World& world, std::vector<std::string>* lines) {
  if (!e.plan().undo) return;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& member = e.planned(i);
    const ServiceView* own = world.Service(member.host, member.project, member.service);
    AddUnreadNeighbours(e, i, world, lines);
    if (own == nullptr || !own->container || own->container->image != own->image) continue;
    for (const std::string& name : member.along) {
      const ServiceView* service = world.Service(member.host, member.project, name);
      if (service == nullptr || !service->container ||
          IsPlanned(e, member.host, member.project, name)) {
        continue;
      }
      PlannedMember neighbour = member;
      const auto node = service->environment.find("node.name");
      neighbour.name = node == service->environment.end() ? name : node->second;
      neighbour.to_image = service->image;
      neighbour.from_image = service->container->image;
      if (neighbour.to_image == neighbour.from_image) continue;
      if (!IsSaid(*lines, Beginning(neighbour))) {
        lines->push_back(Ahead(e, neighbour, {member.service}));
      }
    }
  }
}

}  // namespace

void NoteLeftFile(Engine& e, int i, const OperationEnd& end) {
  if (end.left_for.empty() || IsSaid(e.r().outcome, Beginning(e.planned(i)))) return;
  const std::string text = Ahead(e, e.planned(i), end.left_for);
  e.r().outcome.push_back(text);
  e.Say("member.file_left", text, i);
}

void AddFilesAhead(Engine& e, const World& world, std::vector<std::string>* lines) {
  if (e.plan().request.from_files) return AddUndeployedFiles(e, world, lines);
  for (int i = 0; i < e.slots(); ++i) {
    const PlannedMember& member = e.planned(i);
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (service == nullptr || (e.Lost(member.host) && MayBeAhead(e, i))) {
      const std::vector<std::string> done = DoneBefore(e, i);
      if (IsSaid(e.r().outcome, Beginning(member))) continue;
      if (!done.empty()) {
        lines->push_back(Ahead(e, member, done));
      } else if (MayBeAhead(e, i)) {
        lines->push_back(DescribeUnreadFile(member, member.to_image));
      }
      continue;
    }
    if (service->image != member.to_image) {  // the last one that went back has put it back
      std::erase_if(e.r().outcome,
                    [&](const std::string& line) { return line.starts_with(Beginning(member)); });
      continue;
    }
    const bool runs_it = !service->container || service->container->image == service->image;
    if (runs_it || IsSaid(e.r().outcome, Beginning(member))) continue;
    std::vector<std::string> others;
    for (const std::string& name : member.along) {
      const ServiceView* other = world.Service(member.host, member.project, name);
      if (other == nullptr || !other->container) continue;
      if (other->container->image == other->image) others.push_back(name);
    }
    if (others.empty()) others = DoneBefore(e, i);  // their containers are not seen
    if (!others.empty()) lines->push_back(Ahead(e, member, others));
  }
  AddNeighboursAhead(e, world, lines);
}

void AddSharedFilesOfRevert(Engine& e) {
  for (const PlannedMember& other : e.plan().others) {
    const auto edited = std::ranges::find_if(
        e.plan().members, [&other](const PlannedMember& one) { return SharesFile(one, other); });
    if (edited == e.plan().members.end()) continue;
    e.r().outcome.push_back(Beginning(other) + "names " + edited->to_image +
                            " again; `docker compose up` there would start it with that image");
  }
}

}  // namespace drover::rollout
