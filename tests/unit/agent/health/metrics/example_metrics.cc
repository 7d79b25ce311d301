// Prints the metrics of example_status.h, for what reads them: tests/prometheus.
#include <cstdio>

#include "agent/health/finding.h"
#include "agent/health/metrics/exporter.h"
#include "tests/unit/agent/health/metrics/example_status.h"

int main() {
  hapair::metrics::Exporter exporter;
  auto status = hapair::metrics::example_status();
  for (const hapair::agent::FindingKind& kind : hapair::agent::finding_table::kRows)
    *status.mutable_health()->add_findings() =
        make_finding(kind, "alpha", "beta", {.pool = "pool-a", .subject = "ib0"});
  exporter.take(status);
  std::fputs(exporter.text().c_str(), stdout);
  return 0;
}
