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

// tgt flushes each write if the caching mode page has its WCE bit clear.
bool tgt_flushes_each_write(const ResourceConfig& lun) {
  constexpr std::string_view kCachingPage = "mode_page=8:0:18:";
  constexpr unsigned long kWriteCacheEnabled = 4;
  const std::string more = lun.parameter("additional_parameters");
  const std::size_t page = more.find(kCachingPage);
  const bool cache_off = page != std::string::npos && lun.parameter("tgt_bstype") != "aio" &&
                         (std::strtoul(&more[page + kCachingPage.size()], nullptr, 0) & kWriteCacheEnabled) == 0;
  return cache_off || (has_item(lun.parameter("tgt_bsoflags"), ':', "sync") && lun.parameter("tgt_bstype") != "aio");
}

CacheRisk tgt_cache_risk(const ResourceConfig& lun, CacheSearch& search) {
  const std::string path = lun.parameter("path");
  const std::string type = lun.parameter("tgt_bstype");
  if (!type.empty() && type != "rdwr" && type != "aio") return std::nullopt;  // no local storage
  if (tgt_flushes_each_write(lun)) return search.of_flushed(path);
  if (search.is_device(path) && (type == "aio" || has_item(lun.parameter("tgt_bsoflags"), ':', "direct")))
    return search.of_device(path);
  return CacheFinding{R"(tgt does not flush it; set the parameters "tgt_bstype": "rdwr" and "tgt_bsoflags": "sync")"};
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
    return CacheFinding{"LIO's fileio writes to the page cache; export a block device with liot_bstype block"};
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    const std::string implementation = is_lun() ? "" : resource.parameter("implementation");
    if (implementation == "lio-t") needs.insert({Need::Kind::program, "targetcli", "targetcli-fb"});
    if (implementation == "tgt") needs.insert({Need::Kind::program, "tgtadm", "tgt"});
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
       .access_parameter = "initiators"},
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
