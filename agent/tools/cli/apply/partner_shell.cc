#include "agent/tools/cli/apply/partner_shell.h"

#include <unistd.h>
#include <iterator>
#include <sstream>
#include <utility>
#include "agent/base/os/run_to_end.h"
#include "agent/config/drill_config.h"

namespace hapair::cli {

PartnerShell::PartnerShell(const Common& common, const std::string& via, const std::string& partner) {
  std::istringstream given(via);
  words_.assign(std::istream_iterator<std::string>(given), {});
  if (const auto drills = agent::load_drill_config(common.config); words_.empty() && drills)
    words_ = drills->partner_command;
  if (words_.empty()) words_ = agent::ssh_command(partner);
  if (const std::string found = agent::program_named(program()); !program().contains('/') && !found.empty())
    words_.front() = found;
}

agent::ProcessResult PartnerShell::run(const std::vector<std::string>& arguments, std::string input,
                                       Duration timeout) const {
  agent::ProcessSpec spec{.argv = words_,
                          .environment = agent::inherited_environment(),
                          .input = std::move(input),
                          .timeout = timeout,
                          .whole_output = true};
  spec.argv.emplace_back("hapair");
  spec.argv.insert(spec.argv.end(), arguments.begin(), arguments.end());
  return agent::run_to_end(std::move(spec));
}

}  // namespace hapair::cli
