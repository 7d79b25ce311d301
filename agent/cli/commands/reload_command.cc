// `hapair reload`: hapaird reads its configuration anew.
#include <cstdio>

#include "agent/cli/commands/definitions.h"
#include "agent/render/answer.h"

namespace hapair::cli {
namespace {

Exit reload(const Common& common) {
  control::v1::Request request;
  request.mutable_reload();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  const auto& answer = reply->command();
  if (common.json) print_json({{"accepted", answer.accepted()}, {"reason", answer.reason()}});
  if (!answer.accepted()) {
    std::fprintf(stderr, "hapair: reload rejected; %s\n", answer.reason().c_str());
    return Exit::failed;
  }
  if (!common.json) print(answer.reason() + "\n");
  return Exit::ok;
}

}  // namespace

void add_reload(CommandLine& line) {
  line.add(
      "reload",
      {.what = "reload the configuration without restarting hapaird",
       .example = "hapair reload",
       .notes =
           "These settings can be reloaded: alerts, fencing, takeover, giveback, shutdown, pool vetoes, and a\n"
           "resource's timeouts, monitor_interval_ms, on_failure and restarts. Any other change requires a restart.\n"
           "A reload applies the whole file or nothing; hapair status shows a rejected reload."},
      [&line] { return reload(line.common()); });
}

}  // namespace hapair::cli
