// The descriptions of the commands, from which help, completion and manual page are generated. Pure.
#pragma once

#include <string>
#include <vector>

namespace hapair::cli {

struct Ending {
  int status = 0;
  std::string when;
};

// A value's placeholder also selects its shell completion: POOL completes a pool name, PARTNER the partner's name, FILE
// and DEVICE a path, and a|b one of those words. Other placeholders have no completion.
struct OptionDescription {
  std::vector<std::string> names;  // "-f", "--follow"; a positional argument has one name, without dashes
  std::string value;               // the placeholder; empty for a flag
  std::string usual;               // the default; may be empty
  std::string what;
  bool required = false;
  bool many = false;
};

struct CommandDescription {
  std::string name;  // with its parents: "mailbox init"; empty for hapair itself
  std::string what;
  std::string notes;    // a paragraph; may be empty
  std::string example;  // one command line
  std::vector<Ending> endings;
  std::vector<OptionDescription> options;
  std::vector<OptionDescription> arguments;
  std::vector<CommandDescription> commands;  // subcommands
};

// One exit status per line, such as "0 done", after `indent`.
std::string endings_text(const std::vector<Ending>& endings, const std::string& indent);

// The contents of share/bash-completion/completions/hapair and share/zsh/site-functions/_hapair.
std::string bash_completion(const CommandDescription& hapair);
std::string zsh_completion(const CommandDescription& hapair);
// hapair(1), for man.
std::string manual_page(const CommandDescription& hapair, const std::string& version);

}  // namespace hapair::cli
