#include "agent/health/readiness/need_check.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <set>
#include <sstream>
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/health/readiness/route_check.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/member_search.h"
#include "agent/types/iscsi/chap_file.h"
#include "agent/types/reservation/disk_refresh.h"
#include "ccm/base/direct_io.h"

namespace hapair::agent {
namespace {

constexpr Duration kToolTimeout = std::chrono::seconds(20);
constexpr Duration kDiskTimeout = std::chrono::seconds(20);
constexpr const char* kRepairPath = "repair the connection to the disk";

// The child's lines have the fields KIND, TEXT, REMEDY and COMMAND, separated by tabs.
void print_line(const char* kind, const ReadinessGap& gap) {
  std::printf("%s\t%s\t%s\t%s\n", kind, printable_line(gap.text).c_str(), printable_line(gap.remedy).c_str(),
              printable_line(gap.command).c_str());
  std::fflush(stdout);
}

// Empty if the first block can be read, or if this user may not try.
std::string read_problem(const std::string& path) {
  print_line("reading", {false, path, ""});
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return errno == EACCES ? "" : "the disk " + path + " does not exist";
  if (!S_ISBLK(info.st_mode)) return {};
  const Fd disk(::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
  const int error = disk.valid() ? read_block(disk, 0, DirectBlock()) : errno;
  // EBADE is a reservation conflict, which a takeover ends.
  if (error == 0 || error == EBADE || (error == EACCES && ::geteuid() != 0)) return {};
  return fmt::format("the disk {} cannot be read: {}", path, std::strerror(error));
}

class NeedChecker {
 public:
  void check(const Need& need) {
    switch (need.kind) {
      case Need::Kind::program:
        return check_program(need);
      case Need::Kind::module:
        if (tools_ready_ && ::access(("/sys/module/" + need.name).c_str(), F_OK) != 0)
          lack({true, "the kernel module " + need.name + " is not loaded", "", kPrepareCommand});
        return;
      case Need::Kind::system_id:
        return check_system_id();
      case Need::Kind::file:
        return check_file(need);
      case Need::Kind::route:
        return check_route(need);
      case Need::Kind::port:
        return check_port(need);
      case Need::Kind::account:
        return check_account(need);
      case Need::Kind::same_disk:
        return check_same_disk(need);
      case Need::Kind::disk:
      case Need::Kind::redundant_disk:
        if (const std::string problem = read_problem(need.name); !problem.empty())
          add({need.kind == Need::Kind::disk || ++missing_ > std::atoi(need.detail.c_str()), problem, kRepairPath});
        else if (const auto device = BlockDevice::at(need.name))
          check_size(*device);
        return;
      case Need::Kind::volume_group:
      case Need::Kind::zfs_pool:
      case Need::Kind::md_array:
        if (tools_ready_ && ::geteuid() == 0) check_members(need);
        return;
    }
  }

 private:
  static void add(const ReadinessGap& gap) { print_line(gap.blocks ? "blocks" : "warns", gap); }
  void lack(const ReadinessGap& gap) {
    tools_ready_ = false;
    add(gap);
  }

  void check_program(const Need& need) {
    if (program_named(need.name).empty())
      lack({true, need.name + " is not installed", "", "apt install " + need.detail});
  }

  // The partner may have grown the file system, which this node could then not mount.
  void check_size(const BlockDevice& device) {
    const BlockDevice disk = partitioned_disk(device).value_or(device);
    if (::geteuid() != 0 || !sized_.insert(disk.kernel_name()).second) return;
    if (const std::string problem = follow_growth(disk); !problem.empty())
      add({false, problem, "check that all of its paths work, and that multipathd runs if it has several"});
  }

  static void check_file(const Need& need) {
    if (::access(need.name.c_str(), F_OK) != 0 && errno == ENOENT)
      return add({true, need.name + " does not exist", "copy it from the other node"});
    if (need.detail != "chap" || ::geteuid() != 0) return;
    if (const auto chap = block::read_chap_file(need.name); !chap) add({true, chap.error(), "correct the file"});
  }

  static void check_route(const Need& need) {
    const std::string network = need.name.substr(0, need.name.find(' '));
    const std::string address = need.name.substr(need.name.find(' ') + 1);
    if (!has_route(network, address))
      add({false, fmt::format("there is no route from {} to the clients in {}", address, network),
           "add a route, or set the parameter gateway of that address"});
  }

  static void check_port(const Need& need) {
    const std::string listener = fmt::format("00000000:{:04X} 0", std::atoi(need.name.c_str()));
    for (const auto& [table, zeros] : {std::pair{"/proc/net/tcp", 0U}, {"/proc/net/tcp6", 24U}}) {
      if (zeros == 0 && need.detail == "6") continue;
      std::ifstream lines(table);
      // Listeners come first.
      for (std::string line; std::getline(lines, line) && (line.contains(" 0A ") || line.contains("sl "));) {
        if (line.contains(": " + std::string(zeros, '0') + listener))
          return add({true, "another server has the TCP port " + need.name + " on all addresses",
                      "stop it, or limit it to the node's own address; ss -ltnp names it"});
      }
    }
  }

  static void check_account(const Need& need) {
    const passwd* user = ::getpwnam(need.name.c_str());
    if (user != nullptr && std::to_string(user->pw_uid) == need.detail) return;
    add({false,
         fmt::format("the user {} could not log in, because {}", need.name,
                     user == nullptr ? "the account is missing" : fmt::format("the ID is {}", user->pw_uid)),
         "give the user the ID " + need.detail});
  }

  static void check_same_disk(const Need& need) {
    const auto device = BlockDevice::at(need.name);
    if (device && are_other_disks(shared_identity(*device), need.detail))
      add({true, need.name + " is another disk than the one that the partner serves",
           "use a disk that both nodes share, under a name from /dev/disk/by-id"});
  }

  // In lv_attr, the first letter is the volume's type, and the ninth is "p" if a disk of it is missing.
  static bool lacks_plain_volume(const std::string& group) {
    std::istringstream words(
        run_attached({"lvm", "lvs", "--foreign", "--readonly", "--noheadings", "-o", "lv_attr", "--", group},
                     kToolTimeout)
            .out);
    for (std::string flags; words >> flags;) {
      if (flags.size() == 10 && flags[8] == 'p' && flags[0] == '-') return true;
    }
    return false;
  }

  void check_system_id() const {
    if (!tools_ready_ || ::geteuid() != 0) return;
    const ProcessResult shown = run_attached({"lvm", "systemid"}, kToolTimeout);
    if (!shown.succeeded()) return;
    const std::string& text = shown.out;
    if (text.find_first_not_of(" \n", text.find(':') + 1) == std::string::npos)
      add({true, "LVM has no system ID", "", kPrepareCommand});
  }

  // Arrays and ZFS pools may have redundancy, so only the loss of all their disks is certain to block a start.
  void check_members(const Need& need) {
    const bool lvm = need.kind == Need::Kind::volume_group;
    const bool zfs = need.kind == Need::Kind::zfs_pool;
    const std::string title = (lvm ? "the volume group " : zfs ? "the ZFS pool " : "the array ") + need.name;
    print_line("reading", {false, "a disk of " + title, ""});
    const Members members = lvm   ? members_of_volume_group(need.name, kToolTimeout)
                            : zfs ? members_of_zfs_pool(need.name, kToolTimeout, DiskScope::all)
                                  : members_of_array(need.name, need.detail, kToolTimeout, DiskScope::all);
    if (members.devices.empty()) {
      const bool plain = members.gap.empty() || members.only_absent;
      return add({true, title + " is not visible" + (plain ? "" : ": " + members.gap),
                  "connect its disks, or correct its name"});
    }
    const bool needs_all =
        lvm &&
        (need.detail.empty() || (need.detail == "degraded" && !members.gap.empty() && lacks_plain_volume(need.name)));
    if (!members.gap.empty()) add({needs_all, "a disk of " + title + " is missing", kRepairPath});
    for (const BlockDevice& device : members.devices) {
      if (const std::string problem = read_problem(device.display_name()); !problem.empty())
        add({needs_all || members.devices.size() == 1, problem, kRepairPath});
      else
        check_size(device);
    }
  }

  bool tools_ready_ = true;
  int missing_ = 0;
  std::set<std::string> sized_;  // each disk is checked once, however many of its partitions the pool uses
};

}  // namespace

ProcessSpec readiness_call(const std::string& program, const std::vector<Need>& needs) {
  const bool runs_tools =
      std::ranges::any_of(needs, [](const Need& need) { return need.kind >= Need::Kind::volume_group; });
  ProcessSpec spec{.argv = {program, "--check-readiness"},
                   .environment = usual_environment(),
                   .input = "",
                   .timeout = kDiskTimeout + (runs_tools ? 2 * kToolTimeout : Duration{}),
                   .what = "a readiness check",
                   .patient = true};
  for (const Need& need : needs) spec.argv.push_back(need.text());
  return spec;
}

std::vector<ReadinessGap> gaps_in(const ProcessResult& result) {
  std::vector<ReadinessGap> gaps;
  std::string reading;
  std::istringstream lines(result.out);
  for (std::string line; std::getline(lines, line);) {
    std::array<std::string, 4> fields;
    std::istringstream stream(line);
    for (std::string& field : fields) std::getline(stream, field, '\t');
    if (fields[0] == "reading") reading = fields[1];
    if (fields[0] == "blocks" || fields[0] == "warns")
      gaps.push_back({fields[0] == "blocks", fields[1], fields[2], fields[3]});
  }
  if (result.end == ProcessResult::End::timed_out && !reading.empty()) {
    gaps.push_back({true, reading + " does not answer", kRepairPath});
  } else if (!result.succeeded()) {
    gaps.push_back(
        {false, "its disks and programs could not be checked: " + objection_of(result, "hapaird"), "", "hapair check"});
  }
  return gaps;
}

int print_readiness_gaps(const std::vector<std::string>& needs) {
  NeedChecker checker;
  for (const std::string& text : needs) {
    const std::optional<Need> need = Need::parse(text);
    if (!need) {
      std::fprintf(stderr, "not KIND:NAME:DETAIL: %s\n", printable_line(text).c_str());
      return 2;
    }
    checker.check(*need);
  }
  return 0;
}

}  // namespace hapair::agent
