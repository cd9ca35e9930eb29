#include "controller/rollout/checks/move_data.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/recreate.h"

namespace drover::rollout {
namespace {

// The directories of one container, each with the name of its new volume.
struct MovedService {
  const Match* match = nullptr;
  std::map<std::string, std::string> volumes;

  [[nodiscard]] const ContainerView& Container() const { return *match->service->container; }
};

using MovedServices = std::map<std::string, MovedService>;

ManualRecreate ManualOf(const Match& match) {
  return match.service->comparison.value_or(ContainerComparison()).manual_recreate;
}

MovedServices RecreatedWithFirst(const std::vector<DataToMove>& data) {
  const Match& first = *data.front().match;
  MovedServices services;
  for (const auto& [match, path] : data) {
    if (match->spec->host != first.spec->host || match->spec->project != first.spec->project ||
        ManualOf(*match).command != ManualOf(first).command) {
      continue;
    }
    MovedService& service = services[match->service->name];
    service.match = match;
    const size_t number = service.volumes.size() + 1;
    service.volumes.try_emplace(path, match->spec->project + "_" + match->service->name + "-data" +
                                          (number == 1 ? "" : "-" + std::to_string(number)));
  }
  return services;
}

// Why recreating the container by hand would do more than add the volume; empty if it would not.
std::string ObstacleTo(const MovedService& moved) {
  const ServiceView& service = *moved.match->service;
  const ContainerView& container = moved.Container();
  const std::string again = "; this check then prints the commands that move the data";
  if (!service.comparison || service.comparison->manual_recreate.command.empty()) {
    return "Upgrade drover-agent on " + moved.match->spec->host + " and fix what P23 reports" +
           again;
  }
  if (service.containers > 1) return "Fix what P31 reports first" + again;
  // A difference with another name is about the image after Drover's edit.
  const bool moved_tag = std::ranges::any_of(service.differences, [&](const Difference& one) {
    return one.kind == DifferenceKind::kImage && one.name == service.image;
  });
  if (!moved_tag && service.image == container.image) return "";
  return "Recreating " + service.name + " now would start another image. First " +
         (service.image == container.image
              ? "run docker tag " + ShellWord(container.image_id) + " " + ShellWord(service.image)
              : "make the project's files name " + container.image) +
         again;
}

// Whether recreating loses something else than the directories that are moved.
bool LosesMore(const MovedService& moved) {
  return std::ranges::any_of(moved.match->service->differences, [&](const Difference& difference) {
    return difference.loss && std::ranges::none_of(moved.volumes, [&](const auto& volume) {
             return difference.name.starts_with(volume.first + "/");
           });
  });
}

// A YAML string that Compose does not interpolate.
std::string ComposeString(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    if (c == '$') quoted += '$';
    quoted += c;
  }
  return quoted + "\"";
}

std::vector<std::string> NewFileLines(const MovedServices& services) {
  std::vector<std::string> lines = {"services:"};
  std::vector<std::string> volumes = {"volumes:"};
  for (const auto& [name, service] : services) {
    lines.insert(lines.end(), {"  " + ComposeString(name) + ":", "    volumes:"});
    for (const auto& [path, volume] : service.volumes) {
      lines.push_back("      - {type: volume, source: " + volume +
                      ", target: " + ComposeString(path) + "}");
      // Not even `docker compose down --volumes` removes an external volume.
      volumes.push_back("  " + volume + ": {external: true}");
    }
  }
  lines.insert(lines.end(), volumes.begin(), volumes.end());
  return lines;
}

// The shell of images up to 2.14 does not forward SIGTERM.
std::string SignalServer(const ContainerView& container) {
  const bool is_child = std::ranges::any_of(container.processes, [](const auto& process) {
    return process.program == "java" && process.parent != 0;
  });
  if (!is_child) return "";
  return "docker exec " + ShellWord(container.name) +
         R"( sh -c 'for p in /proc/[0-9]*; do [ $p/root -ef / ] && grep -qx java $p/comm && )"
         R"(kill ${p##*/}; done' || true)";
}

// The Engine copies from one container to another with owners and times, so the image needs no
// tools. The second container is never started. Both sides are then read again and compared; the
// `echo`s make a failed read differ.
std::vector<std::string> CopyLines(const ContainerView& container, const std::string& path,
                                   const std::string& volume) {
  const std::string target = "/copy/" + path.substr(path.rfind('/') + 1);
  const std::string original = ShellWord(container.name + ":" + path);
  const std::string helper = volume + "-copy";
  return {
      "docker create --name " + ShellWord(helper) + " -v " + ShellWord(volume + ":" + target) +
          " " + ShellWord(container.image_id) + " true",
      "docker cp -L " + original + " - | docker cp - " + ShellWord(helper + ":/copy"),
      "original=$( (docker cp -L " + original + " - || echo 1) | sha256sum)",
      "copy=$( (docker cp " + ShellWord(helper + ":" + target) + " - || echo 2) | sha256sum)",
      R"(test "$original" = "$copy")",
      "docker rm -v " + ShellWord(helper),
  };
}

std::string UpLine(const ManualRecreate& manual, const MovedServices& services) {
  std::vector<std::string> words;
  words.reserve(manual.command.size());
  for (const std::string& word : manual.command) words.push_back(ShellWord(word));
  bool moves_anonymous = false;
  bool keeps_anonymous = false;
  for (const auto& [name, service] : services) {
    for (const MountView& mount : service.Container().mounts) {
      if (!mount.anonymous) continue;
      (service.volumes.contains(mount.destination) ? moves_anonymous : keeps_anonymous) = true;
    }
  }
  // docker-compose 1.x prefers the old volume if the image declares it.
  if (moves_anonymous && !keeps_anonymous) words.emplace_back("--renew-anon-volumes");
  for (const auto& [name, service] : services) words.push_back(ShellWord(name));
  return Joined(words, " ");
}

// A subshell reads all lines before it runs one, and ends at the first failure.
std::vector<std::string> ScriptLines(const MovedServices& services) {
  const ManualRecreate manual = ManualOf(*services.begin()->second.match);
  std::vector<std::string> lines = {"( set -ex", "cd " + ShellWord(manual.directory),
                                    "test ! -e " + ShellWord(manual.new_file)};
  std::set<std::string> variables;
  for (const auto& [name, service] : services) {
    const ContainerView& container = service.Container();
    const std::vector<std::string> own = ManualOf(*service.match).shell_variables;
    variables.insert(own.begin(), own.end());
    lines.push_back("test \"$(docker inspect -f '{{.Id}}' " + ShellWord(container.name) +
                    ")\" = " + ShellWord(container.id));
    lines.push_back("test \"$(docker image inspect -f '{{.Id}}' " + ShellWord(container.image) +
                    ")\" = " + ShellWord(container.image_id));
    for (const auto& [path, volume] : service.volumes) {
      lines.push_back("test -z \"$(docker volume ls -q | grep -Fx " + ShellWord(volume) +
                      ")\" || { echo " +
                      ShellWord("volume " + volume +
                                " exists. If your data was moved there earlier, start the project "
                                "with -f for the file that mounts it") +
                      "; false; }");
    }
  }
  for (const std::string& name : variables)
    lines.push_back("printenv " + ShellWord(name) + " > /dev/null");
  for (const auto& [name, service] : services) {
    if (std::string line = SignalServer(service.Container()); !line.empty())
      lines.push_back(std::move(line));
    lines.push_back("docker stop -t 120 " + ShellWord(service.Container().name));
  }
  for (const auto& [name, service] : services) {
    for (const auto& [path, volume] : service.volumes) {
      const std::vector<std::string> copy = CopyLines(service.Container(), path, volume);
      lines.insert(lines.end(), copy.begin(), copy.end());
    }
  }
  lines.emplace_back(R"(printf '%s\n' \)");
  for (const std::string& line : NewFileLines(services))
    lines.push_back("  " + ShellWord(line) + " \\");
  lines.insert(lines.end(), {"  > " + ShellWord(manual.new_file), UpLine(manual, services), ")"});
  return lines;
}

// A terminal would not show it as it is, and not every shell knows the $'…' that ShellWord writes.
bool HasControlCharacter(const std::string& line) {
  return line.find("'$'\\") != std::string::npos ||
         std::ranges::any_of(line, [](unsigned char c) { return c < ' ' || c == '\x7f'; });
}

}  // namespace

std::string HowToMove(const std::vector<DataToMove>& data) {
  const MovedServices services = RecreatedWithFirst(data);
  std::vector<std::string> names;
  size_t moved = 0;
  for (const auto& [name, service] : services) {
    if (std::string obstacle = ObstacleTo(service); !obstacle.empty()) return obstacle;
    names.push_back(name);
    moved += static_cast<size_t>(std::ranges::count(data, service.match, &DataToMove::match));
  }
  const std::vector<std::string> script = ScriptLines(services);
  if (std::ranges::any_of(script, HasControlCharacter)) {
    return "A path contains a control character, so there are no commands to paste: stop the "
           "container, copy the data to a named volume with its owners, and mount that volume";
  }
  const Match& first = *data.front().match;
  const ManualRecreate manual = ManualOf(first);
  std::string text;
  if (std::ranges::any_of(services, [](const auto& entry) { return LosesMore(entry.second); })) {
    text = "Fix what P31 reports first, because recreating the container discards that too. ";
  }
  text += "Paste the commands below into a shell on " + first.spec->host;
  if (!manual.shell_variables.empty())
    text += " that exports " + ListInWords(manual.shell_variables);
  text += ". They stop " + ListInWords(names) +
          ", copy the data to a new volume, verify the copy, mount it in " + manual.new_file +
          " and only then recreate the container. They end at the first error; until the "
          "last command, docker start brings the old container back. ";
  if (!manual.new_file_is_default) {
    text +=
        "From then on, add that file with -f to every Compose command, or move its lines into "
        "your own file; without them the node starts empty. ";
  }
  text += moved < data.size() ? "When the cluster has recovered, check again for the other nodes"
                              : "When the node is back, run Drover again";
  return text + "\n\n" + Joined(script, "\n");
}

}  // namespace drover::rollout
