// The checks, the recipe and the client commands for NVMe.
#include <fmt/core.h>
#include <fnmatch.h>
#include <algorithm>
#include "agent/types/address/address_setup.h"
#include "agent/types/block/block_setup.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

// The NQN becomes a folder name in configfs. Linux accepts non-standard NQNs, but some NVMe hosts do not.
void check_nqn(const std::string& nqn, Review& review) {
  constexpr std::size_t kLongestNqn = 223;
  if (nqn.size() > kLongestNqn || nqn.find_first_of("/ ") != nqn.npos) {
    review.problem("nqn", "an NQN has at most 223 bytes, and no slash or space");
  } else if (!nqn.empty() && ::fnmatch("nqn.[0-9][0-9][0-9][0-9]-[01][0-9].?*", nqn.c_str(), 0) != 0) {
    review.warn("nqn", "some hosts reject this name; use the form nqn.2026-01.org.example:pool-a");
  }
}

class NvmeSetup final : public BlockSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    std::vector<files::SettingProblem> problems;
    if (resource.is("nvme-target")) {
      const block::Target target = block::parse_nvme_target(resource.settings());
      problems = target.problems;
      refuse_mounted_disks("namespaces", target, review);
      review_access(resource, "hosts", false, review);
    } else if (resource.is("nvme-port")) {
      const block::NvmePort port = block::parse_nvme_port(resource.settings());
      problems = port.problems;
      if (problems.empty()) require_address_of_pool("ip", port.ip, review);
    } else if (resource.is("nvmet-subsystem")) {
      review.require_single_pool(resource, "nqn");
      check_nqn(resource.parameter("nqn"), review);
      review_access(resource, "allowed_initiators", false, review);
    } else if (resource.is("nvmet-port")) {
      review.require_single_pool(resource, "port_id");
    }
    for (const files::SettingProblem& problem : problems) review.problem(problem.parameter, problem.text);
  }

  ServiceKeys service() const override {
    return {"nvme",
            true,
            {"clients", "target", "lun", "serial", "transport", "durable"},
            {"clients", "lun"},
            "the names in their /etc/nvme/hostnqn",
            "nqn.2026-01.org.example:host1"};
  }

  // Each port follows its address, because the kernel can listen only on an address that is already configured.
  void add_service(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    const std::string uuid = uuid_of(recipe);
    const std::string nqn =
        in_json(pool.option("target").empty() ? "nqn.2014-08.org.nvmexpress:uuid:" + uuid : pool.option("target"));
    std::string serial = uuid;
    std::erase(serial, '-');
    recipe.add("subsystem", "ocf:hapair:nvme-target",
               {{"nqn", nqn},
                {"serial", in_json(serial.substr(0, 16))},
                {"hosts", host_list(pool)},
                {"durable", durable_value(pool)},
                {"namespaces", disk_list(pool, 1, "uuid=" + uuid)}});
    for (std::size_t i = 0; i < pool.addresses.size(); ++i) {
      add_address(recipe, i, "subsystem");
      recipe.add(
          numbered("port", i), "ocf:hapair:nvme-port",
          {{"nqn", nqn}, {"ip", in_json(pool.addresses[i].ip)}, {"transport", in_json(pool.option("transport"))}});
    }
  }

  void keep_identity(const ResourceConfig& old, PlannedPool& pool) const override {
    keep(old.parameter("nqn"), block::parse_nvme_target(old.settings()), old.parameter("uuid"), pool);
    keep_durable(old, pool);
  }

  std::vector<ShareList> share_lists(const ResourceConfig& resource, const UsedNumbers& used) const override {
    if (!resource.is("nvme-target")) return {};
    return lists_of(block::parse_nvme_target(resource.settings()), "namespaces", "hosts", "uuid", used);
  }

  ClientHelp client_help(const ResourceConfig& resource, const PoolConfig& pool,
                         const std::vector<std::string>& addresses, std::int64_t timeout_s) const override {
    if (resource.agent != "nvme-target" && resource.agent != "nvmet-subsystem") return {};
    block::NvmePort port{.nqn = resource.parameter("nqn"), .ip = "", .port = "4420", .transport = "tcp"};
    for (const ResourceConfig& each : pool.resources) {
      if (each.agent == "nvme-port") port = block::parse_nvme_port(each.settings());
    }
    constexpr std::int64_t kUsualLossTimeoutS = 600;
    ClientHelp help{{"modprobe " + shell_quoted("nvme-" + port.transport)},
                    addresses.size() > 1 ? "\n# Linux joins the paths into one device.\n" : ""};
    for (const std::string& address : addresses)
      help.commands.push_back(fmt::format(
          "nvme connect --transport {} --traddr {} --trsvcid {} --nqn {} --reconnect-delay 1 --ctrl-loss-tmo {}",
          shell_quoted(port.transport), shell_quoted(address), shell_quoted(port.port),
          shell_quoted(resource.parameter("nqn")), std::max(timeout_s, kUsualLossTimeoutS)));
    return help;
  }

  ClientGuide client_guide(const ResourceConfig&, const ClientRequest& request) const override {
    if (request.kind == ClientKind::esxi)
      return {.warnings = {"VMFS needs fused commands, which Linux's NVMe target refuses; use an iSCSI or NFS pool"}};
    if (request.kind == ClientKind::windows)
      return {
          .warnings = {"hapair has no steps for NVMe on Windows, and offers no NVMe reservations; use an iSCSI pool"}};
    ClientGuide guide{request.linux_commands};
    guide.steps.emplace_back("# Repeat this at each boot of each host. Then put a shared volume group on the disk.");
    add_hypervisor_timeouts(request, guide);
    return guide;
  }
};

}  // namespace

const TypeSetup& nvme_setup() {
  static const NvmeSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
