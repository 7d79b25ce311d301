// Who the commands ask: the agent and the CCM of this node.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "agent/client/control_client.h"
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

inline constexpr Duration kPatience = std::chrono::seconds(2);  // with the CCM, and with the agent where it only adds

// One request to the agent of this node.
std::expected<control::v1::Reply, Failure> ask(const Common& common, const control::v1::Request& request);
// The same for the partner's hapaird, through this node's. See PartnerRequest in proto/control.proto.
std::expected<control::v1::Reply, Failure> ask_partner_daemon(const Common& common,
                                                              const control::v1::Request& request);

// The node's run_dir, as the configuration says. Only this key is looked at: an agent that runs is asked even where its
// file was broken since.
std::expected<std::string, Failure> run_dir_of(const Common& common);
// Where the usual configuration cannot be read, the agent that runs at the usual place is asked, and that is said. It
// goes on with what it read before, and can tell what is wrong with the file; and to Pacemaker's agents a slip in it is
// no failure of a pool, and no reason to fence a node that serves it. With another configuration the agent at the usual
// place is another one.
std::expected<ControlClient, Failure> connect(const Common& common, Duration patience = kAgentPatience);

// A client of this node's CCM that only looks. Waits while another `hapair` of the same name is registered.
std::expected<ccm::Client, Failure> ccm_client(const Common& common, std::string_view name);

// Where that is not the whole of the answer: it is not waited for as long.
AgentsWord agents_word(const Common& common);

}  // namespace hapair::cli
