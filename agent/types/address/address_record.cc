#include "agent/types/address/address_record.h"

#include <arpa/inet.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <set>
#include <tuple>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/types/address/interface_poll.h"
#include "agent/types/resource_type.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

// In the order of AddressOrigin. Each record is a symbolic link to one of these, which needs no room on a full tmpfs.
constexpr std::array<const char*, 5> kOriginNames{"", "added", "node", "borrowed", "other-agent"};

std::string record_folder(const std::string& run_dir) { return run_dir + "/addresses"; }

void create_private_folder(const std::filesystem::path& folder) {
  std::error_code ignored;
  std::filesystem::create_directories(folder.parent_path(), ignored);
  ::mkdir(folder.c_str(), 0700);
}

AddressOrigin origin_in(const std::string& path) {
  std::error_code ignored;
  const auto* const name = std::ranges::find(kOriginNames, std::filesystem::read_symlink(path, ignored).string());
  return name == kOriginNames.end() ? AddressOrigin::unrecorded
                                    : static_cast<AddressOrigin>(name - kOriginNames.begin());
}

AddressRecord record_of(const std::string& run_dir, const ResourceConfig& resource) {
  return {run_dir, resource.parameter(namesake_of(resource).traits.address_parameter), resource.parameter("nic")};
}

}  // namespace

AddressRecord::AddressRecord(const std::string& run_dir, const std::string& ip, const std::string& interface)
    : address_(parse_address(ip.substr(0, ip.find('/')))) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (!address_.empty())
    ::inet_ntop(address_.size() == sizeof(in_addr) ? AF_INET : AF_INET6, address_.data(), text.data(), text.size());
  const std::string name = text.data();
  if (name.starts_with("fe80:")) scope_ = interface;
  path_ = record_folder(run_dir) + "/" + name + "%" + scope_;
}

AddressOrigin AddressRecord::origin() const { return origin_in(path_); }

bool AddressRecord::belongs_to_pool() const {
  const AddressOrigin found = origin();
  return found == AddressOrigin::added || found == AddressOrigin::other_agent;
}

std::expected<void, std::string> AddressRecord::set(AddressOrigin origin) const {
  if (origin == origin_in(path_)) return {};
  const std::string unfinished = path_ + "~";
  create_private_folder(std::filesystem::path(path_).parent_path());
  ::unlink(unfinished.c_str());
  if (::symlink(kOriginNames.at(std::to_underlying(origin)), unfinished.c_str()) != 0 ||
      std::rename(unfinished.c_str(), path_.c_str()) != 0)
    return std::unexpected(errno_text("cannot create " + path_));
  return {};
}

void AddressRecord::erase() const { ::unlink(path_.c_str()); }

const Interface* AddressRecord::holder(const std::vector<Interface>& interfaces) const {
  const auto found = std::ranges::find_if(interfaces, [this](const Interface& each) {
    return (scope_.empty() || each.name == scope_) && std::ranges::count(each.in_order, address_) > 0;
  });
  return found == interfaces.end() ? nullptr : &*found;
}

// A start writes the record before it adds the address, and a stop erases it afterwards. So an action that runs
// meanwhile shows in one of the two reads.
std::string interface_with_own_address(const std::string& run_dir, const ResourceConfig& resource) {
  const bool earlier_release_ran = path_exists(run_dir + "/actions") && !path_exists(record_folder(run_dir));
  const AddressRecord record = record_of(run_dir, resource);
  if (earlier_release_ran || record.belongs_to_pool()) return {};
  const std::vector<Interface> interfaces = read_interfaces().value_or(std::vector<Interface>());
  const Interface* holder = record.holder(interfaces);
  return holder == nullptr || record.belongs_to_pool() ? "" : holder->name;
}

void adopt_addresses(const std::string& run_dir, const PoolList& pools, const std::vector<PoolName>& held) {
  const auto interfaces = held.empty() ? std::vector<Interface>() : read_interfaces();
  for (const PoolConfig& pool : pools) {
    if (std::ranges::count(held, pool.name) == 0) continue;
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind != ResourceKind::address || !resource.parameter("netns").empty()) continue;
      const AddressRecord record = record_of(run_dir, resource);
      const bool is_known = record.origin() == AddressOrigin::node || record.origin() == AddressOrigin::borrowed;
      if (!is_known && (!interfaces || record.holder(*interfaces) != nullptr))
        std::ignore = record.set(AddressOrigin::added);
    }
  }
  create_private_folder(record_folder(run_dir));
}

void record_other_agents(const std::string& run_dir, const PoolList& pools) {
  std::set<std::string> configured;
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind == ResourceKind::address || namesake_of(resource).traits.address_parameter.empty()) continue;
      const AddressRecord record = record_of(run_dir, resource);
      std::ignore = record.set(AddressOrigin::other_agent);
      configured.insert(record.path());
    }
  }
  for (const std::string& name : names_in(record_folder(run_dir))) {
    const std::string path = record_folder(run_dir) + "/" + name;
    if (!configured.contains(path) && origin_in(path) == AddressOrigin::other_agent) ::unlink(path.c_str());
  }
}

}  // namespace hapair::agent
