// Connects the commands to this node's hapaird and ccmd.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "agent/tools/client/control_client.h"
#include "ccm/base/time.h"
#include "ccm/client/client.h"

namespace hapair::cli {

inline constexpr const char* kUsualConfig = "/etc/hapair/hapair.json";
inline constexpr const char* kUsualSocket = "/run/hapair/hapair.sock";

struct Common {
  std::string config = kUsualConfig;
  std::string socket;  // empty: as the configuration says
  bool json = false;
};

inline constexpr Duration kWaitLimit = std::chrono::seconds(2);  // for ccmd, and for hapaird if its answer is optional

// Sends one request to this node's hapaird.
std::expected<control::v1::Reply, Failure> ask(const Common& common, const control::v1::Request& request);
// Sends one request to the partner's hapaird, relayed by this node's. See PartnerRequest in proto/control.proto.
std::expected<control::v1::Reply, Failure> ask_partner_daemon(const Common& common,
                                                              const control::v1::Request& request);

// Reads only run_dir, so that a running hapaird can be reached even if the rest of its file is broken.
std::expected<std::string, Failure> run_dir_of(const Common& common);
// If the default configuration is unreadable, this warns and tries the default socket. The running hapaird still has
// its old configuration and can explain the error, and Pacemaker must not fail or fence a serving node over a typo.
// There is no such fallback for another file, which may belong to a different daemon.
std::expected<ControlClient, Failure> connect(const Common& common, Duration wait_limit = kAgentTimeout);

// A read-only client of ccmd. Waits while another `hapair` is registered under the same name.
std::expected<ccm::Client, Failure> ccm_client(const Common& common, std::string_view name);

// Gets hapaird's status with a short timeout, for commands that can do without it.
OptionalStatus optional_status(const Common& common, const control::v1::StatusRequest& parts = {},
                               Duration wait_limit = kWaitLimit);

}  // namespace hapair::cli
