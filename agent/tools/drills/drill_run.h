// `hapair drill run`: checks that the pair can survive the fault, and injects it through helper processes (guardian.h).
// It then measures the result, undoes the fault, waits until the pair is redundant, and writes a report.
#pragma once

#include <string>

#include "agent/tools/client/contact.h"

namespace hapair::drills {

struct RunOptions {
  std::string fault;
  std::string yes;                 // the pair's name, as confirmation
  std::string length;              // how long the fault lasts, such as "10s"; empty for the catalogue's default
  std::string probe;               // empty for the configured one, or "none"
  std::string probe_at;            // a command prefix for `hapair drill probe`, such as "/usr/bin/ssh client"
  std::string wait_limit = "10m";  // how long to wait for the pair to recover
  bool again = false;              // acceptance: repeat the tests that have passed
};

cli::Exit run(const cli::Common& common, const RunOptions& options);
cli::Exit plan(const cli::Common& common, const std::string& fault);
cli::Exit list(const cli::Common& common);

struct ReportOptions {
  std::string drill;   // its number; empty: the last one
  std::string format;  // text, json, junit, html
  bool all = false;    // one line each
};
cli::Exit report(const cli::Common& common, const ReportOptions& options);

}  // namespace hapair::drills
