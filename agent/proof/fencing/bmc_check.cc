#include "agent/proof/fencing/bmc_check.h"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"
#include "agent/config/own_bmc.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

constexpr Duration kCompareInterval = std::chrono::seconds(60);
constexpr Duration kOwnBmcInterval = std::chrono::minutes(10);

// Behind a forwarded port, one address can lead to several BMCs.
bool has_address(const FenceDeviceConfig& device, const std::string& address) {
  const std::string port = fence_option(device, "ipport").value_or("623");
  return !address.empty() && device.address == address && (port == "623" || port == "443") &&
         (device.kind == FenceKind::ipmi || is_bmc_agent(device)) && !fence_option(device, "target") &&
         !fence_option(device, "plug") && !fence_option(device, "port");
}

}  // namespace

std::string guid_in(std::string_view output) {
  constexpr std::size_t kGuidBytes = 16;
  std::istringstream words{std::string(output)};
  std::vector<std::string> bytes(std::istream_iterator<std::string>{words}, {});
  std::ranges::sort(bytes);
  const auto is_byte = [](const std::string& word) {
    return word.size() == 2 && word.find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  if (bytes.size() != kGuidBytes || !std::ranges::all_of(bytes, is_byte) || bytes.front() == bytes.back()) return {};
  return joined(bytes, "");
}

void BmcCheck::configure() {
  queries_ = std::vector<Query>(monitor_.size());
  own_guid_query_.due = {};
  for (std::size_t i = 0; i < monitor_.size(); ++i) {
    const DeviceTarget stored = store_.target_of(monitor_.device(i).config());
    monitor_.device(i).state().set_target(stored);
    queries_[i].done = stored != DeviceTarget::unknown;
  }
}

void BmcCheck::hurry() {
  own_guid_query_.due = {};
  for (Query& query : queries_) query.due = {};
}

bool BmcCheck::comparable(std::size_t index) const {
  const FenceDevice& device = monitor_.device(index);
  return device.config().kind == FenceKind::ipmi && !partner_guid_.empty() && device.reading() &&
         device.reading()->state != PowerState::unknown;
}

void BmcCheck::read_own_bmc(Instant now) {
  if (now < own_guid_query_.due || own_guid_query_.running || own_address_query_.running) return;
  std::string program = "/usr/bin/ipmitool";
  bool has_bmc_device = false;
  for (std::size_t i = 0; i < monitor_.size(); ++i) {
    const FenceDeviceConfig& device = monitor_.device(i).config();
    has_bmc_device |= device.kind == FenceKind::ipmi || is_bmc_agent(device);
    program = fence_option(device, "ipmitool_path").value_or(program);
  }
  if (!has_bmc_device) return;
  own_guid_query_.due = now + kOwnBmcInterval;
  own_guid_query_.running =
      runner_.run(own_bmc_call(program, {"raw", "0x06", "0x37"}), [this, now](const ProcessResult& result) {
        const auto ended = std::move(own_guid_query_.running);
        own_guid_query_.done = true;
        if (!result.succeeded()) {
          own_guid_query_.due = now + kCompareInterval;
        } else if (const std::string guid = guid_in(result.out); std::exchange(own_guid_, guid) != guid) {
          for (Query& query : queries_) query.due = {};
        }
      });
  own_address_query_.running =
      runner_.run(own_bmc_call(program, {"lan", "print"}), [this](const ProcessResult& result) {
        const auto ended = std::move(own_address_query_.running);
        own_address_ = bmc_address_in(result.out);
        for (std::size_t i = 0; i < monitor_.size(); ++i) {
          FenceDevice& device = monitor_.device(i);
          if (has_address(device.config(), own_address_)) {
            set_target(device, DeviceTarget::this_node);
          } else if (!own_address_.empty() && device.config().kind != FenceKind::ipmi) {
            set_target(device, DeviceTarget::unknown);
          }
        }
      });
}

void BmcCheck::poll(Instant now, const std::string& partner_guid) {
  read_own_bmc(now);
  partner_alive_ = !partner_guid.empty();
  const bool is_new = partner_alive_ && std::exchange(partner_guid_, partner_guid) != partner_guid;
  for (std::size_t i = 0; i < queries_.size(); ++i) {
    FenceDevice& device = monitor_.device(i);
    Query& query = queries_[i];
    if (is_new) query.due = {};
    // An absent partner may be getting a new mainboard, so its last GUID only judges a device that is new.
    if (!comparable(i) || (query.done && !partner_alive_) || now < query.due || query.running ||
        device.state().reserved())
      continue;
    query.due = now + kCompareInterval;
    query.running = runner_.run(device.call("identity"), [this, &device, &query](const ProcessResult& result) {
      const auto ended = std::move(query.running);
      query.done = true;
      if (!result.succeeded()) return;
      const bool own = has_address(device.config(), own_address_);
      set_target(device, own ? DeviceTarget::this_node : target_of(guid_in(result.out), own_guid_, partner_guid_));
    });
  }
}

void BmcCheck::set_target(FenceDevice& device, DeviceTarget target) {
  if (device.state().target() == target) return;
  device.state().set_target(target);
  store_.set_target(device.config(), target);
  monitor_.wake();
}

}  // namespace hapair::agent
