#include "agent/health/readiness/need_check.h"

#include <fmt/core.h>
#include <pwd.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <iostream>
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/health/readiness/disk_check.h"
#include "agent/health/readiness/readiness_call.h"
#include "agent/health/readiness/route_check.h"
#include "agent/types/address/address_action.h"
#include "agent/types/block/block_rehearsal.h"
#include "agent/types/iscsi/chap_file.h"
#include "agent/types/lvm/lvm_rehearsal.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

class NeedChecker {
 public:
  explicit NeedChecker(Rehearsal& rehearsal) : rehearsal_(rehearsal) {}

  void check(const Need& need) {
    switch (need.kind) {
      case Need::Kind::program:
        return check_program(need);
      case Need::Kind::module:
        if (tools_ready_ && ::access(("/sys/module/" + need.name).c_str(), F_OK) != 0)
          lack({true, "the kernel module " + need.name + " is not loaded", "", kPrepareCommand});
        return;
      case Need::Kind::system_id:
        if (tools_ready_ && ::geteuid() == 0) rehearse_system_id(rehearsal_);
        return;
      case Need::Kind::file:
        return check_file(need);
      case Need::Kind::route:
        return check_route(need);
      case Need::Kind::port:
        return rehearse_port(need.name, need.detail == "6", rehearsal_);
      case Need::Kind::account:
        return check_account(need);
      case Need::Kind::same_disk:
        return disks_.check_same_disk(need);
      case Need::Kind::disk:
      case Need::Kind::redundant_disk:
        return disks_.check_disk(need);
      case Need::Kind::volume_group:
      case Need::Kind::zfs_pool:
      case Need::Kind::md_array:
        if (tools_ready_ && ::geteuid() == 0) disks_.check_members(*layer_named(need.text()), need);
        return;
    }
  }

 private:
  void add(const ReadinessGap& gap) { rehearsal_.add(gap); }
  void lack(const ReadinessGap& gap) {
    tools_ready_ = false;
    add(gap);
  }

  void check_program(const Need& need) {
    if (program_named(need.name).empty())
      lack({true, need.name + " is not installed", "", "apt install " + need.detail});
  }

  void check_file(const Need& need) {
    if (::access(need.name.c_str(), F_OK) != 0 && errno == ENOENT)
      return add({true, need.name + " does not exist", "copy it from the other node"});
    if (need.detail != "chap" || ::geteuid() != 0) return;
    if (const auto chap = block::read_chap_file(need.name); !chap) add({true, chap.error(), "correct the file"});
  }

  void check_route(const Need& need) {
    const std::string network = need.name.substr(0, need.name.find(' '));
    const std::string address = need.name.substr(need.name.find(' ') + 1);
    if (!has_route(network, address))
      add({false, fmt::format("there is no route from {} to the clients in {}", address, network),
           "add a route, or set the parameter gateway of that address"});
  }

  void check_account(const Need& need) {
    const passwd* user = ::getpwnam(need.name.c_str());
    if (user != nullptr && std::to_string(user->pw_uid) == need.detail) return;
    add({false,
         fmt::format("the user {} could not log in, because {}", need.name,
                     user == nullptr ? "the account is missing" : fmt::format("the ID is {}", user->pw_uid)),
         "give the user the ID " + need.detail});
  }

  Rehearsal& rehearsal_;
  DiskCheck disks_{rehearsal_};
  bool tools_ready_ = true;
};

// udev, LVM and other providers' agents keep their state there.
void check_run_folder(Rehearsal& rehearsal) {
  constexpr std::uint64_t kLeastBytes = 1U << 20U;
  constexpr std::uint64_t kLeastFiles = 100;
  struct statvfs space{};
  if (::statvfs("/run", &space) != 0 || space.f_blocks == 0) return;
  if (space.f_bavail * space.f_frsize < kLeastBytes || (space.f_files != 0 && space.f_favail < kLeastFiles))
    rehearsal.add({false, "/run is full", "free some space there"});
}

void rehearse_resources(Rehearsal& rehearsal) {
  rehearsal.address_problem = [](const ResourceConfig& address) {
    return placement_problem({"start", address.parameter("ip"), address.parameter("cidr_netmask"),
                              address.parameter("nic"), address.parameter("netns")});
  };
  Rehearsal::begin_reading("");
  for (const ResourceConfig& resource : rehearsal.pool.resources) type_of(resource).rehearse(resource, rehearsal);
}

}  // namespace

int print_readiness_gaps(std::vector<std::string> needs) {
  Rehearsal rehearsal = std::erase(needs, kInputFollows) > 0 ? read_rehearsal(std::cin) : Rehearsal({}, {});
  check_run_folder(rehearsal);
  NeedChecker checker(rehearsal);
  for (const std::string& text : needs) {
    const std::optional<Need> need = Need::parse(text);
    if (!need) {
      std::fprintf(stderr, "not KIND:NAME:DETAIL: %s\n", printable_line(text).c_str());
      return 2;
    }
    checker.check(*need);
  }
  if (!rehearsal.pool.resources.empty() && !rehearsal.blocked() && ::geteuid() == 0) rehearse_resources(rehearsal);
  return 0;
}

}  // namespace hapair::agent
