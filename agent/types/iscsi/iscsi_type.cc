// hapair's iSCSI target, and Debian's agents for targets and LUNs.
#include <unistd.h>
#include <cstdlib>
#include "agent/types/block/block_target.h"
#include "agent/types/iscsi/reservation_folder.h"

namespace hapair::agent {
namespace {

bool has_item(const std::string& list, char separator, const std::string& item) {
  return (separator + list + separator).contains(separator + item + separator);
}

// Without `implementation`, the agent prefers tgt.
bool uses_tgt(const ResourceConfig& lun) {
  const std::string implementation = lun.parameter("implementation");
  return implementation.empty() ? ::access("/usr/sbin/tgtadm", X_OK) == 0 : implementation == "tgt";
}

// The WCE bit of the caching mode page, if the user has set that page. While it is clear, tgt flushes each write.
std::optional<bool> tgt_write_cache(const ResourceConfig& lun) {
  constexpr std::string_view kCachingPage = "mode_page=8:0:18:";
  constexpr unsigned long kWriteCacheEnabled = 4;
  const std::string more = lun.parameter("additional_parameters");
  const std::size_t page = more.find(kCachingPage);
  if (page == std::string::npos) return std::nullopt;
  return (std::strtoul(&more[page + kCachingPage.size()], nullptr, 0) & kWriteCacheEnabled) != 0;
}

bool has_tgt_flag(const ResourceConfig& lun, const std::string& flag) {
  return has_item(lun.parameter("tgt_bsoflags"), ':', flag);
}

// Whether a start adds the flag sync. Only the store rdwr, which is the default for a disk, honors it.
bool gets_sync_flag(const ResourceConfig& lun) {
  const std::string store = lun.parameter("tgt_bstype");
  const std::string kind = lun.parameter("tgt_device_type");
  const bool is_direct_device = has_tgt_flag(lun, "direct") && lun.parameter("path").starts_with("/dev/");
  return (store == "rdwr" || (store.empty() && (kind.empty() || kind == "disk"))) && !has_tgt_flag(lun, "sync") &&
         !is_direct_device && !tgt_write_cache(lun).has_value();
}

CacheRisk tgt_cache_risk(const ResourceConfig& lun, CacheSearch& search) {
  const std::string path = lun.parameter("path");
  const std::string store = lun.parameter("tgt_bstype");
  if (store == "aio") {
    if (search.is_device(path)) return search.of_device(path);
    return {{R"(tgt does not flush a file with the store aio; set "tgt_bstype": "rdwr")"}};
  }
  if (!store.empty() && store != "rdwr") return {};  // no local storage
  if (has_tgt_flag(lun, "sync") || tgt_write_cache(lun) == false || (lun.is_standard() && gets_sync_flag(lun)))
    return search.of_flushed(path);
  if (has_tgt_flag(lun, "direct") && search.is_device(path)) return search.of_device(path);
  if (tgt_write_cache(lun) == true) return chosen_cache("its mode page turns tgt's write cache on; remove that");
  if (!gets_sync_flag(lun)) return {};  // it is no disk
  return {{R"(tgt does not flush it; set the parameter "tgt_bsoflags": "sync")"}};
}

void rehearse_reservations(const block::Target& target, Rehearsal& rehearsal) {
  if (target.reservation_folder.empty() || ::geteuid() != 0) return;
  if (const std::string problem = block::reservation_link_problem(); !problem.empty()) rehearsal.refuse(problem);
}

class DebianIscsi final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, is_lun() ? resource.parameter("path") : ""}};
  }
  Usages served_storage(const ResourceConfig& resource) const override { return usages(resource); }
  // Only tgt runs in user space. Without `implementation`, the agent may choose a kernel target.
  bool in_kernel(const ResourceConfig& resource) const override {
    return resource.parameter("implementation") != "tgt";
  }
  CacheRisk cache_risk(const ResourceConfig& resource, CacheSearch& search) const override {
    if (!is_lun()) return {};
    if (uses_tgt(resource)) return tgt_cache_risk(resource, search);
    if (resource.parameter("liot_bstype") != "fileio") return search.of_device(resource.parameter("path"));
    return {{"LIO's fileio writes to the page cache; export a block device with liot_bstype block"}};
  }
  ParameterList corrections(const ResourceConfig& resource, ResourceAction action, const std::set<std::string>&,
                            const PoolList&) const override {
    if (action != ResourceAction::start || !is_lun() || !uses_tgt(resource) || !gets_sync_flag(resource)) return {};
    const std::string given = resource.parameter("tgt_bsoflags");
    return {{"tgt_bsoflags", given.empty() ? "sync" : given + ":sync"}};
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    const std::string implementation = is_lun() ? "" : resource.parameter("implementation");
    if (implementation == "lio-t") needs.insert({Need::Kind::program, "targetcli", "targetcli-fb"});
    if (implementation == "tgt") needs.insert({Need::Kind::program, "tgtadm", "tgt"});
  }
  Lines exports(const ResourceConfig& resource) const override {
    return is_lun() ? Lines{resource.parameter("lun") + " " + resource.parameter("path")} : Lines{};
  }
  // Its first step changes the target.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}

 private:
  [[nodiscard]] bool is_lun() const { return traits.name == "iSCSILogicalUnit"; }
};

}  // namespace

Types iscsi_types() {
  static const BlockTarget kOwn(
      {.name = "iscsi-target",
       .service = "iscsi",
       .serves_blocks = true,
       .software = {{Need::Kind::module, "iscsi_target_mod"}, {Need::Kind::module, "target_core_iblock"}},
       .live_parameters = {"chap_file", "initiators", "luns", "portals"},
       .access_parameter = "initiators",
       .fits_gate = true},
      block::parse_iscsi_target, rehearse_reservations);
  static const DebianIscsi kTarget({.name = "iSCSITarget",
                                    .service = "iscsi",
                                    .serves_blocks = true,
                                    .access_parameter = "allowed_initiators",
                                    .validates = true});
  static const DebianIscsi kLun({.name = "iSCSILogicalUnit"});
  return {&kOwn, &kTarget, &kLun};
}

}  // namespace hapair::agent
