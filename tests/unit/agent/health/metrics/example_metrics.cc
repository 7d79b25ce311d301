// Prints the metrics of example_status.h, for what reads them: tests/prometheus.
#include <cstdio>

#include "agent/health/metrics/exporter.h"
#include "tests/unit/agent/health/metrics/example_status.h"

int main() {
  hapair::metrics::Exporter exporter;
  exporter.take(hapair::metrics::example_status());
  std::fputs(exporter.text().c_str(), stdout);
  return 0;
}
