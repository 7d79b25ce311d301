// hapair metrics: prints hapaird's state once, in Prometheus format.
#include "agent/health/metrics/exporter.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

// Prints metrics even if hapaird is down, because a collector would otherwise keep the last values.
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
