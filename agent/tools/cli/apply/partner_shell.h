// Runs hapair on the partner, by default through ssh.
#pragma once

#include <string>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

inline constexpr const char* kViaHelp =
    "runs a command on the partner (default: drills.partner_command, or ssh root@PARTNER)";

class PartnerShell {
 public:
  // `via` is the value of --via, and may be empty.
  PartnerShell(const Common& common, const std::string& via, const std::string& partner);

  [[nodiscard]] const std::string& program() const { return words_.front(); }
  // The arguments pass through a remote shell, so they must be constants. All data belongs in `input`, which no
  // process list shows.
  [[nodiscard]] agent::ProcessResult run(const std::vector<std::string>& arguments, std::string input,
                                         Duration timeout) const;

 private:
  std::vector<std::string> words_;
};

}  // namespace hapair::cli
