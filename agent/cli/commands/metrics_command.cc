// hapair metrics: what the agent says of itself, once, as Prometheus reads it.
#include "agent/cli/commands/commands.h"
#include "agent/cli/commands/definitions.h"
#include "agent/metrics/exporter.h"
#include "agent/render/answer.h"

namespace hapair::cli {
namespace {

// Where there is no agent to ask, that is printed too: a collector keeps what it got last.
Exit show_metrics(const Common& common) {
  control::v1::Request request;
  request.mutable_status();
  const auto reply = ask(common, request);
  metrics::Exporter exporter;
  if (reply) exporter.take(reply->status());
  print(exporter.text());
  return reply ? Exit::ok : complain(common, reply.error());
}

}  // namespace

void add_metrics(CommandLine& line) {
  line.add("metrics",
           {.what = "print this node's metrics in Prometheus format", .example = "hapair metrics", .json = false},
           [&line] { return show_metrics(line.common()); });
}

}  // namespace hapair::cli
