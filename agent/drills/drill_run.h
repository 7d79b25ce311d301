// `hapair drill run`: looks whether the pair could survive it, makes the fault through guardians, measures, has it
// undone, waits until the pair is protected again, and writes the report.
#pragma once

#include <string>

#include "agent/client/contact.h"

namespace hapair::drills {

struct RunOptions {
  std::string fault;
  std::string yes;               // the pair's name, instead of typing it
  std::string length;            // "10s": how long the fault lasts; empty: as the catalogue says
  std::string probe;             // empty: as the configuration says; "none"
  std::string probe_at;          // words before `hapair drill probe`, such as "/usr/bin/ssh client"
  std::string patience = "10m";  // for the pair to be protected again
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
